#include "tests/stress/neighbours.h"

#include <filesystem>
#include <map>
#include <utility>

#include "absl/strings/str_cat.h"
#include "lissom/db.h"
#include "lissom/default_pool.h"
#include "lissom/event_listener.h"
#include "tests/stress/violation.h"

namespace lissom::stress {
namespace {

void RequireOk(std::string_view operation, const std::string& path,
               const absl::Status& status) {
  if (!status.ok()) Report({operation, path, "OK", status.ToString()});
}

// Waits for the jobs of its database, and so for the turns of the others.
struct WaitingListener final : EventListener {
  void OnFlushCompleted(const FlushEvent&) override {
    DB* const open = db.load();
    if (open == nullptr) return;
    const absl::Status status = open->WaitForIdle();
    if (!absl::IsCancelled(status)) RequireOk("a listener's wait", "", status);
  }
  std::atomic<DB*> db{nullptr};
};

// One database, and what it must contain.
class Neighbour {
 public:
  explicit Neighbour(std::string path) : path_(std::move(path)) {}

  bool is_open() const { return db_ != nullptr; }

  void Open(Options options, bool listens) {
    const auto listener = std::make_shared<WaitingListener>();
    if (listens) options.listeners = {listener};
    auto opened = DB::Open(options, path_);
    RequireOk("Open", path_, opened.status());
    db_ = *std::move(opened);
    listener->db.store(db_.get());
    Compare();
  }

  void Close() {
    Compare();
    RequireOk("Close", path_, db_->Close());
    db_.reset();
  }

  void Change(Random& random) {
    const WriteOptions how = {.disable_wal = random.OneIn(2)};
    const bool are_large = random.OneIn(20);
    for (uint64_t left = random.Uniform(are_large ? 10 : 200); left > 0;
         --left) {
      const std::string key = absl::StrCat(random.Uniform(1000));
      if (random.OneIn(5)) {
        model_.erase(key);
        RequireOk("Delete", path_, db_->Delete(how, key));
        continue;
      }
      std::string& value = model_[key];
      value = absl::StrCat(random.Next());
      value.append(random.Uniform(are_large ? 300'000 : 2000), 'v');
      RequireOk("Put", path_, db_->Put(how, key, value));
    }
    if (random.OneIn(4)) {
      RequireOk("Flush", path_, db_->Flush({.wait = random.OneIn(2)}));
    } else if (random.OneIn(20)) {
      RequireOk("CompactRange", path_, db_->CompactRange({}, {}, {}));
    }
  }

 private:
  void Compare() const {
    const auto it = db_->NewIterator({});
    it->SeekToFirst();
    for (const auto& [key, value] : model_) {
      RequireOk("a scan", path_, it->status());
      if (!it->Valid() || it->key() != key || it->value() != value) {
        Report({"a scan", absl::StrCat(path_, ": ", key), value,
                std::string(it->Valid() ? it->value() : "the end")});
      }
      it->Next();
    }
    RequireOk("a scan", path_, it->status());
    if (it->Valid())
      Report({"a scan", path_, "the end", std::string(it->key())});
  }

  std::string path_;
  std::map<std::string, std::string> model_;
  std::unique_ptr<DB> db_;
};

}  // namespace

Neighbours::Neighbours(const std::string& directory, uint64_t seed,
                       Tally& tally)
    : tally_(tally),
      resources_(*ResourceManager::Create(size_t{8} << 20)),
      limiter_(*RateLimiter::NewTokenBucket(uint64_t{4} << 20)) {
  std::filesystem::remove_all(directory);
  std::filesystem::create_directories(directory);
  for (const char* const name : {"/a", "/b"}) {
    threads_.emplace_back(&Neighbours::Run, this, directory + name, ++seed);
  }
}

Neighbours::~Neighbours() {
  stopped_.store(true);
  for (std::thread& thread : threads_) thread.join();
}

Options Neighbours::DrawOptions(Random& random) const {
  Options options;
  options.create_if_missing = true;
  options.resources = resources_;
  if (random.OneIn(3)) options.rate_limiter = limiter_;
  options.max_background_jobs = 1 << random.Uniform(5);
  options.max_subcompactions = 1 << random.Uniform(3);
  options.write_buffer_size = size_t{64} << (10 + random.Uniform(4));
  options.target_file_size_base = size_t{64} << 10;
  options.max_bytes_for_level_base = size_t{256} << 10;
  options.level0_file_num_compaction_trigger = 2;
  options.level0_slowdown_writes_trigger = 4;
  options.level0_stop_writes_trigger = 6;
  if (random.OneIn(2)) options.compression = {Compression::None()};
  return options;
}

void Neighbours::Resize(Random& random) {
  const auto priority =
      random.OneIn(2) ? Executor::Priority::kLow : Executor::Priority::kHigh;
  RequireOk(
      "SetDefaultPoolThreads", "",
      SetDefaultPoolThreads(priority, static_cast<int>(random.Uniform(4))));
  RequireOk("SetBytesPerSecond", "",
            limiter_->SetBytesPerSecond((2 + random.Uniform(8)) << 20));
  RequireOk("SetBlockCacheCapacity", "",
            resources_->SetBlockCacheCapacity(random.Uniform(8) << 20));
  RequireOk("SetMemtableLimit", "",
            resources_->SetMemtableLimit((1 + random.Uniform(32)) << 17));
}

void Neighbours::Run(const std::string& prefix, uint64_t seed) {
  constexpr size_t kDatabases = 4;
  Random random(seed);
  std::vector<Neighbour> all;
  while (all.size() < kDatabases) {
    all.emplace_back(absl::StrCat(prefix, all.size()));
  }
  while (!stopped_.load()) {
    Neighbour& neighbour = all[random.Uniform(all.size())];
    if (!neighbour.is_open()) {
      const bool listens = random.OneIn(2);
      neighbour.Open(DrawOptions(random), listens);
      tally_.Add(Count::kNeighbourOpens);
    }
    neighbour.Change(random);
    if (random.OneIn(10)) neighbour.Close();
    if (random.OneIn(10)) Resize(random);
  }
  for (Neighbour& neighbour : all) {
    if (neighbour.is_open()) neighbour.Close();
  }
}

}  // namespace lissom::stress

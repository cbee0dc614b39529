#include "tests/stress/session.h"

#include <cstdio>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "lissom/rate_limiter.h"
#include "lissom/resource_manager.h"
#include "tests/stress/accounts.h"
#include "tests/stress/violation.h"
#include "tests/support/operations/junk_filter.h"
#include "tests/support/test_env.h"
#include "util/random.h"
#include "util/strings.h"

namespace lissom::stress {
namespace {

constexpr uint64_t kKiB = 1024;
constexpr uint64_t kMiB = 1024 * kKiB;

constexpr const char* kFamilyNames[Oracle::kSetKeys] = {"default", "b", "c"};

Compression DrawCompression(Random& random) {
  if (random.OneIn(3)) return Compression::None();
  if (random.OneIn(2)) return Compression::Auto();
  if (random.OneIn(3)) return Compression::Frames();
  return Compression::Zstd(static_cast<int>(random.Uniform(7)) - 3);
}

// Sizes at which everything happens all the time.
void DrawSmallSizes(Random& random, Options* options) {
  options->write_buffer_size = (64 * kKiB) << random.Uniform(5);
  options->max_write_buffer_number = 2 + static_cast<int>(random.Uniform(4));
  options->block_cache_size = (256 * kKiB) << random.Uniform(6);
  if (random.OneIn(3)) {
    options->memory_budget =
        *options->write_buffer_size *
            static_cast<size_t>(*options->max_write_buffer_number) +
        *options->block_cache_size + 4 * kMiB;
    options->block_cache_size.reset();
  }
  options->block_size = size_t{512} << random.Uniform(5);
  options->target_file_size_base = (32 * kKiB) << random.Uniform(6);
  options->max_bytes_for_level_base = (128 * kKiB) << random.Uniform(6);
  options->max_bytes_for_level_multiplier =
      3 + static_cast<double>(random.Uniform(8));
  options->level0_file_num_compaction_trigger =
      1 + static_cast<int>(random.Uniform(5));
  options->level0_slowdown_writes_trigger =
      6 + static_cast<int>(random.Uniform(15));
  options->level0_stop_writes_trigger =
      options->level0_slowdown_writes_trigger + 4;
  if (random.OneIn(3)) {
    options->max_total_wal_size = *options->write_buffer_size * 2;
  }
  const double bits[] = {0, 4, 10, 16};
  const double drawn = bits[random.Uniform(4)];
  options->filter_policy =
      drawn == 0 ? FilterPolicy::None() : FilterPolicy::Bloom(drawn);
}

// Tables get dictionaries for their values only if they are large enough.
void AllowPackedValues(Options* options) {
  options->compression = {Compression::Auto()};
  options->write_buffer_size = 2 * kMiB;
  options->target_file_size_base = kMiB;
  options->max_total_wal_size = 16 * kMiB;
  if (options->memory_budget.has_value()) options->memory_budget = 24 * kMiB;
  if (options->min_blob_size != Options::kAutoBlobSize)
    options->min_blob_size = 4 * kKiB;
}

// A flush separates values only from a memtable with at least 256 KiB of them.
void AllowAutomaticBlobFiles(Options* options) {
  AllowPackedValues(options);
  options->min_blob_size = Options::kAutoBlobSize;
  options->compaction_filter_factory = nullptr;
}

// The last step: the expiring family gets a copy of the other options.
void SetOperators(Options* options) {
  ColumnFamilyOptions& expiring =
      options->column_families[kFamilyNames[kExpiringPart]];
  expiring = static_cast<const ColumnFamilyOptions&>(*options);
  expiring.block_cache_size.reset();
  options->merge_operator = Oracle::NewMergeOperator();
}

std::string OptionsText(const Options& drawn) {
  const Options o = drawn.WithSizes();
  std::string text = absl::StrCat(
      "memtables ", *o.max_write_buffer_number, " x ",
      ToAbsl(BytesText(*o.write_buffer_size)), ", cache ",
      ToAbsl(BytesText(*o.block_cache_size)), ", budget ",
      ToAbsl(BytesText(*o.memory_budget)), ", tables ",
      ToAbsl(BytesText(o.target_file_size_base)), ", blocks ", o.block_size,
      ", jobs ", o.max_background_jobs, ", parts ", o.max_subcompactions,
      ", blobs from ",
      o.min_blob_size == Options::kAutoBlobSize ? "auto"
                                                : absl::StrCat(o.min_blob_size),
      o.map_wal ? ", mapped log" : "", o.map_tables ? ", mapped tables" : "",
      o.use_direct_io_for_flush_and_compaction ? ", direct I/O" : "",
      o.rate_limiter != nullptr ? ", rate limiter" : "", ", zstd");
  for (const Compression& c : o.compression) {
    const std::string level = c.packs_values() ? "auto"
                              : c.automatic()  ? "frames"
                                               : absl::StrCat(c.level());
    absl::StrAppend(&text, " ", c.enabled() ? level : "off");
  }
  return text;
}

}  // namespace

Families FamiliesOf(DB& db) {
  Families families;
  for (size_t part = 0; part < families.size(); ++part) {
    absl::StatusOr<ColumnFamily> family =
        db.GetColumnFamily(kFamilyNames[part]);
    if (!family.ok()) {
      Report({"GetColumnFamily", kFamilyNames[part], "a column family",
              family.status().ToString()});
    }
    families[part] = *std::move(family);
  }
  return families;
}

Session::Session(const Flags& flags, Oracle& oracle, Tally& tally)
    : flags_(flags), oracle_(oracle), tally_(tally) {
  read_only_options_.memory_budget = 8 * kMiB;
  read_only_options_.info_log = std::make_shared<NullLogger>();
  SetOperators(&read_only_options_);
  // Copies are opened for writing, and may have a saved expire_after.
  read_only_options_.column_families.begin()->second.expire_after =
      absl::InfiniteDuration();
  if (flags.memory_budget == 0) return;
  auto resources = ResourceManager::Create(flags.memory_budget);
  if (!resources.ok()) {
    Report({"--memory_budget", "", "OK", resources.status().ToString()});
  }
  resources_ = *std::move(resources);
}

Options Session::DrawOptions(uint64_t round) const {
  Random random(flags_.seed * 1000 + round);
  Options options;
  options.create_if_missing = true;
  options.keep_wal_bytes = random.Uniform(3) * kMiB;
  options.prefix_extractor =
      PrefixExtractor::FixedLength(random.Uniform(3) * 4);
  if (random.OneIn(2)) {
    options.compaction_filter_factory =
        std::make_shared<JunkFilter>(tally_.operations());
  }
  options.max_background_jobs =
      2 + static_cast<int>(random.Uniform(
              random.OneIn(2) && flags_.memory_budget == 0 ? 15 : 3));
  options.max_subcompactions = 1 + static_cast<int>(random.Uniform(4));
  options.statistics_level = static_cast<StatisticsLevel>(random.Uniform(3));
  options.compression.clear();
  for (uint64_t i = 0; i <= random.Uniform(4); ++i) {
    options.compression.push_back(DrawCompression(random));
  }
  if (random.OneIn(2)) options.min_blob_size = size_t{32} << random.Uniform(8);
  options.map_wal = random.OneIn(2);
  options.map_tables = random.OneIn(2);
  options.use_direct_io_for_flush_and_compaction = random.OneIn(2);
  if (flags_.memory_budget != 0) {
    options.resources = resources_;
  } else {
    DrawSmallSizes(random, &options);
    if (flags_.packed != 0 || random.OneIn(4)) AllowPackedValues(&options);
    if (flags_.automatic != 0) AllowAutomaticBlobFiles(&options);
  }
  SetOperators(&options);
  options.column_families.begin()->second.expire_after =
      random.OneIn(2) ? absl::Hours(10'000) : absl::InfiniteDuration();
  if (random.OneIn(3)) {
    options.rate_limiter =
        *RateLimiter::NewTokenBucket((32 * kMiB) << random.Uniform(3));
  }
  return options;
}

Lease Session::Peek() const {
  MutexLock lock(mu_);
  return {db_, round_.load(), families_};
}

Lease Session::Next() {
  MutexLock lock(mu_);
  ++waiting_;
  changed_.SignalAll();
  while (!stopped_.load() &&
         (paused_.load() || closing_.load() || db_ == nullptr)) {
    changed_.Wait(mu_);
  }
  --waiting_;
  if (stopped_.load()) return {};
  return {db_, round_.load(), families_};
}

// Creates the families that are missing.
void Session::PrepareFamilies(DB& db, const Options& options) const {
  for (const char* name : {kFamilyNames[1], kFamilyNames[2], kAccounts}) {
    if (db.GetColumnFamily(name).ok()) continue;
    const auto own = options.column_families.find(name);
    const ColumnFamilyOptions& common = options;
    const absl::Status status =
        db.CreateColumnFamily(
              own != options.column_families.end() ? own->second : common, name)
            .status();
    if (!status.ok()) {
      Report({"CreateColumnFamily", name, "OK", status.ToString()});
    }
  }
}

void Session::Open(uint64_t workers) {
  const uint64_t round = round_.load() + 1;
  const Options options = DrawOptions(round);
  absl::StatusOr<std::unique_ptr<DB>> db = DB::Open(options, flags_.db);
  if (!db.ok()) {
    Report({"Open", "", "OK", db.status().ToString()});
  }
  PrepareFamilies(**db, options);
  if (round % 1000 == 1 || flags_.memory_budget == 0) {
    std::printf("open %llu: %s\n", static_cast<unsigned long long>(round),
                OptionsText(options).c_str());
    std::fflush(stdout);
  }
  MutexLock lock(mu_);
  workers_ = workers;
  db_ = *std::move(db);
  families_ = FamiliesOf(*db_);
  round_.store(round);
  closing_.store(false);
  paused_.store(false);
  changed_.SignalAll();
}

void Session::AwaitWorkers() {
  while (waiting_ < workers_ && !stopped_.load()) changed_.Wait(mu_);
}

void Session::Close(bool in_the_midst) {
  std::shared_ptr<DB> db;
  {
    MutexLock lock(mu_);
    if (!in_the_midst) {
      paused_.store(true);
      AwaitWorkers();
    }
    closing_.store(true);
    db = std::move(db_);
    db_ = nullptr;
  }
  std::vector<uint64_t> floors(oracle_.slots());
  oracle_.CopyFloors(floors.data());
  const absl::Status status = db->Close();
  if (!status.ok()) Report({"Close", "", "OK", status.ToString()});
  oracle_.KeepUpTo(floors.data());
  if (in_the_midst) {
    MutexLock lock(mu_);
    AwaitWorkers();
    oracle_.ForgetUnkept();
  }
  tally_.Add(in_the_midst ? Count::kRacingCloses : Count::kReopens);
}

void Session::Stop() {
  MutexLock lock(mu_);
  stopped_.store(true);
  changed_.SignalAll();
}

}  // namespace lissom::stress

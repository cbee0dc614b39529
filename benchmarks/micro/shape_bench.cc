// How do reads of a whole database depend on the shape of the keys and on the
// size of the values? Every block is in the cache, and there are many more than
// the processor's caches hold. Nine tenths of the keys are in the last level,
// the others in two tables of level 0. The memtable is empty.
#include <algorithm>
#include <array>
#include <cstdio>
#include <cstdlib>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "absl/strings/str_cat.h"
#include "benchmark/benchmark.h"
#include "benchmarks/micro/key_shapes.h"
#include "lissom/db.h"
#include "lissom/testing/memory_file_system.h"
#include "util/random.h"

namespace lissom::bench {
namespace {

struct Data {
  const char* name;
  KeyShape shape;
  size_t value_bytes = 100;
  size_t keys = 2'000'000;  // A few of them are equal.
};

constexpr Data kData[] = {
    {"random", kRandomKeys},
    {"user", kUserKeys},
    {"url", kUrlKeys},
    {"integers", kIntegerKeys},
    {"long_prefix", kLongPrefixKeys},
    {"comparator", kComparatorKeys},
    {"values_1k", kRandomKeys, /*value_bytes=*/1000, /*keys=*/300'000},
};

void Check(const absl::Status& status) {
  if (status.ok()) return;
  std::fprintf(stderr, "shape_bench: %s\n", status.ToString().c_str());
  std::_Exit(1);
}

// A filled database, and some of its keys in a random order.
class Filled {
 public:
  explicit Filled(const Data& data) : data_(data) {
    Random random(1);
    std::vector<std::string> keys(data.keys);
    for (size_t i = 0; i < keys.size(); ++i) {
      keys[i] = data.shape.key({random, i, 10 * data.keys});
    }
    wanted_.assign(keys.begin(), keys.begin() + kWanted);
    std::sort(keys.begin(), keys.end());
    Open();
    Load(keys, [](size_t i) { return i % 20 >= 2; });
    Check(db_->CompactRange({}, {}, {}));
    Load(keys, [](size_t i) { return i % 20 == 0; });
    Load(keys, [](size_t i) { return i % 20 == 1; });
    WarmUp();
  }

  const Data& data() const { return data_; }
  DB& db() { return *db_; }
  std::string_view NextKey() { return wanted_[next_++ % kWanted]; }

 private:
  static constexpr size_t kWanted = size_t{1} << 18;

  void Open() {
    Options options;
    options.create_if_missing = true;
    options.file_system = std::make_shared<MemoryFileSystem>(
        MemoryFileSystem::Options{.record_operations = false});
    options.comparator = data_.shape.comparator();
    options.block_cache_size = size_t{2} << 30;
    options.write_buffer_size = size_t{64} << 20;
    options.compression = {Compression::None()};
    absl::StatusOr<std::unique_ptr<DB>> db = DB::Open(options, "/db");
    Check(db.status());
    db_ = *std::move(db);
  }

  // The first scan loads the blocks. The first hit of a block, and the first
  // seek in it, take longer than later ones.
  void WarmUp() {
    const std::unique_ptr<Iterator> it = db_->NewIterator();
    for (int pass = 0; pass < 2; ++pass) {
      for (it->SeekToFirst(); it->Valid();) it->Next();
      Check(it->status());
    }
    for (const std::string& key : wanted_) it->Seek(key);
    Check(it->status());
  }

  // Puts and flushes the keys whose indexes `takes` accepts.
  void Load(const std::vector<std::string>& keys, bool (*takes)(size_t)) {
    const std::string value(data_.value_bytes, 'v');
    for (size_t i = 0; i < keys.size(); ++i) {
      if (takes(i)) Check(db_->Put({.disable_wal = true}, keys[i], value));
    }
    Check(db_->Flush());
    Check(db_->WaitForIdle());
  }

  const Data& data_;
  std::unique_ptr<DB> db_;
  std::vector<std::string> wanted_;
  size_t next_ = 0;
};

void BM_Shape_Get(benchmark::State& state, Filled& filled) {
  PinnedValue value;
  for (auto _ : state) Check(filled.db().Get({}, filled.NextKey(), &value));
  state.SetItemsProcessed(state.iterations());
}

void BM_Shape_GetMissing(benchmark::State& state, Filled& filled) {
  PinnedValue value;
  std::string key;
  for (auto _ : state) {
    key.assign(filled.NextKey()).push_back('x');
    if (filled.db().Get({}, key, &value).ok()) state.SkipWithError("found");
  }
  state.SetItemsProcessed(state.iterations());
}

void BM_Shape_MultiGet(benchmark::State& state, Filled& filled) {
  constexpr int kBatch = 32;
  std::array<std::string_view, kBatch> keys;
  std::array<PinnedValue, kBatch> values;
  std::array<absl::Status, kBatch> statuses;
  for (auto _ : state) {
    for (std::string_view& key : keys) key = filled.NextKey();
    filled.db().MultiGet({}, keys, values, statuses);
    for (const absl::Status& status : statuses) Check(status);
  }
  state.SetItemsProcessed(state.iterations() * kBatch);
}

// Each seek has a new iterator.
void BM_Shape_Seek(benchmark::State& state, Filled& filled) {
  for (auto _ : state) {
    const std::unique_ptr<Iterator> it = filled.db().NewIterator();
    it->Seek(filled.NextKey());
    if (!it->Valid()) state.SkipWithError("not found");
  }
  state.SetItemsProcessed(state.iterations());
}

template <bool kForward>
void BM_Shape_Scan(benchmark::State& state, Filled& filled) {
  const std::unique_ptr<Iterator> it = filled.db().NewIterator();
  for (auto _ : state) {
    if (!it->Valid()) it->Seek(filled.NextKey());
    benchmark::DoNotOptimize(it->key().size() + it->value().size());
    kForward ? it->Next() : it->Prev();
  }
  Check(it->status());
  state.SetItemsProcessed(state.iterations());
}

// All benchmarks of one database come in a row. *filled is the current one.
void Register(std::unique_ptr<Filled>* filled) {
  struct Operation {
    const char* name;
    void (*run)(benchmark::State&, Filled&);
  };
  static constexpr Operation kOperations[] = {
      {"Get", BM_Shape_Get},           {"GetMissing", BM_Shape_GetMissing},
      {"MultiGet", BM_Shape_MultiGet}, {"Seek", BM_Shape_Seek},
      {"Next", BM_Shape_Scan<true>},   {"Prev", BM_Shape_Scan<false>}};
  for (const Data& data : kData) {
    for (const Operation& operation : kOperations) {
      const std::string name =
          absl::StrCat("BM_Shape_", operation.name, "/", data.name);
      // NOLINTNEXTLINE(clang-analyzer-cplusplus.NewDeleteLeaks): the library
      // owns it.
      benchmark::RegisterBenchmark(
          name.c_str(), [filled, &data, &operation](benchmark::State& state) {
            if (*filled == nullptr || &(*filled)->data() != &data) {
              filled->reset();
              *filled = std::make_unique<Filled>(data);
            }
            operation.run(state, **filled);
          });
    }
  }
}

}  // namespace
}  // namespace lissom::bench

int main(int argc, char** argv) {
  benchmark::Initialize(&argc, argv);
  if (benchmark::ReportUnrecognizedArguments(argc, argv)) return 1;
  std::unique_ptr<lissom::bench::Filled> filled;
  lissom::bench::Register(&filled);
  benchmark::RunSpecifiedBenchmarks();
  return 0;
}

// What do the memtable's inserts, point reads and scans cost, beside a classic
// skip list (one node an entry, full comparisons) and absl::btree_map? Keys of
// 16 bytes, values of 100; the time of filling includes mapping the memory.
#include <algorithm>
#include <atomic>
#include <chrono>
#include <cstdio>
#include <cstring>
#include <iterator>
#include <memory>
#include <string>
#include <string_view>
#include <thread>
#include <utility>
#include <vector>

#include "absl/container/btree_map.h"
#include "benchmark/benchmark.h"
#include "benchmarks/micro/key_shapes.h"
#include "db/memtable/memtable.h"
#include "db/memtable/memtable_memory.h"
#include "tests/support/lone_memtable.h"
#include "util/coding.h"
#include "util/memory/arena.h"
#include "util/random.h"

namespace lissom {
namespace {

constexpr size_t kKeyBytes = 16;
constexpr size_t kValueBytes = 100;

// Keys lie in one string, in the order in which they are added. Those of
// another seed are (but for chance) not among them.
class Keys {
 public:
  Keys(size_t count, bool sequential, uint64_t seed) {
    Random random(seed);
    bytes_.reserve(count * kKeyBytes);
    for (size_t i = 0; i < count; ++i) {
      char key[24];
      if (sequential) {
        std::snprintf(key, sizeof key, "%016zu", i);
      } else {
        const uint64_t words[] = {random.Next(), random.Next()};
        std::memcpy(key, words, kKeyBytes);
      }
      bytes_.append(key, kKeyBytes);
    }
  }
  size_t size() const { return bytes_.size() / kKeyBytes; }
  std::string_view operator[](size_t i) const {
    return std::string_view(bytes_).substr(i * kKeyBytes, kKeyBytes);
  }

 private:
  std::string bytes_;
};

std::string_view Value() {
  static const auto* value = new std::string(kValueBytes, 'v');
  return *value;
}

// The textbook: a tower of pointers an entry, in an arena, for one writer and
// readers without locks.
// NOLINTNEXTLINE(clang-analyzer-optin.performance.Padding): of the arena.
class ClassicSkipList {
 public:
  ClassicSkipList() : head_(NewNode({}, 0, {}, kMaxHeight)) {}

  void Add(SequenceNumber sequence, std::string_view key,
           std::string_view value) {
    const uint64_t trailer = PackTrailer(sequence, EntryKind::kPut);
    Node* previous[kMaxHeight];
    FindAtLeast({key, trailer}, previous);
    int height = 1;
    while (height < kMaxHeight && random_.OneIn(4)) ++height;
    Node* node = NewNode(key, trailer, value, height);
    for (int i = 0; i < height; ++i) {
      node->next[i].store(previous[i]->next[i].load(std::memory_order_relaxed),
                          std::memory_order_relaxed);
      previous[i]->next[i].store(node, std::memory_order_release);
    }
  }
  bool Get(const LookupKey& key, std::string_view* value) const {
    const Node* node = FindAtLeast(key.seek_key(), nullptr);
    if (node == nullptr || node->key != key.user_key) return false;
    *value = {node->key.data() + node->key.size(), node->value_size};
    return true;
  }
  template <typename Visit>
  void ForEach(Visit visit) const {
    const Node* node = head_;
    while ((node = node->next[0].load(std::memory_order_acquire)) != nullptr) {
      visit(node->key, std::string_view(node->key.data() + node->key.size(),
                                        node->value_size));
    }
  }
  size_t memory_bytes() const { return arena_.used_bytes(); }

 private:
  static constexpr int kMaxHeight = 12;
  struct Node {
    std::string_view key;
    uint64_t trailer;
    size_t value_size;
    std::atomic<Node*> next[1];  // As many as the node is high.
  };

  Node* NewNode(std::string_view key, uint64_t trailer, std::string_view value,
                int height) {
    const size_t links =
        sizeof(Node) + sizeof(std::atomic<Node*>) * (height - 1);
    char* at =
        arena_.Resolve(arena_.Allocate(links + key.size() + value.size()));
    Node* node = new (at) Node{.key = {at + links, key.size()},
                               .trailer = trailer,
                               .value_size = value.size(),
                               .next = {}};
    std::copy(key.begin(), key.end(), at + links);
    std::copy(value.begin(), value.end(), at + links + key.size());
    return node;
  }
  Node* FindAtLeast(const InternalKeyView& key, Node** previous) const {
    Node* node = head_;
    for (int level = kMaxHeight - 1;; --level) {
      Node* next;
      while ((next = node->next[level].load(std::memory_order_acquire)) &&
             order_.Compare({next->key, next->trailer}, key) < 0) {
        node = next;
      }
      if (previous != nullptr) previous[level] = node;
      if (level == 0) return next;
    }
  }

  const KeyOrder order_{BytewiseComparator()};
  Arena arena_;
  Random random_{1};
  Node* const head_;
};

// One face for all.
template <MemtableRep kRep>
class Lissom {
 public:
  void Add(SequenceNumber sequence, std::string_view key,
           std::string_view value) {
    memtable_->Add(sequence, EntryKind::kPut, key, value);
  }
  bool Get(const LookupKey& key, std::string_view* value) const {
    Memtable::Entry entry;
    if (!memtable_->Get(key, &entry)) return false;
    *value = entry.value;
    return true;
  }
  template <typename Visit>
  void ForEach(Visit visit) const {
    auto it = memtable_->NewIterator();
    for (it->SeekToFirst(); it->Valid(); it->Next()) {
      visit(it->key().user_key, it->value());
    }
  }
  size_t memory_bytes() const { return memtable_->memory_bytes(); }

 private:
  Ref<Memtable> memtable_ = NewLoneMemtable(KeyOrder(BytewiseComparator()), 1,
                                            /*keep_bytes=*/0, kRep);
};
using LissomTree = Lissom<MemtableRep::kTree>;
using LissomSkipList = Lissom<MemtableRep::kSkipList>;

// No readers beside the writer, and keys without versions: less than asked.
class BtreeMap {
 public:
  void Add(SequenceNumber, std::string_view key, std::string_view value) {
    char* at = arena_.Resolve(arena_.Allocate(key.size() + value.size()));
    std::copy(key.begin(), key.end(), at);
    std::copy(value.begin(), value.end(), at + key.size());
    map_.emplace(std::string_view(at, key.size()),
                 static_cast<uint32_t>(value.size()));
  }
  bool Get(const LookupKey& key, std::string_view* value) const {
    const auto it = map_.find(key.user_key);
    if (it == map_.end()) return false;
    *value = {it->first.data() + it->first.size(), it->second};
    return true;
  }
  template <typename Visit>
  void ForEach(Visit visit) const {
    for (const auto& [key, size] : map_) {
      visit(key, std::string_view(key.data() + key.size(), size));
    }
  }
  size_t memory_bytes() const { return arena_.used_bytes(); }

 private:
  Arena arena_;
  absl::btree_map<std::string_view, uint32_t> map_;
};

template <typename Table>
std::unique_ptr<Table> Fill(const Keys& keys) {
  auto table = std::make_unique<Table>();
  for (size_t i = 0; i < keys.size(); ++i) table->Add(i + 1, keys[i], Value());
  return table;
}

Keys KeysOf(const benchmark::State& state, uint64_t seed = 1) {
  return Keys(static_cast<size_t>(state.range(0)), state.range(1) != 0, seed);
}

void SetCounts(benchmark::State& state, size_t items) {
  state.SetItemsProcessed(state.iterations() * static_cast<int64_t>(items));
  state.SetBytesProcessed(state.iterations() * static_cast<int64_t>(items) *
                          static_cast<int64_t>(kKeyBytes + kValueBytes));
}

// What does an insert cost, from empty to `entries`? (Time is per filling.)
template <typename Table>
void BM_Memtable_Add(benchmark::State& state) {
  const Keys keys = KeysOf(state);
  size_t bytes = 0;
  for (auto _ : state) {
    auto table = Fill<Table>(keys);
    state.PauseTiming();
    bytes = table->memory_bytes();
    table.reset();
    state.ResumeTiming();
  }
  SetCounts(state, keys.size());
  state.counters["ns_per_entry"] =
      benchmark::Counter(static_cast<double>(keys.size()) * 1e-9,
                         benchmark::Counter::kIsIterationInvariantRate |
                             benchmark::Counter::kInvert);
  state.counters["bytes_per_entry"] =
      static_cast<double>(bytes) / static_cast<double>(keys.size());
}

constexpr bench::KeyShape kShapes[] = {
    bench::kRandomKeys, bench::kUserKeys,      bench::kDigitKeys,
    bench::kUrlKeys,    bench::kIntegerKeys,   bench::kSortedKeys,
    bench::kOneKey,     bench::kComparatorKeys};

// Fills memtables with the same keys, in turn with one index and the other.
class Race {
 public:
  static constexpr size_t kEntries = 400000;
  static constexpr size_t kBatch = 100;

  explicit Race(const bench::KeyShape& shape) : order_(shape.comparator()) {
    Random random(1);
    for (size_t i = 0; i < kEntries; ++i) {
      bytes_ += shape.key({random, i, 1000000});
      ends_.push_back(bytes_.size());
    }
  }

  // Returns the nanoseconds for an insert.
  double Fill(MemtableRep rep, size_t threads) {
    // All use the same memory, so that it is not fresh.
    const Ref<Memtable> memtable =
        Memtable::Create(order_, 1, memory_, rep)->Successor(1);
    const auto start = std::chrono::steady_clock::now();
    if (threads == 1) {
      for (size_t i = 0; i < kEntries; ++i) {
        memtable->Add(i + 1, EntryKind::kPut, KeyAt(i), Value());
      }
    } else {
      std::vector<std::thread> all;
      all.reserve(threads);
      for (size_t t = 0; t < threads; ++t) {
        all.emplace_back([&, t] { AddShare(*memtable, t, threads); });
      }
      for (std::thread& thread : all) thread.join();
    }
    const std::chrono::duration<double, std::nano> taken =
        std::chrono::steady_clock::now() - start;
    return taken.count() / kEntries;
  }

 private:
  std::string_view KeyAt(size_t i) const {
    const size_t begin = i == 0 ? 0 : ends_[i - 1];
    return std::string_view(bytes_).substr(begin, ends_[i] - begin);
  }
  void AddShare(Memtable& memtable, size_t thread, size_t threads) const {
    const size_t batch_bytes = kBatch * Memtable::BytesFor(KeyAt(0), Value());
    for (size_t i = thread * kBatch; i < kEntries; i += threads * kBatch) {
      Memtable::Inserter inserter(memtable, batch_bytes);
      for (size_t n = i; n < std::min(i + kBatch, kEntries); ++n) {
        inserter.Add(n + 1, EntryKind::kPut, KeyAt(n), Value());
      }
    }
  }

  const KeyOrder order_;
  const std::shared_ptr<MemtableMemory> memory_ =
      std::make_shared<MemtableMemory>(
          MemtableMemory::Sizes{.kept = size_t{256} << 20}, nullptr);
  std::string bytes_;
  std::vector<size_t> ends_;
};

double Median(std::vector<double> values) {
  std::sort(values.begin(), values.end());
  return values[values.size() / 2];
}

// What does an insert cost with the skip list beside the tree, by the shape of
// the keys? Each iteration has a pair of fillings with each, in the order tree,
// skip list, skip list, tree. `ratio` is the median of skip list by tree.
void BM_Memtable_SkipListByTree(benchmark::State& state) {
  const bench::KeyShape& shape = kShapes[state.range(0)];
  const auto threads = static_cast<size_t>(state.range(1));
  Race race(shape);
  race.Fill(MemtableRep::kTree, threads);  // Maps the memory.
  std::vector<double> tree;
  std::vector<double> skip_list;
  std::vector<double> ratios;
  for (auto _ : state) {
    const double a = race.Fill(MemtableRep::kTree, threads);
    const double b = race.Fill(MemtableRep::kSkipList, threads);
    const double c = race.Fill(MemtableRep::kSkipList, threads);
    const double d = race.Fill(MemtableRep::kTree, threads);
    tree.push_back(std::min(a, d));
    skip_list.push_back(std::min(b, c));
    ratios.push_back(skip_list.back() / tree.back());
  }
  state.SetLabel(shape.name);
  state.counters["tree_ns"] = Median(tree);
  state.counters["skip_list_ns"] = Median(skip_list);
  state.counters["ratio"] = Median(ratios);
  state.counters["ratio_min"] = *std::min_element(ratios.begin(), ratios.end());
  state.counters["ratio_max"] = *std::max_element(ratios.begin(), ratios.end());
}

// What does a point read cost, of keys that are there or are not?
template <typename Table, bool kHit>
void BM_Memtable_Get(benchmark::State& state) {
  const Keys keys = KeysOf(state);
  const Keys others = Keys(1 << 16, /*sequential=*/false, 2);
  const auto table = Fill<Table>(keys);
  Random random(3);
  for (auto _ : state) {
    const LookupKey key(kHit ? keys[random.Uniform(keys.size())]
                             : others[random.Uniform(others.size())],
                        kMaxSequence);
    std::string_view value;
    const bool found = table->Get(key, &value);
    if (found != kHit) state.SkipWithError("wrong answer");
    benchmark::DoNotOptimize(value);
  }
  SetCounts(state, 1);
}

// What does a scan cost an entry that looks at keys and values?
template <typename Table>
void BM_Memtable_Iterate(benchmark::State& state) {
  const Keys keys = KeysOf(state);
  const auto table = Fill<Table>(keys);
  for (auto _ : state) {
    uint64_t sum = 0;
    table->ForEach([&sum](std::string_view key, std::string_view value) {
      sum += static_cast<uint8_t>(key[0]) + value.size();
    });
    benchmark::DoNotOptimize(sum);
  }
  SetCounts(state, keys.size());
  state.counters["ns_per_entry"] =
      benchmark::Counter(static_cast<double>(keys.size()) * 1e-9,
                         benchmark::Counter::kIsIterationInvariantRate |
                             benchmark::Counter::kInvert);
}

void Fillings(benchmark::internal::Benchmark* b) {
  b->ArgNames({"entries", "sequential"})
      ->Args({500000, 0})
      ->Args({2000000, 0})
      ->Args({500000, 1})
      ->Unit(benchmark::kMillisecond);
}
void Reads(benchmark::internal::Benchmark* b) {
  b->ArgNames({"entries", "sequential"})
      ->Args({500000, 0})
      ->Args({2000000, 0})
      ->Args({500000, 1});
}

BENCHMARK_TEMPLATE(BM_Memtable_Add, LissomTree)->Apply(Fillings);
BENCHMARK_TEMPLATE(BM_Memtable_Add, LissomSkipList)->Apply(Fillings);
BENCHMARK_TEMPLATE(BM_Memtable_Add, ClassicSkipList)->Apply(Fillings);
BENCHMARK_TEMPLATE(BM_Memtable_Add, BtreeMap)->Apply(Fillings);
BENCHMARK(BM_Memtable_SkipListByTree)
    ->ArgNames({"shape", "threads"})
    ->ArgsProduct({benchmark::CreateDenseRange(0, std::size(kShapes) - 1, 1),
                   {1, 2}})
    ->Iterations(5)
    ->UseRealTime()
    ->Unit(benchmark::kMillisecond);
BENCHMARK_TEMPLATE(BM_Memtable_Get, LissomTree, true)->Apply(Reads);
BENCHMARK_TEMPLATE(BM_Memtable_Get, LissomSkipList, true)->Apply(Reads);
BENCHMARK_TEMPLATE(BM_Memtable_Get, ClassicSkipList, true)->Apply(Reads);
BENCHMARK_TEMPLATE(BM_Memtable_Get, BtreeMap, true)->Apply(Reads);
BENCHMARK_TEMPLATE(BM_Memtable_Get, LissomTree, false)->Apply(Reads);
BENCHMARK_TEMPLATE(BM_Memtable_Get, LissomSkipList, false)->Apply(Reads);
BENCHMARK_TEMPLATE(BM_Memtable_Get, ClassicSkipList, false)->Apply(Reads);
BENCHMARK_TEMPLATE(BM_Memtable_Get, BtreeMap, false)->Apply(Reads);
BENCHMARK_TEMPLATE(BM_Memtable_Iterate, LissomTree)->Apply(Fillings);
BENCHMARK_TEMPLATE(BM_Memtable_Iterate, LissomSkipList)->Apply(Fillings);
BENCHMARK_TEMPLATE(BM_Memtable_Iterate, ClassicSkipList)->Apply(Fillings);
BENCHMARK_TEMPLATE(BM_Memtable_Iterate, BtreeMap)->Apply(Fillings);

}  // namespace
}  // namespace lissom

BENCHMARK_MAIN();

// What the sources of cpp_random_calls share.
#ifndef LISSOM_TESTS_SRC_ROCKSDB_CPP_RANDOM_CALLS_H_
#define LISSOM_TESTS_SRC_ROCKSDB_CPP_RANDOM_CALLS_H_

#include <rocksdb/db.h>
#include <rocksdb/merge_operator.h>

#include <cstdint>
#include <cstdlib>
#include <iostream>
#include <memory>
#include <random>
#include <string>

namespace random_calls {

namespace rdb = ROCKSDB_NAMESPACE;
using rdb::Slice;
using rdb::Status;
using Family = rdb::ColumnFamilyHandle;

inline std::string Shown(const Status& status) {
  const std::string text = status.ToString();
  return std::to_string(status.code()) + "/" + text.substr(0, text.find(':'));
}
inline std::string Shown(const Slice& bytes) {
  if (bytes.size() <= 24) return "'" + bytes.ToString(/*hex=*/true) + "'";
  return "#" + std::to_string(std::hash<std::string>()(bytes.ToString()));
}
inline std::string Shown(const std::string& bytes) {
  return Shown(Slice(bytes));
}
inline std::string Shown(uint64_t number) { return std::to_string(number); }

template <typename... Values>
void Print(const char* call, const Values&... values) {
  std::cout << call;
  ((std::cout << " " << Shown(values)), ...);
  std::cout << "\n";
}

inline void Require(const char* call, const Status& status) {
  if (status.ok()) return;
  std::cerr << call << ": " << status.ToString() << "\n";
  std::_Exit(1);
}

// Deletes the iterator.
inline void PrintAll(rdb::Iterator* given) {
  const std::unique_ptr<rdb::Iterator> it(given);
  for (it->SeekToFirst(); it->Valid(); it->Next()) {
    Print(" has", it->key(), it->value());
  }
  Print("all", it->status());
}
inline void PrintAll(rdb::DB& db, Family* family) {
  rdb::ReadOptions options;
  options.total_order_seek = true;
  PrintAll(db.NewIterator(options, family));
}

class ShortestFirst final : public rdb::Comparator {
 public:
  const char* Name() const override { return "ShortestFirst"; }
  int Compare(const Slice& a, const Slice& b) const override {
    return a.size() == b.size() ? a.compare(b) : a.size() < b.size() ? -2 : 2;
  }
  void FindShortestSeparator(std::string*, const Slice&) const override {}
  void FindShortSuccessor(std::string*) const override {}
};

class Append final : public rdb::AssociativeMergeOperator {
 public:
  const char* Name() const override { return "Append"; }
  bool Merge(const Slice&, const Slice* existing, const Slice& value,
             std::string* result, rdb::Logger* logger) const override {
    rdb::Log(rdb::InfoLogLevel::DEBUG_LEVEL, logger, "%zu", value.size());
    *result = (existing ? existing->ToString() : "") + value.ToString();
    return true;
  }
};

class Dice {
 public:
  explicit Dice(uint64_t seed) : random_(seed) {}

  size_t Below(size_t limit) { return random_() % limit; }
  bool OneIn(size_t count) { return Below(count) == 0; }
  std::string Bytes(size_t size) {
    std::string bytes(size, ' ');
    for (char& c : bytes) c = "ab\0\xff"[Below(4)];
    return bytes;
  }
  std::string Key() { return Bytes(1 + Below(3)); }
  std::string Value() { return Bytes(Below(OneIn(10) ? 900 : 6)); }

  // Makes a few random moves with the iterator, and deletes it.
  void Walk(rdb::Iterator* given) {
    const std::unique_ptr<rdb::Iterator> it(given);
    const size_t start = Below(4);
    if (start == 0) it->Seek(Key());
    if (start == 1) it->SeekForPrev(Key());
    if (start == 2) it->SeekToFirst();
    if (start == 3) it->SeekToLast();
    for (size_t steps = Below(8); steps > 0 && it->Valid(); --steps) {
      Print(" at", it->key(), it->value());
      OneIn(3) ? it->Prev() : it->Next();
    }
    Print("walk", it->Valid(), it->status());
  }

 private:
  std::mt19937_64 random_;
};

void UseTransactions(const std::string& directory, uint64_t seed,
                     uint64_t calls);
void UseFilesAndObjects(const std::string& directory, uint64_t seed);

}  // namespace random_calls

#endif  // LISSOM_TESTS_SRC_ROCKSDB_CPP_RANDOM_CALLS_H_

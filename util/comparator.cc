#include "lissom/comparator.h"

#include <algorithm>

#include "util/coding.h"
#include "util/search.h"

namespace lissom {
namespace {

// Adds one to byte `i` of the key and removes all bytes after it. Returns false
// and changes nothing if the byte is 0xff.
bool Increment(std::string* key, size_t i) {
  const auto byte = static_cast<uint8_t>((*key)[i]);
  if (byte == 0xff) return false;
  (*key)[i] = static_cast<char>(byte + 1);
  key->resize(i + 1);
  return true;
}

class Bytewise final : public Comparator {
 public:
  int Compare(std::string_view a, std::string_view b) const override {
    return a.compare(b);
  }
  std::string_view Name() const override { return "lissom.BytewiseComparator"; }
  bool EqualKeysHaveEqualBytes() const override { return true; }

  void FindShortestSeparator(std::string* start,
                             std::string_view limit) const override {
    if (start == nullptr) return;
    const size_t shared = SharedPrefix(*start, limit);
    // If `start` is a prefix of `limit`, no separator is shorter.
    if (shared == start->size()) return;
    const auto byte = static_cast<uint8_t>((*start)[shared]);
    if (shared == limit.size()) return;  // `start` is not below `limit`.
    const auto next = static_cast<uint8_t>(limit[shared]);
    if (byte >= next) return;  // Likewise.
    if (byte + 1 < next || shared + 1 < limit.size()) {
      // The new byte is less than `next`, or the result is a shorter prefix of
      // the limit. In both cases the result is less than the limit.
      Increment(start, shared);
      return;
    }
    // The new byte would be `next`, the last byte of the limit. So the
    // separator keeps the byte of `start`, and a later byte is increased
    // instead.
    for (size_t i = shared + 1; i < start->size(); ++i) {
      if (Increment(start, i)) return;
    }
  }

  void FindShortSuccessor(std::string* key) const override {
    if (key == nullptr) return;
    for (size_t i = 0; i < key->size(); ++i) {
      if (Increment(key, i)) return;
    }
  }

  bool HasHeads() const override { return true; }
  uint64_t Head(std::string_view suffix) const override {
    return BigEndianHead(suffix);
  }
};

class ReverseBytewise final : public Comparator {
 public:
  int Compare(std::string_view a, std::string_view b) const override {
    return b.compare(a);
  }
  std::string_view Name() const override {
    return "lissom.ReverseBytewiseComparator";
  }
  bool EqualKeysHaveEqualBytes() const override { return true; }
  // In this order a prefix of a key comes after the key.
  void FindShortestSeparator(std::string* start,
                             std::string_view limit) const override {
    if (start == nullptr) return;
    start->resize(SharedPrefix(*start, limit) + 1);
  }
  void FindShortSuccessor(std::string* key) const override {
    if (key == nullptr) return;
    key->resize(std::min<size_t>(key->size(), 1));
  }
  bool HasHeads() const override { return true; }
  uint64_t Head(std::string_view suffix) const override {
    return ~BigEndianHead(suffix);
  }
};

}  // namespace

void Comparator::FindShortestSeparator(std::string*, std::string_view) const {}
void Comparator::FindShortSuccessor(std::string*) const {}

std::shared_ptr<const Comparator> BytewiseComparator() {
  // Never destroyed, because databases in static storage may still use it when
  // other static objects are destroyed.
  static const auto* comparator =
      new std::shared_ptr<const Comparator>(std::make_shared<Bytewise>());
  return *comparator;
}

std::shared_ptr<const Comparator> ReverseBytewiseComparator() {
  static const auto* comparator = new std::shared_ptr<const Comparator>(
      std::make_shared<ReverseBytewise>());
  return *comparator;
}

}  // namespace lissom

// How a column family with user-defined timestamps is stored. Each version of a
// key is an entry of its own, and the newest version comes first:
//
//   stored key   = key | timestamp | Place (1 byte)
//   stored value = value | VersionKind (1 byte)
//
// A deletion is an entry too, because it must hide older versions from some
// reads and not from others. The Place lets a seek or a bound name the position
// before or after all versions of a key, whatever the order of timestamps is.
//
// Stored keys of one byte hold the state of the family. They come first.
//
// This is a file format, so it must not change. `lissom import` writes it too,
// which is why this header needs nothing else of src/rocksdb.
#ifndef LISSOM_SRC_ROCKSDB_TIMESTAMPS_LAYOUT_H_
#define LISSOM_SRC_ROCKSDB_TIMESTAMPS_LAYOUT_H_

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "util/binding_comparator.h"

namespace lissom::rocksdb_c {

// Its value is the cutoff, which RocksDB calls full_history_ts_low.
inline constexpr std::string_view kCutoffKey = "c";
// It exists while the versions after the timestamp in its value are removed.
inline constexpr std::string_view kTrimKey = "t";
// It exists from a repair that may have lost the cutoff until the program sets
// one. Its value is a timestamp without meaning.
inline constexpr std::string_view kLostCutoffKey = "l";

enum class Place : uint8_t { kBeforeVersions, kVersion, kAfterVersions };

// The numbers are the types in RocksDB's internal keys.
enum class VersionKind : uint8_t {
  kValue = 1,
  kSingleDeletion = 7,
  kDeletion = 20,
};

struct StampedKey {
  std::string_view key;
  std::string_view timestamp;
};

struct MarkedValue {
  VersionKind kind = VersionKind::kValue;
  std::string_view value = {};  // Empty in a deletion.
};

inline std::string Joined(std::string_view first, std::string_view second,
                          uint8_t last) {
  std::string joined;
  joined.reserve(first.size() + second.size() + 1);
  joined.append(first).append(second).push_back(static_cast<char>(last));
  return joined;
}

inline std::string StoredKey(const StampedKey& version,
                             Place place = Place::kVersion) {
  return Joined(version.key, version.timestamp, static_cast<uint8_t>(place));
}

inline std::string StoredValue(const MarkedValue& marked) {
  return Joined(marked.value, {}, static_cast<uint8_t>(marked.kind));
}

// Returns nullopt if `stored` is not the value of a version.
inline std::optional<MarkedValue> ParseStoredValue(std::string_view stored) {
  if (stored.empty()) return std::nullopt;
  const auto kind = static_cast<VersionKind>(stored.back());
  stored.remove_suffix(1);
  const bool is_deletion =
      kind == VersionKind::kDeletion || kind == VersionKind::kSingleDeletion;
  if (kind != VersionKind::kValue && !is_deletion) return std::nullopt;
  return MarkedValue{kind, stored};
}

// The order of stored keys. A subclass supplies the two orders of the program.
// Immutable.
class VersionOrder : public BindingComparator {
 public:
  // `name` is the name of the program's comparator. The stored name differs, so
  // that the family cannot be opened without timestamps, or with another size.
  VersionOrder(std::string_view name, size_t timestamp_bytes)
      : name_(std::string(name) + " with " + std::to_string(timestamp_bytes) +
              "-byte timestamps"),
        zeros_(timestamp_bytes, '\0') {}

  // Returns a negative number if `a` is older than `b`, and 0 if it is equal.
  virtual int CompareTimestamps(std::string_view a,
                                std::string_view b) const = 0;

  int Compare(std::string_view a, std::string_view b) const final {
    const std::optional<StampedKey> left = Parse(a);
    const std::optional<StampedKey> right = Parse(b);
    if (!left.has_value()) return right.has_value() ? -1 : a.compare(b);
    if (!right.has_value()) return 1;
    const int by_key = left->key == right->key ? 0 : CompareKeys(*left, *right);
    if (by_key != 0) return by_key;
    if (a.back() != b.back()) return a.back() < b.back() ? -1 : 1;
    return CompareTimestamps(right->timestamp, left->timestamp);
  }
  std::string_view Name() const final { return name_; }
  size_t VersionBytes() const final { return timestamp_bytes() + 1; }

  size_t timestamp_bytes() const { return zeros_.size(); }

  // Returns nullopt for the keys that hold the state of the family.
  std::optional<StampedKey> Parse(std::string_view stored) const {
    if (stored.size() < VersionBytes()) return std::nullopt;
    const size_t size = stored.size() - VersionBytes();
    return StampedKey{stored.substr(0, size),
                      stored.substr(size, timestamp_bytes())};
  }

  // Returns whether both are versions of one key. Requires: in memory, each
  // timestamp directly follows its key.
  bool IsSameKey(const StampedKey& a, const StampedKey& b) const {
    return a.key == b.key || CompareKeys(a, b) == 0;
  }

  // Return the stored keys just before and just after all versions of `key`.
  std::string Before(std::string_view key) const {
    return StoredKey({key, zeros_}, Place::kBeforeVersions);
  }
  std::string After(std::string_view key) const {
    return StoredKey({key, zeros_}, Place::kAfterVersions);
  }

 private:
  // Compares two keys whose bytes differ, regardless of their timestamps. In
  // memory, each timestamp directly follows its key.
  virtual int CompareKeys(const StampedKey& a, const StampedKey& b) const = 0;

  const std::string name_;
  const std::string zeros_;  // A timestamp for keys that only name a position.
};

}  // namespace lissom::rocksdb_c

#endif  // LISSOM_SRC_ROCKSDB_TIMESTAMPS_LAYOUT_H_

// An internal key is a user key and a trailer. The trailer distinguishes the
// versions of one user key:
//
//   trailer (64 bits) = sequence (56 bits) << 8 | kind (8 bits)
//
// Internal keys are ordered by user key, in the order of the comparator, and
// then by trailer, largest first. So the newest version of a user key comes
// first. Bit 55 of the sequence is reserved for reading a batch as if it were a
// level. So the largest sequence is kMaxSequence. In files the trailer is a
// fixed64 after the user key, unless the format of the file says otherwise.
#ifndef LISSOM_TABLE_FORMAT_INTERNAL_KEY_H_
#define LISSOM_TABLE_FORMAT_INTERNAL_KEY_H_

#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>

#include "absl/time/time.h"
#include "lissom/comparator.h"
#include "util/binding_comparator.h"
#include "util/coding.h"
#include "util/hash.h"

namespace lissom {

using SequenceNumber = uint64_t;
inline constexpr SequenceNumber kMaxSequence = (uint64_t{1} << 55) - 1;

// The limit of a user key in releases up to 0.4.0. Tables and databases with a
// longer one say so, and these releases then refuse them.
inline constexpr size_t kMaxShortKeyBytes = size_t{1} << 20;

// What an entry means. The values are part of the file formats. The reserved
// kinds are not written yet, and readers refuse them.
enum class EntryKind : uint8_t {
  kDelete = 0,
  kPut = 1,
  kSingleDelete = 2,   // Reserved.
  kRangeDelete = 3,    // Memtables and tables keep them apart from entries.
  kMerge = 4,          // The value is a merge operand.
  kBlobReference = 5,  // Only in tables: see blob_reference.h.
  kPutWithExpiry = 6,  // An ExpiryTime follows the value.
  kLogData = 7,        // Only in batches and logs; has no sequence.
  kPrepare = 8,        // Reserved.
  kCommit = 9,         // Reserved.
  kRollback = 10,      // Reserved.
  kIngestMarker = 11,  // Only in logs: an ingestion has this sequence.
};

// True if tables can contain entries of this kind. So can memtables, except for
// kBlobReference, which no batch has.
constexpr bool IsStoredKind(EntryKind kind) {
  return kind == EntryKind::kPut || kind == EntryKind::kDelete ||
         kind == EntryKind::kMerge || kind == EntryKind::kPutWithExpiry ||
         kind == EntryKind::kBlobReference;
}

// A time in microseconds since 1970. A value has expired from its time on. No
// value has the time 0, so 0 can stand for "none".
using ExpiryTime = uint64_t;
inline constexpr ExpiryTime kNeverExpires = ~uint64_t{0};
// Rounds down. Earlier times become 1, and very late ones kNeverExpires.
ExpiryTime ToExpiryTime(absl::Time time);
absl::Time FromExpiryTime(ExpiryTime time);

// The stored value of a kPutWithExpiry is the user's value, and then its time
// as a fixed64.
inline constexpr size_t kExpiryBytes = 8;
// Returns the time in such a value. 0: the value is malformed.
inline ExpiryTime ExpiryOf(std::string_view stored) {
  if (stored.size() < kExpiryBytes) return 0;
  return DecodeFixed64(stored.data() + stored.size() - kExpiryBytes);
}
// Returns the user's value. Requires: ExpiryOf(stored) != 0.
inline std::string_view WithoutExpiry(std::string_view stored) {
  stored.remove_suffix(kExpiryBytes);
  return stored;
}

constexpr uint64_t PackTrailer(SequenceNumber sequence, EntryKind kind) {
  return sequence << 8 | static_cast<uint8_t>(kind);
}
// The trailer for seeking the newest version that is visible at `sequence`. It
// sorts before every entry with this sequence.
constexpr uint64_t SeekTrailer(SequenceNumber sequence) {
  return sequence << 8 | 0xff;
}
// Sorts before every entry of its key: no real trailer is this large.
inline constexpr uint64_t kBeforeAllVersions = ~uint64_t{0};
// Sorts after every entry of its key, except one with sequence 0 and kind 0. No
// database contains such an entry, because sequences begin at 1.
inline constexpr uint64_t kAfterAllVersions = 0;
constexpr SequenceNumber TrailerSequence(uint64_t trailer) {
  return trailer >> 8;
}
constexpr EntryKind TrailerKind(uint64_t trailer) {
  return static_cast<EntryKind>(trailer & 0xff);
}

// An internal key that does not own its bytes.
struct InternalKeyView {
  std::string_view user_key;
  uint64_t trailer = 0;

  SequenceNumber sequence() const { return TrailerSequence(trailer); }
  EntryKind kind() const { return TrailerKind(trailer); }
  friend bool operator==(const InternalKeyView&,
                         const InternalKeyView&) = default;
};

// An internal key that owns its bytes.
struct InternalKey {
  std::string user_key;
  uint64_t trailer = 0;

  InternalKey() = default;
  InternalKey(std::string key, uint64_t t)
      : user_key(std::move(key)), trailer(t) {}
  explicit InternalKey(const InternalKeyView& v)
      : user_key(v.user_key), trailer(v.trailer) {}
  InternalKeyView view() const { return {user_key, trailer}; }
  friend bool operator==(const InternalKey&, const InternalKey&) = default;
};

// Returns the first string in byte order that comes after all that begin with
// `prefix`. nullopt: there is none.
std::optional<std::string> PrefixSuccessor(std::string_view prefix);

// "user key@sequence#kind", for messages and tests.
std::string DebugString(const InternalKeyView& key);

// What a point read looks for: the newest entry of `user_key` whose sequence is
// at most `sequence`. The hash is computed once, for all filters and blocks.
struct LookupKey {
  LookupKey() = default;
  LookupKey(std::string_view key, SequenceNumber visible)
      : user_key(key), sequence(visible), hash(KeyHash(key)) {}
  InternalKeyView seek_key() const { return {user_key, SeekTrailer(sequence)}; }

  std::string_view user_key;
  SequenceNumber sequence = 0;
  uint64_t hash = 0;
};

// KeyOrder compares keys in the order of a Comparator. The two built-in orders
// are inlined, so comparisons in inner loops use this class. It is an immutable
// value and shares ownership of the comparator.
class KeyOrder {
 public:
  explicit KeyOrder(std::shared_ptr<const Comparator> comparator)
      : comparator_(std::move(comparator)),
        form_(FormOf(*comparator_)),
        has_equal_bytes_(comparator_->EqualKeysHaveEqualBytes()),
        uses_filters_(is_stock() || UsesFilters(*comparator_)) {}

  int CompareUser(std::string_view a, std::string_view b) const {
    switch (form_) {
      case Form::kBytewise:
        return a.compare(b);
      case Form::kReverse:
        return b.compare(a);
      default:
        return comparator_->Compare(a, b);
    }
  }

  // The same for keys that have exactly `shared` first bytes in common.
  int CompareUser(std::string_view a, std::string_view b, size_t shared) const {
    if (!is_stock()) return comparator_->Compare(a, b);
    const auto next = [shared](std::string_view key) {
      return shared < key.size() ? int{static_cast<uint8_t>(key[shared])} : -1;
    };
    return form_ == Form::kBytewise ? next(a) - next(b) : next(b) - next(a);
  }

  // Returns whether two user keys are the same key. Never compare their bytes
  // to find that out, because a comparator may ignore case, for example.
  bool IsSameKey(std::string_view a, std::string_view b) const {
    return a == b || (!has_equal_bytes_ && comparator_->Compare(a, b) == 0);
  }
  // True if equal keys have equal bytes. Only then does the absence of a key's
  // hash prove the absence of the key.
  bool has_equal_bytes() const { return has_equal_bytes_; }
  // True if tables get Bloom filters, and reads trust them.
  bool uses_filters() const { return uses_filters_; }

  int Compare(const InternalKeyView& a, const InternalKeyView& b) const {
    const int by_key = CompareUser(a.user_key, b.user_key);
    if (by_key != 0) return by_key;
    return a.trailer > b.trailer ? -1 : a.trailer < b.trailer ? 1 : 0;
  }

  // See Comparator::Head. `suffix` is the rest of a user key after a prefix.
  // All keys that it is compared with have the same prefix.
  bool has_heads() const { return form_ != Form::kNoHeads; }
  uint64_t Head(std::string_view suffix) const {
    switch (form_) {
      case Form::kBytewise:
        return BigEndianHead(suffix);
      case Form::kReverse:
        return ~BigEndianHead(suffix);
      case Form::kCustom:
        return comparator_->Head(suffix);
      default:
        return 0;
    }
  }

  // Returns the same order, which does not keep the comparator alive. Its
  // copies change no counter that other threads use.
  KeyOrder Borrowed() const {
    return KeyOrder({std::shared_ptr<void>(), comparator_.get()}, *this);
  }

  const Comparator& comparator() const { return *comparator_; }
  // True for the two built-in orders, which are known to meet all requirements.
  bool is_stock() const {
    return form_ == Form::kBytewise || form_ == Form::kReverse;
  }

 private:
  enum class Form : uint8_t { kBytewise, kReverse, kCustom, kNoHeads };

  KeyOrder(std::shared_ptr<const Comparator> comparator, const KeyOrder& same)
      : comparator_(std::move(comparator)),
        form_(same.form_),
        has_equal_bytes_(same.has_equal_bytes_),
        uses_filters_(same.uses_filters_) {}

  static Form FormOf(const Comparator& comparator) {
    if (&comparator == BytewiseComparator().get()) return Form::kBytewise;
    if (&comparator == ReverseBytewiseComparator().get()) return Form::kReverse;
    return comparator.HasHeads() ? Form::kCustom : Form::kNoHeads;
  }

  std::shared_ptr<const Comparator> comparator_;
  Form form_;
  bool has_equal_bytes_;
  bool uses_filters_;
};

}  // namespace lissom

#endif  // LISSOM_TABLE_FORMAT_INTERNAL_KEY_H_

#include "src/tools/import/source_versions.h"

#include <cstdint>

#include "absl/strings/str_cat.h"
#include "src/rocksdb/timestamps/layout.h"
#include "src/tools/text.h"
#include "util/coding.h"

namespace lissom::tools {
namespace {

const char* VersionOrderName(bool reversed) {
  return reversed ? "rocksdb.ReverseBytewiseComparator.u64ts"
                  : "leveldb.BytewiseComparator.u64ts";
}

int CompareNumbers(void* /*state*/, const char* a, size_t /*a_size*/,
                   const char* b, size_t /*b_size*/) {
  const uint64_t left = DecodeFixed64(a);
  const uint64_t right = DecodeFixed64(b);
  return left == right ? 0 : left < right ? -1 : 1;
}

template <bool kReversed>
int CompareBareKeys(void* /*state*/, const char* a, size_t a_size,
                    unsigned char a_has_timestamp, const char* b, size_t b_size,
                    unsigned char b_has_timestamp) {
  if (a_has_timestamp != 0) a_size -= kSourceTimestampBytes;
  if (b_has_timestamp != 0) b_size -= kSourceTimestampBytes;
  const std::string_view left(a, a_size);
  const std::string_view right(b, b_size);
  return kReversed ? right.compare(left) : left.compare(right);
}

template <bool kReversed>
int CompareVersions(void* state, const char* a, size_t a_size, const char* b,
                    size_t b_size) {
  constexpr size_t kBytes = kSourceTimestampBytes;
  const int by_key =
      CompareBareKeys<kReversed>(state, a, a_size, 1, b, b_size, 1);
  return by_key != 0 ? by_key
                     : CompareNumbers(state, b + b_size - kBytes, kBytes,
                                      a + a_size - kBytes, kBytes);
}

template <bool kReversed>
void* NewSourceOrder(const StoreLibrary& library) {
  return library.comparator_with_ts_create(
      nullptr, [](void*) {}, CompareVersions<kReversed>, CompareNumbers,
      CompareBareKeys<kReversed>,
      [](void*) { return VersionOrderName(kReversed); }, kSourceTimestampBytes);
}

class NumberVersionOrder final : public rocksdb_c::VersionOrder {
 public:
  explicit NumberVersionOrder(bool reversed)
      : VersionOrder(VersionOrderName(reversed), kSourceTimestampBytes),
        reversed_(reversed) {}

  bool EqualKeysHaveEqualBytes() const override { return true; }
  int CompareTimestamps(std::string_view a, std::string_view b) const override {
    return CompareNumbers(nullptr, a.data(), a.size(), b.data(), b.size());
  }

 private:
  int CompareKeys(const rocksdb_c::StampedKey& a,
                  const rocksdb_c::StampedKey& b) const override {
    return reversed_ ? b.key.compare(a.key) : a.key.compare(b.key);
  }

  const bool reversed_;
};

}  // namespace

void* NewSourceVersionOrder(const StoreLibrary& library, bool reversed) {
  return reversed ? NewSourceOrder<true>(library)
                  : NewSourceOrder<false>(library);
}

std::shared_ptr<const Comparator> TargetVersionOrder(bool reversed) {
  return std::make_shared<NumberVersionOrder>(reversed);
}

absl::StatusOr<StoredVersion> StoredVersionOf(std::string_view internal_key,
                                              std::string_view value) {
  using rocksdb_c::VersionKind;
  constexpr size_t kTrailerBytes = 8;  // The type, and the sequence number.
  constexpr size_t kSuffixBytes = kSourceTimestampBytes + kTrailerBytes;
  if (internal_key.size() < kSuffixBytes) {
    return absl::FailedPreconditionError(
        "the library does not show the versions of keys; name a newer one with "
        "--library");
  }
  const std::string_view key =
      internal_key.substr(0, internal_key.size() - kSuffixBytes);
  const std::string_view suffix = internal_key.substr(key.size());
  const std::string stored_key =
      rocksdb_c::StoredKey({key, suffix.substr(0, kSourceTimestampBytes)});
  const auto with = [&](const rocksdb_c::MarkedValue& marked) {
    return StoredVersion{stored_key, rocksdb_c::StoredValue(marked)};
  };
  const int type = static_cast<uint8_t>(suffix[kSourceTimestampBytes]);
  switch (type) {
    case 0x01:  // A value.
    case 0x11:  // A value in a blob file, which the library has read.
      return with({.value = value});
    case 0x00:  // A deletion.
    case 0x14:  // A deletion with a timestamp.
      return with({VersionKind::kDeletion});
    case 0x07:
      return with({VersionKind::kSingleDeletion});
    default:
      constexpr size_t kMaxBytes = 200;
      return absl::FailedPreconditionError(absl::StrCat(
          "key '", ToReadable(key, kMaxBytes), "' has a version of the type ",
          type, ", but lissom stores only values and deletions"));
  }
}

}  // namespace lissom::tools

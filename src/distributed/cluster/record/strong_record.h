// StrongRecord is what an owner stores for a key of the strong database: a
// value, or a tombstone, and the stamp of the write that made it. FORMAT.md
// shows the bytes. Equal records have equal bytes, so that servers can compare
// records by their hashes.
#ifndef LISSOM_SRC_DISTRIBUTED_CLUSTER_RECORD_STRONG_RECORD_H_
#define LISSOM_SRC_DISTRIBUTED_CLUSTER_RECORD_STRONG_RECORD_H_

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "absl/status/statusor.h"
#include "src/distributed/cluster/record/ballot.h"

namespace lissom::cluster {

// The protocol does not interpret the bytes of any type.
enum class ValueType : uint8_t { kString, kList, kSet, kSortedSet, kHash };

struct StrongRecord {
  Stamp stamp;  // All zero: the key was never written.
  std::optional<std::string> value = std::nullopt;  // nullopt: absent.
  // When the value expires, in milliseconds since 1970.
  std::optional<uint64_t> expiry_ms = std::nullopt;
  ValueType type = ValueType::kString;

  bool operator==(const StrongRecord&) const = default;
};

// The same without a copy of the value.
struct StrongRecordView {
  Stamp stamp = {};
  std::optional<std::string_view> value = std::nullopt;
  std::optional<uint64_t> expiry_ms = std::nullopt;
  ValueType type = ValueType::kString;
};
inline StrongRecordView ViewOf(const StrongRecord& record) {
  return {record.stamp, record.value, record.expiry_ms, record.type};
}

// Requires: an absent record has no expiry, and the type kString.
std::string EncodeStrongRecord(const StrongRecord& record);
// kUnimplemented: a newer release wrote the record.
// kDataLoss: the bytes are not a record.
absl::StatusOr<StrongRecord> DecodeStrongRecord(std::string_view bytes);
// The same, but the result points into `bytes`.
absl::StatusOr<StrongRecordView> ViewStrongRecord(std::string_view bytes);

// These encode and decode a single ballot, which an owner stores as its
// promise.
std::string EncodeBallot(const Ballot& ballot);
absl::StatusOr<Ballot> DecodeBallot(std::string_view bytes);  // kDataLoss.

}  // namespace lissom::cluster

#endif  // LISSOM_SRC_DISTRIBUTED_CLUSTER_RECORD_STRONG_RECORD_H_

// These functions encode and decode the fields that all records have in common.
// FORMAT.md shows the bytes.
//
// The reading functions consume a field from the front of a Decoder. They
// return false if the field is missing or not in its only valid form, because
// equal records must have equal bytes.
#ifndef LISSOM_SRC_DISTRIBUTED_CLUSTER_RECORD_RECORD_BYTES_H_
#define LISSOM_SRC_DISTRIBUTED_CLUSTER_RECORD_RECORD_BYTES_H_

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "util/coding.h"

namespace lissom::cluster {

enum class RecordKind : uint8_t { kStrong = 1, kVersions = 2 };

// Reads the local byte and the kind, and returns the local byte. kDataLoss:
// they are missing. kUnimplemented: the record is of another kind, or its local
// byte is above `max_local`, so a newer release wrote it.
absl::StatusOr<uint8_t> ReadHead(Decoder* decoder, RecordKind kind,
                                 uint8_t max_local);

bool ReadNumber(Decoder* decoder, uint64_t* number);
bool ReadServer(Decoder* decoder, uint32_t* server);

// The flags say whether a value follows, and when it expires.
// Requires: there is no expiry without a value.
void AppendFlags(std::string* to, bool has_value,
                 const std::optional<uint64_t>& expiry_ms);
bool ReadFlags(Decoder* decoder, bool* has_value,
               std::optional<uint64_t>* expiry_ms);

// The same if the caller has read the byte with the flags.
bool ReadAfterFlags(uint8_t flags, Decoder* decoder, bool* has_value,
                    std::optional<uint64_t>* expiry_ms);

// Returns a kUnimplemented error which says that a later release wrote `bytes`.
absl::Status LaterRecord(std::string_view bytes);
// Returns a kDataLoss error which says that `bytes` are not a `what`.
absl::Status Damaged(std::string_view what, std::string_view bytes);

}  // namespace lissom::cluster

#endif  // LISSOM_SRC_DISTRIBUTED_CLUSTER_RECORD_RECORD_BYTES_H_

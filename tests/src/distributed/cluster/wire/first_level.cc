#include "tests/src/distributed/cluster/wire/first_level.h"

#include <algorithm>
#include <cstdint>
#include <string>
#include <string_view>

#include "absl/strings/str_cat.h"
#include "src/distributed/cluster/wire/cluster.pb.h"
#include "src/distributed/cluster/wire/message_bytes.h"
#include "util/coding.h"

namespace lissom::cluster {
namespace {

// A message of protobuf, as release 0.2.0 has it. It has the fields from 1 to
// `last_field`. Its path has the numbers of the fields that lead to it.
struct ReleasedMessage {
  std::string_view path;
  uint32_t last_field = 0;
};
constexpr ReleasedMessage kReleasedMessages[] = {
    {"", 5},       // Message, without its body.
    {".10", 1},    // Promise
    {".11", 2},    // Write
    {".12", 2},    // Read
    {".13", 9},    // ClientCall
    {".13.9", 6},  // Eventual
    {".14", 0},    // Done
    {".15", 2},    // Found
    {".16", 1},    // Refused
    {".17", 2},    // ClientAnswer
    {".17.1", 5},  // Reply
    {".17.2", 2},  // Error
    {".18", 2},    // MergeRequest
    {".19", 1},    // Merged
    {".20", 2},    // Copy
    {".20.2", 2},  // Write
    {".21", 5},    // List
    {".22", 7},    // Listed
    {".22.4", 2},  // Write
    {".22.6", 3},  // ListedVersions
    {".22.7", 2},  // MergeRequest
    {".23", 1},    // Finished
    {".30", 3},    // Heartbeats
    {".31", 5},    // MapMessage
    {".32", 3},    // CaughtUp
};

const ReleasedMessage* FindReleased(std::string_view path) {
  for (const ReleasedMessage& message : kReleasedMessages) {
    if (message.path == path) return &message;
  }
  return nullptr;
}

bool IsReleasedValue(std::string_view path, uint64_t value) {
  if (path == ".13.1") return value <= proto::ClientCall::INCREMENT;
  if (path == ".13.2") return value <= proto::ClientCall::IF_EQUAL;
  if (path == ".21.1") return value <= proto::List::RECORDS;
  if (path == ".31.1") return value <= proto::MapMessage::REFUSED;
  // R and W are at least -1. In a sint32 the negative numbers are the odd ones.
  if (path == ".13.9.1" || path == ".13.9.2") {
    return value == 1 || value % 2 == 0;
  }
  return true;
}

// Release 0.2.0 can decode a record with an expiry, but would not obey it.
bool IsReleasedContent(std::string_view path, std::string_view content) {
  if (path == ".11.2" || path == ".15.1" || path == ".20.2.2" ||
      path == ".22.4.2") {
    const absl::StatusOr<StrongRecordView> record = ViewStrongRecord(content);
    return record.ok() && record->type == ValueType::kString &&
           !record->expiry_ms.has_value();
  }
  if (path == ".18.2" || path == ".19.1" || path == ".22.7.2") {
    const absl::StatusOr<StoredVersions> copy = DecodeVersions(content);
    return copy.ok() &&
           std::none_of(
               copy->record.versions.begin(), copy->record.versions.end(),
               [](const Version& each) { return each.expiry_ms.has_value(); });
  }
  return true;
}

// Returns the path of the first field that is new; empty: there is none.
std::string FindNewField(const ReleasedMessage& message,
                         std::string_view bytes) {
  enum WireType : uint8_t { kVarint = 0, kFixed64 = 1, kBytes = 2 };
  Decoder decoder(bytes);
  for (uint32_t tag = 0; decoder.ReadVarint32(&tag);) {
    std::string path = absl::StrCat(std::string(message.path), ".", tag >> 3);
    const ReleasedMessage* const inner = FindReleased(path);
    uint64_t value = 0;
    std::string_view content;
    const bool is_read =
        ((tag & 7) == kVarint && decoder.ReadVarint64(&value)) ||
        ((tag & 7) == kFixed64 && decoder.ReadFixed64(&value)) ||
        ((tag & 7) == kBytes && decoder.ReadLengthPrefixed(&content));
    const bool is_known = inner != nullptr || tag >> 3 <= message.last_field;
    if (!is_read || !is_known || !IsReleasedValue(path, value) ||
        !IsReleasedContent(path, content)) {
      return path;
    }
    if (inner == nullptr) continue;
    path = FindNewField(*inner, content);
    if (!path.empty()) return path;
  }
  return "";
}

}  // namespace

absl::Status CheckFirstLevel(Message message) {
  proto::Message encoded;
  EncodeMessage(message, &encoded);
  const std::string path =
      FindNewField(kReleasedMessages[0], encoded.SerializeAsString());
  if (path.empty()) return absl::OkStatus();
  return absl::FailedPreconditionError(
      absl::StrCat("feature level 1 does not have the field Message", path,
                   ", or not this value of it"));
}

}  // namespace lissom::cluster

#include "src/distributed/cluster/wire/element_budget.h"

#include "absl/strings/str_cat.h"
#include "src/distributed/cluster/wire/cluster.pb.h"
#include "util/coding.h"
#include "util/status_macros.h"

namespace lissom::cluster {
namespace {

// Whether this field of this body is a packed list of varints, in which a byte
// may be an element. Packed fixed64 take no more memory than bytes.
bool HasVarints(uint32_t body, uint32_t field) {
  switch (body) {
    case proto::Message::kListFieldNumber:
      return field == proto::List::kPartsFieldNumber;
    case proto::Message::kListedFieldNumber:
      return field == proto::Listed::kPartsFieldNumber;
    case proto::Message::kCaughtUpFieldNumber:
      return field == proto::CaughtUp::kPartitionsFieldNumber;
    case proto::Message::kBackupMessageFieldNumber:
      return field == proto::BackupMessage::kPartsFieldNumber;
    case proto::Message::kSweepAnswerFieldNumber:
      return field == proto::SweepAnswer::kAgreedFieldNumber;
    case proto::Message::kSweepPollFieldNumber:
      return field == proto::SweepPoll::kPartitionsFieldNumber;
    case proto::Message::kSweepReportFieldNumber:
      return field == proto::SweepReport::kPartitionsFieldNumber;
    default:
      return false;
  }
}

}  // namespace

absl::Status ElementBudget::TakeMessage(std::string_view bytes) {
  // Every length-delimited field of a message is a body.
  int bodies = 0;
  return TakeFields(bytes, [&](uint32_t body, std::string_view fields) {
    if (++bodies > 1) return absl::DataLossError("a message with two bodies");
    return TakeFields(fields, [&](uint32_t field, std::string_view content) {
      if (HasVarints(body, field)) return Take(content.size());
      const bool is_reply = body == proto::Message::kClientAnswerFieldNumber &&
                            field == proto::ClientAnswer::kReplyFieldNumber;
      return is_reply ? TakeFields(content) : absl::OkStatus();
    });
  });
}

absl::Status ElementBudget::TakeHello(std::string_view bytes) {
  return TakeFields(bytes, [this](uint32_t field, std::string_view content) {
    return field == proto::Hello::kHeartbeatsFieldNumber ? TakeFields(content)
                                                         : absl::OkStatus();
  });
}

absl::Status ElementBudget::TakeFields(std::string_view bytes) {
  return TakeFields(
      bytes, [](uint32_t, std::string_view) { return absl::OkStatus(); });
}

absl::Status ElementBudget::TakeFields(std::string_view bytes, Inside inside) {
  enum : uint32_t { kVarint = 0, kFixed64 = 1, kDelimited = 2, kFixed32 = 5 };
  Decoder decoder(bytes);
  while (!decoder.empty()) {
    uint32_t tag = 0;
    uint64_t number = 0;
    std::string_view content;
    const bool has_tag = decoder.ReadVarint32(&tag);
    const uint32_t type = tag & 7;
    const bool has_value =
        has_tag &&
        ((type == kVarint && decoder.ReadVarint64(&number)) ||
         (type == kDelimited && decoder.ReadLengthPrefixed(&content)) ||
         (type == kFixed64 && decoder.ReadBytes(8, &content)) ||
         (type == kFixed32 && decoder.ReadBytes(4, &content)));
    if (!has_value) {
      return absl::DataLossError("bytes that protobuf cannot read");
    }
    LISSOM_RETURN_IF_ERROR(Take(1));
    if (type == kDelimited) LISSOM_RETURN_IF_ERROR(inside(tag >> 3, content));
  }
  return absl::OkStatus();
}

absl::Status ElementBudget::Take(size_t elements) {
  if (elements > left_) {
    return absl::DataLossError(
        absl::StrCat("a frame of more than ", kMaxElements, " elements"));
  }
  left_ -= elements;
  return absl::OkStatus();
}

}  // namespace lissom::cluster

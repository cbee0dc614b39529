#include "src/distributed/cluster/record/strong_record.h"

#include "src/distributed/cluster/record/record_bytes.h"
#include "util/coding.h"
#include "util/status_macros.h"

namespace lissom::cluster {
namespace {

// In the flags of a strong record: a type follows the expiry.
constexpr uint8_t kHasTypeFlag = 4;
constexpr size_t kMaxStrongHeadBytes = 64;

void AppendBallot(std::string* to, const Ballot& ballot) {
  AppendVarint64(to, ballot.epoch);
  AppendVarint64(to, ballot.round);
  AppendVarint64(to, ballot.server);
  AppendVarint64(to, ballot.start);
}

bool ReadBallot(Decoder* decoder, Ballot* ballot) {
  return ReadNumber(decoder, &ballot->epoch) &&
         ReadNumber(decoder, &ballot->round) &&
         ReadServer(decoder, &ballot->server) &&
         ReadNumber(decoder, &ballot->start);
}

}  // namespace

std::string EncodeStrongRecord(const StrongRecord& record) {
  std::string bytes;
  bytes.reserve(kMaxStrongHeadBytes +
                (record.value.has_value() ? record.value->size() : 0));
  bytes.push_back('\0');  // The local byte.
  bytes.push_back(static_cast<char>(RecordKind::kStrong));
  AppendBallot(&bytes, record.stamp.ballot);
  AppendVarint64(&bytes, record.stamp.count);
  const size_t flags_at = bytes.size();
  AppendFlags(&bytes, record.value.has_value(), record.expiry_ms);
  if (!record.value.has_value()) return bytes;
  if (record.type != ValueType::kString) {
    bytes[flags_at] = static_cast<char>(bytes[flags_at] | kHasTypeFlag);
    bytes.push_back(static_cast<char>(record.type));
  }
  bytes += *record.value;
  return bytes;
}

absl::StatusOr<StrongRecordView> ViewStrongRecord(std::string_view bytes) {
  Decoder decoder(bytes);
  LISSOM_RETURN_IF_ERROR(
      ReadHead(&decoder, RecordKind::kStrong, /*max_local=*/0).status());
  StrongRecordView record;
  uint8_t flags = 0;
  if (!ReadBallot(&decoder, &record.stamp.ballot) ||
      !ReadNumber(&decoder, &record.stamp.count) || !decoder.ReadByte(&flags)) {
    return Damaged("record", bytes);
  }
  const bool has_type = (flags & kHasTypeFlag) != 0;
  bool has_value = false;
  uint8_t type = 0;
  if (!ReadAfterFlags(static_cast<uint8_t>(flags & ~kHasTypeFlag), &decoder,
                      &has_value, &record.expiry_ms) ||
      (has_type && (!has_value || !decoder.ReadByte(&type) || type == 0)) ||
      (!has_value && !decoder.empty())) {
    return Damaged("record", bytes);
  }
  if (type > static_cast<uint8_t>(ValueType::kHash)) return LaterRecord(bytes);
  record.type = static_cast<ValueType>(type);
  if (has_value) record.value = decoder.rest();
  return record;
}

absl::StatusOr<StrongRecord> DecodeStrongRecord(std::string_view bytes) {
  LISSOM_ASSIGN_OR_RETURN(const StrongRecordView view, ViewStrongRecord(bytes));
  StrongRecord record = {
      .stamp = view.stamp, .expiry_ms = view.expiry_ms, .type = view.type};
  if (view.value.has_value()) record.value.emplace(*view.value);
  return record;
}

std::string EncodeBallot(const Ballot& ballot) {
  std::string bytes;
  AppendBallot(&bytes, ballot);
  return bytes;
}

absl::StatusOr<Ballot> DecodeBallot(std::string_view bytes) {
  Decoder decoder(bytes);
  Ballot ballot;
  if (!ReadBallot(&decoder, &ballot) || !decoder.empty()) {
    return Damaged("ballot", bytes);
  }
  return ballot;
}

}  // namespace lissom::cluster

#include "src/distributed/cluster/record/record_bytes.h"

#include <limits>

#include "absl/strings/str_cat.h"
#include "util/check.h"
#include "util/strings.h"

namespace lissom::cluster {
namespace {

constexpr uint8_t kAbsentFlag = 1;
constexpr uint8_t kExpiryFlag = 2;

}  // namespace

absl::StatusOr<uint8_t> ReadHead(Decoder* decoder, RecordKind kind,
                                 uint8_t max_local) {
  const std::string_view bytes = decoder->rest();
  uint8_t local = 0;
  uint8_t found = 0;
  if (!decoder->ReadByte(&local) || !decoder->ReadByte(&found)) {
    return Damaged("record", bytes);
  }
  if (local > max_local || found != static_cast<uint8_t>(kind)) {
    return LaterRecord(bytes);
  }
  return local;
}

bool ReadNumber(Decoder* decoder, uint64_t* number) {
  const size_t before = decoder->rest().size();
  return decoder->ReadVarint64(number) &&
         before - decoder->rest().size() == VarintLength(*number);
}

bool ReadServer(Decoder* decoder, uint32_t* server) {
  uint64_t number = 0;
  if (!ReadNumber(decoder, &number) ||
      number > std::numeric_limits<uint32_t>::max()) {
    return false;
  }
  *server = static_cast<uint32_t>(number);
  return true;
}

void AppendFlags(std::string* to, bool has_value,
                 const std::optional<uint64_t>& expiry_ms) {
  LISSOM_DCHECK(has_value || !expiry_ms.has_value());
  const int absent = has_value ? 0 : kAbsentFlag;
  const int expires = expiry_ms.has_value() ? kExpiryFlag : 0;
  to->push_back(static_cast<char>(absent | expires));
  if (expiry_ms.has_value()) AppendVarint64(to, *expiry_ms);
}

bool ReadFlags(Decoder* decoder, bool* has_value,
               std::optional<uint64_t>* expiry_ms) {
  uint8_t flags = 0;
  return decoder->ReadByte(&flags) &&
         ReadAfterFlags(flags, decoder, has_value, expiry_ms);
}

bool ReadAfterFlags(uint8_t flags, Decoder* decoder, bool* has_value,
                    std::optional<uint64_t>* expiry_ms) {
  // An absent value with an expiry is invalid.
  if (flags > kExpiryFlag) return false;
  *has_value = flags != kAbsentFlag;
  expiry_ms->reset();
  return flags != kExpiryFlag || ReadNumber(decoder, &expiry_ms->emplace(0));
}

absl::Status LaterRecord(std::string_view bytes) {
  return absl::UnimplementedError(absl::StrCat(
      "this record was written by a later version of lissom: ", Escape(bytes)));
}

absl::Status Damaged(std::string_view what, std::string_view bytes) {
  return absl::DataLossError(
      absl::StrCat("not a ", ToAbsl(what), ": ", Escape(bytes)));
}

}  // namespace lissom::cluster

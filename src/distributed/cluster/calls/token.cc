#include "src/distributed/cluster/calls/token.h"

#include <initializer_list>

#include "src/distributed/cluster/record/record_bytes.h"
#include "util/coding.h"

namespace lissom::cluster {

std::string EncodeToken(const Token& token) {
  const Ballot& ballot = token.stamp.ballot;
  std::string bytes(1, token.exists ? '\1' : '\0');
  for (const uint64_t number :
       {uint64_t{ballot.server}, ballot.epoch, ballot.round, ballot.start,
        token.stamp.count, token.contents.low, token.contents.high,
        token.era.epoch, token.era.servers, token.era.single_server_start,
        token.era.oldest_generation, token.generation, token.reservation}) {
    AppendVarint64(&bytes, number);
  }
  return bytes;
}

std::optional<Token> DecodeToken(std::string_view bytes) {
  Token token;
  Ballot& ballot = token.stamp.ballot;
  Decoder decoder(bytes);
  uint8_t exists = 0;
  if (!decoder.ReadByte(&exists) || exists > 1 ||
      !ReadServer(&decoder, &ballot.server)) {
    return std::nullopt;
  }
  token.exists = exists != 0;
  for (uint64_t* const number :
       {&ballot.epoch, &ballot.round, &ballot.start, &token.stamp.count,
        &token.contents.low, &token.contents.high, &token.era.epoch,
        &token.era.servers, &token.era.single_server_start,
        &token.era.oldest_generation, &token.generation, &token.reservation}) {
    if (!ReadNumber(&decoder, number)) return std::nullopt;
  }
  if (!decoder.empty()) return std::nullopt;
  return token;
}

Hash128Value HashContents(KeyState& key, uint64_t seed) {
  if (!key.exists()) return {};
  const Hash128Value of_bytes = Hash128(key.bytes(), seed);
  std::string all(1, static_cast<char>(key.type()));
  AppendVarint64(&all, of_bytes.low);
  AppendVarint64(&all, of_bytes.high);
  AppendFlags(&all, /*has_value=*/true, key.expiry_ms());
  return Hash128(all, seed);
}

// Rule W2. Even the same tombstone proves nothing in another era: an owner may
// have missed the later writes, whose tombstone the others have swept.
bool IsUntouched(const Token& earlier, const Token& later) {
  if (earlier.stamp != later.stamp || earlier.exists != later.exists) {
    return false;
  }
  return earlier.exists ||
         (earlier.era.epoch == later.era.epoch &&
          earlier.era.servers == later.era.servers &&
          earlier.era.single_server_start == later.era.single_server_start &&
          earlier.generation >= later.era.oldest_generation);
}

bool IsUntouched(std::string_view earlier_token, std::string_view later_token) {
  const std::optional<Token> earlier = DecodeToken(earlier_token);
  const std::optional<Token> later = DecodeToken(later_token);
  return earlier.has_value() && later.has_value() &&
         IsUntouched(*earlier, *later);
}

}  // namespace lissom::cluster

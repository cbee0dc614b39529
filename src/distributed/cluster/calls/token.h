// A token describes a strong key at the moment of a kFetch. The client passes
// it back with the condition kIfUntouched or kIfSame, and never looks into it.
//
// A stamp belongs to one write, so a value with the same stamp is untouched. An
// absent key needs more: it may have been written and deleted since, and its
// tombstone may be gone. Only a sweep removes tombstones, which has a new
// epoch, or a server that is alone (SingleServerTombstones). So the tokens of
// an absent key must also be of the same Era.
#ifndef LISSOM_SRC_DISTRIBUTED_CLUSTER_CALLS_TOKEN_H_
#define LISSOM_SRC_DISTRIBUTED_CLUSTER_CALLS_TOKEN_H_

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "src/distributed/cluster/record/ballot.h"
#include "src/distributed/cluster/record/key_state.h"
#include "util/hash.h"

namespace lissom::cluster {

struct Token {
  // A time in which no tombstone of a watched key is removed.
  struct Era {
    uint64_t epoch = 0;  // Of the partition.
    // How many servers the cluster has ever had. A server that stops being
    // alone raises it.
    uint64_t servers = 0;
    // If the server is alone: the start number of its worker, and the oldest
    // generation of watched keys that the worker remembers.
    uint64_t single_server_start = 0;
    uint64_t oldest_generation = 0;
  };

  Stamp stamp = {};
  bool exists = false;
  Hash128Value contents = {};
  Era era = {};
  // The generation in which a server that is alone remembers the key. 0: none.
  uint64_t generation = 0;
  uint64_t reservation = 0;  // Makes the token of a reservation unique.
};

std::string EncodeToken(const Token& token);
// nullopt: the bytes are not a token.
std::optional<Token> DecodeToken(std::string_view bytes);

// Returns the hash of the value, its type and its expiry. Clients must not know
// the seed.
Hash128Value HashContents(KeyState& key, uint64_t seed);

// Whether the key was certainly not written between two tokens, and has not
// expired. It may also be false after a read repair or a sweep. The kFetch of
// the earlier token should have had `watches`.
bool IsUntouched(const Token& earlier, const Token& later);
// The same. It is false if one of them is not a token.
bool IsUntouched(std::string_view earlier_token, std::string_view later_token);

}  // namespace lissom::cluster

#endif  // LISSOM_SRC_DISTRIBUTED_CLUSTER_CALLS_TOKEN_H_

#include "src/distributed/server/commands/left_out_commands.h"

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "absl/strings/string_view.h"
#include "util/strings.h"

namespace lissom::server {
namespace {

struct LeftOut {
  const char* names = nullptr;
  const char* reason = nullptr;
};

constexpr LeftOut kLeftOut[] = {
    {"BLMOVE BLMPOP BLPOP BRPOP BRPOPLPUSH BZMPOP BZPOPMAX BZPOPMIN",
     "lissom has no blocking pops; use the form without the B"},
    {"PSUBSCRIBE PUBLISH PUBSUB PUNSUBSCRIBE SPUBLISH SSUBSCRIBE SUBSCRIBE "
     "SUNSUBSCRIBE UNSUBSCRIBE",
     "lissom has no pub/sub"},
    {"XACK XADD XAUTOCLAIM XCLAIM XDEL XGROUP XINFO XLEN XPENDING XRANGE XREAD "
     "XREADGROUP XREVRANGE XSETID XTRIM",
     "lissom has no streams"},
    {"PFADD PFCOUNT PFDEBUG PFMERGE PFSELFTEST", "lissom has no HyperLogLog"},
    {"GEOADD GEODIST GEOHASH GEOPOS GEORADIUS GEORADIUS_RO GEORADIUSBYMEMBER "
     "GEORADIUSBYMEMBER_RO GEOSEARCH GEOSEARCHSTORE",
     "lissom has no geospatial indexes"},
    {"DUMP MIGRATE RESTORE RESTORE-ASKING",
     "lissom does not use Redis's format for values; see LISSOM BACKUP"},
    {"BGREWRITEAOF BGSAVE LASTSAVE SAVE",
     "lissom stores each write by itself; see LISSOM BACKUP"},
    {"MOVE SWAPDB", "lissom is atomic for one key of one database only"},
    {"FCALL FCALL_RO FUNCTION", "lissom has no functions; use EVAL"},
    {"FAILOVER PSYNC REPLCONF REPLICAOF SLAVEOF SYNC WAIT",
     "lissom keeps its copies by itself; see LISSOM STATUS"},
    {"ACL", "users are in the file of --users"},
    {"LATENCY MONITOR", "see SLOWLOG and INFO commandstats"},
    {"MODULE", "lissom has no modules"},
    {"SHUTDOWN", "SIGTERM ends the server"},
};

}  // namespace

std::string LeftOutError(std::string_view name) {
  for (const LeftOut& group : kLeftOut) {
    for (const absl::string_view known : absl::StrSplit(group.names, ' ')) {
      if (!absl::EqualsIgnoreCase(known, ToAbsl(name))) continue;
      return absl::StrCat("ERR ", known, " is not supported: ", group.reason);
    }
  }
  return "";
}

}  // namespace lissom::server

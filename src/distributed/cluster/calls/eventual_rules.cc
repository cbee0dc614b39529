#include "src/distributed/cluster/calls/eventual_rules.h"

#include <algorithm>
#include <tuple>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "src/distributed/cluster/wire/call_errors.h"
#include "util/hash.h"

namespace lissom::cluster {

absl::Status CheckEventual(const Call& call, size_t copies) {
  if (IsStrong(call.database)) return absl::OkStatus();
  const auto refuse = [](const std::string& what) {
    return WithReason(Reason::kNeedsStrongDatabase,
                      absl::InvalidArgumentError(
                          what + " needs a strong database: SELECT 0"));
  };
  if (call.kind == Call::Kind::kIncrement) return refuse("INCR");
  if (call.kind > Call::Kind::kIncrement || call.type != ValueType::kString)
    return refuse("this command");
  if (call.condition != Call::Condition::kNone)
    return refuse("SET with NX, XX or IFEQ");
  const Consistency& level = call.level;
  for (const auto& [name, wanted] :
       {std::pair("R", level.read), std::pair("W", level.write)}) {
    if (wanted >= Consistency::kEachQuorum &&
        wanted <= static_cast<int>(copies))
      continue;
    return absl::InvalidArgumentError(
        absl::StrCat(name, " must be from 1 to ", copies, ", not ", wanted));
  }
  return absl::OkStatus();
}

size_t CopiesOf(int wanted, size_t copies) {
  switch (wanted) {
    case Consistency::kQuorum:
      return copies / 2 + 1;
    case Consistency::kAll:
      return copies;
    default:
      return static_cast<size_t>(wanted);
  }
}

ContextScope ScopeOf(const Call& call, uint64_t hash_seed) {
  return {.key = call.key, .secret = Hash64("context", hash_seed)};
}

Reply ReplyToGet(const Call& call, const VersionedRecord& record,
                 uint64_t hash_seed, const UnconfirmedTimes& unconfirmed) {
  const std::vector<const Version*> versions =
      NewestFirst(record, call.time_ms, unconfirmed);
  Reply reply;
  if (!call.all_versions) {
    // An expired version hides older siblings, as a tombstone does. They would
    // otherwise seem to come back.
    const auto is_newer = [&](const Version& each) {
      return std::tie(each.time_ms, each.event) >
             std::tie(versions.front()->time_ms, versions.front()->event);
    };
    if (!versions.empty() && std::none_of(record.versions.begin(),
                                          record.versions.end(), is_newer)) {
      reply.value = versions.front()->value;
      reply.expiry_ms = versions.front()->expiry_ms;
    }
    return reply;
  }
  for (const Version* version : versions) {
    if (version->value.has_value()) reply.values.push_back(*version->value);
  }
  reply.context =
      EncodeContext({.clock = record.clock}, ScopeOf(call, hash_seed));
  return reply;
}

}  // namespace lissom::cluster

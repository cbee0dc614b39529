#include "src/cluster/calls/eventual_rules.h"

#include <algorithm>
#include <tuple>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "util/hash.h"

namespace lissom::cluster {

absl::Status CheckEventual(const Command& command, size_t copies) {
  if (IsStrong(command.database)) return absl::OkStatus();
  if (command.kind == Command::Kind::kIncrement) {
    return absl::InvalidArgumentError("INCR needs a strong database: SELECT 0");
  }
  if (command.kind > Command::Kind::kIncrement ||
      command.type != ValueType::kString) {
    return absl::InvalidArgumentError(
        "this command needs a strong database: SELECT 0");
  }
  if (command.condition != Command::Condition::kNone) {
    return absl::InvalidArgumentError(
        "SET with NX, XX or IFEQ needs a strong database: SELECT 0");
  }
  const Level& level = command.level;
  for (const auto& [name, wanted] :
       {std::pair("R", level.read), std::pair("W", level.write)}) {
    if (wanted >= Level::kEachQuorum && wanted <= static_cast<int>(copies))
      continue;
    return absl::InvalidArgumentError(
        absl::StrCat(name, " must be from 1 to ", copies, ", not ", wanted));
  }
  return absl::OkStatus();
}

size_t CopiesOf(int wanted, size_t copies) {
  switch (wanted) {
    case Level::kQuorum:
      return copies / 2 + 1;
    case Level::kAll:
      return copies;
    default:
      return static_cast<size_t>(wanted);
  }
}

ContextScope ScopeOf(const Command& command, uint64_t hash_seed) {
  return {.key = command.key, .secret = Hash64("context", hash_seed)};
}

Reply ReplyToGet(const Command& command, const VersionedRecord& record,
                 uint64_t hash_seed) {
  const std::vector<const Version*> versions =
      NewestFirst(record, command.time_ms);
  Reply reply;
  if (!command.all_versions) {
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
      EncodeContext({.clock = record.clock}, ScopeOf(command, hash_seed));
  return reply;
}

}  // namespace lissom::cluster

// The commands on sets. Members are in the order of IsBeforeInSet.
#include <algorithm>
#include <cstddef>
#include <optional>
#include <span>

#include "src/distributed/types/collection.h"
#include "src/distributed/types/collection_commands.h"
#include "src/distributed/types/combine.h"
#include "src/distributed/types/command.h"
#include "src/distributed/types/replies.h"

namespace lissom::commands {
namespace {

void SAdd(Collection& set, Arguments args, Writer& out) {
  if (!set.Open()) return;
  const Lookup lookup(args.subspan(2));
  std::span<const Lookup::Slot> rest = lookup.slots();
  Editor editor(set);
  for (const Entry& entry : set.Entries()) {
    while (!rest.empty() && !IsBeforeInSet(entry.name, rest[0].name)) {
      if (rest[0].name != entry.name) editor.Insert(entry.begin, rest[0].name);
      rest = rest.subspan(1);
    }
    if (rest.empty()) break;
  }
  for (const Lookup::Slot& slot : rest) editor.Insert(editor.end(), slot.name);
  if (editor.Commit()) WriteCount(editor.size() - set.size(), out);
}

void SMembers(Collection& set, Arguments, Writer& out) {
  if (!set.Open()) return;
  out.Set(set.size());
  for (const Entry& entry : set.Entries()) out.String(entry.name);
}

// A member that moves to its own set stays where it is.
void SMove(Collection& set, Arguments args, Writer& out) {
  HasName(set, args.subspan(1), out);
}

void SPop(Collection& set, Arguments args, Writer& out) {
  if (args.size() > 3) return out.Error(kSyntaxError);
  const bool has_count = args.size() == 3;
  const std::optional<size_t> count =
      ReadAtLeast(has_count ? args[2] : "1", 0, kNotPositive, out);
  if (!count.has_value() || !set.Open()) return;
  if (set.empty() && !has_count) return out.Null();
  const size_t popped = std::min(*count, set.size());
  if (has_count) out.Set(popped);
  Sampler sampler(popped, set.size(), set.key().NextSeed());
  Editor editor(set);
  for (const Entry& entry : set.Entries()) {
    if (set.size() - editor.size() == popped) break;
    if (!sampler.TakesNext()) continue;
    out.String(entry.name);
    editor.Remove(entry);
  }
  editor.Commit();
}

template <Combination kCombination>
void SCombine(std::span<Key* const> keys, Arguments args, Writer& out) {
  ReadCombinedSets(kCombination, keys, args, out);
}

template <Combination kCombination>
void SCombineStore(Key& key, Arguments args, Writer& out) {
  StoreCombinedSets(kCombination, key, args, out);
}

constexpr Command kSetCommands[] = {
    {"sadd", -3, OnSet<SAdd>, "write denyoom fast", "key member [member ...]",
     "Adds members to a set", kNamesMembers},
    {"scard", 2, OnSet<CountEntries>, "readonly fast", "key",
     "The number of members of a set", kInPlace},
    {"sdiff", -2, nullptr, "readonly", "key [key ...]",
     "The members of a set that no other one has", kCostly, kAllAreKeys,
     Split::kNever, SCombine<Combination::kDifference>},
    {"sdiffstore", -3, SCombineStore<Combination::kDifference>, "write denyoom",
     "key key [key ...]",
     "Stores the result of SDIFF, if all keys are the same", kCostly,
     kAllAreKeys},
    {"sinter", -2, nullptr, "readonly", "key [key ...]",
     "The members that all sets have", kCostly, kAllAreKeys, Split::kNever,
     SCombine<Combination::kIntersection>},
    {"sintercard",
     -3,
     nullptr,
     "readonly movablekeys",
     "numkeys key [key ...] [LIMIT limit]",
     "The number of members that all sets have",
     kCostly,
     {0, 0, 0, 1},
     Split::kNever,
     SInterCard},
    {"sinterstore", -3, SCombineStore<Combination::kIntersection>,
     "write denyoom", "key key [key ...]",
     "Stores the result of SINTER, if all keys are the same", kCostly,
     kAllAreKeys},
    {"sismember", 3, OnSet<HasName>, "readonly fast", "key member",
     "Whether a set has a member", kNamesMembers},
    {"smembers", 2, OnSet<SMembers>, "readonly", "key", "All members of a set"},
    {"smismember", -3, OnSet<GetValues>, "readonly fast",
     "key member [member ...]", "Whether a set has each of several members",
     kNamesMembers},
    {"smove",
     4,
     OnSet<SMove>,
     "write fast",
     "key key member",
     "Whether a set has a member, if both keys are the same",
     kReturnsValues,
     {1, 2}},
    {"spop", -2, OnSet<SPop>, "write fast", "key [count]",
     "Removes and returns random members", kReturnsValues},
    {"srandmember", -2, OnSet<ChooseEntries>, "readonly", "key [count]",
     "Random members of a set", kRepeatsByCount},
    {"srem", -3, OnSet<RemoveNames>, "write fast", "key member [member ...]",
     "Removes members of a set", kNamesMembers},
    {"sscan", -3, OnSet<ScanEntries>, "readonly",
     "key cursor [MATCH pattern] [COUNT count]",
     "All members of a set that match a pattern"},
    {"sunion", -2, nullptr, "readonly", "key [key ...]",
     "The members of several sets together", kCostly, kAllAreKeys,
     Split::kNever, SCombine<Combination::kUnion>},
    {"sunionstore", -3, SCombineStore<Combination::kUnion>, "write denyoom",
     "key key [key ...]",
     "Stores the result of SUNION, if all keys are the same", kCostly,
     kAllAreKeys},
};

}  // namespace

Group SetCommands() { return {"set", kSetCommands}; }

}  // namespace lissom::commands

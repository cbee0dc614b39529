// The commands on one sorted set. Members are in the order of their scores, and
// then of their bytes. combine.cc has the commands on several.
#include <algorithm>
#include <cmath>
#include <cstddef>
#include <optional>
#include <span>
#include <string_view>
#include <vector>

#include "src/distributed/types/collection.h"
#include "src/distributed/types/collection_commands.h"
#include "src/distributed/types/command.h"
#include "src/distributed/types/replies.h"
#include "src/distributed/types/sorted_range.h"

namespace lissom::commands {
namespace {

constexpr Direction kAscending = Direction::kForward;
constexpr Direction kDescending = Direction::kBackward;

struct ZAddOptions {
  bool nx = false;
  bool xx = false;
  bool gt = false;
  bool lt = false;
  bool ch = false;
  bool incr = false;

  // Returns false if `word` is not an option.
  bool Set(std::string_view word) {
    bool* const flag = IsWord(word, "nx")     ? &nx
                       : IsWord(word, "xx")   ? &xx
                       : IsWord(word, "gt")   ? &gt
                       : IsWord(word, "lt")   ? &lt
                       : IsWord(word, "ch")   ? &ch
                       : IsWord(word, "incr") ? &incr
                                              : nullptr;
    if (flag != nullptr) *flag = true;
    return flag != nullptr;
  }

  // Returns the error, if any, for so many arguments after the options.
  std::string_view Check(size_t count) const {
    if (count == 0 || count % 2 != 0) return kSyntaxError;
    if (nx && xx) {
      return "ERR XX and NX options at the same time are not compatible";
    }
    if ((nx && (gt || lt)) || (gt && lt)) {
      return "ERR GT, LT, and/or NX options at the same time are not "
             "compatible";
    }
    if (incr && count > 2) {
      return "ERR INCR option supports a single increment-element pair";
    }
    return {};
  }

  // Returns the new score, which may be NaN, or nullopt to leave the member.
  std::optional<double> Apply(std::optional<double> old, double score) const {
    if (old.has_value() ? nx : xx) return std::nullopt;
    if (!old.has_value()) return score;
    if (incr) score += *old;
    if ((gt && score <= *old) || (lt && score >= *old)) return std::nullopt;
    return score;
  }
};

// Gives each slot of `lookup` its score, in one pass.
bool StoreScores(Collection& set, const Lookup& lookup,
                 std::span<const std::optional<double>> scores) {
  std::vector<ScoredName> added;
  std::vector<size_t> removed;  // Offsets.
  for (size_t i = 0; i < scores.size(); ++i) {
    const Lookup::Slot& slot = lookup.slots()[i];
    if (!scores[i].has_value()) continue;
    if (slot.entry.has_value()) {
      if (slot.entry->score() == *scores[i]) continue;
      removed.push_back(slot.entry->begin);
    }
    added.push_back({*scores[i], slot.name});
  }
  std::sort(added.begin(), added.end());
  std::sort(removed.begin(), removed.end());
  Editor editor(set);
  size_t adds = 0;
  size_t removals = 0;
  for (const Entry& entry : set.Entries()) {
    if (adds == added.size() && removals == removed.size()) break;
    while (adds < added.size() &&
           added[adds] < ScoredName{entry.score(), entry.name}) {
      editor.Insert(entry.begin, added[adds++]);
    }
    if (removals < removed.size() && removed[removals] == entry.begin) {
      editor.Remove(entry);
      ++removals;
    }
  }
  while (adds < added.size()) editor.Insert(editor.end(), added[adds++]);
  return editor.Commit();
}

void AddScores(Collection& set, Arguments args, ZAddOptions options,
               Writer& out) {
  Arguments pairs = args.subspan(2);
  while (!pairs.empty() && options.Set(pairs[0])) pairs = pairs.subspan(1);
  const std::string_view error = options.Check(pairs.size());
  if (!error.empty()) return out.Error(error);
  std::vector<ScoredName> given;
  for (size_t i = 0; i < pairs.size(); i += 2) {
    const std::optional<double> score = ParseDouble(pairs[i]);
    if (!score.has_value()) return out.Error(kNotAFloat);
    given.push_back({*score, pairs[i + 1]});
  }
  if (!set.Open()) return;
  Lookup lookup(pairs.subspan(1), 2);
  std::vector<std::optional<double>> scores(lookup.slots().size());
  for (const Lookup::Slot* slot : lookup.Search(set)) {
    scores[lookup.IndexOf(slot->name)] = slot->entry->score();
  }
  size_t count = 0;
  std::optional<double> result;
  for (const ScoredName& member : given) {
    std::optional<double>& score = scores[lookup.IndexOf(member.name)];
    result = options.Apply(score, member.score);
    if (!result.has_value()) continue;
    if (std::isnan(*result)) {
      return out.Error("ERR resulting score is not a number (NaN)");
    }
    if (!score.has_value() || (options.ch && *score != *result)) ++count;
    score = result;
  }
  if (!StoreScores(set, lookup, scores)) return;
  if (!options.incr) return WriteCount(count, out);
  result.has_value() ? out.Double(*result) : out.Null();
}

void ZAdd(Collection& set, Arguments args, Writer& out) {
  AddScores(set, args, {}, out);
}

void ZIncrBy(Collection& set, Arguments args, Writer& out) {
  AddScores(set, args, {.incr = true}, out);
}

template <Direction kDirection>
void ZRank(Collection& set, Arguments args, Writer& out) {
  if (!set.Open()) return;
  size_t rank = 0;
  for (const Entry& entry : set.Entries(kDirection)) {
    if (entry.name == args[2]) return WriteCount(rank, out);
    ++rank;
  }
  out.Null();
}

void WriteSortedRange(Collection& set, Arguments args, SortedRange::Form form,
                      Writer& out) {
  const std::optional<SortedRange> range =
      SortedRange::Read(args.subspan(2), form, out);
  if (!range.has_value() || !set.Open()) return;
  WriteEntries(set, range->In(set), range->direction(), range->with_scores(),
               out);
}

void ZRange(Collection& set, Arguments args, Writer& out) {
  WriteSortedRange(set, args, {}, out);
}

template <RangeBy kBy, Direction kDirection>
void ZRangeBy(Collection& set, Arguments args, Writer& out) {
  WriteSortedRange(set, args, {kBy, kDirection}, out);
}

void ZRangeStore(Collection& set, Arguments args, Writer& out) {
  const std::optional<SortedRange> range =
      SortedRange::Read(args.subspan(3), {.allows_scores = false}, out);
  if (!range.has_value() || !set.Open()) return;
  Collection result(ValueType::kSortedSet, set.key(), out);
  Editor editor(result);
  for (const Entry& entry : set.Entries(range->In(set))) {
    editor.Insert(0, entry.name, entry.value);
  }
  if (!set.damaged() && editor.Commit()) WriteCount(editor.size(), out);
}

// Returns the ranks between args[2] and args[3], or nullopt after an error.
std::optional<Ranks> OpenSortedRange(Collection& set, Arguments args,
                                     RangeBy by, Writer& out) {
  const std::optional<SortedRange> range =
      SortedRange::Read(args.subspan(2), {by}, out);
  if (!range.has_value() || !set.Open()) return std::nullopt;
  return range->In(set);
}

template <RangeBy kBy>
void ZCountBy(Collection& set, Arguments args, Writer& out) {
  const std::optional<Ranks> ranks = OpenSortedRange(set, args, kBy, out);
  if (ranks.has_value()) WriteCount(ranks->count, out);
}

template <RangeBy kBy>
void ZRemRangeBy(Collection& set, Arguments args, Writer& out) {
  const std::optional<Ranks> ranks = OpenSortedRange(set, args, kBy, out);
  if (!ranks.has_value()) return;
  Editor editor(set);
  editor.Remove(*ranks);
  if (editor.Commit()) WriteCount(ranks->count, out);
}

// If `in_pairs`, each member and its score are an array.
void PopMembers(Collection& set, MultiPop pop, bool in_pairs, Writer& out) {
  const Ranks ranks =
      set.FromEnd(pop.direction, {0, std::min(pop.count, set.size())});
  out.Array(in_pairs ? ranks.count : 2 * ranks.count);
  for (const Entry& entry : set.Entries(ranks, pop.direction)) {
    if (in_pairs) out.Array(2);
    out.String(entry.name);
    out.Double(entry.score());
  }
  Editor editor(set);
  editor.Remove(ranks);
  editor.Commit();
}

template <Direction kDirection>
void ZPop(Collection& set, Arguments args, Writer& out) {
  if (args.size() > 3) return out.Error(kSyntaxError);
  const bool has_count = args.size() == 3;
  const std::optional<size_t> count =
      ReadAtLeast(has_count ? args[2] : "1", 0, kNotPositive, out);
  if (!count.has_value() || !set.Open()) return;
  PopMembers(set, {kDirection, *count}, has_count && out.is_resp3(), out);
}

void ZMPop(Collection& set, Arguments args, Writer& out) {
  const std::optional<MultiPop> pop = ReadMultiPop(args, "min", "max", out);
  if (!pop.has_value() || !set.Open()) return;
  if (set.empty()) return out.NullArray();
  out.Array(2);
  out.String(args[2]);
  PopMembers(set, *pop, true, out);
}

constexpr Command kSortedSetCommands[] = {
    {"zadd", -4, OnSortedSet<ZAdd>, "write denyoom fast",
     "key [NX|XX] [GT|LT] [CH] [INCR] score member [score member ...]",
     "Adds members to a sorted set, or changes their scores",
     kNamesScores | kHasIncrOption},
    {"zcard", 2, OnSortedSet<CountEntries>, "readonly fast", "key",
     "The number of members of a sorted set", kInPlace},
    {"zcount", 4, OnSortedSet<ZCountBy<RangeBy::kScore>>, "readonly fast",
     "key min max", "The number of members between two scores"},
    {"zincrby", 4, OnSortedSet<ZIncrBy>, "write denyoom fast",
     "key increment member", "Adds to the score of a member",
     kNamesScores | kReturnsNumber},
    {"zlexcount", 4, OnSortedSet<ZCountBy<RangeBy::kName>>, "readonly fast",
     "key min max", "The number of members between two names"},
    {"zmpop",
     -4,
     OnSortedSet<ZMPop>,
     "write movablekeys",
     "numkeys key MIN|MAX [COUNT count]",
     "Removes and returns members at one end of a sorted set",
     kReturnsValues,
     {0, 0, 0, 1}},
    {"zmscore", -3, OnSortedSet<GetValues>, "readonly fast",
     "key member [member ...]", "The scores of several members", kNamesScores},
    {"zpopmax", -2, OnSortedSet<ZPop<kDescending>>, "write fast", "key [count]",
     "Removes and returns the members with the highest scores", kReturnsValues},
    {"zpopmin", -2, OnSortedSet<ZPop<kAscending>>, "write fast", "key [count]",
     "Removes and returns the members with the lowest scores", kReturnsValues},
    {"zrandmember", -2, OnSortedSet<ChooseEntries>, "readonly",
     "key [count [WITHSCORES]]", "Random members of a sorted set",
     kRepeatsByCount},
    {"zrange", -4, OnSortedSet<ZRange>, "readonly",
     "key start stop [BYSCORE|BYLEX] [REV] [LIMIT offset count] [WITHSCORES]",
     "The members between two ranks, scores or names"},
    {"zrangebylex", -4, OnSortedSet<ZRangeBy<RangeBy::kName, kAscending>>,
     "readonly", "key min max [LIMIT offset count]",
     "The members between two names"},
    {"zrangebyscore", -4, OnSortedSet<ZRangeBy<RangeBy::kScore, kAscending>>,
     "readonly", "key min max [WITHSCORES] [LIMIT offset count]",
     "The members between two scores"},
    {"zrangestore",
     -5,
     OnSortedSet<ZRangeStore>,
     "write denyoom",
     "key key start stop [BYSCORE|BYLEX] [REV] [LIMIT offset count]",
     "Stores the result of ZRANGE, if both keys are the same",
     kCostly,
     {1, 2}},
    {"zrank", 3, OnSortedSet<ZRank<kAscending>>, "readonly fast", "key member",
     "The rank of a member, from the lowest score"},
    {"zrem", -3, OnSortedSet<RemoveNames>, "write fast",
     "key member [member ...]", "Removes members of a sorted set",
     kNamesScores},
    {"zremrangebylex", 4, OnSortedSet<ZRemRangeBy<RangeBy::kName>>, "write",
     "key min max", "Removes the members between two names"},
    {"zremrangebyrank", 4, OnSortedSet<ZRemRangeBy<RangeBy::kRank>>, "write",
     "key start stop", "Removes the members between two ranks"},
    {"zremrangebyscore", 4, OnSortedSet<ZRemRangeBy<RangeBy::kScore>>, "write",
     "key min max", "Removes the members between two scores"},
    {"zrevrange", -4, OnSortedSet<ZRangeBy<RangeBy::kRank, kDescending>>,
     "readonly", "key start stop [WITHSCORES]",
     "The members between two ranks, from the highest score"},
    {"zrevrangebylex", -4, OnSortedSet<ZRangeBy<RangeBy::kName, kDescending>>,
     "readonly", "key max min [LIMIT offset count]",
     "The members between two names, in descending order"},
    {"zrevrangebyscore", -4,
     OnSortedSet<ZRangeBy<RangeBy::kScore, kDescending>>, "readonly",
     "key max min [WITHSCORES] [LIMIT offset count]",
     "The members between two scores, in descending order"},
    {"zrevrank", 3, OnSortedSet<ZRank<kDescending>>, "readonly fast",
     "key member", "The rank of a member, from the highest score"},
    {"zscan", -3, OnSortedSet<ScanEntries>, "readonly",
     "key cursor [MATCH pattern] [COUNT count]",
     "All members that match a pattern, with their scores"},
    {"zscore", 3, OnSortedSet<GetValue>, "readonly fast", "key member",
     "The score of a member", kNamesScores},
};

}  // namespace

Group SortedSetCommands() { return {"sorted-set", kSortedSetCommands}; }

}  // namespace lissom::commands

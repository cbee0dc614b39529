// The commands on lists. Those at an end read no other entries.
#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "src/distributed/types/collection.h"
#include "src/distributed/types/collection_commands.h"
#include "src/distributed/types/command.h"
#include "src/distributed/types/replies.h"

namespace lissom::commands {
namespace {

constexpr Direction kLeftEnd = Direction::kForward;
constexpr Direction kRightEnd = Direction::kBackward;

// Requires: the list is open.
void PushElements(Collection& list, Direction end, Arguments elements,
                  Writer& out) {
  Editor editor(list);
  for (size_t i = 0; i < elements.size(); ++i) {
    end == kLeftEnd ? editor.Insert(0, elements[elements.size() - 1 - i])
                    : editor.Insert(editor.end(), elements[i]);
  }
  if (editor.Commit()) WriteCount(editor.size(), out);
}

template <Direction kEnd>
void ListPush(Collection& list, Arguments args, Writer& out) {
  if (list.Open()) PushElements(list, kEnd, args.subspan(2), out);
}

template <Direction kEnd>
void ListPushX(Collection& list, Arguments args, Writer& out) {
  if (!list.Open()) return;
  list.empty() ? out.Integer(0)
               : PushElements(list, kEnd, args.subspan(2), out);
}

// Without a count the reply is not an array. Requires: the list is not empty.
void PopElements(Collection& list, Direction end, std::optional<size_t> count,
                 Writer& out) {
  const Ranks ranks =
      list.FromEnd(end, {0, std::min(count.value_or(1), list.size())});
  if (count.has_value()) out.Array(ranks.count);
  for (const Entry& entry : list.Entries(ranks, end)) out.String(entry.name);
  Editor editor(list);
  editor.Remove(ranks);
  editor.Commit();
}

template <Direction kEnd>
void ListPop(Collection& list, Arguments args, Writer& out) {
  if (args.size() > 3) return WriteWrongArity(args[0], out);
  std::optional<size_t> count;
  if (args.size() == 3) {
    count = ReadAtLeast(args[2], 0, kNotPositive, out);
    if (!count.has_value()) return;
  }
  if (!list.Open()) return;
  if (list.empty()) return count.has_value() ? out.NullArray() : out.Null();
  PopElements(list, kEnd, count, out);
}

void LMPop(Collection& list, Arguments args, Writer& out) {
  const std::optional<MultiPop> pop = ReadMultiPop(args, "left", "right", out);
  if (!pop.has_value() || !list.Open()) return;
  if (list.empty()) return out.NullArray();
  out.Array(2);
  out.String(args[2]);
  PopElements(list, pop->direction, pop->count, out);
}

void RotateList(Collection& list, Direction from, Direction to, Writer& out) {
  if (!list.Open()) return;
  if (list.empty()) return out.Null();
  const Entry entry = *list.Entries(from);
  const std::string element(entry.name);
  Editor editor(list);
  if (to == kLeftEnd) editor.Insert(0, element);
  editor.Remove(entry);
  if (to == kRightEnd) editor.Insert(editor.end(), element);
  if (editor.Commit()) out.String(element);
}

void LMove(Collection& list, Arguments args, Writer& out) {
  const std::optional<Direction> from = ReadEnd(args[3], "left", "right", out);
  if (!from.has_value()) return;
  const std::optional<Direction> to = ReadEnd(args[4], "left", "right", out);
  if (to.has_value()) RotateList(list, *from, *to, out);
}

void RPopLPush(Collection& list, Arguments, Writer& out) {
  RotateList(list, kRightEnd, kLeftEnd, out);
}

// A negative index counts from the end.
std::optional<Entry> ElementAt(Collection& list, int64_t index) {
  const size_t steps = MagnitudeOf(index);
  const size_t rank = index < 0 ? list.size() - steps : steps;
  if (rank >= list.size()) return std::nullopt;  // Also after a wrap-around.
  return list.At(rank);
}

void LIndex(Collection& list, Arguments args, Writer& out) {
  if (!list.Open()) return;
  if (list.empty()) return out.Null();
  const std::optional<int64_t> index = ReadInteger(args[2], out);
  if (!index.has_value()) return;
  const std::optional<Entry> entry = ElementAt(list, *index);
  entry.has_value() ? out.String(entry->name) : out.Null();
}

void LSet(Collection& list, Arguments args, Writer& out) {
  if (!list.Open()) return;
  if (list.empty()) return out.Error(kNoSuchKey);
  const std::optional<int64_t> index = ReadInteger(args[2], out);
  if (!index.has_value()) return;
  const std::optional<Entry> entry = ElementAt(list, *index);
  if (!entry.has_value()) return out.Error("ERR index out of range");
  Editor editor(list);
  editor.Replace(*entry, args[3]);
  if (editor.Commit()) out.Ok();
}

void LInsert(Collection& list, Arguments args, Writer& out) {
  const std::optional<Direction> side =
      ReadEnd(args[2], "before", "after", out);
  if (!side.has_value() || !list.Open()) return;
  if (list.empty()) return out.Integer(0);
  const std::optional<Entry> pivot = list.Find(args[3]);
  if (!pivot.has_value()) return out.Integer(-1);
  Editor editor(list);
  editor.Insert(*side == kLeftEnd ? pivot->begin : pivot->end, args[4]);
  if (editor.Commit()) WriteCount(editor.size(), out);
}

void LRange(Collection& list, Arguments args, Writer& out) {
  const std::optional<IndexRange> range = ReadIndexRange(args.subspan(2), out);
  if (!range.has_value() || !list.Open()) return;
  WriteEntries(list, range->Within(list.size()), kLeftEnd, false, out);
}

void LTrim(Collection& list, Arguments args, Writer& out) {
  const std::optional<IndexRange> range = ReadIndexRange(args.subspan(2), out);
  if (!range.has_value() || !list.Open()) return;
  const Ranks kept = range->Within(list.size());
  const size_t end = kept.first + kept.count;
  Editor editor(list);
  editor.Remove(Ranks{0, kept.first});
  editor.Remove(Ranks{end, list.size() - end});
  if (editor.Commit()) out.Ok();
}

void LRem(Collection& list, Arguments args, Writer& out) {
  const std::optional<int64_t> count = ReadInteger(args[2], out);
  if (!count.has_value() || !list.Open()) return;
  const size_t max = *count == 0 ? list.size() : MagnitudeOf(*count);
  // The editor works forwards, so this finds how far back the matches reach.
  size_t first = *count < 0 ? list.size() : 0;
  if (*count < 0) {
    size_t matches = 0;
    for (const Entry& entry : list.Entries(kRightEnd)) {
      --first;
      if (entry.name == args[3] && ++matches == max) break;
    }
  }
  Editor editor(list);
  for (const Entry& entry : list.Entries({first, list.size() - first})) {
    if (entry.name == args[3]) editor.Remove(entry);
    if (list.size() - editor.size() == max) break;
  }
  if (editor.Commit()) WriteCount(list.size() - editor.size(), out);
}

struct LPosOptions {
  int64_t rank = 1;
  std::optional<size_t> count = std::nullopt;  // 0: all.
  size_t max_length = 0;                       // 0: no limit.
};

bool ReadLPosOption(Arguments rest, LPosOptions* options, Writer& out) {
  const std::string_view word = rest.size() >= 2 ? rest[0] : "";
  if (IsWord(word, "rank")) {
    const std::optional<int64_t> rank = ReadSignedCount(rest[1], out);
    if (rank == 0) {
      out.Error(
          "ERR RANK can't be zero: use 1 to start from the first match, 2 from "
          "the second ... or use negative to start from the end of the list");
    }
    options->rank = rank.value_or(0);
    return options->rank != 0;
  }
  if (IsWord(word, "count")) {
    options->count =
        ReadAtLeast(rest[1], 0, "ERR COUNT can't be negative", out);
    return options->count.has_value();
  }
  if (IsWord(word, "maxlen")) {
    const std::optional<size_t> max =
        ReadAtLeast(rest[1], 0, "ERR MAXLEN can't be negative", out);
    options->max_length = max.value_or(0);
    return max.has_value();
  }
  out.Error(kSyntaxError);
  return false;
}

void LPos(Collection& list, Arguments args, Writer& out) {
  LPosOptions options;
  for (size_t i = 3; i < args.size(); i += 2) {
    if (!ReadLPosOption(args.subspan(i), &options, out)) return;
  }
  if (!list.Open()) return;
  const Direction end = options.rank > 0 ? kLeftEnd : kRightEnd;
  std::string positions;
  Writer writer(&positions);
  size_t steps = 0;
  size_t matches = 0;
  size_t found = 0;
  for (const Entry& entry : list.Entries(end)) {
    if (entry.name == args[2] && ++matches >= MagnitudeOf(options.rank)) {
      WriteCount(list.FromEnd(end, {steps, 1}).first, writer);
      if (++found == options.count.value_or(1)) break;
    }
    if (++steps == options.max_length) break;
  }
  if (options.count.has_value()) {
    out.Array(found);
  } else if (found == 0) {
    out.Null();
  }
  out.Raw(positions);
}

constexpr Command kListCommands[] = {
    {"lindex", 3, OnList<LIndex>, "readonly", "key index",
     "The element at an index"},
    {"linsert", 5, OnList<LInsert>, "write denyoom",
     "key BEFORE|AFTER pivot element", "Inserts an element beside another"},
    {"llen", 2, OnList<CountEntries>, "readonly fast", "key",
     "The length of a list", kInPlace},
    {"lmove",
     5,
     OnList<LMove>,
     "write denyoom",
     "key key LEFT|RIGHT LEFT|RIGHT",
     "Moves an element from one end of a list to the other",
     kReturnsValues,
     {1, 2}},
    {"lmpop",
     -4,
     OnList<LMPop>,
     "write movablekeys",
     "numkeys key LEFT|RIGHT [COUNT count]",
     "Removes and returns elements at one end of a list",
     kReturnsValues,
     {0, 0, 0, 1}},
    {"lpop", -2, OnList<ListPop<kLeftEnd>>, "write fast", "key [count]",
     "Removes and returns the first elements", kReturnsValues | kAtStart},
    {"lpos", -3, OnList<LPos>, "readonly",
     "key element [RANK rank] [COUNT count] [MAXLEN length]",
     "The indexes of an element"},
    {"lpush", -3, OnList<ListPush<kLeftEnd>>, "write denyoom fast",
     "key element [element ...]", "Adds elements at the start of a list",
     kAtStart},
    {"lpushx", -3, OnList<ListPushX<kLeftEnd>>, "write denyoom fast",
     "key element [element ...]",
     "Adds elements at the start of a list that exists"},
    {"lrange", 4, OnList<LRange>, "readonly", "key start stop",
     "The elements between two indexes"},
    {"lrem", 4, OnList<LRem>, "write", "key count element",
     "Removes elements that have a value"},
    {"lset", 4, OnList<LSet>, "write denyoom", "key index element",
     "Replaces the element at an index"},
    {"ltrim", 4, OnList<LTrim>, "write", "key start stop",
     "Keeps only the elements between two indexes"},
    {"rpop", -2, OnList<ListPop<kRightEnd>>, "write fast", "key [count]",
     "Removes and returns the last elements", kReturnsValues | kInPlace},
    {"rpoplpush",
     3,
     OnList<RPopLPush>,
     "write denyoom",
     "key key",
     "Moves the last element of a list to its start",
     kReturnsValues,
     {1, 2}},
    {"rpush", -3, OnList<ListPush<kRightEnd>>, "write denyoom fast",
     "key element [element ...]", "Adds elements at the end of a list",
     kInPlace},
    {"rpushx", -3, OnList<ListPushX<kRightEnd>>, "write denyoom fast",
     "key element [element ...]",
     "Adds elements at the end of a list that exists"},
};

}  // namespace

Group ListCommands() { return {"list", kListCommands}; }

}  // namespace lissom::commands

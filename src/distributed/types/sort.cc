// SORT and SORT_RO on a list, set or sorted set. They use no other key.
#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <span>
#include <string_view>
#include <vector>

#include "src/distributed/types/collection.h"
#include "src/distributed/types/collection_commands.h"
#include "src/distributed/types/command.h"
#include "src/distributed/types/replies.h"

namespace lissom::commands {
namespace {

struct SortOptions {
  bool sorts = true;
  bool is_alpha = false;
  bool is_descending = false;
  int64_t offset = 0;
  int64_t count = -1;
  // For each GET, whether it is "#". Any other one yields a null.
  std::vector<bool> gets = {};
};

std::optional<SortOptions> ReadSortOptions(Arguments args, bool may_store,
                                           Writer& out) {
  SortOptions options;
  for (size_t i = 2; i < args.size(); ++i) {
    const std::string_view word = args[i];
    const size_t left = args.size() - i - 1;
    if (IsWord(word, "asc") || IsWord(word, "desc")) {
      options.is_descending = IsWord(word, "desc");
    } else if (IsWord(word, "alpha")) {
      options.is_alpha = true;
    } else if (left >= 2 && IsWord(word, "limit")) {
      const std::optional<IndexRange> two =
          ReadIndexRange(args.subspan(i + 1), out);
      if (!two.has_value()) return std::nullopt;
      options.offset = std::max<int64_t>(two->start, 0);
      options.count = two->stop;
      i += 2;
    } else if (left >= 1 && (IsWord(word, "by") || IsWord(word, "get"))) {
      const std::string_view pattern = args[++i];
      if (pattern.find('*') != std::string_view::npos) {
        out.Error(
            "ERR SORT cannot read other keys with BY or GET, because a command "
            "is atomic for one key. Read them with MGET");
        return std::nullopt;
      }
      if (IsWord(word, "by")) options.sorts = false;
      if (IsWord(word, "get")) options.gets.push_back(pattern == "#");
    } else {
      out.Error(left >= 1 && may_store && IsWord(word, "store")
                    ? "ERR SORT cannot STORE, because a write is atomic for "
                      "one key. Write its reply with RPUSH"
                    : kSyntaxError);
      return std::nullopt;
    }
  }
  if (options.gets.empty()) options.gets.push_back(true);
  return options;
}

void WriteSorted(std::span<const ScoredName> elements,
                 const SortOptions& options, Writer& out) {
  elements = elements.subspan(
      std::min(static_cast<size_t>(options.offset), elements.size()));
  // A negative count thus means all.
  elements = elements.first(
      std::min(static_cast<size_t>(options.count), elements.size()));
  const size_t count = elements.size() * options.gets.size();
  constexpr size_t kShortestReplyBytes = 3;
  if (count > kMaxCommandReplyBytes / kShortestReplyBytes) {
    return out.Error(kReplyTooLarge);
  }
  const size_t start = out.size();
  out.Array(count);
  for (const ScoredName& element : elements) {
    for (const bool gets_element : options.gets) {
      gets_element ? out.String(element.name) : out.Null();
      if (!CheckReplySize(start, out)) return;
    }
  }
}

template <bool kMayStore>
void SortCollection(Collection& collection, Arguments args, Writer& out) {
  const std::optional<SortOptions> options =
      ReadSortOptions(args, kMayStore, out);
  if (!options.has_value() || !collection.Open()) return;
  std::vector<ScoredName> elements;
  elements.reserve(collection.size());
  for (const Entry& entry : collection.Entries()) {
    elements.push_back({0, entry.name});
    if (!options->sorts || options->is_alpha) continue;
    const std::optional<LenientDouble> score = ParseLenientDouble(entry.name);
    if (!score.has_value() || score->is_out_of_range) {
      return out.Error("ERR One or more scores can't be converted into double");
    }
    elements.back().score = score->value;
  }
  if (options->sorts) std::sort(elements.begin(), elements.end());
  // A set has no order that DESC could reverse.
  if (options->is_descending &&
      (options->sorts || collection.type() != ValueType::kSet)) {
    std::reverse(elements.begin(), elements.end());
  }
  WriteSorted(elements, *options, out);
}

template <CollectionFunction kFunction>
void OnSortable(Key& key, Arguments args, Writer& out) {
  const ValueType type = key.type();
  const bool is_set = type == ValueType::kSet || type == ValueType::kSortedSet;
  RunOnCollection(is_set ? type : ValueType::kList, kFunction, key, args, out);
}

constexpr Command kSortCommands[] = {
    {"sort", -2, OnSortable<SortCollection<true>>, "write denyoom movablekeys",
     "key [BY nosort] [LIMIT offset count] [GET #] [ASC|DESC] [ALPHA]",
     "The elements of a list, set or sorted set in order",
     kReturnsValues | kRepeatsByArguments | kCostly},
    {"sort_ro", -2, OnSortable<SortCollection<false>>, "readonly movablekeys",
     "key [BY nosort] [LIMIT offset count] [GET #] [ASC|DESC] [ALPHA]",
     "The same as SORT, with the right to read", kRepeatsByArguments | kCostly},
};

}  // namespace

Group SortCommands() { return {"generic", kSortCommands}; }

}  // namespace lissom::commands

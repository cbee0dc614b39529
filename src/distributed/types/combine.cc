#include "src/distributed/types/combine.h"

#include <algorithm>
#include <cmath>
#include <cstddef>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "src/distributed/types/collection.h"
#include "src/distributed/types/collection_commands.h"
#include "src/distributed/types/replies.h"

namespace lissom::commands {
namespace {

// A key that is named again is read again, because its weight may differ.
constexpr size_t kMaxRepeatedMembers = 1'000'000;

enum class Aggregate : uint8_t { kSum, kMin, kMax };

double ZeroIfNan(double number) { return std::isnan(number) ? 0 : number; }

// One combination of some keys. A method that returns false has written the
// error.
class Combiner {
 public:
  // `names` are the names of the first of `keys`.
  Combiner(Combination combination, std::span<Key* const> keys, Arguments names,
           Writer& out)
      : combination_(combination), keys_(keys), names_(names), out_(out) {}

  // Opens the inputs. Sets count as sorted sets with the score 1.
  bool Open(bool allows_sorted_sets);
  bool ReadWeights(Arguments weights);
  bool ReadAggregate(std::string_view word);
  // Computes the members, in the order of a set.
  bool Compute(bool needs_scores);

  std::vector<ScoredName>& members() { return members_; }

 private:
  struct Input {
    Collection collection;
    double weight = 1;
  };
  struct Item {
    ScoredName member = {};
    size_t turn = 0;  // Of its input.
  };

  // Returns the indexes of the inputs that count, each after its priority.
  std::vector<std::pair<size_t, size_t>> OrderInputs(bool with_repeats);
  double ScoreOf(std::span<const Item> items) const;

  const Combination combination_;
  const std::span<Key* const> keys_;
  const Arguments names_;
  Writer& out_;
  Aggregate aggregate_ = Aggregate::kSum;
  std::vector<Input> inputs_;
  size_t repeated_members_ = 0;
  std::vector<ScoredName> members_;
};

bool Combiner::Open(bool allows_sorted_sets) {
  inputs_.reserve(names_.size());
  for (Key* const key : keys_.first(names_.size())) {
    const bool is_sorted =
        allows_sorted_sets && key->type() == ValueType::kSortedSet;
    inputs_.push_back({Collection(
        is_sorted ? ValueType::kSortedSet : ValueType::kSet, *key, out_)});
    if (!inputs_.back().collection.Open()) return false;
  }
  return true;
}

bool Combiner::ReadWeights(Arguments weights) {
  for (size_t i = 0; i < inputs_.size(); ++i) {
    const std::optional<double> weight = ParseDouble(weights[i]);
    if (!weight.has_value()) {
      out_.Error("ERR weight value is not a float");
      return false;
    }
    inputs_[i].weight = *weight;
  }
  return true;
}

bool Combiner::ReadAggregate(std::string_view word) {
  aggregate_ = IsWord(word, "min")   ? Aggregate::kMin
               : IsWord(word, "max") ? Aggregate::kMax
                                     : Aggregate::kSum;
  if (aggregate_ != Aggregate::kSum || IsWord(word, "sum")) return true;
  out_.Error(kSyntaxError);
  return false;
}

std::vector<std::pair<size_t, size_t>> Combiner::OrderInputs(
    bool with_repeats) {
  const bool is_difference = combination_ == Combination::kDifference;
  const Lookup lookup(names_);
  std::vector<std::pair<size_t, size_t>> order;
  if (is_difference && lookup.SlotOf(names_[0]).last > 0) return order;
  for (size_t i = 0; i < inputs_.size(); ++i) {
    const size_t size = inputs_[i].collection.size();
    if (lookup.SlotOf(names_[i]).first != i) {
      if (!with_repeats) continue;
      repeated_members_ += size;
    }
    // Redis adds scores from the smallest input on, which decides the rounding.
    order.emplace_back(is_difference ? 0 : size, i);
  }
  std::sort(order.begin(), order.end());
  return order;
}

double Combiner::ScoreOf(std::span<const Item> items) const {
  double total = ZeroIfNan(items[0].member.score);
  for (const Item& item : items.subspan(1)) {
    // In Redis zero times infinity is 0 in a union, but NaN in an intersection.
    const double score = combination_ == Combination::kUnion
                             ? ZeroIfNan(item.member.score)
                             : item.member.score;
    if (aggregate_ == Aggregate::kSum) {
      total = ZeroIfNan(total + score);
    } else if (aggregate_ == Aggregate::kMin ? score < total : score > total) {
      total = score;
    }
  }
  return total;
}

bool Combiner::Compute(bool needs_scores) {
  const std::vector<std::pair<size_t, size_t>> order =
      OrderInputs(needs_scores && combination_ != Combination::kDifference);
  if (repeated_members_ > kMaxRepeatedMembers) {
    out_.Error("ERR the keys that are named again have too many members");
    return false;
  }
  std::vector<Item> items;
  for (size_t turn = 0; turn < order.size(); ++turn) {
    Input& input = inputs_[order[turn].second];
    const bool is_set = input.collection.type() == ValueType::kSet;
    for (const Entry& entry : input.collection.Entries()) {
      const double score = input.weight * (is_set ? 1 : entry.score());
      items.push_back({{score, entry.name}, turn});
    }
    if (input.collection.damaged()) {
      out_.Error(kDamagedValue);
      return false;
    }
  }
  std::sort(items.begin(), items.end(), [](const Item& a, const Item& b) {
    return a.member.name == b.member.name
               ? a.turn < b.turn
               : IsBeforeInSet(a.member.name, b.member.name);
  });
  for (std::span<const Item> rest = items; !rest.empty();) {
    const std::string_view name = rest[0].member.name;
    size_t count = 1;
    while (count < rest.size() && rest[count].member.name == name) ++count;
    if (combination_ == Combination::kUnion ||
        (combination_ == Combination::kIntersection
             ? count == order.size()
             : count == 1 && rest[0].turn == 0)) {
      members_.push_back({ScoreOf(rest.first(count)), name});
    }
    rest = rest.subspan(count);
  }
  return true;
}

void StoreMembers(std::span<const ScoredName> members, ValueType type, Key& key,
                  Writer& out) {
  Collection result(type, key, out);
  Editor editor(result);
  for (const ScoredName& member : members) {
    type == ValueType::kSet ? editor.Insert(0, member.name)
                            : editor.Insert(0, member);
  }
  if (editor.Commit()) WriteCount(editor.size(), out);
}

// Returns the LIMIT of SINTERCARD or ZINTERCARD, or nullopt after an error.
std::optional<size_t> ReadCardinalityLimit(Arguments options, Writer& out) {
  std::optional<size_t> limit = 0;
  for (; !options.empty(); options = options.subspan(2)) {
    if (options.size() < 2 || !IsWord(options[0], "limit")) {
      out.Error(kSyntaxError);
      return std::nullopt;
    }
    limit = ReadAtLeast(options[1], 0, "ERR LIMIT can't be negative", out);
    if (!limit.has_value()) break;
  }
  return limit;
}

void WriteCardinality(Combiner& combiner, size_t limit, Writer& out) {
  if (!combiner.Compute(false)) return;
  const size_t count = combiner.members().size();
  WriteCount(limit == 0 ? count : std::min(count, limit), out);
}

// Returns the keys that follow their number, args[at], or none after an error.
Arguments ReadInputNames(Arguments args, size_t at, Writer& out) {
  const std::optional<int64_t> count = ReadInteger(args[at], out);
  if (!count.has_value()) return {};
  if (*count < 1) {
    out.Error("ERR at least 1 input key is needed for '" +
              std::string(Find(args)->name) + "' command");
    return {};
  }
  if (static_cast<size_t>(*count) >= args.size() - at) {
    out.Error(kSyntaxError);
    return {};
  }
  return args.subspan(at + 1, static_cast<size_t>(*count));
}

void WriteScoredNames(std::span<const ScoredName> members, bool with_scores,
                      Writer& out) {
  const size_t start = out.size();
  BeginEntries(members.size(), with_scores, out);
  for (const ScoredName& member : members) {
    BeginEntry(with_scores, out);
    out.String(member.name);
    if (with_scores) out.Double(member.score);
    if (!CheckReplySize(start, out)) return;
  }
}

// ZUNION and its relatives. Only the STORE forms have a `destination`.
void CombineSortedSets(Combination combination, std::span<Key* const> keys,
                       Key* destination, Arguments args, Writer& out) {
  const size_t count_at = destination != nullptr ? 2 : 1;
  const Arguments names = ReadInputNames(args, count_at, out);
  Combiner combiner(combination, keys, names, out);
  if (names.empty() || !combiner.Open(true)) return;
  const bool has_weights = combination != Combination::kDifference;
  bool with_scores = false;
  for (size_t i = count_at + 1 + names.size(); i < args.size(); ++i) {
    const Arguments rest = args.subspan(i + 1);
    if (has_weights && rest.size() >= names.size() &&
        IsWord(args[i], "weights")) {
      if (!combiner.ReadWeights(rest)) return;
      i += names.size();
    } else if (has_weights && !rest.empty() && IsWord(args[i], "aggregate")) {
      if (!combiner.ReadAggregate(args[++i])) return;
    } else if (destination == nullptr && IsWord(args[i], "withscores")) {
      with_scores = true;
    } else {
      return out.Error(kSyntaxError);
    }
  }
  if (!combiner.Compute(true)) return;
  std::vector<ScoredName>& members = combiner.members();
  std::sort(members.begin(), members.end());
  if (destination == nullptr)
    return WriteScoredNames(members, with_scores, out);
  StoreMembers(members, ValueType::kSortedSet, *destination, out);
}

template <Combination kCombination>
void ZCombine(std::span<Key* const> keys, Arguments args, Writer& out) {
  CombineSortedSets(kCombination, keys, nullptr, args, out);
}

template <Combination kCombination>
void ZCombineStore(Key& key, Arguments args, Writer& out) {
  const std::vector<Key*> keys(args.size(), &key);
  CombineSortedSets(kCombination, keys, &key, args, out);
}

void ZInterCard(std::span<Key* const> keys, Arguments args, Writer& out) {
  const Arguments names = ReadInputNames(args, 1, out);
  Combiner combiner(Combination::kIntersection, keys, names, out);
  if (names.empty() || !combiner.Open(true)) return;
  const std::optional<size_t> limit =
      ReadCardinalityLimit(args.subspan(2 + names.size()), out);
  if (limit.has_value()) WriteCardinality(combiner, *limit, out);
}

constexpr KeyPositions kCountedInputs = {0, 0, 0, 1};
constexpr KeyPositions kDestinationAndInputs = {1, 1, 1, 2};

constexpr Command kCombiningCommands[] = {
    {"zdiff", -3, nullptr, "readonly movablekeys",
     "numkeys key [key ...] [WITHSCORES]",
     "The members of a sorted set that no other one has", kCostly,
     kCountedInputs, Split::kNever, ZCombine<Combination::kDifference>},
    {"zdiffstore", -4, ZCombineStore<Combination::kDifference>,
     "write denyoom movablekeys", "key numkeys key [key ...]",
     "Stores the result of ZDIFF, if all keys are the same", kCostly,
     kDestinationAndInputs},
    {"zinter", -3, nullptr, "readonly movablekeys",
     "numkeys key [key ...] [WEIGHTS weight ...] [AGGREGATE SUM|MIN|MAX] "
     "[WITHSCORES]",
     "The members that all sorted sets have", kCostly, kCountedInputs,
     Split::kNever, ZCombine<Combination::kIntersection>},
    {"zintercard", -3, nullptr, "readonly movablekeys",
     "numkeys key [key ...] [LIMIT limit]",
     "The number of members that all sorted sets have", kCostly, kCountedInputs,
     Split::kNever, ZInterCard},
    {"zinterstore", -4, ZCombineStore<Combination::kIntersection>,
     "write denyoom movablekeys",
     "key numkeys key [key ...] [WEIGHTS weight ...] [AGGREGATE SUM|MIN|MAX]",
     "Stores the result of ZINTER, if all keys are the same", kCostly,
     kDestinationAndInputs},
    {"zunion", -3, nullptr, "readonly movablekeys",
     "numkeys key [key ...] [WEIGHTS weight ...] [AGGREGATE SUM|MIN|MAX] "
     "[WITHSCORES]",
     "The members of several sorted sets together", kCostly, kCountedInputs,
     Split::kNever, ZCombine<Combination::kUnion>},
    {"zunionstore", -4, ZCombineStore<Combination::kUnion>,
     "write denyoom movablekeys",
     "key numkeys key [key ...] [WEIGHTS weight ...] [AGGREGATE SUM|MIN|MAX]",
     "Stores the result of ZUNION, if all keys are the same", kCostly,
     kDestinationAndInputs},
};

}  // namespace

void ReadCombinedSets(Combination combination, std::span<Key* const> keys,
                      Arguments args, Writer& out) {
  Combiner combiner(combination, keys, args.subspan(1), out);
  if (!combiner.Open(false) || !combiner.Compute(false)) return;
  const size_t start = out.size();
  out.Set(combiner.members().size());
  for (const ScoredName& member : combiner.members()) {
    out.String(member.name);
    if (!CheckReplySize(start, out)) return;
  }
}

void StoreCombinedSets(Combination combination, Key& key, Arguments args,
                       Writer& out) {
  const std::vector<Key*> keys(args.size(), &key);
  Combiner combiner(combination, keys, args.subspan(2), out);
  if (!combiner.Open(false) || !combiner.Compute(false)) return;
  StoreMembers(combiner.members(), ValueType::kSet, key, out);
}

void SInterCard(std::span<Key* const> keys, Arguments args, Writer& out) {
  const std::optional<size_t> count =
      ReadAtLeast(args[1], 1, "ERR numkeys should be greater than 0", out);
  if (!count.has_value()) return;
  if (*count > args.size() - 2) {
    return out.Error("ERR Number of keys can't be greater than number of args");
  }
  const std::optional<size_t> limit =
      ReadCardinalityLimit(args.subspan(2 + *count), out);
  Combiner combiner(Combination::kIntersection, keys, args.subspan(2, *count),
                    out);
  if (limit.has_value() && combiner.Open(false)) {
    WriteCardinality(combiner, *limit, out);
  }
}

Group SortedSetReadCommands() { return {"sorted-set", kCombiningCommands}; }

}  // namespace lissom::commands

#include "src/distributed/types/sorted_range.h"

#include <algorithm>
#include <cstddef>

#include "src/distributed/types/replies.h"

namespace lissom::commands {

std::optional<SortedRange> SortedRange::Read(Arguments args, Form form,
                                             Writer& out) {
  SortedRange range;
  if (!range.ReadOptions(args.subspan(2), form, out)) return std::nullopt;
  if (range.limit_ != -1 && range.by_ == RangeBy::kRank) {
    out.Error(
        "ERR syntax error, LIMIT is only supported in combination with either "
        "BYSCORE or BYLEX");
  } else if (range.with_scores_ && range.by_ == RangeBy::kName) {
    out.Error(
        "ERR syntax error, WITHSCORES not supported in combination with BYLEX");
  } else if (range.ReadBounds(args, out)) {
    return range;
  }
  return std::nullopt;
}

bool SortedRange::ReadOptions(Arguments options, Form form, Writer& out) {
  for (size_t i = 0; i < options.size(); ++i) {
    const std::string_view word = options[i];
    if (form.allows_scores && IsWord(word, "withscores")) {
      with_scores_ = true;
    } else if (i + 2 < options.size() && IsWord(word, "limit")) {
      const std::optional<IndexRange> two =
          ReadIndexRange(options.subspan(i + 1), out);
      if (!two.has_value()) return false;
      offset_ = two->start;
      limit_ = two->stop;
      i += 2;
    } else if (!form.direction.has_value() && IsWord(word, "rev")) {
      form.direction = Direction::kBackward;
    } else if (!form.by.has_value() && IsWord(word, "bylex")) {
      form.by = RangeBy::kName;
    } else if (!form.by.has_value() && IsWord(word, "byscore")) {
      form.by = RangeBy::kScore;
    } else {
      out.Error(kSyntaxError);
      return false;
    }
  }
  by_ = form.by.value_or(RangeBy::kRank);
  direction_ = form.direction.value_or(Direction::kForward);
  return true;
}

bool SortedRange::ReadBounds(Arguments args, Writer& out) {
  if (by_ == RangeBy::kRank) {
    const std::optional<IndexRange> indexes = ReadIndexRange(args, out);
    indexes_ = indexes.value_or(IndexRange());
    return indexes.has_value();
  }
  const size_t min_at = direction_ == Direction::kForward ? 0 : 1;
  if (ParseBound(args[min_at], &min_) && ParseBound(args[1 - min_at], &max_)) {
    return true;
  }
  out.Error(by_ == RangeBy::kScore
                ? "ERR min or max is not a float"
                : "ERR min or max not valid string range item");
  return false;
}

bool SortedRange::ParseBound(std::string_view text, Bound* bound) const {
  bound->is_excluded = text.starts_with('(');
  if (by_ == RangeBy::kScore) {
    const std::optional<LenientDouble> score =
        ParseLenientDouble(text.substr(bound->is_excluded ? 1 : 0));
    if (score.has_value()) bound->score = score->value;
    return score.has_value();
  }
  if (bound->is_excluded || text.starts_with('[')) {
    bound->name = text.substr(1);
    return true;
  }
  bound->score = text == "-" ? -1 : 1;
  return text == "-" || text == "+";
}

int SortedRange::Compare(const Entry& entry, const Bound& bound) const {
  const double score = by_ == RangeBy::kScore ? entry.score() : 0;
  if (score != bound.score) return score < bound.score ? -1 : 1;
  return by_ == RangeBy::kScore ? 0 : entry.name.compare(bound.name);
}

Ranks SortedRange::In(Collection& set) const {
  if (by_ == RangeBy::kRank) {
    return set.FromEnd(direction_, indexes_.Within(set.size()));
  }
  Ranks all;
  for (const Entry& entry : set.Entries()) {
    if (all.count == 0 && Compare(entry, min_) < (min_.is_excluded ? 1 : 0)) {
      ++all.first;
    } else if (Compare(entry, max_) < (max_.is_excluded ? 0 : 1)) {
      ++all.count;
    } else {
      break;
    }
  }
  // A negative offset thus skips everything, and a negative limit is none.
  const size_t skipped = std::min(static_cast<size_t>(offset_), all.count);
  const size_t count =
      std::min(static_cast<size_t>(limit_), all.count - skipped);
  return {all.first + (direction_ == Direction::kForward
                           ? skipped
                           : all.count - skipped - count),
          count};
}

}  // namespace lissom::commands

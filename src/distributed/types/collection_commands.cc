#include "src/distributed/types/collection_commands.h"

#include <algorithm>
#include <cerrno>
#include <cmath>
#include <cstdlib>
#include <limits>
#include <string>
#include <vector>

#include "absl/strings/ascii.h"
#include "src/distributed/net/resp/integer.h"
#include "src/distributed/types/glob.h"
#include "src/distributed/types/replies.h"

namespace lissom::commands {
namespace {

constexpr size_t kMaxRepeatedChoices = 1'000'000;

void WriteValueOf(const Entry& entry, ValueType type, Writer& out) {
  type == ValueType::kHash ? out.String(entry.value)
                           : out.Double(entry.score());
}

void WriteEntry(const Entry& entry, ValueType type, bool with_value,
                Writer& out) {
  BeginEntry(with_value, out);
  out.String(entry.name);
  if (with_value) WriteValueOf(entry, type, out);
}

// Accepts what strtoul does, without leading blanks.
bool IsCursorOfCollection(std::string_view argument) {
  const std::string text(argument);
  char* end = nullptr;
  errno = 0;
  static_cast<void>(std::strtoull(text.c_str(), &end, 10));
  return *end == '\0' && errno != ERANGE &&
         !absl::ascii_isspace(static_cast<unsigned char>(text[0]));
}

// Returns the pattern.
std::optional<std::string_view> ReadScanOptions(Arguments options,
                                                Writer& out) {
  std::string_view pattern = "*";
  for (; options.size() >= 2; options = options.subspan(2)) {
    if (IsWord(options[0], "match")) {
      pattern = options[1];
      continue;
    }
    if (!IsWord(options[0], "count")) break;
    const std::optional<int64_t> count = ReadInteger(options[1], out);
    if (!count.has_value()) return std::nullopt;
    if (*count < 1) break;
  }
  if (options.empty()) return pattern;
  out.Error(kSyntaxError);
  return std::nullopt;
}

// ZSCAN has no doubles, and writes large integers without an exponent.
void WriteScannedScore(double score, Writer& out) {
  if (std::abs(score) <= 0x1p62 && score == std::trunc(score)) {
    return out.String(std::to_string(static_cast<int64_t>(score)));
  }
  std::string text;
  Writer(&text).Double(score);
  out.Raw(text);
}

void ChooseWithRepeats(Collection& collection, size_t count, bool with_values,
                       Writer& out) {
  if (count > kMaxRepeatedChoices) {
    return out.Error("ERR value is out of range, must be at least -1000000");
  }
  std::vector<size_t> offsets;
  offsets.reserve(collection.size());
  for (const Entry& entry : collection.Entries()) {
    offsets.push_back(entry.begin);
  }
  Random random(collection.key().NextSeed());
  const size_t start = out.size();
  BeginEntries(count, with_values, out);
  for (size_t i = 0; i < count; ++i) {
    WriteEntry(collection.After(offsets[random.Uniform(offsets.size())]),
               collection.type(), with_values, out);
    if (!CheckReplySize(start, out)) return;
  }
}

void ChooseSeveral(Collection& collection, Arguments args, Writer& out) {
  const ValueType type = collection.type();
  const bool with_values = args.size() > 3;
  if (with_values && type == ValueType::kSet) return out.Error(kSyntaxError);
  const std::optional<int64_t> count = ReadSignedCount(args[2], out);
  if (!count.has_value()) return;
  if (with_values) {
    const char* word = type == ValueType::kHash ? "withvalues" : "withscores";
    if (args.size() > 4 || !IsWord(args[3], word)) {
      return out.Error(kSyntaxError);
    }
    if (MagnitudeOf(*count) >= size_t{1} << 62) {
      return out.Error("ERR value is out of range");
    }
  }
  if (!collection.Open()) return;
  if (*count < 0 && !collection.empty()) {
    return ChooseWithRepeats(collection, MagnitudeOf(*count), with_values, out);
  }
  const size_t chosen = std::min(MagnitudeOf(*count), collection.size());
  Sampler sampler(chosen, collection.size(), collection.key().NextSeed());
  BeginEntries(chosen, with_values, out);
  for (const Entry& entry : collection.Entries()) {
    if (sampler.TakesNext()) WriteEntry(entry, type, with_values, out);
  }
}

}  // namespace

void CountEntries(Collection& collection, Arguments, Writer& out) {
  if (collection.Open()) WriteCount(collection.size(), out);
}

void HasName(Collection& collection, Arguments args, Writer& out) {
  if (!collection.Open()) return;
  out.Integer(collection.Find(args[2]).has_value() ? 1 : 0);
}

void GetValue(Collection& collection, Arguments args, Writer& out) {
  if (!collection.Open()) return;
  const std::optional<Entry> entry = collection.Find(args[2]);
  entry.has_value() ? WriteValueOf(*entry, collection.type(), out) : out.Null();
}

void GetValues(Collection& collection, Arguments args, Writer& out) {
  if (!collection.Open()) return;
  const Arguments names = args.subspan(2);
  Lookup lookup(names);
  lookup.Search(collection);
  const size_t start = out.size();
  out.Array(names.size());
  for (const std::string_view name : names) {
    const std::optional<Entry>& entry = lookup.SlotOf(name).entry;
    if (collection.type() == ValueType::kSet) {
      out.Integer(entry.has_value() ? 1 : 0);
    } else if (entry.has_value()) {
      WriteValueOf(*entry, collection.type(), out);
    } else {
      out.Null();
    }
    if (!CheckReplySize(start, out)) return;
  }
}

void RemoveNames(Collection& collection, Arguments args, Writer& out) {
  if (!collection.Open()) return;
  Lookup lookup(args.subspan(2));
  Editor editor(collection);
  for (const Lookup::Slot* slot : lookup.Search(collection)) {
    editor.Remove(*slot->entry);
  }
  if (editor.Commit()) WriteCount(collection.size() - editor.size(), out);
}

void ScanEntries(Collection& collection, Arguments args, Writer& out) {
  if (!IsCursorOfCollection(args[2])) return out.Error("ERR invalid cursor");
  if (!collection.Open()) return;
  const std::optional<std::string_view> pattern =
      ReadScanOptions(collection.empty() ? Arguments() : args.subspan(3), out);
  if (!pattern.has_value()) return;
  Glob glob(*pattern);
  std::string page;
  Writer writer(&page);
  size_t count = 0;
  for (const Entry& entry : collection.Entries()) {
    const std::optional<bool> matches = glob.Matches(entry.name);
    if (!matches.has_value()) return out.Error(kPatternTooCostly);
    if (!*matches) continue;
    writer.String(entry.name);
    if (collection.type() == ValueType::kHash) writer.String(entry.value);
    if (collection.type() == ValueType::kSortedSet) {
      WriteScannedScore(entry.score(), writer);
    }
    count += collection.type() == ValueType::kSet ? 1 : 2;
  }
  out.Array(2);
  out.String("0");
  out.Array(count);
  out.Raw(page);
}

void ChooseEntries(Collection& collection, Arguments args, Writer& out) {
  if (args.size() > 2) return ChooseSeveral(collection, args, out);
  if (!collection.Open()) return;
  if (collection.empty()) return out.Null();
  Random random(collection.key().NextSeed());
  out.String(collection.At(random.Uniform(collection.size())).name);
}

void BeginEntries(size_t count, bool with_values, Writer& out) {
  out.Array(with_values && !out.is_resp3() ? 2 * count : count);
}

void WriteEntries(Collection& collection, Ranks ranks, Direction direction,
                  bool with_values, Writer& out) {
  BeginEntries(ranks.count, with_values, out);
  for (const Entry& entry : collection.Entries(ranks, direction)) {
    WriteEntry(entry, collection.type(), with_values, out);
  }
}

bool CheckReplySize(size_t start, Writer& out) {
  if (out.size() - start <= kMaxCommandReplyBytes) return true;
  out.Truncate(start);
  out.Error(kReplyTooLarge);
  return false;
}

std::optional<size_t> ReadAtLeast(std::string_view argument, int64_t min,
                                  std::string_view error, Writer& out) {
  const std::optional<int64_t> number = resp::ParseInteger(argument);
  if (number.has_value() && *number >= min) return static_cast<size_t>(*number);
  out.Error(error);
  return std::nullopt;
}

std::optional<int64_t> ReadSignedCount(std::string_view argument, Writer& out) {
  const std::optional<int64_t> count = ReadInteger(argument, out);
  if (count != std::numeric_limits<int64_t>::min()) return count;
  out.Error(
      "ERR value is out of range, value must between -9223372036854775807 and "
      "9223372036854775807");
  return std::nullopt;
}

std::optional<Direction> ReadEnd(std::string_view argument,
                                 std::string_view front, std::string_view back,
                                 Writer& out) {
  if (IsWord(argument, front)) return Direction::kForward;
  if (IsWord(argument, back)) return Direction::kBackward;
  out.Error(kSyntaxError);
  return std::nullopt;
}

Ranks IndexRange::Within(size_t size) const {
  const auto count = static_cast<int64_t>(size);
  const int64_t first = start < 0 ? std::max<int64_t>(start + count, 0) : start;
  const int64_t last = stop < 0 ? stop + count : std::min(stop, count - 1);
  if (first > last) return {};
  return {static_cast<size_t>(first), static_cast<size_t>(last - first + 1)};
}

std::optional<IndexRange> ReadIndexRange(Arguments two, Writer& out) {
  const std::optional<int64_t> start = ReadInteger(two[0], out);
  if (!start.has_value()) return std::nullopt;
  const std::optional<int64_t> stop = ReadInteger(two[1], out);
  if (!stop.has_value()) return std::nullopt;
  return IndexRange{*start, *stop};
}

std::optional<MultiPop> ReadMultiPop(Arguments args, std::string_view front,
                                     std::string_view back, Writer& out) {
  const std::optional<size_t> keys =
      ReadAtLeast(args[1], 1, "ERR numkeys should be greater than 0", out);
  if (!keys.has_value()) return std::nullopt;
  if (*keys + 2 >= args.size()) {
    out.Error(kSyntaxError);
    return std::nullopt;
  }
  const std::optional<Direction> direction =
      ReadEnd(args[*keys + 2], front, back, out);
  if (!direction.has_value()) return std::nullopt;
  Arguments options = args.subspan(*keys + 3);
  std::optional<size_t> count = 1;
  if (options.size() >= 2 && IsWord(options[0], "count")) {
    count =
        ReadAtLeast(options[1], 1, "ERR count should be greater than 0", out);
    if (!count.has_value()) return std::nullopt;
    options = options.subspan(2);
  }
  if (options.empty()) return MultiPop{*direction, *count};
  out.Error(kSyntaxError);
  return std::nullopt;
}

}  // namespace lissom::commands

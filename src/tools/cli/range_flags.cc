#include "src/tools/cli/range_flags.h"

#include <algorithm>

#include "lissom/comparator.h"
#include "lissom/write_batch.h"
#include "util/status_macros.h"

namespace lissom::tools {

void AddLimit(Arguments verb, RangeFlags& flags) {
  AddNumber(verb, "--limit", flags.limit, "Stop after this many entries.");
}

void AddRange(Arguments verb, RangeFlags& flags) {
  verb.AddOption("--from", flags.from, "Begin at this key (inclusive).")
      .ValueName("KEY");
  verb.AddOption("--to", flags.to, "End before this key (exclusive).")
      .ValueName("KEY");
  verb.AddOption("--prefix", flags.prefix,
                 "Only keys that begin with these bytes.")
      .ValueName("BYTES");
}

namespace {

// The first key, in the order of bytes, after all that begin with `prefix`;
// nullopt if there is none.
std::optional<std::string> AfterPrefix(std::string prefix) {
  while (!prefix.empty() && prefix.back() == '\xFF') prefix.pop_back();
  if (prefix.empty()) return std::nullopt;
  prefix.back() = static_cast<char>(prefix.back() + 1);
  return prefix;
}

// The largest key, in the order of bytes, that begins with `prefix`.
std::string LastOfPrefix(std::string prefix) {
  prefix.resize(std::max(prefix.size(), WriteBatch::kMaxKeyBytes), '\xFF');
  return prefix;
}

// The largest key below `key`, in the order of bytes; nullopt: `key` is empty.
std::optional<std::string> Before(std::string key) {
  if (key.empty()) return std::nullopt;
  const char last = key.back();
  key.pop_back();
  if (last == '\0') return key;
  return LastOfPrefix(key + static_cast<char>(last - 1));
}

// Narrows the bounds to the keys that begin with `prefix`.
void KeepPrefix(const std::string& prefix, const Comparator& order,
                ReadOptions* options) {
  const bool reverse = order.Name() == ReverseBytewiseComparator()->Name();
  const std::optional<std::string> begin =
      reverse ? LastOfPrefix(prefix) : prefix;
  const std::optional<std::string> end =
      reverse ? Before(prefix) : AfterPrefix(prefix);
  std::optional<std::string>& lower = options->iterate_lower_bound;
  std::optional<std::string>& upper = options->iterate_upper_bound;
  if (!lower.has_value() || order.Compare(*lower, *begin) < 0) lower = begin;
  if (end.has_value() &&
      (!upper.has_value() || order.Compare(*upper, *end) > 0)) {
    upper = end;
  }
  // No key has the prefix and lies between --from and --to.
  if (upper.has_value() && order.Compare(*lower, *upper) > 0) lower = upper;
}

}  // namespace

absl::StatusOr<ReadOptions> BoundsOf(const Cli& cli, const RangeFlags& flags) {
  ReadOptions options;
  options.fill_cache = false;
  if (flags.from.has_value()) {
    LISSOM_ASSIGN_OR_RETURN(options.iterate_lower_bound,
                            cli.ParseBytes("--from", *flags.from));
  }
  if (flags.to.has_value()) {
    LISSOM_ASSIGN_OR_RETURN(options.iterate_upper_bound,
                            cli.ParseBytes("--to", *flags.to));
  }
  if (flags.from.has_value() && flags.to.has_value() &&
      cli.order()->Compare(*options.iterate_lower_bound,
                           *options.iterate_upper_bound) > 0) {
    return UsageError("--from must not come after --to in the order of keys");
  }
  if (flags.prefix.has_value()) {
    LISSOM_ASSIGN_OR_RETURN(const std::string prefix,
                            cli.ParseBytes("--prefix", *flags.prefix));
    KeepPrefix(prefix, *cli.order(), &options);
  }
  return options;
}

}  // namespace lissom::tools

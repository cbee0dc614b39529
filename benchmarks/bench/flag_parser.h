// FlagTable reads a command line the way gflags does, whose words db_bench's
// users know: --name=value, --name value, one dash or two, and for switches
// --name and --noname. One table drives parsing, help and messages.
//
// Numbers are plain: digits, with a sign where the least value is negative.
// What is no flag is an error, too: a value behind a switch is a mistake that
// should not pass unseen.
//
// No library can take its place. CLI11 2.1 does not accept a long name after
// one dash (-num=5), and has no --undefok. gflags 2.2 and Abseil's flags read
// these forms, but on a mistake they print a message of their own and exit with
// status 1, and they also exit with 1 after --help. Our programs exit with 2
// and 0, name the allowed range, and say which flags are db_bench's.
#ifndef LISSOM_BENCHMARKS_BENCH_FLAG_PARSER_H_
#define LISSOM_BENCHMARKS_BENCH_FLAG_PARSER_H_

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <variant>
#include <vector>

#include "absl/status/status.h"

namespace lissom::bench {

struct Flag {
  std::string_view name;
  // What it sets. For an optional number -1 means "not set", unless
  // `minus_one` has another meaning for it.
  std::variant<uint64_t*, std::optional<uint64_t>*, double*, bool*,
               std::string*>
      value;
  // Of numbers. A text with `least` 1 must not be empty.
  uint64_t least = 0;
  uint64_t most = 0;
  std::string_view help;
  std::string_view choices = {};           // Of texts: "none|zstd"; empty: any.
  std::optional<uint64_t> minus_one = {};  // The number that -1 stands for.
};

// A flag that is known but changes nothing. `value` describes what the program
// does anyway, and is accepted silently. The values in `tolerated` are accepted
// with a note, and all others are rejected.
struct FixedFlag {
  static constexpr std::string_view kAnyValue = "*";

  std::string_view name;
  std::string_view value;  // A number, a text, "true" or "false".
  std::string_view reason;
  std::string_view tolerated = {};  // Values with spaces between, or kAnyValue.
};

struct FlagTable {
  std::string_view program;
  std::vector<Flag> flags;
  std::vector<FixedFlag> fixed = {};
  // Names, with blanks, that another program gives a meaning; ours has none.
  std::string_view foreign = {};
  std::string_view foreign_program = {};

  // Sets the flags that are named; a later value replaces an earlier one.
  // --undefok=a,b ignores the unknown flags a and b, and also --noa and --nob.
  // For each flag that was accepted but has no effect, `notes` gets a sentence.
  // kInvalidArgument: the message names every mistake, such as "--num=x: not a
  // whole number".
  // kCancelled: --help was given; the message is the help text.
  absl::Status Parse(int argc, const char* const* argv,
                     std::vector<std::string>* notes = nullptr) const;

  // Every flag with its help and, as it is now, its value.
  std::string Help() const;
};

// The value that a flag has now, as it would be given; "unset" for an optional
// number that is not set and that -1 would set.
std::string ValueText(const Flag& flag);

}  // namespace lissom::bench

#endif  // LISSOM_BENCHMARKS_BENCH_FLAG_PARSER_H_

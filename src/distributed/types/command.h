// A Redis command on keys is one function and one row, in the file of its type:
//
//   void StrLen(Key& key, Arguments args, Writer& out) { ... }
//   constexpr Command kStringCommands[] = {
//       {"strlen", 2, StrLen, "readonly fast", "key", "The length of a
//       string"},
//
// The function knows no socket, cluster or clock. It writes exactly one reply,
// which is that of Redis 7.0, and after an error it has changed nothing. It
// checks its arguments before it looks at the key, where Redis does, so that it
// can run as a blind write (KeyState). Routing, rights, COMMAND, scripts and
// the manual all read the rows.
#ifndef LISSOM_SRC_DISTRIBUTED_TYPES_COMMAND_H_
#define LISSOM_SRC_DISTRIBUTED_TYPES_COMMAND_H_

#include <cstddef>
#include <cstdint>
#include <span>
#include <string_view>

#include "absl/container/inlined_vector.h"
#include "src/distributed/cluster/record/key_state.h"
#include "src/distributed/net/resp/writer.h"

namespace lissom::commands {

using Key = cluster::KeyState;
using cluster::ValueType;
using resp::Writer;
// They begin with the name, and their number fits the arity.
using Arguments = std::span<const std::string_view>;

// Which arguments are keys.
struct KeyPositions {
  int first = 1;  // 0: none but those of `count_at`.
  int last = 1;   // Negative: counted from the end, where -1 is the last one.
  int step = 1;
  // Not 0: this argument is a number, and so many further keys follow it.
  int count_at = 0;
};

inline constexpr KeyPositions kAllAreKeys = {.first = 1, .last = -1};

// What a server does with a command that names different keys.
enum class Split : uint8_t {
  // It is refused, unless it has `read_keys`: a write is atomic for one key.
  kNever,
  // It is run once for each key, with the `step` arguments of that key. The
  // reply is the sum of the replies, their elements in one array, or OK.
  kSum,
  kArray,
  kOk,
};

// What a server must know of a command beyond Redis's flags. A row combines
// them with |.
enum Trait : uint16_t {
  kNoTraits = 0,

  // A write is expected to have a small reply, unless it has one of these.
  kReturnsValues = 1 << 0,
  kHasGetOption = 1 << 1,  // It returns a value if GET is among its options.
  // The reply may repeat a part of the value many times: if a negative count
  // follows the key, or once for each argument.
  kRepeatsByCount = 1 << 2,
  kRepeatsByArguments = 1 << 3,

  // A command costs about one pass over the value, unless it has one of these.
  kCostly = 1 << 4,   // It sorts or combines values.
  kAtStart = 1 << 5,  // It changes the start, and only moves the rest.
  kInPlace = 1 << 6,  // It touches only a few bytes.

  // On a hash, a set or a sorted set it needs only the entries that its
  // arguments name, so it can run on an Excerpt.
  kNamesFields = 1 << 7,
  kNamesMembers = 1 << 8,
  kNamesScores = 1 << 9,
  kNeedsNoEntries = kNamesFields | kNamesMembers | kNamesScores,
  // There it may store a number that is far longer than its arguments.
  kStoresFloat = 1 << 10,

  // The reply of a write reveals a number that is stored in the value: always,
  // or if INCR is among its options.
  kReturnsNumber = 1 << 11,
  kHasIncrOption = 1 << 12,
};

// NOLINTNEXTLINE(clang-analyzer-optin.performance.Padding): the order of a row.
struct Command {
  std::string_view name;  // "get", or "object|encoding" for a subcommand.
  int arity = 0;          // With the name. -2 means at least two.
  // For calls in which all keys are the same one. Null: it has `read_keys`.
  void (*run)(Key& key, Arguments args, Writer& out) = nullptr;
  // Redis's flags, separated by spaces. The first is "readonly" or "write".
  std::string_view flags = {};
  std::string_view syntax = {};   // Of the arguments.
  std::string_view summary = {};  // One sentence without a full stop.
  unsigned traits = kNoTraits;
  KeyPositions keys = {};
  Split split = Split::kNever;
  // For a command that only reads several keys. It gets them in the order of
  // KeysOf, each as it was at some moment of the call.
  void (*read_keys)(std::span<Key* const> keys, Arguments args,
                    Writer& out) = nullptr;

  bool only_reads() const { return flags.starts_with('r'); }
  bool Has(Trait trait) const { return (traits & trait) != 0; }
};

// The commands of one file.
struct Group {
  std::string_view name;  // As in redis-cli's help: "string", "sorted-set".
  std::span<const Command> commands;
};
Group KeyCommands();  // For keys of any type.
Group StringCommands();
Group BitCommands();
Group HashCommands();
Group ListCommands();
Group SetCommands();
Group SortedSetCommands();
Group SortedSetReadCommands();  // Those on several keys.
Group SortCommands();

std::span<const Group> AllGroups();

// Returns the command that `args` name, in any case, or null. `args` may have
// any size but 0: see FitsArity.
const Command* Find(Arguments args);
inline bool FitsArity(int arity, size_t count) {
  return arity < 0 ? count >= static_cast<size_t>(-arity)
                   : count == static_cast<size_t>(arity);
}

// Returns the keys among `args`, which fit the arity. Returns none if a count
// of keys, or the number of arguments, is wrong: run the command on an absent
// key then, and it writes the error.
using Keys = absl::InlinedVector<std::string_view, 2>;
Keys KeysOf(const Command& command, Arguments args);

// Runs a command whose keys are all `key`, and writes its reply. If that would
// exceed kMaxCommandReplyBytes, it writes an error.
void Run(const Command& command, Key& key, Arguments args, Writer& out);

}  // namespace lissom::commands

#endif  // LISSOM_SRC_DISTRIBUTED_TYPES_COMMAND_H_

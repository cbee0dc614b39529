// What many commands check, and the errors that they write. A function that
// returns false or nullopt has written the error.
#ifndef LISSOM_SRC_DISTRIBUTED_TYPES_REPLIES_H_
#define LISSOM_SRC_DISTRIBUTED_TYPES_REPLIES_H_

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "src/distributed/types/command.h"

namespace lissom::commands {

// All elements of the largest value fit, so only commands that repeat elements
// or read several keys can reach it. They stop when they have.
inline constexpr size_t kMaxCommandReplyBytes = size_t{120} << 20;

inline constexpr std::string_view kSyntaxError = "ERR syntax error";
inline constexpr std::string_view kNotAnInteger =
    "ERR value is not an integer or out of range";
inline constexpr std::string_view kNotAFloat = "ERR value is not a valid float";
inline constexpr std::string_view kWrongType =
    "WRONGTYPE Operation against a key holding the wrong kind of value";
inline constexpr std::string_view kNoSuchKey = "ERR no such key";
inline constexpr std::string_view kReplyTooLarge =
    "ERR the reply would be larger than 120 MiB";

// Whether `argument` is `word`, which is in lower case, in any case.
bool IsWord(std::string_view argument, std::string_view word);

// Whether the key is absent or has this type.
bool CheckType(Key& key, ValueType type, Writer& out);
// Whether a value may have this size.
bool CheckValueSize(uint64_t bytes, Writer& out);
// `name` is that of the command, in any case.
void WriteWrongArity(std::string_view name, Writer& out);
void WriteInvalidExpiry(std::string_view name, Writer& out);

std::optional<int64_t> ReadInteger(std::string_view argument, Writer& out,
                                   std::string_view error = kNotAnInteger);
// Accepts what Redis does: the forms of strtod, but no blanks, NaN or overflow.
// These two write no error.
std::optional<double> ParseDouble(std::string_view text);
std::optional<long double> ParseLongDouble(std::string_view text);
// Reads all that strtod does, also "" and " 1", but not NaN. Redis is so
// lenient with the bounds of scores, and in SORT. It writes no error.
struct LenientDouble {
  double value = 0;
  bool is_out_of_range = false;
};
std::optional<LenientDouble> ParseLenientDouble(std::string_view text);
// As INCRBYFLOAT stores it: without an exponent, and with up to 17 decimals.
std::string FormatLongDouble(long double number);

// A negative index counts from the end. The result is at least 0.
inline int64_t IndexInString(int64_t index, int64_t size) {
  return index >= 0 ? index : index < -size ? 0 : size + index;
}

// "string", "list", "set", "zset" or "hash".
std::string_view NameOf(ValueType type);

}  // namespace lissom::commands

#endif  // LISSOM_SRC_DISTRIBUTED_TYPES_REPLIES_H_

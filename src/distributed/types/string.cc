// The commands on strings and counters.
#include <algorithm>
#include <cmath>
#include <cstddef>
#include <cstdint>
#include <limits>
#include <optional>
#include <string>
#include <string_view>

#include "src/distributed/types/command.h"
#include "src/distributed/types/lcs.h"
#include "src/distributed/types/replies.h"

namespace lissom::commands {
namespace {

// The options of SET and GETEX.
struct StringOptions {
  enum class Expiry : uint8_t {
    kNone,
    kKeep,
    kPersist,
    kEx,
    kPx,
    kExAt,
    kPxAt
  };

  bool if_absent = false;
  bool if_present = false;
  bool returns_old = false;
  Expiry expiry = Expiry::kNone;
  std::optional<std::string_view> time = std::nullopt;
};
using Expiry = StringOptions::Expiry;

Expiry ExpiryOption(std::string_view word, bool is_set) {
  if (IsWord(word, "ex")) return Expiry::kEx;
  if (IsWord(word, "px")) return Expiry::kPx;
  if (IsWord(word, "exat")) return Expiry::kExAt;
  if (IsWord(word, "pxat")) return Expiry::kPxAt;
  if (is_set) return IsWord(word, "keepttl") ? Expiry::kKeep : Expiry::kNone;
  return IsWord(word, "persist") ? Expiry::kPersist : Expiry::kNone;
}

bool ParseStringOptions(Arguments words, bool is_set, StringOptions* options) {
  for (size_t i = 0; i < words.size(); ++i) {
    if (is_set && IsWord(words[i], "nx")) {
      options->if_absent = true;
    } else if (is_set && IsWord(words[i], "xx")) {
      options->if_present = true;
    } else if (is_set && IsWord(words[i], "get")) {
      options->returns_old = true;
    } else {
      const Expiry expiry = ExpiryOption(words[i], is_set);
      const bool contradicts =
          options->expiry != Expiry::kNone && options->expiry != expiry;
      if (expiry == Expiry::kNone || contradicts) return false;
      options->expiry = expiry;
      if (expiry < Expiry::kEx) continue;
      if (++i == words.size()) return false;
      options->time = words[i];
    }
  }
  return !(options->if_absent && options->if_present);
}

// Sets `ms` to the time of the options since 1970, if they have one.
bool ReadExpiry(const StringOptions& options, std::string_view command,
                uint64_t now_ms, Writer& out, std::optional<uint64_t>* ms) {
  if (!options.time.has_value()) return true;
  const std::optional<int64_t> time = ReadInteger(*options.time, out);
  if (!time.has_value()) return false;
  const bool in_seconds =
      options.expiry == Expiry::kEx || options.expiry == Expiry::kExAt;
  const bool from_now =
      options.expiry == Expiry::kEx || options.expiry == Expiry::kPx;
  int64_t when = 0;
  if (*time <= 0 ||
      __builtin_mul_overflow(*time, in_seconds ? 1000 : 1, &when) ||
      __builtin_add_overflow(when, from_now ? now_ms : 0, &when)) {
    WriteInvalidExpiry(command, out);
    return false;
  }
  *ms = static_cast<uint64_t>(when);
  return true;
}

// Writes the string, or null. False: the key has another type.
bool WriteString(Key& key, Writer& out) {
  if (!CheckType(key, ValueType::kString, out)) return false;
  key.exists() ? out.String(key.bytes()) : out.Null();
  return true;
}

void SetWith(const StringOptions& options, std::string_view command,
             std::string_view value, Key& key, Writer& out) {
  std::optional<uint64_t> expiry_ms;
  if (!ReadExpiry(options, command, key.now_ms(), out, &expiry_ms) ||
      !CheckValueSize(value.size(), out) ||
      (options.returns_old && !WriteString(key, out))) {
    return;
  }
  if ((options.if_absent && key.exists()) ||
      (options.if_present && !key.exists())) {
    if (!options.returns_old) out.Null();
    return;
  }
  if (options.expiry == Expiry::kKeep) expiry_ms = key.expiry_ms();
  key.Overwrite(ValueType::kString, std::string(value));
  if (expiry_ms.has_value()) key.SetExpiry(expiry_ms);
  if (!options.returns_old) out.Ok();
}

void SetString(Key& key, Arguments args, Writer& out) {
  StringOptions options;
  if (!ParseStringOptions(args.subspan(3), /*is_set=*/true, &options)) {
    return out.Error(kSyntaxError);
  }
  SetWith(options, args[0], args[2], key, out);
}

void SetEx(Key& key, Arguments args, Writer& out) {
  SetWith({.expiry = Expiry::kEx, .time = args[2]}, args[0], args[3], key, out);
}

void PSetEx(Key& key, Arguments args, Writer& out) {
  SetWith({.expiry = Expiry::kPx, .time = args[2]}, args[0], args[3], key, out);
}

void GetSet(Key& key, Arguments args, Writer& out) {
  SetWith({.returns_old = true}, args[0], args[2], key, out);
}

// MSET and MSETNX of one key: its last value counts.
void MSet(Key& key, Arguments args, Writer& out) {
  if (args.size() % 2 == 0) return WriteWrongArity(args[0], out);
  SetWith({}, args[0], args.back(), key, out);
}

void SetNx(Key& key, Arguments args, Writer& out) {
  if (args.size() % 2 == 0) return WriteWrongArity(args[0], out);
  if (key.exists()) return out.Integer(0);
  if (!CheckValueSize(args.back().size(), out)) return;
  key.Overwrite(ValueType::kString, std::string(args.back()));
  out.Integer(1);
}

void GetString(Key& key, Arguments /*args*/, Writer& out) {
  WriteString(key, out);
}

void MGet(Key& key, Arguments args, Writer& out) {
  const bool is_string = key.exists() && key.type() == ValueType::kString;
  if ((args.size() - 1) * key.size() > kMaxCommandReplyBytes) {
    return out.Error(kReplyTooLarge);
  }
  out.Array(args.size() - 1);
  for (size_t i = 1; i < args.size(); ++i)
    is_string ? out.String(key.bytes()) : out.Null();
}

void GetDel(Key& key, Arguments /*args*/, Writer& out) {
  if (WriteString(key, out)) key.Delete();
}

void GetEx(Key& key, Arguments args, Writer& out) {
  StringOptions options;
  if (!ParseStringOptions(args.subspan(2), /*is_set=*/false, &options)) {
    return out.Error(kSyntaxError);
  }
  if (!key.exists()) return out.Null();
  std::optional<uint64_t> expiry_ms;
  if (!CheckType(key, ValueType::kString, out) ||
      !ReadExpiry(options, args[0], key.now_ms(), out, &expiry_ms)) {
    return;
  }
  out.String(key.bytes());
  if (options.expiry != Expiry::kNone && expiry_ms != key.expiry_ms()) {
    key.SetExpiry(expiry_ms);
  }
}

void StrLen(Key& key, Arguments /*args*/, Writer& out) {
  if (!CheckType(key, ValueType::kString, out)) return;
  out.Integer(static_cast<int64_t>(key.size()));
}

void AppendString(Key& key, Arguments args, Writer& out) {
  if (!CheckType(key, ValueType::kString, out) ||
      !CheckValueSize(key.size() + args[2].size(), out)) {
    return;
  }
  key.Edit(ValueType::kString).append(args[2]);
  out.Integer(static_cast<int64_t>(key.size()));
}

void GetRange(Key& key, Arguments args, Writer& out) {
  const std::optional<int64_t> start = ReadInteger(args[2], out);
  if (!start.has_value()) return;
  const std::optional<int64_t> end = ReadInteger(args[3], out);
  if (!end.has_value() || !CheckType(key, ValueType::kString, out)) return;
  const auto size = static_cast<int64_t>(key.size());
  const int64_t first = IndexInString(*start, size);
  const int64_t last = std::min(IndexInString(*end, size), size - 1);
  if (first > last || (*start < 0 && *end < *start)) return out.String("");
  out.String(key.bytes().substr(static_cast<size_t>(first),
                                static_cast<size_t>(last - first + 1)));
}

void SetRange(Key& key, Arguments args, Writer& out) {
  const std::optional<int64_t> offset = ReadInteger(args[2], out);
  if (!offset.has_value()) return;
  if (*offset < 0) return out.Error("ERR offset is out of range");
  if (!CheckType(key, ValueType::kString, out)) return;
  const std::string_view part = args[3];
  if (!part.empty()) {
    const uint64_t end = static_cast<uint64_t>(*offset) + part.size();
    if (!CheckValueSize(end, out)) return;
    std::string& value = key.Edit(ValueType::kString);
    if (value.size() < end) value.resize(end);
    std::copy(part.begin(), part.end(), value.begin() + *offset);
  }
  out.Integer(static_cast<int64_t>(key.size()));
}

void AddToCounter(Key& key, int64_t amount, Writer& out) {
  if (!CheckType(key, ValueType::kString, out)) return;
  const std::optional<int64_t> present =
      ReadInteger(key.exists() ? key.bytes() : "0", out);
  if (!present.has_value()) return;
  int64_t sum = 0;
  if (__builtin_add_overflow(*present, amount, &sum)) {
    return out.Error("ERR increment or decrement would overflow");
  }
  key.Update(ValueType::kString, std::to_string(sum));
  out.Integer(sum);
}

void Incr(Key& key, Arguments /*args*/, Writer& out) {
  AddToCounter(key, 1, out);
}

void Decr(Key& key, Arguments /*args*/, Writer& out) {
  AddToCounter(key, -1, out);
}

void IncrBy(Key& key, Arguments args, Writer& out) {
  const std::optional<int64_t> amount = ReadInteger(args[2], out);
  if (amount.has_value()) AddToCounter(key, *amount, out);
}

void DecrBy(Key& key, Arguments args, Writer& out) {
  const std::optional<int64_t> amount = ReadInteger(args[2], out);
  if (amount == std::numeric_limits<int64_t>::min()) {
    return out.Error("ERR decrement would overflow");
  }
  if (amount.has_value()) AddToCounter(key, -*amount, out);
}

void IncrByFloat(Key& key, Arguments args, Writer& out) {
  if (!CheckType(key, ValueType::kString, out)) return;
  const std::optional<long double> present =
      ParseLongDouble(key.exists() ? key.bytes() : "0");
  const std::optional<long double> amount = ParseLongDouble(args[2]);
  if (!present.has_value() || !amount.has_value()) return out.Error(kNotAFloat);
  const long double sum = *present + *amount;
  if (!std::isfinite(sum))
    return out.Error("ERR increment would produce NaN or Infinity");
  key.Update(ValueType::kString, FormatLongDouble(sum));
  out.String(key.bytes());
}

constexpr KeyPositions kKeysWithValues = {.first = 1, .last = -1, .step = 2};

constexpr Command kStringCommands[] = {
    {"append", 3, AppendString, "write denyoom fast", "key value",
     "Appends to a string", kInPlace},
    {"decr", 2, Decr, "write denyoom fast", "key",
     "Subtracts 1 from an integer", kReturnsNumber},
    {"decrby", 3, DecrBy, "write denyoom fast", "key decrement",
     "Subtracts from an integer", kReturnsNumber},
    {"get", 2, GetString, "readonly fast", "key", "The value of a key"},
    {"getdel", 2, GetDel, "write fast", "key",
     "Returns a string and deletes it", kReturnsValues},
    {"getex", -2, GetEx, "write fast",
     "key [EX seconds|PX milliseconds|EXAT time|PXAT time|PERSIST]",
     "Returns a string and changes its expiry", kReturnsValues},
    {"getrange", 4, GetRange, "readonly", "key start end",
     "A part of a string"},
    {"getset", 3, GetSet, "write denyoom fast", "key value",
     "Sets a string and returns the old one", kReturnsValues},
    {"incr", 2, Incr, "write denyoom fast", "key", "Adds 1 to an integer",
     kReturnsNumber},
    {"incrby", 3, IncrBy, "write denyoom fast", "key increment",
     "Adds to an integer", kReturnsNumber},
    {"incrbyfloat", 3, IncrByFloat, "write denyoom fast", "key increment",
     "Adds to a number with decimals", kReturnsNumber},
    {"lcs",
     -3,
     nullptr,
     "readonly",
     "key1 key2 [LEN] [IDX] [MINMATCHLEN length] [WITHMATCHLEN]",
     "The longest common subsequence of two strings",
     kCostly,
     {.first = 1, .last = 2},
     Split::kNever,
     Lcs},
    {"mget", -2, MGet, "readonly fast", "key [key ...]",
     "The values of several keys", kNoTraits, kAllAreKeys, Split::kArray},
    {"mset", -3, MSet, "write denyoom", "key value [key value ...]",
     "Sets several keys, each atomically", kNoTraits, kKeysWithValues,
     Split::kOk},
    {"msetnx", -3, SetNx, "write denyoom", "key value [key value ...]",
     "Like SETNX; several keys are refused", kNoTraits, kKeysWithValues},
    {"psetex", 4, PSetEx, "write denyoom", "key milliseconds value",
     "Sets a string that expires"},
    {"set", -3, SetString, "write denyoom",
     "key value [NX|XX] [GET] [EX seconds|PX milliseconds|EXAT time|PXAT "
     "time|KEEPTTL]",
     "Sets the value of a key", kHasGetOption},
    {"setex", 4, SetEx, "write denyoom", "key seconds value",
     "Sets a string that expires"},
    {"setnx", 3, SetNx, "write denyoom fast", "key value",
     "Sets a key if it does not exist"},
    {"setrange", 4, SetRange, "write denyoom", "key offset value",
     "Overwrites a part of a string"},
    {"strlen", 2, StrLen, "readonly fast", "key", "The length of a string",
     kInPlace},
    {"substr", 4, GetRange, "readonly", "key start end",
     "The old name of GETRANGE"},
};

}  // namespace

Group StringCommands() { return {"string", kStringCommands}; }

}  // namespace lissom::commands

// The commands on hashes. Fields stay in the order in which they were added.
#include <cmath>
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

// `old` is the entry of the field, if it has one.
bool SetOneField(Collection& hash, const std::optional<Entry>& old,
                 std::string_view field, std::string_view value) {
  Editor editor(hash);
  old.has_value() ? editor.Replace(*old, field, value)
                  : editor.Insert(editor.end(), field, value);
  return editor.Commit();
}

// Returns the number of new fields, or nullopt after an error.
std::optional<size_t> SetFields(Collection& hash, Arguments args, Writer& out) {
  if (args.size() % 2 != 0) {
    WriteWrongArity(args[0], out);
    return std::nullopt;
  }
  if (!hash.Open()) return std::nullopt;
  const Arguments pairs = args.subspan(2);
  Lookup lookup(pairs, 2);
  Editor editor(hash);
  for (const Lookup::Slot* slot : lookup.Search(hash)) {
    editor.Replace(*slot->entry, slot->name, pairs[slot->last + 1]);
  }
  for (size_t i = 0; i < pairs.size(); i += 2) {
    const Lookup::Slot& slot = lookup.SlotOf(pairs[i]);
    if (slot.entry.has_value() || slot.first != i) continue;
    editor.Insert(editor.end(), slot.name, pairs[slot.last + 1]);
  }
  if (!editor.Commit()) return std::nullopt;
  return editor.size() - hash.size();
}

void HSet(Collection& hash, Arguments args, Writer& out) {
  const std::optional<size_t> added = SetFields(hash, args, out);
  if (added.has_value()) WriteCount(*added, out);
}

void HMSet(Collection& hash, Arguments args, Writer& out) {
  if (SetFields(hash, args, out).has_value()) out.Ok();
}

void HSetNx(Collection& hash, Arguments args, Writer& out) {
  if (!hash.Open()) return;
  if (hash.Find(args[2]).has_value()) return out.Integer(0);
  if (SetOneField(hash, std::nullopt, args[2], args[3])) out.Integer(1);
}

void HIncrBy(Collection& hash, Arguments args, Writer& out) {
  const std::optional<int64_t> increment = ReadInteger(args[3], out);
  if (!increment.has_value() || !hash.Open()) return;
  const std::optional<Entry> old = hash.Find(args[2]);
  const std::optional<int64_t> number =
      ReadInteger(old.has_value() ? old->value : "0", out,
                  "ERR hash value is not an integer");
  if (!number.has_value()) return;
  int64_t sum = 0;
  if (__builtin_add_overflow(*number, *increment, &sum)) {
    return out.Error("ERR increment or decrement would overflow");
  }
  if (SetOneField(hash, old, args[2], std::to_string(sum))) out.Integer(sum);
}

void HIncrByFloat(Collection& hash, Arguments args, Writer& out) {
  const std::optional<long double> increment = ParseLongDouble(args[3]);
  if (!increment.has_value()) return out.Error(kNotAFloat);
  if (std::isinf(*increment)) return out.Error("ERR value is NaN or Infinity");
  if (!hash.Open()) return;
  const std::optional<Entry> old = hash.Find(args[2]);
  const std::optional<long double> number =
      ParseLongDouble(old.has_value() ? old->value : "0");
  if (!number.has_value()) return out.Error("ERR hash value is not a float");
  const long double sum = *number + *increment;
  if (!std::isfinite(sum)) {
    return out.Error("ERR increment would produce NaN or Infinity");
  }
  const std::string text = FormatLongDouble(sum);
  if (SetOneField(hash, old, args[2], text)) out.String(text);
}

void HStrLen(Collection& hash, Arguments args, Writer& out) {
  if (!hash.Open()) return;
  WriteCount(hash.Find(args[2]).value_or(Entry()).value.size(), out);
}

void HKeys(Collection& hash, Arguments, Writer& out) {
  if (!hash.Open()) return;
  WriteEntries(hash, {0, hash.size()}, Direction::kForward, false, out);
}

void HVals(Collection& hash, Arguments, Writer& out) {
  if (!hash.Open()) return;
  out.Array(hash.size());
  for (const Entry& entry : hash.Entries()) out.String(entry.value);
}

void HGetAll(Collection& hash, Arguments, Writer& out) {
  if (!hash.Open()) return;
  out.Map(hash.size());
  for (const Entry& entry : hash.Entries()) {
    out.String(entry.name);
    out.String(entry.value);
  }
}

constexpr Command kHashCommands[] = {
    {"hdel", -3, OnHash<RemoveNames>, "write fast", "key field [field ...]",
     "Removes fields of a hash", kNamesFields},
    {"hexists", 3, OnHash<HasName>, "readonly fast", "key field",
     "Whether a hash has a field", kNamesFields},
    {"hget", 3, OnHash<GetValue>, "readonly fast", "key field",
     "The value of a field", kNamesFields},
    {"hgetall", 2, OnHash<HGetAll>, "readonly", "key",
     "All fields of a hash with their values"},
    {"hincrby", 4, OnHash<HIncrBy>, "write denyoom fast", "key field increment",
     "Adds an integer to a field", kNamesFields | kReturnsNumber},
    {"hincrbyfloat", 4, OnHash<HIncrByFloat>, "write denyoom fast",
     "key field increment", "Adds a decimal number to a field",
     kNamesFields | kStoresFloat | kReturnsNumber},
    {"hkeys", 2, OnHash<HKeys>, "readonly", "key", "All fields of a hash"},
    {"hlen", 2, OnHash<CountEntries>, "readonly fast", "key",
     "The number of fields of a hash", kInPlace},
    {"hmget", -3, OnHash<GetValues>, "readonly fast", "key field [field ...]",
     "The values of several fields", kRepeatsByArguments | kNamesFields},
    {"hmset", -4, OnHash<HMSet>, "write denyoom fast",
     "key field value [field value ...]", "Sets fields, and answers OK",
     kNamesFields},
    {"hrandfield", -2, OnHash<ChooseEntries>, "readonly",
     "key [count [WITHVALUES]]", "Random fields of a hash", kRepeatsByCount},
    {"hscan", -3, OnHash<ScanEntries>, "readonly",
     "key cursor [MATCH pattern] [COUNT count]",
     "All fields that match a pattern, with their values"},
    {"hset", -4, OnHash<HSet>, "write denyoom fast",
     "key field value [field value ...]", "Sets fields of a hash",
     kNamesFields},
    {"hsetnx", 4, OnHash<HSetNx>, "write denyoom fast", "key field value",
     "Sets a field if it is absent", kNamesFields},
    {"hstrlen", 3, OnHash<HStrLen>, "readonly fast", "key field",
     "The length of the value of a field", kNamesFields},
    {"hvals", 2, OnHash<HVals>, "readonly", "key", "All values of a hash"},
};

}  // namespace

Group HashCommands() { return {"hash", kHashCommands}; }

}  // namespace lissom::commands

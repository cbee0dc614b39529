// The commands for keys of any type, and for expiry.
#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <string_view>

#include "absl/strings/str_cat.h"
#include "src/distributed/types/command.h"
#include "src/distributed/types/replies.h"
#include "util/strings.h"

namespace lissom::commands {
namespace {

void DeleteKey(Key& key, Arguments /*args*/, Writer& out) {
  out.Integer(key.exists() ? 1 : 0);
  key.Delete();
}

// A key counts as often as it is named.
void KeyExists(Key& key, Arguments args, Writer& out) {
  out.Integer(key.exists() ? static_cast<int64_t>(args.size()) - 1 : 0);
}

void TypeOfKey(Key& key, Arguments /*args*/, Writer& out) {
  out.Simple(key.exists() ? NameOf(key.type()) : "none");
}

struct ExpireConditions {
  bool if_none = false;
  bool if_any = false;
  bool if_later = false;
  bool if_earlier = false;

  // A key without an expiry counts as expiring later than any time.
  bool AreMet(std::optional<uint64_t> present, int64_t when) const {
    if (!present.has_value()) return !if_any && !if_later;
    const auto old = static_cast<int64_t>(*present);
    return !if_none && (!if_later || when > old) && (!if_earlier || when < old);
  }
};

bool ReadExpireConditions(Arguments words, Writer& out, ExpireConditions* to) {
  for (const std::string_view word : words) {
    bool* const flag = IsWord(word, "nx")   ? &to->if_none
                       : IsWord(word, "xx") ? &to->if_any
                       : IsWord(word, "gt") ? &to->if_later
                       : IsWord(word, "lt") ? &to->if_earlier
                                            : nullptr;
    if (flag == nullptr) {
      out.Error(absl::StrCat("ERR Unsupported option ",
                             ToAbsl(word.substr(0, word.find('\0')))));
      return false;
    }
    *flag = true;
  }
  if (to->if_none && (to->if_any || to->if_later || to->if_earlier)) {
    out.Error(
        "ERR NX and XX, GT or LT options at the same time are not compatible");
  } else if (to->if_later && to->if_earlier) {
    out.Error("ERR GT and LT options at the same time are not compatible");
  } else {
    return true;
  }
  return false;
}

// The time of the command is in units of `unit_ms`, and counts from `from_ms`.
void ExpireWith(int64_t unit_ms, uint64_t from_ms, Key& key, Arguments args,
                Writer& out) {
  ExpireConditions conditions;
  if (!ReadExpireConditions(args.subspan(3), out, &conditions)) return;
  const std::optional<int64_t> time = ReadInteger(args[2], out);
  if (!time.has_value()) return;
  int64_t when = 0;
  if (__builtin_mul_overflow(*time, unit_ms, &when) ||
      __builtin_add_overflow(when, from_ms, &when)) {
    return WriteInvalidExpiry(args[0], out);
  }
  if (!key.exists() || !conditions.AreMet(key.expiry_ms(), when))
    return out.Integer(0);
  key.SetExpiry(*time <= 0 ? 0 : static_cast<uint64_t>(when));
  out.Integer(1);
}

void Expire(Key& key, Arguments args, Writer& out) {
  ExpireWith(1000, key.now_ms(), key, args, out);
}

void PExpire(Key& key, Arguments args, Writer& out) {
  ExpireWith(1, key.now_ms(), key, args, out);
}

void ExpireAt(Key& key, Arguments args, Writer& out) {
  ExpireWith(1000, 0, key, args, out);
}

void PExpireAt(Key& key, Arguments args, Writer& out) {
  ExpireWith(1, 0, key, args, out);
}

void Persist(Key& key, Arguments /*args*/, Writer& out) {
  const bool expires = key.expiry_ms().has_value();
  if (expires) key.SetExpiry(std::nullopt);
  out.Integer(expires ? 1 : 0);
}

void WriteExpiry(uint64_t unit_ms, uint64_t from_ms, Key& key, Writer& out) {
  const std::optional<uint64_t> expiry_ms = key.expiry_ms();
  if (!expiry_ms.has_value()) return out.Integer(key.exists() ? -1 : -2);
  const uint64_t left_ms = *expiry_ms - std::min(*expiry_ms, from_ms);
  out.Integer(static_cast<int64_t>((left_ms + unit_ms / 2) / unit_ms));
}

void Ttl(Key& key, Arguments /*args*/, Writer& out) {
  WriteExpiry(1000, key.now_ms(), key, out);
}

void PTtl(Key& key, Arguments /*args*/, Writer& out) {
  WriteExpiry(1, key.now_ms(), key, out);
}

void ExpireTime(Key& key, Arguments /*args*/, Writer& out) {
  WriteExpiry(1000, 0, key, out);
}

void PExpireTime(Key& key, Arguments /*args*/, Writer& out) {
  WriteExpiry(1, 0, key, out);
}

void RenameToItself(Key& key, Arguments /*args*/, Writer& out) {
  key.exists() ? out.Ok() : out.Error(kNoSuchKey);
}

void RenameToItselfIfAbsent(Key& key, Arguments /*args*/, Writer& out) {
  key.exists() ? out.Integer(0) : out.Error(kNoSuchKey);
}

// Collections have one encoding, which is closest to Redis's for small ones.
void ObjectEncoding(Key& key, Arguments /*args*/, Writer& out) {
  if (!key.exists()) return out.Null();
  out.String(key.type() == ValueType::kString ? "raw" : "listpack");
}

void MemoryUsage(Key& key, Arguments args, Writer& out) {
  constexpr size_t kRecordOverhead = 32;
  for (size_t i = 3; i < args.size(); i += 2) {
    if (!IsWord(args[i], "samples") || i + 1 == args.size())
      return out.Error(kSyntaxError);
    const std::optional<int64_t> samples = ReadInteger(args[i + 1], out);
    if (!samples.has_value()) return;
    if (*samples < 0) return out.Error(kSyntaxError);
  }
  if (!key.exists()) return out.Null();
  out.Integer(
      static_cast<int64_t>(args[2].size() + key.size() + kRecordOverhead));
}

constexpr KeyPositions kSourceAndDestination = {.first = 1, .last = 2};
constexpr KeyPositions kKeyOfSubcommand = {.first = 2, .last = 2};

constexpr Command kKeyCommands[] = {
    {"del", -2, DeleteKey, "write", "key [key ...]",
     "Deletes keys, each atomically", kNoTraits, kAllAreKeys, Split::kSum},
    {"exists", -2, KeyExists, "readonly fast", "key [key ...]",
     "How many of the keys exist", kNoTraits, kAllAreKeys, Split::kSum},
    {"expire", -3, Expire, "write fast", "key seconds [NX|XX|GT|LT]",
     "Lets a key expire after some time", kInPlace | kNeedsNoEntries},
    {"expireat", -3, ExpireAt, "write fast", "key unix-seconds [NX|XX|GT|LT]",
     "Lets a key expire at a time", kNeedsNoEntries},
    {"expiretime", 2, ExpireTime, "readonly fast", "key",
     "When a key expires, in seconds since 1970"},
    {"memory|usage", -3, MemoryUsage, "readonly", "key [SAMPLES count]",
     "The size of a key's record before compression", kNoTraits,
     kKeyOfSubcommand},
    {"object|encoding", 3, ObjectEncoding, "readonly", "key",
     "Says raw for a string, and listpack for a collection", kNoTraits,
     kKeyOfSubcommand},
    {"persist", 2, Persist, "write fast", "key", "Removes the expiry of a key"},
    {"pexpire", -3, PExpire, "write fast", "key milliseconds [NX|XX|GT|LT]",
     "Lets a key expire after some time", kInPlace | kNeedsNoEntries},
    {"pexpireat", -3, PExpireAt, "write fast",
     "key unix-milliseconds [NX|XX|GT|LT]", "Lets a key expire at a time",
     kNeedsNoEntries},
    {"pexpiretime", 2, PExpireTime, "readonly fast", "key",
     "When a key expires, in milliseconds since 1970"},
    {"pttl", 2, PTtl, "readonly fast", "key",
     "The milliseconds until a key expires"},
    {"rename", 3, RenameToItself, "write", "key newkey",
     "Is refused for two different keys", kNoTraits, kSourceAndDestination},
    {"renamenx", 3, RenameToItselfIfAbsent, "write fast", "key newkey",
     "Is refused for two different keys", kNoTraits, kSourceAndDestination},
    {"touch", -2, KeyExists, "readonly fast", "key [key ...]",
     "The same as EXISTS", kNoTraits, kAllAreKeys, Split::kSum},
    {"ttl", 2, Ttl, "readonly fast", "key", "The seconds until a key expires",
     kInPlace},
    {"type", 2, TypeOfKey, "readonly fast", "key", "The type of a key's value"},
    {"unlink", -2, DeleteKey, "write fast", "key [key ...]", "The same as DEL",
     kNoTraits, kAllAreKeys, Split::kSum},
};

}  // namespace

Group KeyCommands() { return {"generic", kKeyCommands}; }

}  // namespace lissom::commands

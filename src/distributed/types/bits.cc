// The commands on the bits of strings.
#include <algorithm>
#include <bit>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "src/distributed/net/resp/integer.h"
#include "src/distributed/types/command.h"
#include "src/distributed/types/replies.h"

namespace lissom::commands {
namespace {

// Bit 0 is the highest one of the first byte. Bits after the end are 0.
bool BitAt(std::string_view bytes, uint64_t bit) {
  return bit / 8 < bytes.size() &&
         (static_cast<uint8_t>(bytes[bit / 8]) & (0x80 >> bit % 8)) != 0;
}

void SetBitAt(std::string* bytes, uint64_t bit, bool value) {
  char& byte = (*bytes)[bit / 8];
  const int mask = 0x80 >> bit % 8;
  byte = static_cast<char>(value ? byte | mask : byte & ~mask);
}

// In BITFIELD, "#n" stands for n times `width`.
std::optional<uint64_t> ReadBitOffset(std::string_view text, uint64_t width,
                                      Writer& out) {
  constexpr int64_t kOffsetsOfRedis = int64_t{1} << 32;
  const bool counts_fields = width != 0 && text.starts_with('#');
  int64_t offset =
      resp::ParseInteger(text.substr(counts_fields ? 1 : 0)).value_or(-1);
  if (__builtin_mul_overflow(offset, counts_fields ? width : 1, &offset) ||
      offset < 0 || offset >= kOffsetsOfRedis) {
    out.Error("ERR bit offset is not an integer or out of range");
    return std::nullopt;
  }
  return static_cast<uint64_t>(offset);
}

// Returns the string for an edit, with at least `bits` bits, or null.
std::string* EditBits(Key& key, uint64_t bits, Writer& out) {
  const uint64_t bytes = (bits + 7) / 8;
  if (!CheckType(key, ValueType::kString, out) || !CheckValueSize(bytes, out))
    return nullptr;
  std::string& value = key.Edit(ValueType::kString);
  if (value.size() < bytes) value.resize(bytes);
  return &value;
}

void GetBit(Key& key, Arguments args, Writer& out) {
  const std::optional<uint64_t> bit = ReadBitOffset(args[2], 0, out);
  if (!bit.has_value() || !CheckType(key, ValueType::kString, out)) return;
  out.Integer(BitAt(key.bytes(), *bit) ? 1 : 0);
}

void SetBit(Key& key, Arguments args, Writer& out) {
  const std::optional<uint64_t> bit = ReadBitOffset(args[2], 0, out);
  if (!bit.has_value()) return;
  if (args[3] != "0" && args[3] != "1") {
    return out.Error("ERR bit is not an integer or out of range");
  }
  std::string* const value = EditBits(key, *bit + 1, out);
  if (value == nullptr) return;
  out.Integer(BitAt(*value, *bit) ? 1 : 0);
  SetBitAt(value, *bit, args[3] == "1");
}

// The bits from `begin` on and before `end`.
struct BitRange {
  uint64_t begin = 0;
  uint64_t end = 0;
};

// Returns how many bits the unit at args[at] has; the default is BYTE.
std::optional<int64_t> ReadBitUnit(Arguments args, size_t at, Writer& out) {
  if (at >= args.size() || IsWord(args[at], "byte")) return 8;
  if (IsWord(args[at], "bit")) return 1;
  out.Error(kSyntaxError);
  return std::nullopt;
}

BitRange BitRangeOf(int64_t start, int64_t end, int64_t unit, size_t bytes) {
  const int64_t units = static_cast<int64_t>(bytes) * 8 / unit;
  const int64_t first = IndexInString(start, units);
  const int64_t last = std::min(IndexInString(end, units), units - 1);
  if (first > last) return {};
  return {static_cast<uint64_t>(first * unit),
          static_cast<uint64_t>((last + 1) * unit)};
}

int64_t CountBits(std::string_view bytes, BitRange range) {
  int64_t count = 0;
  for (uint64_t bit = range.begin; bit < range.end;) {
    const bool is_whole_byte = bit % 8 == 0 && bit + 8 <= range.end;
    count += is_whole_byte ? std::popcount(static_cast<uint8_t>(bytes[bit / 8]))
                           : static_cast<int>(BitAt(bytes, bit));
    bit += is_whole_byte ? 8 : 1;
  }
  return count;
}

void BitCount(Key& key, Arguments args, Writer& out) {
  if (!key.exists()) return out.Integer(0);
  if (!CheckType(key, ValueType::kString, out)) return;
  if (args.size() == 2)
    return out.Integer(CountBits(key.bytes(), {0, key.size() * 8}));
  if (args.size() != 4 && args.size() != 5) return out.Error(kSyntaxError);
  const std::optional<int64_t> start = ReadInteger(args[2], out);
  if (!start.has_value()) return;
  const std::optional<int64_t> end = ReadInteger(args[3], out);
  if (!end.has_value()) return;
  if (*start < 0 && *end < *start) return out.Integer(0);
  const std::optional<int64_t> unit = ReadBitUnit(args, 4, out);
  if (!unit.has_value()) return;
  out.Integer(
      CountBits(key.bytes(), BitRangeOf(*start, *end, *unit, key.size())));
}

// Returns range.end if no bit has that value.
uint64_t FindBit(std::string_view bytes, BitRange range, bool value) {
  const char other = value ? '\0' : '\xff';
  uint64_t bit = range.begin;
  while (bit < range.end && BitAt(bytes, bit) != value) {
    bit = bytes[bit / 8] == other ? bit / 8 * 8 + 8 : bit + 1;
  }
  return std::min(bit, range.end);
}

void BitPos(Key& key, Arguments args, Writer& out) {
  const std::optional<int64_t> bit = ReadInteger(args[2], out);
  if (!bit.has_value()) return;
  if (*bit != 0 && *bit != 1)
    return out.Error("ERR The bit argument must be 1 or 0.");
  if (!key.exists()) return out.Integer(-*bit);
  if (!CheckType(key, ValueType::kString, out)) return;
  if (args.size() > 6) return out.Error(kSyntaxError);
  const bool has_end = args.size() > 4;
  const std::optional<int64_t> start =
      ReadInteger(args.size() > 3 ? args[3] : "0", out);
  if (!start.has_value()) return;
  const std::optional<int64_t> unit = ReadBitUnit(args, 5, out);
  if (!unit.has_value()) return;
  const std::optional<int64_t> end = ReadInteger(has_end ? args[4] : "-1", out);
  if (!end.has_value()) return;
  const BitRange range = BitRangeOf(*start, *end, *unit, key.size());
  const uint64_t found = FindBit(key.bytes(), range, *bit == 1);
  // Without an end, a string counts as followed by zeros.
  const bool is_found =
      found < range.end || (*bit == 0 && !has_end && range.end != 0);
  out.Integer(is_found ? static_cast<int64_t>(found) : -1);
}

void BitOpOnItself(Key& key, Arguments args, Writer& out) {
  const bool is_not = IsWord(args[1], "not");
  const bool is_xor = IsWord(args[1], "xor");
  if (!is_not && !is_xor && !IsWord(args[1], "and") && !IsWord(args[1], "or")) {
    return out.Error(kSyntaxError);
  }
  if (is_not && args.size() != 4) {
    return out.Error("ERR BITOP NOT must be called with a single source key.");
  }
  if (!CheckType(key, ValueType::kString, out)) return;
  out.Integer(static_cast<int64_t>(key.size()));
  if (key.size() == 0) return key.Delete();
  const bool cancels_out = is_xor && args.size() % 2 == 1;
  for (char& byte : key.Edit(ValueType::kString)) {
    byte = static_cast<char>(is_not ? ~byte : cancels_out ? 0 : byte);
  }
  key.SetExpiry(std::nullopt);
}

// --- BITFIELD ----------------------------------------------------------------

__extension__ using WideInteger = __int128;

struct FieldOperation {
  enum class Kind : uint8_t { kGet, kSet, kIncrement };
  enum class Overflow : uint8_t { kWrap, kSaturate, kFail };

  Kind kind = Kind::kGet;
  Overflow overflow = Overflow::kWrap;
  bool is_signed = false;
  uint64_t width = 0;
  uint64_t offset = 0;
  int64_t operand = 0;

  WideInteger min() const {
    return is_signed ? -(WideInteger{1} << width) / 2 : 0;
  }
  WideInteger max() const { return min() + (WideInteger{1} << width) - 1; }
  // The number of this field's range that has the same lowest bits.
  WideInteger Wrapped(WideInteger number) const {
    return ((number - min()) & (max() - min())) + min();
  }
};

bool ReadOverflow(std::string_view word, Writer& out, FieldOperation* next) {
  using Overflow = FieldOperation::Overflow;
  next->overflow = IsWord(word, "sat")    ? Overflow::kSaturate
                   : IsWord(word, "fail") ? Overflow::kFail
                                          : Overflow::kWrap;
  if (next->overflow != Overflow::kWrap || IsWord(word, "wrap")) return true;
  out.Error("ERR Invalid OVERFLOW type specified");
  return false;
}

// `words` are the type, the offset and perhaps the operand.
bool ReadField(Arguments words, Writer& out, FieldOperation* next) {
  next->is_signed = words[0].starts_with('i');
  const bool has_sign = next->is_signed || words[0].starts_with('u');
  const int64_t width =
      has_sign ? resp::ParseInteger(words[0].substr(1)).value_or(0) : 0;
  if (width < 1 || width > (next->is_signed ? 64 : 63)) {
    out.Error(
        "ERR Invalid bitfield type. Use something like i16 u8. Note that u64 "
        "is not supported but i64 is.");
    return false;
  }
  next->width = static_cast<uint64_t>(width);
  const std::optional<uint64_t> offset =
      ReadBitOffset(words[1], next->width, out);
  if (!offset.has_value()) return false;
  next->offset = *offset;
  const std::optional<int64_t> operand =
      ReadInteger(words.size() > 2 ? words[2] : "0", out);
  next->operand = operand.value_or(0);
  return operand.has_value();
}

bool ReadFieldOperations(Arguments words, Writer& out,
                         std::vector<FieldOperation>* all) {
  using Kind = FieldOperation::Kind;
  FieldOperation next;
  while (!words.empty()) {
    const bool is_overflow = IsWord(words[0], "overflow");
    next.kind = IsWord(words[0], "set")      ? Kind::kSet
                : IsWord(words[0], "incrby") ? Kind::kIncrement
                                             : Kind::kGet;
    const size_t count = is_overflow ? 2 : next.kind == Kind::kGet ? 3 : 4;
    if (words.size() < count || (count == 3 && !IsWord(words[0], "get"))) {
      out.Error(kSyntaxError);
      return false;
    }
    if (is_overflow ? !ReadOverflow(words[1], out, &next)
                    : !ReadField(words.subspan(1, count - 1), out, &next)) {
      return false;
    }
    if (!is_overflow) all->push_back(next);
    words = words.subspan(count);
  }
  return true;
}

WideInteger FieldValue(std::string_view bytes, const FieldOperation& field) {
  WideInteger bits = 0;
  for (uint64_t i = 0; i < field.width; ++i) {
    bits = bits * 2 + (BitAt(bytes, field.offset + i) ? 1 : 0);
  }
  return field.Wrapped(bits);
}

void ChangeField(const FieldOperation& field, std::string* bytes, Writer& out) {
  using Overflow = FieldOperation::Overflow;
  const bool sets = field.kind == FieldOperation::Kind::kSet;
  const WideInteger old = FieldValue(*bytes, field);
  WideInteger wanted = (sets ? 0 : old) + field.operand;
  // Redis takes a negative value for an unsigned field as a very large one.
  if (sets && !field.is_signed) wanted = static_cast<uint64_t>(field.operand);
  const WideInteger result = field.overflow == Overflow::kSaturate
                                 ? std::clamp(wanted, field.min(), field.max())
                                 : field.Wrapped(wanted);
  if (field.overflow == Overflow::kFail && result != wanted) return out.Null();
  for (uint64_t i = 0; i < field.width; ++i) {
    SetBitAt(bytes, field.offset + i,
             (static_cast<uint64_t>(result) >> (field.width - 1 - i) & 1) != 0);
  }
  out.Integer(static_cast<int64_t>(sets ? old : result));
}

void BitField(Key& key, Arguments args, Writer& out) {
  std::vector<FieldOperation> fields;
  if (!ReadFieldOperations(args.subspan(2), out, &fields)) return;
  uint64_t written_end = 0;
  for (const FieldOperation& field : fields) {
    if (field.kind == FieldOperation::Kind::kGet) continue;
    written_end = std::max(written_end, field.offset + field.width);
  }
  if (written_end != 0 && IsWord(args[0], "bitfield_ro")) {
    return out.Error("ERR BITFIELD_RO only supports the GET subcommand");
  }
  if (!CheckType(key, ValueType::kString, out) ||
      (written_end != 0 && EditBits(key, written_end, out) == nullptr)) {
    return;
  }
  out.Array(fields.size());
  for (const FieldOperation& field : fields) {
    if (field.kind == FieldOperation::Kind::kGet) {
      out.Integer(static_cast<int64_t>(FieldValue(key.bytes(), field)));
    } else {
      ChangeField(field, &key.Edit(ValueType::kString), out);
    }
  }
}

constexpr Command kBitCommands[] = {
    {"bitcount", -2, BitCount, "readonly", "key [start end [BYTE|BIT]]",
     "Counts the bits that are 1"},
    {"bitfield", -2, BitField, "write denyoom",
     "key [GET type offset|SET type offset value|INCRBY type offset "
     "increment|OVERFLOW WRAP|SAT|FAIL ...]",
     "Reads and changes integers inside a string", kReturnsNumber},
    {"bitfield_ro", -2, BitField, "readonly fast", "key [GET type offset ...]",
     "Reads integers inside a string"},
    {"bitop",
     -4,
     BitOpOnItself,
     "write denyoom",
     "AND|OR|XOR|NOT destination key [key ...]",
     "Combines the bits of a string with themselves; different keys are "
     "refused",
     kNoTraits,
     {.first = 2, .last = -1}},
    {"bitpos", -3, BitPos, "readonly", "key bit [start [end [BYTE|BIT]]]",
     "Finds the first bit that is 0 or 1"},
    {"getbit", 3, GetBit, "readonly fast", "key offset", "One bit of a string",
     kInPlace},
    {"setbit", 4, SetBit, "write denyoom", "key offset value",
     "Sets one bit and returns the old one", kInPlace | kReturnsNumber},
};

}  // namespace

Group BitCommands() { return {"bitmap", kBitCommands}; }

}  // namespace lissom::commands

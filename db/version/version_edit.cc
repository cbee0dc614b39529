#include "db/version/version_edit.h"

#include <algorithm>
#include <initializer_list>
#include <iterator>
#include <limits>
#include <type_traits>

#include "absl/strings/str_cat.h"
#include "db/version/version.h"
#include "util/coding.h"
#include "util/status_macros.h"
#include "util/strings.h"

namespace lissom {
namespace {

// A tag is one byte: the number of the field, and a bit that says what a reader
// does if it does not know the number. It must refuse the edit (Must), or may
// skip the field (May). A number is never used for another field. db/FORMAT.md
// describes each field.
constexpr uint8_t kMustUnderstand = 0x80;
constexpr uint8_t Must(uint8_t number) { return kMustUnderstand | number; }
constexpr uint8_t May(uint8_t number) { return number; }
constexpr int NumberOf(uint8_t tag) { return tag & ~kMustUnderstand; }

constexpr uint8_t kComparator = Must(1);
constexpr uint8_t kDatabaseId = Must(2);
constexpr uint8_t kMinLogNumber = Must(3);
constexpr uint8_t kNextFileNumber = Must(4);
constexpr uint8_t kFlushedSequence = Must(5);
constexpr uint8_t kLastSequence = Must(6);
constexpr uint8_t kLogCreated = Must(7);
constexpr uint8_t kLogClosed = Must(8);
constexpr uint8_t kRemovedTable = Must(9);
constexpr uint8_t kNewTable = Must(10);
constexpr uint8_t kNeeds = Must(11);
constexpr uint8_t kFamily = Must(12);
constexpr uint8_t kDroppedFamily = Must(13);
constexpr uint8_t kFlushedFamily = Must(14);
constexpr uint8_t kRemovedFamilyTable = Must(15);
constexpr uint8_t kExpiredTime = Must(19);
constexpr uint8_t kExpiryJump = Must(20);
constexpr uint8_t kFirstEmptyLog = May(21);

// The fields of a table. A reader may skip those that only guide compactions,
// but not those that change what the table contains.
constexpr uint8_t kTableNumber = Must(1);
constexpr uint8_t kTableSize = Must(2);
constexpr uint8_t kTableTailSize = Must(3);
constexpr uint8_t kTableId = Must(4);
constexpr uint8_t kTableSmallest = Must(5);
constexpr uint8_t kTableLargest = Must(6);
constexpr uint8_t kTableSmallestSequence = Must(8);
constexpr uint8_t kTableLargestSequence = Must(9);
constexpr uint8_t kTableGlobalSequence = Must(10);
constexpr uint8_t kTableBlobFiles = Must(18);
constexpr uint8_t kTableCover = May(25);

// Calls visit(tag, member) for the fields of a table that are left out if they
// are 0 or empty, in the order in which they are written.
template <typename Table, typename Visit>
void ForEachOptionalField(Table& table, Visit visit) {
  visit(Must(7), table.largest_exclusive);
  visit(kTableGlobalSequence, table.global_sequence);
  visit(May(11), table.entries);
  visit(May(12), table.tombstones);
  visit(May(13), table.raw_key_bytes);
  visit(May(14), table.raw_value_bytes);
  visit(May(15), table.codec);
  visit(May(16), table.filter_id);
  visit(May(17), table.temperature);
  visit(May(19), table.creation_time);
  visit(May(22), table.merge_operands);
  visit(kTableBlobFiles, table.blob_files);
  visit(Must(20), table.family);
  visit(Must(21), table.range_deletes);
  visit(kTableCover, table.covers);
  // Releases that do not know this field cannot read the table.
  visit(Must(26), table.range_delete_bytes);
  visit(May(23), table.first_expiry);
  visit(May(24), table.last_expiry);
  visit(May(27), table.expiry_due);
  visit(May(28), table.old_version_bytes);
  visit(May(29), table.unfiltered_sequence);
  visit(May(30), table.older_snapshots);
  // Releases 0.5.0 to 0.7.0 have written a field 31.
  visit(Must(32), table.trimmed_bytes);
  visit(May(33), table.has_value_dictionaries);
  visit(Must(34), table.compacted_bytes);
  visit(May(35), table.steps);
}

// The fields of a column family.
constexpr uint8_t kFamilyName = Must(1);
constexpr uint8_t kFamilyComparator = Must(2);
constexpr uint8_t kFamilyMergeOperator = Must(3);
constexpr uint8_t kFamilySettings = Must(4);

// A set of tags as bits. All numbers above are below 64.
constexpr uint64_t Bit(uint8_t tag) { return uint64_t{1} << NumberOf(tag); }
constexpr uint64_t kRequiredTableTags =
    Bit(kTableNumber) | Bit(kTableSize) | Bit(kTableTailSize) | Bit(kTableId) |
    Bit(kTableSmallest) | Bit(kTableLargest) | Bit(kTableSmallestSequence) |
    Bit(kTableLargestSequence);

std::string Varints(std::initializer_list<uint64_t> numbers) {
  std::string bytes;
  for (const uint64_t number : numbers) AppendVarint64(&bytes, number);
  return bytes;
}

void AppendField(std::string* to, uint8_t tag, std::string_view value) {
  to->push_back(static_cast<char>(tag));
  AppendLengthPrefixed(to, value);
}

void AppendNumber(std::string* to, uint8_t tag, uint64_t value) {
  to->push_back(static_cast<char>(tag));
  AppendVarint64(to, VarintLength(value));
  AppendVarint64(to, value);
}

void AppendIfAny(std::string* to, uint8_t tag, uint64_t value) {
  if (value != 0) AppendNumber(to, tag, value);
}

std::string BytesOfId(const FileId& id) {
  std::string bytes;
  AppendFixed64(&bytes, id.high);
  AppendFixed64(&bytes, id.low);
  return bytes;
}

void AppendKey(std::string* to, uint8_t tag, const InternalKey& key) {
  std::string value = key.user_key;
  AppendFixed64(&value, key.trailer);
  AppendField(to, tag, value);
}

void AppendIfAny(std::string* to, uint8_t tag, const std::vector<Cover>& all) {
  for (const Cover& cover : all) {
    std::string value = Varints({cover.oldest, cover.newest});
    AppendLengthPrefixed(&value, cover.begin);
    value.append(cover.end);
    AppendField(to, tag, value);
  }
}

void AppendIfAny(std::string* to, uint8_t tag,
                 const std::vector<BlobUse>& uses) {
  if (uses.empty()) return;
  std::string value;
  AppendBlobUses(uses, &value);
  AppendField(to, tag, value);
}

void AppendTable(std::string* to, const TableMetadata& table) {
  AppendNumber(to, kTableNumber, table.number);
  AppendNumber(to, kTableSize, table.size);
  AppendNumber(to, kTableTailSize, table.tail_size);
  AppendField(to, kTableId, BytesOfId(table.id));
  AppendKey(to, kTableSmallest, table.smallest);
  AppendKey(to, kTableLargest, table.largest);
  AppendNumber(to, kTableSmallestSequence, table.smallest_sequence);
  AppendNumber(to, kTableLargestSequence, table.largest_sequence);
  ForEachOptionalField(table, [to](uint8_t tag, const auto& member) {
    AppendIfAny(to, tag, member);
  });
}

void AppendFamily(std::string* to, const VersionEdit::Family& family) {
  AppendVarint64(to, family.id);
  if (family.id != 0) {
    AppendField(to, kFamilyName, family.name);
    AppendField(to, kFamilyComparator, family.comparator);
  }
  if (!family.merge_operator.empty()) {
    AppendField(to, kFamilyMergeOperator, family.merge_operator);
  }
  if (family.settings.has_value()) {
    AppendField(to, kFamilySettings, *family.settings);
  }
}

absl::Status Malformed(absl::string_view what, uint8_t tag) {
  return absl::DataLossError(
      absl::StrCat("malformed version edit: ", what, " field ", NumberOf(tag)));
}

// Returns OK if a field with this unknown tag may be skipped.
absl::Status SkipUnknown(absl::string_view what, uint8_t tag) {
  if ((tag & kMustUnderstand) == 0) return absl::OkStatus();
  return absl::UnimplementedError(absl::StrCat(
      "written by a newer lissom: ", what, " field ", NumberOf(tag),
      " of a version edit is unknown and must not be skipped"));
}

// Adds the feature with this name to *features. kUnimplemented: this version
// does not know it.
absl::Status ReadFeature(std::string_view name, Features* features) {
  const auto* const known = std::ranges::find(kFeatureNames, name);
  if (known != std::end(kFeatureNames)) {
    *features |= Features{1} << (known - std::begin(kFeatureNames));
    return absl::OkStatus();
  }
  return absl::UnimplementedError(
      absl::StrCat("written by a newer lissom: the database uses ",
                   Escape(name), ", which this lissom does not know"));
}

// Reads the next field of `in`.
bool ReadField(Decoder* in, uint8_t* tag, std::string_view* value) {
  return in->ReadByte(tag) && in->ReadLengthPrefixed(value);
}

// Each of the following functions reads one value. It returns false unless
// `bytes` are exactly such a value, within its limits.

// For all unsigned types and bool. The value may be at most `max`.
template <typename T>
bool ReadNumber(std::string_view bytes, T* to,
                uint64_t max = std::numeric_limits<T>::max()) {
  static_assert(std::is_unsigned_v<T>);
  Decoder in(bytes);
  uint64_t value;
  if (!in.ReadVarint64(&value) || !in.empty() || value > max) return false;
  *to = static_cast<T>(value);
  return true;
}

bool ReadSequence(std::string_view bytes, SequenceNumber* to) {
  return ReadNumber(bytes, to, kMaxSequence);
}

bool ReadFileNumber(std::string_view bytes, uint64_t* to) {
  return ReadNumber(bytes, to, kMaxFileNumber);
}

bool ReadId(Decoder* in, FileId* to) {
  return in->ReadFixed64(&to->high) && in->ReadFixed64(&to->low);
}

bool ReadIdField(std::string_view bytes, FileId* to) {
  Decoder in(bytes);
  return ReadId(&in, to) && in.empty();
}

bool ReadKey(std::string_view bytes, InternalKey* to) {
  if (bytes.size() < sizeof to->trailer) return false;
  const size_t key_size = bytes.size() - sizeof to->trailer;
  to->trailer = DecodeFixed64(bytes.data() + key_size);
  to->user_key = bytes.substr(0, key_size);
  return TrailerSequence(to->trailer) <= kMaxSequence;
}

bool ReadLevel(Decoder* in, int* to) {
  uint64_t level;
  if (!in->ReadVarint64(&level) || level >= Version::kLevels) return false;
  *to = static_cast<int>(level);
  return true;
}

bool ReadLogCreated(std::string_view bytes, VersionEdit::LogCreated* to) {
  Decoder in(bytes);
  return in.ReadVarint64(&to->number) && IsFileNumber(to->number) &&
         ReadId(&in, &to->id) && in.empty();
}

bool ReadLogClosed(std::string_view bytes, VersionEdit::LogClosed* to) {
  Decoder in(bytes);
  return in.ReadVarint64(&to->number) && IsFileNumber(to->number) &&
         in.ReadVarint64(&to->length) && in.ReadFixed64(&to->chain_hash) &&
         in.empty();
}

bool ReadRemovedTable(Decoder in, VersionEdit::RemovedTable* to) {
  return ReadLevel(&in, &to->level) && in.ReadVarint64(&to->number) &&
         IsFileNumber(to->number) && in.empty();
}

bool ReadDroppedFamily(std::string_view bytes, uint32_t* to) {
  Decoder in(bytes);
  return in.ReadVarint32(to) && *to != 0 && in.empty();
}

bool ReadFlushedFamily(std::string_view bytes, VersionEdit::FlushedFamily* to) {
  Decoder in(bytes);
  return in.ReadVarint32(&to->id) && in.ReadVarint64(&to->sequence) &&
         to->sequence <= kMaxSequence && in.empty();
}

bool ReadExpiryJump(std::string_view bytes, ExpiryJump* to) {
  Decoder in(bytes);
  return in.ReadVarint64(&to->after) && to->after <= kMaxSequence &&
         in.ReadVarint64(&to->time) && in.empty();
}

// A removed table of another family than the default one.
bool ReadRemovedFamilyTable(std::string_view bytes,
                            VersionEdit::RemovedTable* to) {
  Decoder in(bytes);
  return in.ReadVarint32(&to->family) && to->family != 0 &&
         ReadRemovedTable(in, to);
}

bool ReadCover(std::string_view bytes, Cover* to) {
  Decoder in(bytes);
  std::string_view begin;
  if (!in.ReadVarint64(&to->oldest) || !in.ReadVarint64(&to->newest) ||
      !in.ReadLengthPrefixed(&begin)) {
    return false;
  }
  to->begin = begin;
  to->end = in.rest();
  return to->oldest <= to->newest && to->newest <= kMaxSequence;
}

bool ReadBlobFiles(std::string_view bytes, TableMetadata* to) {
  if (!DecodeBlobUses(bytes, &to->blob_files)) return false;
  to->blob_bytes = BlobBytesOf(to->blob_files);
  return IsFileNumber(to->blob_files.back().file.number);
}

// Reads one field of a table. False: the value is malformed. nullopt: the tag
// is unknown.
std::optional<bool> ReadTableField(uint8_t tag, std::string_view value,
                                   TableMetadata* to) {
  switch (tag) {
    case kTableNumber:
      return ReadFileNumber(value, &to->number) && to->number != 0;
    case kTableSize:
      return ReadNumber(value, &to->size);
    case kTableTailSize:
      return ReadNumber(value, &to->tail_size);
    case kTableId:
      return ReadIdField(value, &to->id);
    case kTableSmallest:
      return ReadKey(value, &to->smallest);
    case kTableLargest:
      return ReadKey(value, &to->largest);
    case kTableSmallestSequence:
      return ReadSequence(value, &to->smallest_sequence);
    case kTableLargestSequence:
      return ReadSequence(value, &to->largest_sequence);
    case kTableGlobalSequence:
      return ReadSequence(value, &to->global_sequence);
    case kTableBlobFiles:
      return ReadBlobFiles(value, to);
    case kTableCover:
      return ReadCover(value, &to->covers.emplace_back());
    default:
      break;
  }
  std::optional<bool> valid;
  ForEachOptionalField(*to, [&]<typename T>(uint8_t its_tag, T& member) {
    if constexpr (std::is_unsigned_v<T>) {
      if (its_tag == tag) valid = ReadNumber(value, &member);
    }
  });
  return valid;
}

// Checks that the table has all required fields, and that they do not
// contradict each other.
absl::Status CheckTable(const TableMetadata& table, uint64_t seen) {
  if ((seen & kRequiredTableTags) != kRequiredTableTags) {
    return absl::DataLossError("malformed version edit: a table lacks a field");
  }
  if (table.tail_size > table.size || table.file_size() < table.size ||
      table.file_size() - table.size < table.compacted_bytes ||
      table.smallest_sequence > table.largest_sequence ||
      table.tombstones > table.entries) {
    return absl::DataLossError(absl::StrCat(
        "malformed version edit: table ", table.number,
        " contradicts itself: tail ", table.tail_size, " of ", table.size,
        " bytes, sequence numbers ", table.smallest_sequence, " to ",
        table.largest_sequence, ", ", table.tombstones, " tombstones of ",
        table.entries, " entries"));
  }
  return absl::OkStatus();
}

absl::Status ReadTable(std::string_view bytes, VersionEdit::NewTable* to) {
  Decoder in(bytes);
  if (!ReadLevel(&in, &to->level)) return Malformed("edit", kNewTable);
  uint64_t seen = 0;
  while (!in.empty()) {
    uint8_t tag;
    std::string_view value;
    if (!ReadField(&in, &tag, &value)) return Malformed("edit", kNewTable);
    const std::optional<bool> valid = ReadTableField(tag, value, &to->table);
    if (!valid.has_value()) {
      LISSOM_RETURN_IF_ERROR(SkipUnknown("table", tag));
      continue;
    }
    const bool twice = (seen & Bit(tag)) != 0 && tag != kTableCover;
    if (!*valid || twice) return Malformed("table", tag);
    seen |= Bit(tag);
  }
  return CheckTable(to->table, seen);
}

// Returns where the text of this field belongs; null: the tag is unknown.
std::string* FamilyText(uint8_t tag, VersionEdit::Family* family) {
  switch (tag) {
    case kFamilyName:
      return &family->name;
    case kFamilyComparator:
      return &family->comparator;
    case kFamilyMergeOperator:
      return &family->merge_operator;
    case kFamilySettings:
      return &family->settings.emplace();
    default:
      return nullptr;
  }
}

absl::Status ReadFamily(std::string_view bytes, VersionEdit::Family* to) {
  Decoder in(bytes);
  uint64_t seen = 0;
  bool valid = in.ReadVarint32(&to->id);
  while (valid && !in.empty()) {
    uint8_t tag;
    std::string_view value;
    if (!ReadField(&in, &tag, &value)) return Malformed("edit", kFamily);
    std::string* const text = FamilyText(tag, to);
    if (text == nullptr) {
      LISSOM_RETURN_IF_ERROR(SkipUnknown("column family", tag));
      continue;
    }
    valid =
        (!value.empty() || tag == kFamilySettings) && (seen & Bit(tag)) == 0;
    seen |= Bit(tag);
    *text = value;
  }
  // The default family has neither: its comparator is the database's.
  constexpr uint64_t kDescribed = Bit(kFamilyName) | Bit(kFamilyComparator);
  valid = valid && (seen & kDescribed) == (to->id == 0 ? 0 : kDescribed);
  return valid ? absl::OkStatus() : Malformed("edit", kFamily);
}

// Reads a value that an edit may have only once. False: it is malformed, or the
// edit already has one.
template <typename T, typename ReadValue>
bool ReadOnce(std::string_view bytes, std::optional<T>* to, ReadValue read) {
  return !to->has_value() && read(bytes, &to->emplace());
}

bool ReadString(std::string_view bytes, std::string* to) {
  *to = bytes;
  return true;
}

// Reads one field of an edit. False: the value is malformed. nullopt: the tag
// is unknown. Not for kNewTable, kFamily and kNeeds, whose functions return
// more detailed errors.
std::optional<bool> ReadEditField(uint8_t tag, std::string_view value,
                                  VersionEdit* to) {
  switch (tag) {
    case kComparator:
      return ReadOnce(value, &to->comparator, ReadString);
    case kDatabaseId:
      return ReadOnce(value, &to->database_id, ReadIdField);
    case kMinLogNumber:
      return ReadOnce(value, &to->min_log_number, ReadFileNumber);
    case kNextFileNumber:
      return ReadOnce(value, &to->next_file_number, ReadFileNumber);
    case kFlushedSequence:
      return ReadOnce(value, &to->flushed_sequence, ReadSequence);
    case kLastSequence:
      return ReadOnce(value, &to->last_sequence, ReadSequence);
    case kExpiredTime:
      return to->expired_time == 0 && ReadNumber(value, &to->expired_time) &&
             to->expired_time != 0;
    case kFirstEmptyLog:
      return ReadNumber(value, &to->first_empty_log);
    case kExpiryJump:
      return ReadExpiryJump(value, &to->expiry_jumps.emplace_back());
    case kLogCreated:
      return ReadLogCreated(value, &to->logs_created.emplace_back());
    case kLogClosed:
      return ReadLogClosed(value, &to->logs_closed.emplace_back());
    case kRemovedTable:
      return ReadRemovedTable(Decoder(value), &to->removed.emplace_back());
    case kRemovedFamilyTable:
      return ReadRemovedFamilyTable(value, &to->removed.emplace_back());
    case kDroppedFamily:
      return ReadDroppedFamily(value, &to->dropped_families.emplace_back());
    case kFlushedFamily:
      return ReadFlushedFamily(value, &to->flushed_families.emplace_back());
    default:
      return std::nullopt;
  }
}

}  // namespace

SequenceNumber VersionEdit::LargestSequence() const {
  SequenceNumber largest =
      std::max(last_sequence.value_or(0), flushed_sequence.value_or(0));
  for (const NewTable& table : added) {
    largest = std::max(largest, table.table.largest_sequence);
  }
  // A family can be flushed up to a change of another family.
  for (const FlushedFamily& flushed : flushed_families) {
    largest = std::max(largest, flushed.sequence);
  }
  return largest;
}

Features VersionEdit::FeaturesOfFields() const {
  const auto expires = [](const NewTable& entry) {
    return entry.table.first_expiry != 0;
  };
  return expired_time != 0 || std::ranges::any_of(added, expires) ? kExpiry : 0;
}

std::string VersionEdit::Encode() const {
  std::string out;
  // First, because a reader that does not know a feature may not understand the
  // other fields either.
  ForEachFeature(needs, [&out](std::string_view name) {
    AppendField(&out, kNeeds, name);
  });
  if (comparator.has_value()) AppendField(&out, kComparator, *comparator);
  if (database_id.has_value()) {
    AppendField(&out, kDatabaseId, BytesOfId(*database_id));
  }
  const auto append_optional = [&out](uint8_t tag,
                                      const std::optional<uint64_t>& value) {
    if (value.has_value()) AppendNumber(&out, tag, *value);
  };
  append_optional(kMinLogNumber, min_log_number);
  append_optional(kNextFileNumber, next_file_number);
  append_optional(kFlushedSequence, flushed_sequence);
  append_optional(kLastSequence, last_sequence);
  AppendIfAny(&out, kExpiredTime, expired_time);
  AppendIfAny(&out, kFirstEmptyLog, first_empty_log);
  for (const ExpiryJump& jump : expiry_jumps) {
    AppendField(&out, kExpiryJump, Varints({jump.after, jump.time}));
  }
  for (const Family& family : families) {
    std::string value;
    AppendFamily(&value, family);
    AppendField(&out, kFamily, value);
  }
  for (const LogCreated& log : logs_created) {
    AppendField(&out, kLogCreated, Varints({log.number}) + BytesOfId(log.id));
  }
  for (const LogClosed& log : logs_closed) {
    std::string value = Varints({log.number, log.length});
    AppendFixed64(&value, log.chain_hash);
    AppendField(&out, kLogClosed, value);
  }
  for (const uint32_t family : dropped_families) {
    AppendNumber(&out, kDroppedFamily, family);
  }
  for (const FlushedFamily& family : flushed_families) {
    AppendField(&out, kFlushedFamily, Varints({family.id, family.sequence}));
  }
  for (const RemovedTable& table : removed) {
    const auto level = static_cast<uint64_t>(table.level);
    if (table.family == 0) {
      AppendField(&out, kRemovedTable, Varints({level, table.number}));
    } else {
      AppendField(&out, kRemovedFamilyTable,
                  Varints({table.family, level, table.number}));
    }
  }
  std::string value;  // All tables share its memory.
  for (const NewTable& table : added) {
    value.clear();
    AppendVarint64(&value, static_cast<uint64_t>(table.level));
    AppendTable(&value, table.table);
    AppendField(&out, kNewTable, value);
  }
  return out;
}

absl::StatusOr<VersionEdit> VersionEdit::Decode(std::string_view bytes) {
  VersionEdit edit;
  Decoder in(bytes);
  while (!in.empty()) {
    uint8_t tag;
    std::string_view value;
    if (!ReadField(&in, &tag, &value)) {
      return absl::DataLossError(
          "malformed version edit: a field extends past the end of the edit");
    }
    if (tag == kNewTable) {
      LISSOM_RETURN_IF_ERROR(ReadTable(value, &edit.added.emplace_back()));
      continue;
    }
    if (tag == kNeeds) {
      LISSOM_RETURN_IF_ERROR(ReadFeature(value, &edit.needs));
      continue;
    }
    if (tag == kFamily) {
      LISSOM_RETURN_IF_ERROR(ReadFamily(value, &edit.families.emplace_back()));
      continue;
    }
    const std::optional<bool> valid = ReadEditField(tag, value, &edit);
    if (!valid.has_value()) {
      LISSOM_RETURN_IF_ERROR(SkipUnknown("edit", tag));
    } else if (!*valid) {
      return Malformed("edit", tag);
    }
  }
  return edit;
}

}  // namespace lissom

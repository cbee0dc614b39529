#include "db/version/version_edit.h"

#include <algorithm>
#include <iterator>
#include <type_traits>

#include "absl/strings/str_cat.h"
#include "db/version/version.h"
#include "table/format/field_values.h"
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
constexpr uint8_t kRestoredFrom = May(16);
constexpr uint8_t kReservedSequence = Must(17);
constexpr uint8_t kExpiredTime = Must(19);
constexpr uint8_t kExpiryJump = Must(20);
constexpr uint8_t kFirstEmptyLog = May(21);
constexpr uint8_t kBlobDeletion = May(24);
constexpr uint8_t kBlobRemains = Must(25);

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
  visit(May(38), table.deletion_time);
  visit(May(39), table.erasure.sequence);
  visit(May(40), table.erasure.snapshots);
  visit(May(41), table.erasure.expiry);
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

void AppendBytes(std::string* to, uint8_t tag, std::string_view value) {
  to->push_back(static_cast<char>(tag));
  AppendLengthPrefixed(to, value);
}

void AppendField(std::string* to, uint8_t tag, const auto&... values) {
  std::string bytes;
  fields::AppendAll(&bytes, values...);
  AppendBytes(to, tag, bytes);
}

void AppendIfAny(std::string* to, uint8_t tag, uint64_t value) {
  if (value != 0) AppendField(to, tag, value);
}

template <typename T>
void AppendIfAny(std::string* to, uint8_t tag, const std::optional<T>& value) {
  if (value.has_value()) AppendField(to, tag, *value);
}

void AppendIfAny(std::string* to, uint8_t tag, const std::vector<Cover>& all) {
  for (const Cover& cover : all) {
    AppendField(to, tag, cover.oldest, cover.newest, cover.begin.size(),
                cover.begin, cover.end);
  }
}

void AppendIfAny(std::string* to, uint8_t tag,
                 const std::vector<BlobUse>& uses) {
  if (uses.empty()) return;
  std::string value;
  AppendBlobUses(uses, &value);
  AppendBytes(to, tag, value);
}

void AppendTable(std::string* to, const TableMetadata& table) {
  AppendField(to, kTableNumber, table.number);
  AppendField(to, kTableSize, table.size);
  AppendField(to, kTableTailSize, table.tail_size);
  AppendField(to, kTableId, table.id);
  AppendField(to, kTableSmallest, table.smallest);
  AppendField(to, kTableLargest, table.largest);
  AppendField(to, kTableSmallestSequence, table.smallest_sequence);
  AppendField(to, kTableLargestSequence, table.largest_sequence);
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
  AppendIfAny(to, kFamilySettings, family.settings);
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

bool ReadSequence(std::string_view bytes, SequenceNumber* to) {
  return fields::Decode(bytes, to) && *to <= kMaxSequence;
}

bool ReadKey(std::string_view bytes, InternalKey* to) {
  return fields::Decode(bytes, to) && to->view().sequence() <= kMaxSequence;
}

bool ReadLevel(Decoder* in, int* to) {
  uint64_t level;
  if (!in->ReadVarint64(&level) || level >= Version::kLevels) return false;
  *to = static_cast<int>(level);
  return true;
}

bool ReadLogCreated(std::string_view bytes, VersionEdit::LogCreated* to) {
  return fields::Decode(bytes, &to->number, &to->id) &&
         IsFileNumber(to->number);
}

bool ReadLogClosed(std::string_view bytes, VersionEdit::LogClosed* to) {
  Decoder in(bytes);
  return fields::ReadAll(in, &to->number, &to->length) &&
         IsFileNumber(to->number) && in.ReadFixed64(&to->chain_hash) &&
         in.empty();
}

// Only kRemovedFamilyTable has a family, which is never the default one.
bool ReadRemovedTable(uint8_t tag, Decoder in, VersionEdit::RemovedTable* to) {
  return (tag == kRemovedTable ||
          (in.ReadVarint32(&to->family) && to->family != 0)) &&
         ReadLevel(&in, &to->level) && fields::Decode(in.rest(), &to->number) &&
         IsFileNumber(to->number);
}

bool ReadFlushedFamily(std::string_view bytes, VersionEdit::FlushedFamily* to) {
  return fields::Decode(bytes, &to->id, &to->sequence) &&
         to->sequence <= kMaxSequence;
}

bool ReadExpiryJump(std::string_view bytes, ExpiryJump* to) {
  return fields::Decode(bytes, &to->after, &to->time) &&
         to->after <= kMaxSequence;
}

bool ReadCover(std::string_view bytes, Cover* to) {
  Decoder in(bytes);
  std::string_view begin;
  if (!fields::ReadAll(in, &to->oldest, &to->newest) ||
      !in.ReadLengthPrefixed(&begin)) {
    return false;
  }
  to->begin = begin;
  to->end = in.rest();
  return to->oldest <= to->newest && to->newest <= kMaxSequence;
}

bool ReadBlobRemains(std::string_view bytes, RemainsByFile* to) {
  Decoder in(bytes);
  uint64_t file = 0;
  BlobRemains remains;
  if (!fields::ReadAll(in, &file, &remains.time, &remains.is_anywhere))
    return false;
  for (std::string_view first, last; !in.empty();) {
    if (!in.ReadLengthPrefixed(&first) || !in.ReadLengthPrefixed(&last))
      return false;
    remains.ranges.emplace_back(first, last);
  }
  return to->emplace(file, std::move(remains)).second;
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
      return fields::Decode(value, &to->number) && IsFileNumber(to->number);
    case kTableSize:
      return fields::Decode(value, &to->size);
    case kTableTailSize:
      return fields::Decode(value, &to->tail_size);
    case kTableId:
      return fields::Decode(value, &to->id);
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
      if (its_tag == tag) valid = fields::Decode(value, &member);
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
template <typename T>
bool ReadOnce(std::string_view bytes, std::optional<T>* to) {
  return !to->has_value() && fields::Decode(bytes, &to->emplace());
}

bool ReadOnce(std::string_view bytes, std::optional<uint64_t>* to,
              uint64_t max) {
  return ReadOnce(bytes, to) && *to <= max;
}

// Reads one field of an edit. False: the value is malformed. nullopt: the tag
// is unknown. Not for kNewTable, kFamily and kNeeds, whose functions return
// more detailed errors.
std::optional<bool> ReadEditField(uint8_t tag, std::string_view value,
                                  VersionEdit* to) {
  switch (tag) {
    case kComparator:
      return ReadOnce(value, &to->comparator);
    case kDatabaseId:
      return ReadOnce(value, &to->database_id);
    case kRestoredFrom:
      return fields::Decode(value, &to->restored_from);
    case kMinLogNumber:
      return ReadOnce(value, &to->min_log_number, kMaxFileNumber);
    case kNextFileNumber:
      return ReadOnce(value, &to->next_file_number, kMaxFileNumber);
    case kFlushedSequence:
      return ReadOnce(value, &to->flushed_sequence, kMaxSequence);
    case kLastSequence:
      return ReadOnce(value, &to->last_sequence, kMaxSequence);
    case kReservedSequence:
      return ReadOnce(value, &to->reserved_sequence, kMaxSequence);
    case kExpiredTime:
      return to->expired_time == 0 &&
             fields::Decode(value, &to->expired_time) && to->expired_time != 0;
    case kFirstEmptyLog:
      return fields::Decode(value, &to->first_empty_log);
    case kBlobDeletion: {
      std::pair<uint64_t, uint64_t> entry;
      return fields::Decode(value, &entry.first, &entry.second) &&
             to->blob_deletions.insert(entry).second;
    }
    case kBlobRemains:
      return ReadBlobRemains(value, &to->blob_remains);
    case kExpiryJump:
      return ReadExpiryJump(value, &to->expiry_jumps.emplace_back());
    case kLogCreated:
      return ReadLogCreated(value, &to->logs_created.emplace_back());
    case kLogClosed:
      return ReadLogClosed(value, &to->logs_closed.emplace_back());
    case kRemovedTable:
    case kRemovedFamilyTable:
      return ReadRemovedTable(tag, Decoder(value), &to->removed.emplace_back());
    case kDroppedFamily:
      return fields::Decode(value, &to->dropped_families.emplace_back()) &&
             to->dropped_families.back() != 0;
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
  AppendIfAny(&out, kComparator, comparator);
  AppendIfAny(&out, kDatabaseId, database_id);
  AppendIfAny(&out, kRestoredFrom, restored_from);
  AppendIfAny(&out, kMinLogNumber, min_log_number);
  AppendIfAny(&out, kNextFileNumber, next_file_number);
  AppendIfAny(&out, kFlushedSequence, flushed_sequence);
  AppendIfAny(&out, kLastSequence, last_sequence);
  AppendIfAny(&out, kReservedSequence, reserved_sequence);
  AppendIfAny(&out, kExpiredTime, expired_time);
  AppendIfAny(&out, kFirstEmptyLog, first_empty_log);
  for (const ExpiryJump& jump : expiry_jumps) {
    AppendField(&out, kExpiryJump, jump.after, jump.time);
  }
  for (const Family& family : families) {
    std::string value;
    AppendFamily(&value, family);
    AppendBytes(&out, kFamily, value);
  }
  for (const LogCreated& log : logs_created) {
    AppendField(&out, kLogCreated, log.number, log.id);
  }
  for (const LogClosed& log : logs_closed) {
    std::string hash;
    AppendFixed64(&hash, log.chain_hash);
    AppendField(&out, kLogClosed, log.number, log.length, hash);
  }
  for (const uint32_t family : dropped_families) {
    AppendField(&out, kDroppedFamily, family);
  }
  for (const FlushedFamily& family : flushed_families) {
    AppendField(&out, kFlushedFamily, family.id, family.sequence);
  }
  for (const RemovedTable& table : removed) {
    const auto level = static_cast<uint64_t>(table.level);
    if (table.family == 0) {
      AppendField(&out, kRemovedTable, level, table.number);
    } else {
      AppendField(&out, kRemovedFamilyTable, table.family, level, table.number);
    }
  }
  for (const auto& [file, time] : blob_deletions)
    AppendField(&out, kBlobDeletion, file, time);
  std::string value;  // All remains and tables share its memory.
  for (const auto& [file, remains] : blob_remains) {
    value.clear();
    fields::AppendAll(&value, file, remains.time,
                      uint64_t{remains.is_anywhere});
    for (const auto& [first, last] : remains.ranges)
      fields::AppendAll(&value, first.size(), first, last.size(), last);
    AppendBytes(&out, kBlobRemains, value);
  }
  for (const NewTable& table : added) {
    value.clear();
    AppendVarint64(&value, static_cast<uint64_t>(table.level));
    AppendTable(&value, table.table);
    AppendBytes(&out, kNewTable, value);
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

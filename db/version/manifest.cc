#include "db/version/manifest.h"

#include <algorithm>
#include <array>
#include <optional>
#include <utility>

#include "absl/functional/function_ref.h"
#include "absl/strings/str_cat.h"
#include "db/filename.h"
#include "db/version/synced_edit.h"
#include "db/wal/log_reader.h"
#include "table/format/table_ends.h"
#include "util/error.h"
#include "util/hash.h"
#include "util/status_macros.h"
#include "util/strings.h"
#include "util/whole_file.h"

namespace lissom {
namespace {

constexpr std::string_view kCurrentPrefix = "lissom ";
constexpr std::string_view kOthersCurrentPrefix = "MANIFEST-";
// Releases up to 0.7.0 wrote this into CURRENT of an unfinished checkpoint.
constexpr std::string_view kUnfinishedCheckpoint =
    "lissom unfinished checkpoint\n";
// CURRENT is never longer. Only this much of it is read.
constexpr size_t kMaxCurrentBytes = 64;

constexpr IoContext kCurrentIo = {.kind = IoContext::Kind::kCurrent};
constexpr IoContext kManifestIo = {.kind = IoContext::Kind::kManifest};

// Sets *to to *from, if that has a value. kDataLoss: the counter would
// decrease.
absl::Status Advance(absl::string_view what,
                     const std::optional<uint64_t>& from, uint64_t* to) {
  if (!from.has_value()) return absl::OkStatus();
  if (*from < *to) {
    return absl::DataLossError(
        absl::StrCat(what, " goes back from ", *to, " to ", *from));
  }
  *to = *from;
  return absl::OkStatus();
}

// Returns the element with this id; null: there is none. Cost: a binary search,
// because callers ask for each family.
template <typename T>
const T* FindById(const std::vector<T>& by_id, uint32_t id) {
  const auto found = std::ranges::lower_bound(by_id, id, {}, &T::id);
  return found == by_id.end() || found->id != id ? nullptr : &*found;
}

// Calls visit(id) for each place where `edit` names a column family, except for
// removed tables: ManifestNumbers does not look at those.
void ForEachFamilyIn(const VersionEdit& edit,
                     absl::FunctionRef<void(uint32_t)> visit) {
  for (const auto& family : edit.families) visit(family.id);
  for (const uint32_t id : edit.dropped_families) visit(id);
  for (const auto& flushed : edit.flushed_families) visit(flushed.id);
  for (const auto& added : edit.added) visit(added.table.family);
}

}  // namespace

std::string MergeOperatorOf(const ManifestState& state, uint32_t id) {
  const VersionEdit::Family* const family = FindById(state.families, id);
  return family == nullptr ? "" : family->merge_operator;
}

absl::Status ManifestNumbers::Apply(const VersionEdit& edit) {
  basics_.features |= edit.needs;
  // Jobs install their edits in any order.
  if (edit.expired_time != 0 && edit.expired_time >= basics_.expired_time) {
    basics_.expired_time = edit.expired_time;
    basics_.expiry_jumps = edit.expiry_jumps;
  }
  for (const auto& [file, time] : edit.blob_deletions) {
    uint64_t& known = blob_deletions_.try_emplace(file, time).first->second;
    known = std::min(known, time);
  }
  for (const auto& [file, more] : edit.blob_remains) {
    BlobRemains& known = blob_remains_[file];
    known.time = std::min(known.time, more.time);
    known.is_anywhere |= more.is_anywhere;
    known.ranges.insert(known.ranges.end(), more.ranges.begin(),
                        more.ranges.end());
  }
  LISSOM_RETURN_IF_ERROR(ApplyIdentity(edit));
  LISSOM_RETURN_IF_ERROR(ApplyCounters(edit));
  LISSOM_RETURN_IF_ERROR(ApplyLogs(edit));
  LISSOM_RETURN_IF_ERROR(ApplyFamilies(edit));
  for (const VersionEdit::NewTable& added : edit.added) {
    LISSOM_RETURN_IF_ERROR(CheckTable(added.table));
  }
  return absl::OkStatus();
}

ManifestNumbers ManifestNumbers::PartFor(const VersionEdit& edit) const {
  ManifestNumbers part;
  part.basics_ = basics_;
  part.common_ = common_;
  ForEachFamilyIn(edit, [&](uint32_t id) {
    if (const auto found = families_.find(id); found != families_.end()) {
      part.families_.insert(*found);
      part.names_.insert(found->second.name);
    }
    const auto flushed = flushed_families_.find(id);
    if (flushed != flushed_families_.end()) {
      part.flushed_families_.insert(*flushed);
    }
  });
  // So that Apply refuses a name that one of the other families has.
  for (const VersionEdit::Family& family : edit.families) {
    if (names_.contains(family.name)) part.names_.insert(family.name);
  }
  return part;
}

void ManifestNumbers::Adopt(const VersionEdit& edit, ManifestNumbers part) {
  ForEachFamilyIn(edit, [this](uint32_t id) { Forget(id); });
  basics_ = std::move(part.basics_);
  common_ = std::move(part.common_);
  families_.merge(part.families_);
  names_.merge(part.names_);
  flushed_families_.merge(part.flushed_families_);
}

void ManifestNumbers::UpdateReservation(VersionEdit& edit) const {
  const SequenceNumber reserved = basics_.reserved_sequence.value_or(0);
  if (reserved == 0 || edit.reserved_sequence.has_value()) return;
  const SequenceNumber next = BlockAfter(edit.last_sequence.value_or(0));
  if (next > reserved + kSequenceBlock / 4) edit.reserved_sequence = next;
  if (!edit.logs_closed.empty()) edit.reserved_sequence = 0;
}

void ManifestNumbers::Forget(uint32_t family) {
  if (const auto found = families_.find(family); found != families_.end()) {
    names_.erase(found->second.name);
    families_.erase(found);
  }
  flushed_families_.erase(family);
}

absl::Status ManifestNumbers::ApplyIdentity(const VersionEdit& edit) {
  if (edit.comparator.has_value()) {
    if (common_.has_comparator && *edit.comparator != basics_.comparator) {
      return absl::DataLossError(absl::StrCat(
          "the comparator changes from ", Escape(basics_.comparator), " to ",
          Escape(*edit.comparator)));
    }
    basics_.comparator = *edit.comparator;
    common_.has_comparator = true;
  }
  if (edit.database_id.has_value()) {
    if (common_.has_database_id && *edit.database_id != basics_.database_id) {
      return absl::DataLossError("the database's id changes");
    }
    basics_.database_id = *edit.database_id;
    basics_.restored_from = edit.restored_from;
    common_.has_database_id = true;
  }
  return absl::OkStatus();
}

absl::Status ManifestNumbers::ApplyCounters(const VersionEdit& edit) {
  LISSOM_RETURN_IF_ERROR(Advance("the oldest WAL number", edit.min_log_number,
                                 &basics_.min_log_number));
  LISSOM_RETURN_IF_ERROR(Advance("the next file number", edit.next_file_number,
                                 &basics_.next_file_number));
  LISSOM_RETURN_IF_ERROR(Advance("the flushed sequence number",
                                 edit.flushed_sequence,
                                 &basics_.flushed_sequence));
  LISSOM_RETURN_IF_ERROR(Advance("the last sequence number", edit.last_sequence,
                                 &basics_.last_sequence));
  if (edit.reserved_sequence)
    basics_.reserved_sequence = edit.reserved_sequence;
  if (basics_.min_log_number > basics_.next_file_number ||
      basics_.flushed_sequence > basics_.last_sequence) {
    return absl::DataLossError(absl::StrCat(
        "the oldest WAL number is ", basics_.min_log_number,
        " and the next file number ", basics_.next_file_number,
        "; sequence number ", basics_.flushed_sequence, " was flushed and ",
        basics_.last_sequence, " is the last one assigned"));
  }
  return absl::OkStatus();
}

absl::Status ManifestNumbers::ApplyLogs(const VersionEdit& edit) {
  for (const VersionEdit::LogCreated& log : edit.logs_created) {
    if (log.number >= basics_.next_file_number ||
        !common_.logs.emplace(log.number, log).second) {
      return absl::DataLossError(absl::StrCat(
          "WAL file ", log.number, " was created twice, or never numbered"));
    }
  }
  for (const VersionEdit::LogClosed& log : edit.logs_closed) {
    const auto [entry, is_new] = common_.closed_logs.emplace(log.number, log);
    if (log.number >= basics_.next_file_number ||
        (!is_new && !(entry->second == log))) {
      return absl::DataLossError(
          absl::StrCat("WAL file ", log.number,
                       " was closed in two ways, or never numbered"));
    }
  }
  common_.logs.erase(common_.logs.begin(),
                     common_.logs.lower_bound(basics_.min_log_number));
  common_.closed_logs.erase(
      common_.closed_logs.begin(),
      common_.closed_logs.lower_bound(basics_.min_log_number));
  return absl::OkStatus();
}

absl::Status ManifestNumbers::ApplyFamilies(const VersionEdit& edit) {
  for (const VersionEdit::Family& family : edit.families) {
    LISSOM_RETURN_IF_ERROR(ApplyFamily(family));
  }
  for (const uint32_t id : edit.dropped_families) {
    if (WasDropped(id)) {
      return absl::DataLossError(
          absl::StrCat("column family ", id, " was dropped twice"));
    }
    Forget(id);
    // In the first edit, this is a family that was dropped before.
    basics_.last_family = std::max(basics_.last_family, id);
  }
  for (const VersionEdit::FlushedFamily& flushed : edit.flushed_families) {
    SequenceNumber& sequence = flushed_families_[flushed.id];
    if (!HasFamily(flushed.id) || flushed.sequence < sequence ||
        flushed.sequence > basics_.last_sequence) {
      return absl::DataLossError(
          absl::StrCat("column family ", flushed.id, " was flushed up to ",
                       flushed.sequence, " after ", sequence));
    }
    sequence = flushed.sequence;
  }
  return absl::OkStatus();
}

absl::Status ManifestNumbers::ApplyFamily(const VersionEdit::Family& family) {
  const auto found = families_.find(family.id);
  const bool is_new = found == families_.end();
  if (!is_new) names_.erase(found->second.name);
  if (WasDropped(family.id) || !names_.insert(family.name).second ||
      (!is_new && found->second.comparator != family.comparator)) {
    return absl::DataLossError(absl::StrCat("column family ", family.id, ", ",
                                            Escape(family.name),
                                            ", contradicts an earlier one"));
  }
  VersionEdit::Family& now = families_[family.id];
  VersionEdit::Family old = std::exchange(now, family);
  // A first merge and SetOptions each write only their own part.
  if (now.merge_operator.empty()) now.merge_operator.swap(old.merge_operator);
  if (!now.settings.has_value()) now.settings = std::move(old.settings);
  basics_.last_family = std::max(basics_.last_family, family.id);
  return absl::OkStatus();
}

absl::Status ManifestNumbers::CheckTable(const TableMetadata& table) const {
  if (!HasFamily(table.family)) {
    return absl::DataLossError(
        absl::StrCat("table ", table.number, " is in column family ",
                     table.family, ", which is unknown"));
  }
  if (table.number >= basics_.next_file_number ||
      table.largest_sequence > basics_.last_sequence) {
    return absl::DataLossError(
        absl::StrCat("table ", table.number, " has sequence numbers up to ",
                     table.largest_sequence, ", but files are numbered below ",
                     basics_.next_file_number,
                     " and sequence numbers go up to ", basics_.last_sequence));
  }
  if (table.largest_exclusive != (table.largest.trailer == kRangeEnd) ||
      (table.range_deletes == 0 && (table.largest.trailer == kRangeEnd ||
                                    table.smallest.trailer == kRangeEnd))) {
    return absl::DataLossError(
        absl::StrCat("table ", table.number, " with ", table.range_deletes,
                     " range deletes has key bounds that contradict this"));
  }
  if (table.global_sequence != 0 &&
      (table.global_sequence != table.largest_sequence ||
       table.smallest_sequence == 0)) {
    return absl::DataLossError(
        absl::StrCat("table ", table.number,
                     " was ingested at sequence number ", table.global_sequence,
                     " and has sequence numbers that contradict this"));
  }
  if (!table.blob_files.empty() &&
      table.blob_files.back().file.number >= basics_.next_file_number) {
    return absl::DataLossError(
        absl::StrCat("table ", table.number,
                     " refers to a blob file with an unused number"));
  }
  // Other kinds are reserved. Reads would return wrong results.
  const auto is_known = [](const InternalKey& end) {
    return end.trailer == kRangeEnd || IsStoredKind(TrailerKind(end.trailer));
  };
  if (!is_known(table.smallest) || !is_known(table.largest)) {
    return absl::UnimplementedError(absl::StrCat(
        "table ", table.number, " needs a newer lissom to be read"));
  }
  return absl::OkStatus();
}

ManifestState ManifestNumbers::ToState() const {
  ManifestState state;
  static_cast<ManifestBasics&>(state) = basics_;
  state.blob_deletions = blob_deletions_;
  for (const auto& [number, log] : common_.logs) state.logs.push_back(log);
  for (const auto& [number, log] : common_.closed_logs) {
    state.closed_logs.push_back(log);
  }
  for (const auto& [id, family] : families_) state.families.push_back(family);
  for (const auto& [id, sequence] : flushed_families_) {
    if (sequence <= basics_.flushed_sequence) continue;
    state.flushed_families.push_back({.id = id, .sequence = sequence});
  }
  return state;
}

SequenceNumber FlushedSequence(const ManifestState& state, uint32_t family) {
  const auto* const ahead = FindById(state.flushed_families, family);
  return ahead == nullptr ? state.flushed_sequence : ahead->sequence;
}

VersionEdit SnapshotOf(const ManifestState& state) {
  VersionEdit edit;
  edit.comparator = state.comparator;
  edit.database_id = state.database_id;
  edit.restored_from = state.restored_from;
  edit.min_log_number = state.min_log_number;
  edit.next_file_number = state.next_file_number;
  edit.flushed_sequence = state.flushed_sequence;
  edit.last_sequence = state.last_sequence;
  edit.reserved_sequence = state.reserved_sequence;
  edit.logs_created = state.logs;
  edit.logs_closed = state.closed_logs;
  edit.families = state.families;
  // So that the id of a family that was dropped is not used again.
  if (state.last_family != 0 &&
      (state.families.empty() ||
       state.families.back().id < state.last_family)) {
    edit.dropped_families = {state.last_family};
  }
  edit.flushed_families = state.flushed_families;
  edit.added = state.tables;
  edit.blob_deletions = state.blob_deletions;
  // The keys of other files, such as those of another family, must not spread.
  for (const VersionEdit::NewTable& added : state.tables) {
    for (const BlobUse& use : added.table.blob_files) {
      const auto found = state.blob_remains.find(use.file.number);
      if (found != state.blob_remains.end()) edit.blob_remains.insert(*found);
    }
  }
  // A checkpoint may end before a jump, and uses the later sequences again.
  ExpiredTimes times = {.oldest = state.expired_time};
  for (const ExpiryJump& jump : state.expiry_jumps) {
    times.Lower({.after = std::min(jump.after, state.last_sequence),
                 .time = jump.time});
  }
  edit.expired_time = times.oldest;
  edit.expiry_jumps = std::move(times.jumps);
  edit.needs = kCurrentFormat | state.features | edit.FeaturesOfFields();
  return edit;
}

absl::StatusOr<std::string> EncodeChecked(const VersionEdit& edit) {
  std::string bytes = edit.Encode();
  const absl::StatusOr<VersionEdit> read_back = VersionEdit::Decode(bytes);
  if (!read_back.ok()) {
    return absl::InternalError(
        absl::StrCat("a version edit could not be read again: ",
                     read_back.status().message()));
  }
  if (!(*read_back == edit)) {
    return absl::InternalError(
        "a version edit would not be read back as it was written");
  }
  return bytes;
}

// --- Writing ----------------------------------------------------------------

namespace {

// Replaces CURRENT. Requires: the bytes and the name of the manifest are
// durable. Sets *rename_tried before the step that may change CURRENT.
absl::Status SwitchCurrent(FileSystem& file_system,
                           const std::string& directory,
                           uint64_t manifest_number, bool* rename_tried) {
  const std::string line = FormatCurrent(manifest_number);
  const std::string temp = CurrentTempFileName(directory, manifest_number);
  absl::Status status = WriteWholeFile(file_system, temp, line, kCurrentIo);
  if (status.ok()) {
    *rename_tried = true;
    status =
        file_system.RenameFile(temp, CurrentFileName(directory), kCurrentIo);
  }
  if (!status.ok()) {
    // If this fails, the next open removes the temporary file.
    file_system.RemoveFile(temp, kCurrentIo).IgnoreError();
    return status;
  }
  return file_system.SyncDirectory(directory);
}

}  // namespace

ManifestWriter::ManifestWriter(std::unique_ptr<LogWriter> log)
    : log_(std::move(log)) {}

absl::StatusOr<std::unique_ptr<ManifestWriter>> ManifestWriter::Create(
    FileSystem& file_system, const std::string& directory, uint64_t number,
    const FileId& id) {
  LISSOM_ASSIGN_OR_RETURN(
      std::unique_ptr<LogWriter> log,
      LogWriter::Create(
          file_system, ManifestFileName(directory, number),
          {.kind = LogKind::kManifest, .number = number, .id = id}, 0));
  return std::unique_ptr<ManifestWriter>(new ManifestWriter(std::move(log)));
}

absl::StatusOr<std::unique_ptr<ManifestWriter>> ManifestWriter::Install(
    FileSystem& file_system, const std::string& directory, uint64_t number,
    const FileId& id, std::string_view first_edit, bool* switched) {
  bool ignored;
  if (switched == nullptr) switched = &ignored;
  *switched = false;
  const std::string path = ManifestFileName(directory, number);
  // A crash may have left a file under the name that is about to be used. The
  // number of that file was never durable, so nothing refers to it.
  LISSOM_RETURN_IF_ERROR(RemoveIfExists(
      file_system, CurrentTempFileName(directory, number), kCurrentIo));
  LISSOM_ASSIGN_OR_RETURN(std::unique_ptr<ManifestWriter> writer,
                          Create(file_system, directory, number, id));
  const auto install = [&]() -> absl::Status {
    LISSOM_RETURN_IF_ERROR(writer->Append(first_edit));
    // Sync the directory before CURRENT is renamed: after a power cut the
    // rename may be there without the name of the manifest.
    LISSOM_RETURN_IF_ERROR(file_system.SyncDirectory(directory));
    return SwitchCurrent(file_system, directory, number, switched);
  };
  absl::Status status = install();
  if (status.ok()) return writer;
  writer.reset();
  // A rename that failed may still have happened, or may become durable later.
  // So after an attempt CURRENT may name this file, and the file must stay.
  if (!*switched) file_system.RemoveFile(path, kManifestIo).IgnoreError();
  return status;
}

absl::Status ManifestWriter::Append(std::string_view edit) {
  SyncMark mark;  // Nothing is durable before the first sync.
  if (log_->synced_size() > 0) mark = {number(), log_->synced_size()};
  log_->Add({.ordinal = ++last_ordinal_, .payload = edit}, mark);
  LISSOM_RETURN_IF_ERROR(log_->Write());
  return log_->Sync();
}

// --- CURRENT ----------------------------------------------------------------

std::string FormatCurrent(uint64_t manifest_number) {
  // Use ManifestFileName, and remove the slash after the empty directory.
  const std::string name = ManifestFileName("", manifest_number).substr(1);
  return absl::StrCat(ToAbsl(kCurrentPrefix), name, " ",
                      absl::Hex(Hash64(name), absl::kZeroPad16), "\n");
}

absl::StatusOr<uint64_t> ParseCurrent(const std::string& path,
                                      std::string_view body) {
  if (body == kUnfinishedCheckpoint) {
    return MissingFileError(
        path,
        "this is an unfinished checkpoint, or one that is still being created");
  }
  // Take only the number from the file. The whole file must then be equal to
  // what lissom writes for that number. So CURRENT cannot name any other path.
  uint64_t number = 0;
  if (body.starts_with(kCurrentPrefix)) {
    std::string_view name = body.substr(kCurrentPrefix.size());
    name = name.substr(0, name.find(' '));
    const std::optional<ParsedFileName> parsed = ParseFileName(name);
    if (!parsed.has_value() || parsed->type != FileType::kManifest ||
        !IsFileNumber(parsed->number)) {
      return CorruptionError(path, kCurrentPrefix.size(),
                             "does not name a manifest");
    }
    number = parsed->number;
  }
  const std::string expected = FormatCurrent(number);
  if (body == expected && number != 0) return number;
  const auto [wrong, _] =
      std::mismatch(body.begin(), body.end(), expected.begin(), expected.end());
  return CorruptionError(path, static_cast<uint64_t>(wrong - body.begin()),
                         "has content that lissom does not write");
}

// --- Reading ----------------------------------------------------------------

namespace {

absl::Status CheckIsFile(FileSystem& file_system, const std::string& path,
                         absl::string_view what) {
  LISSOM_ASSIGN_OR_RETURN(const FileInfo info, file_system.GetFileInfo(path));
  switch (info.type) {
    case FileInfo::Type::kFile:
      return absl::OkStatus();
    case FileInfo::Type::kAbsent:
      return MissingFileError(path, ToStd(what));
    default:  // Opening a pipe could block forever.
      return CorruptionError(path, 0, "is not a file");
  }
}

// Returns the contents of CURRENT, at most kMaxCurrentBytes.
absl::StatusOr<std::string> ReadCurrentFile(FileSystem& file_system,
                                            const std::string& directory) {
  const std::string path = CurrentFileName(directory);
  LISSOM_RETURN_IF_ERROR(
      CheckIsFile(file_system, path,
                  "is missing, so the contents of the database are unknown"));
  LISSOM_ASSIGN_OR_RETURN(std::unique_ptr<RandomAccessFile> file,
                          file_system.OpenForRead(path, kCurrentIo));
  std::array<char, kMaxCurrentBytes> scratch;
  LISSOM_ASSIGN_OR_RETURN(
      const std::string_view body,
      file->Read(0, scratch.size(), scratch.data(), kCurrentIo));
  return std::string(body);
}

// The same, but kUnfinishedCheckpoint if the directory is marked as one.
absl::StatusOr<std::string> CurrentBytes(FileSystem& file_system,
                                         const std::string& directory) {
  absl::StatusOr<std::string> body = ReadCurrentFile(file_system, directory);
  const bool is_invalid = body.ok()
                              ? !ParseCurrent(directory, *body).ok() &&
                                    !body->starts_with(kOthersCurrentPrefix)
                              : IsMissingFile(body.status());
  if (!is_invalid) return body;
  LISSOM_ASSIGN_OR_RETURN(
      const FileInfo mark,
      file_system.GetFileInfo(UnfinishedFileName(directory)));
  if (mark.type == FileInfo::Type::kAbsent) return body;
  return std::string(kUnfinishedCheckpoint);
}

// Includes the tables of dropped families, which FoldedState leaves out.
using TablesByNumber = std::map<uint64_t, VersionEdit::NewTable>;

// Applies one edit of a manifest. There may be many of them. So the cost of an
// edit must not grow with the tables and families that it does not change.
absl::Status FoldEdit(const VersionEdit& edit, ManifestNumbers& numbers,
                      TablesByNumber& tables) {
  LISSOM_RETURN_IF_ERROR(numbers.Apply(edit));
  for (const VersionEdit::RemovedTable& removed : edit.removed) {
    const auto found = tables.find(removed.number);
    if (found == tables.end() || found->second.level != removed.level ||
        found->second.table.family != removed.family ||
        numbers.WasDropped(removed.family)) {
      return absl::DataLossError(absl::StrCat(
          "table ", removed.number, " cannot be removed from level ",
          removed.level, ": it is not in that level"));
    }
    tables.erase(found);
  }
  for (const VersionEdit::NewTable& added : edit.added) {
    if (!tables.emplace(added.table.number, added).second) {
      return absl::DataLossError(
          absl::StrCat("table ", added.table.number, " is added twice"));
    }
  }
  return absl::OkStatus();
}

ManifestState FoldedState(const ManifestNumbers& numbers,
                          const TablesByNumber& tables) {
  ManifestState state = numbers.ToState();
  state.blob_remains = numbers.blob_remains();
  state.tables.reserve(tables.size());
  for (const auto& [number, added] : tables) {
    if (!numbers.WasDropped(added.table.family)) state.tables.push_back(added);
  }
  std::ranges::sort(state.tables, {}, [](const VersionEdit::NewTable& added) {
    return std::pair(added.level, added.table.number);
  });
  return state;
}

// Returns `status` with `path` and `offset`, the place of an edit, in its
// message and its detail.
absl::Status Locate(const absl::Status& status, const std::string& path,
                    uint64_t offset) {
  return WithDetail(
      absl::Status(status.code(), absl::StrCat(path, ": ", status.message(),
                                               " at offset ", offset)),
      {.kind = absl::IsDataLoss(status) ? ErrorKind::kCorruption
                                        : ErrorKind::kOther,
       .file = path,
       .offset = offset});
}

// Checks what follows the last valid edit, at reader.end(). OK: it can be the
// rest of an edit that never took effect. kDataLoss: it is a damaged edit.
absl::Status CheckEnd(LogReader& reader, const std::string& path) {
  const uint64_t end = reader.end().offset;
  std::optional<SyncMark> mark = reader.mark();
  bool any_record = false;
  if (reader.end().kind != LogReader::End::Kind::kClean) {
    uint64_t largest_ordinal = 0;
    LISSOM_ASSIGN_OR_RETURN(const std::optional<SyncMark> beyond,
                            reader.ScanForMark(&largest_ordinal, &any_record));
    mark = std::max(mark, beyond);
  }
  // Each edit is synced before the next one is written. So if anything valid
  // follows the invalid bytes, these bytes were durable once.
  if (any_record || (mark.has_value() && mark->offset > end)) {
    return CorruptionError(path, end,
                           "an edit is corrupt, and there are later ones");
  }
  return absl::OkStatus();
}

}  // namespace

absl::StatusOr<uint64_t> ReadCurrent(FileSystem& file_system,
                                     const std::string& directory) {
  LISSOM_ASSIGN_OR_RETURN(const std::string body,
                          CurrentBytes(file_system, directory));
  return ParseCurrent(CurrentFileName(directory), body);
}

absl::StatusOr<ManifestState> ReadManifest(FileSystem& file_system,
                                           const std::string& directory) {
  LISSOM_ASSIGN_OR_RETURN(const uint64_t number,
                          ReadCurrent(file_system, directory));
  const std::string path = ManifestFileName(directory, number);
  LISSOM_RETURN_IF_ERROR(
      CheckIsFile(file_system, path, "is missing, but CURRENT names it"));
  // A writer may be running. What it creates or removes only after an edit must
  // therefore be listed before the edits are read.
  LISSOM_ASSIGN_OR_RETURN(const std::vector<std::string> names,
                          file_system.ListDirectory(directory));
  LISSOM_ASSIGN_OR_RETURN(
      const std::unique_ptr<LogReader> reader,
      LogReader::Open(file_system, path, LogKind::kManifest, number));

  ManifestNumbers numbers;
  TablesByNumber tables;
  LogRecord record;
  uint64_t ordinal = 0;
  uint64_t first_empty_log = 0;
  std::vector<SequenceNumber> family_sequences;
  while (true) {
    const uint64_t offset = reader->offset();
    LISSOM_ASSIGN_OR_RETURN(const bool more, reader->Next(&record));
    if (!more) break;
    if (record.ordinal != ++ordinal) {
      return CorruptionError(
          path, offset,
          absl::StrCat("edit ", record.ordinal, " was found where edit ",
                       ordinal, " was expected"));
    }
    const absl::StatusOr<VersionEdit> edit =
        VersionEdit::Decode(record.payload);
    if (!edit.ok()) return Locate(edit.status(), path, offset);
    const uint32_t last_family = numbers.basics().last_family;
    const absl::Status applied = FoldEdit(*edit, numbers, tables);
    if (!applied.ok()) return Locate(applied, path, offset);
    if (!numbers.complete() || numbers.basics().next_file_number <= number) {
      return CorruptionError(path, offset, "the first edit is incomplete");
    }
    first_empty_log = edit->first_empty_log;
    if (ordinal > 1 && (numbers.basics().last_family != last_family ||
                        !edit->dropped_families.empty())) {
      family_sequences.push_back(numbers.basics().last_sequence);
    }
  }
  LISSOM_RETURN_IF_ERROR(CheckEnd(*reader, path));
  if (ordinal == 0) {
    return CorruptionError(path, reader->end().offset, "has no first edit");
  }
  if (ordinal < SyncedEditIn(names, number)) {
    return CorruptionError(path, reader->end().offset,
                           "an edit that was synced is corrupt or missing");
  }
  ManifestState state = FoldedState(numbers, tables);
  state.manifest_number = number;
  state.manifest_id = reader->header().id;
  state.manifest_bytes = reader->end().offset;
  state.manifest_edits = ordinal;
  state.is_torn = reader->end().kind != LogReader::End::Kind::kClean;
  state.first_empty_log = first_empty_log;
  state.family_sequences = std::move(family_sequences);
  std::erase_if(state.logs, [&](const VersionEdit::LogCreated& log) {
    if (!state.may_be_copy() || log.number < first_empty_log) return false;
    const std::string wal = WalFileName(directory, log.number);
    const absl::StatusOr<FileInfo> info = file_system.GetFileInfo(wal);
    return info.ok() && info->type == FileInfo::Type::kAbsent &&
           std::ranges::count(names, wal.substr(wal.rfind('/') + 1)) == 0;
  });
  return state;
}

absl::Status MarkUnfinishedCheckpoint(FileSystem& file_system,
                                      const std::string& directory) {
  // Only its name matters, so the file itself needs no sync.
  const auto mark =
      file_system.Create(UnfinishedFileName(directory), kCurrentIo);
  if (!absl::IsAlreadyExists(mark.status())) {
    LISSOM_RETURN_IF_ERROR(mark.status());
    LISSOM_RETURN_IF_ERROR((*mark)->Close());
  }
  LISSOM_RETURN_IF_ERROR(
      RemoveIfExists(file_system, CurrentFileName(directory), kCurrentIo));
  return file_system.SyncDirectory(directory);
}

bool IsUnfinishedCheckpoint(FileSystem& file_system,
                            const std::string& directory) {
  const absl::StatusOr<std::string> body = CurrentBytes(file_system, directory);
  return body.ok() && *body == kUnfinishedCheckpoint;
}

absl::StatusOr<bool> CurrentIsOurs(FileSystem& file_system,
                                   const std::string& directory) {
  LISSOM_ASSIGN_OR_RETURN(const std::string body,
                          CurrentBytes(file_system, directory));
  return body.starts_with(kCurrentPrefix);
}

absl::Status RefuseOtherEngines(FileSystem& file_system,
                                const std::string& directory) {
  const absl::StatusOr<std::string> body = CurrentBytes(file_system, directory);
  if (absl::IsDataLoss(body.status())) return absl::OkStatus();
  LISSOM_RETURN_IF_ERROR(body.status());
  if (!body->starts_with(kOthersCurrentPrefix)) return absl::OkStatus();
  return PathError(
      ErrorKind::kForeignFiles, directory,
      "is not a lissom database (CURRENT was not written by lissom); "
      "'lissom import' copies a RocksDB or LevelDB database");
}

}  // namespace lissom

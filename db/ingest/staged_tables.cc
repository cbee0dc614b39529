#include "db/ingest/staged_tables.h"

#include <algorithm>
#include <atomic>
#include <cerrno>
#include <optional>
#include <set>
#include <utility>

#include "db/backup/checked_copy.h"
#include "db/compaction/part_runner.h"
#include "db/data_files/ingest_mark.h"
#include "db/data_files/table_check.h"
#include "db/filename.h"
#include "db/ingest/external_file.h"
#include "db/ingest/write_meter.h"
#include "db/jobs/file_cleaner.h"
#include "db/open/paths.h"
#include "db/output/covers.h"
#include "lissom/sst_file.h"
#include "util/error.h"
#include "util/excess.h"
#include "util/guarded.h"
#include "util/quiet_log.h"
#include "util/status_macros.h"

namespace lissom {
namespace {

// The user knows the source, not the name that it has got in the database.
absl::Status NamingSource(const absl::Status& status, const std::string& staged,
                          const std::string& source) {
  std::optional<ErrorDetail> detail = DetailOf(status);
  if (!detail.has_value() || detail->file != staged) return status;
  std::string message(status.message());
  if (const size_t at = message.find(staged); at != std::string::npos) {
    message.replace(at, staged.size(), source);
  }
  detail->file = source;
  return WithDetail(absl::Status(status.code(), message), *detail);
}

// Finds the range deletes of the table that hide whole tables of the family.
// The covers get their sequences together with the table.
absl::Status AddCovers(const Keyspace& keyspace, TableMetadata* table) {
  if (table->range_deletes == 0) return absl::OkStatus();
  TableMetadata newest = *table;
  AssignSequence(kMaxSequence - 1, &newest);
  LISSOM_ASSIGN_OR_RETURN(const std::unique_ptr<TableReader> reader,
                          OpenTableReader(keyspace.source(), newest,
                                          std::make_shared<BlockCache>(0),
                                          /*cache_key=*/0, kCheckpointIo));
  LISSOM_ASSIGN_OR_RETURN(
      const Ref<const RangeDeleteBlock> ranges,
      reader->range_deletes().FetchAll({.fill_cache = false}));
  if (!ranges->set.empty()) {
    table->covers = FindCovers(*keyspace.version(), ranges->set);
  }
  return absl::OkStatus();
}

}  // namespace

StagedTables::StagedTables(const DbDeps& deps, std::span<IngestPart> parts,
                           bool move)
    : deps_(deps),
      file_system_(*deps_.source.file_system),
      parts_(parts),
      move_(move) {}

StagedTables::~StagedTables() {
  for (File& file : files_) RemoveTables(file);
}

void StagedTables::RemoveTables(File& file) {
  for (const uint64_t number : file.numbers) {
    deps_.cleaner.remover().RemoveUnneeded(TableFileName, number);
  }
  file.numbers.clear();
  const uint64_t unused = std::exchange(file.next_number, 0);
  if (unused == 0) return;
  UnmarkRemovedTables(file_system_, deps_.source.directory, {&unused, 1});
}

bool StagedTables::has_split() const {
  return std::any_of(files_.begin(), files_.end(), [](const File& file) {
    return file.whole.has_value() && !file.expiry.changes_puts();
  });
}

void StagedTables::BeginAgainWithoutSplits() {
  for (File& file : files_) RemoveTables(file);
  files_.clear();
  for (IngestPart& part : parts_) {
    part.files.clear();
    part.tables.clear();
    part.file_of_table.clear();
  }
  may_split_ = false;
}

absl::StatusOr<uint64_t> StagedTables::Inspect() {
  max_table_bytes_ = BudgetOf(deps_.space.MeasureFree()).max_table_bytes;
  uint64_t bytes = 0;
  for (IngestPart& part : parts_) {
    for (const std::string& path : part.paths) {
      if (deps_.families.closed()) return ClosedError();
      LISSOM_ASSIGN_OR_RETURN(const Source source, InspectFile(path, part));
      bytes += source.put_bytes;
      part.has_puts |= source.put_bytes > 0;
      if (source.has_write_times) ++part.files_with_write_times;
    }
  }
  return bytes;
}

absl::StatusOr<StagedTables::Source> StagedTables::InspectFile(
    const std::string& path, const IngestPart& part) const {
  const KeyOrder& order = part.family->keyspace().order();
  LISSOM_RETURN_IF_ERROR(CheckPath(path));
  const absl::StatusOr<TableIdentity> found =
      ReadTableIdentity(file_system_, path);
  if (!found.ok() || !found->properties.external ||
      found->properties.comparator != order.comparator().Name()) {
    // The whole check fails just as early, and says what is wrong.
    LISSOM_RETURN_IF_ERROR(CheckExternalFile(file_system_, path, order, [] {
                             return absl::OkStatus();
                           }).status());
    LISSOM_RETURN_IF_ERROR(found.status());
  }
  // Moving a table that this database has ingested would remove its file.
  const std::optional<ParsedFileName> name =
      ParseFileName(path.substr(path.rfind('/') + 1));
  if (move_ && name.has_value() && name->type == FileType::kTable) {
    const absl::StatusOr<TableIdentity> own = ReadTableIdentity(
        file_system_, TableFileName(deps_.source.directory, name->number));
    if (!own.ok() && !IsDataLoss(own.status())) return own.status();
    LISSOM_ASSIGN_OR_RETURN(const bool is_own, own.ok() && own->id == found->id
                                                   ? OwnsTable(name->number)
                                                   : false);
    if (is_own) {
      return PathError(ErrorKind::kOwnTable, path,
                       "is a table of this database, and cannot be moved");
    }
  }
  const TableProperties& properties = found->properties;
  if (properties.entries <= properties.tombstones) return Source();
  return Source{
      .put_bytes = found->size,
      .has_write_times = part.uses_write_times && properties.has_write_times};
}

// An open may have failed to add the mark, and an obsolete table has only that.
absl::StatusOr<bool> StagedTables::OwnsTable(uint64_t number) const {
  LISSOM_ASSIGN_OR_RETURN(const FileInfo mark,
                          file_system_.GetFileInfo(IngestMarkFileName(
                              deps_.source.directory, number)));
  return mark.type != FileInfo::Type::kAbsent ||
         std::ranges::any_of(deps_.versions.PinState().state.tables,
                             [number](const VersionEdit::NewTable& live) {
                               return live.table.number == number;
                             });
}

absl::Status StagedTables::Stage(
    absl::FunctionRef<void(uint64_t bytes)> on_written) {
  copies_ = std::make_shared<WriteMeter>(deps_.source.file_system, on_written);
  for (IngestPart& part : parts_) {
    const size_t first = part.replace.empty() ? 0 : 1;
    for (size_t i = 0; i < first + part.paths.size(); ++i) {
      files_.push_back(
          {.part = &part,
           .source = i < first ? nullptr : &part.paths[i - first]});
      LISSOM_ASSIGN_OR_RETURN(files_.back().next_number, NewNumber());
    }
  }
  LISSOM_RETURN_IF_ERROR(file_system_.SyncDirectory(deps_.source.directory));
  std::atomic<size_t> next{0};  // Relaxed: RunParts orders the results.
  const auto work = [&](size_t, const std::atomic<bool>& stop) -> absl::Status {
    const auto may_go_on = [&] {
      return stop.load(std::memory_order_relaxed) || deps_.families.closed()
                 ? ClosedError()
                 : absl::OkStatus();
    };
    while (true) {
      const size_t i = next.fetch_add(1, std::memory_order_relaxed);
      if (i >= files_.size()) return absl::OkStatus();
      LISSOM_RETURN_IF_ERROR(may_go_on());
      LISSOM_RETURN_IF_ERROR(StageFile(files_[i], may_go_on));
    }
  };
  const auto threads = static_cast<size_t>(deps_.options.max_background_jobs);
  LISSOM_RETURN_IF_ERROR(RunParts(deps_.options.executor.get(),
                                  std::min(threads, files_.size()), work));
  for (File& file : files_) {
    IngestPart& part = *file.part;
    part.files.push_back(file.whole.value_or(file.tables.front()));
    for (TableMetadata& table : file.tables) {
      part.tables.push_back(std::move(table));
      part.file_of_table.push_back(part.files.size() - 1);
    }
  }
  return file_system_.SyncDirectory(deps_.source.directory);
}

absl::Status StagedTables::StageFile(File& file, MayGoOn may_go_on) {
  const absl::Status made = MakeTables(file, may_go_on);
  // That file is not ours.
  if (absl::IsAlreadyExists(made) && !file.numbers.empty()) {
    const uint64_t number = file.numbers.back();
    file.numbers.pop_back();
    LISSOM_RETURN_IF_ERROR(file_system_.RemoveFile(
        IngestMarkFileName(deps_.source.directory, number), {}));
  }
  LISSOM_RETURN_IF_ERROR(made);
  const Keyspace& keyspace = file.part->family->keyspace();
  for (const uint64_t number : file.numbers) {
    const std::string path = TableFileName(deps_.source.directory, number);
    absl::StatusOr<TableMetadata> checked =
        CheckExternalFile(file_system_, path, keyspace.order(), may_go_on,
                          /*has_expiry=*/file.whole.has_value());
    if (!checked.ok()) {
      return NamingSource(checked.status(), path,
                          file.source == nullptr ? path : *file.source);
    }
    TableMetadata& table = file.tables.emplace_back(*std::move(checked));
    table.number = number;
    table.family = keyspace.family();
    table.creation_time = static_cast<uint64_t>(
        std::max<int64_t>(absl::ToUnixSeconds(deps_.options.clock->Now()), 0));
    LISSOM_RETURN_IF_ERROR(AddCovers(keyspace, &table));
  }
  return absl::OkStatus();
}

absl::Status StagedTables::MakeTables(File& file, MayGoOn may_go_on) {
  if (file.source == nullptr) {
    LISSOM_ASSIGN_OR_RETURN(const std::string to, NextPath(file));
    return WriteReplace(*file.part, to);
  }
  const IngestPart& part = *file.part;
  if (part.expiry != 0 || part.files_with_write_times != 0) {
    LISSOM_ASSIGN_OR_RETURN(const Source source,
                            InspectFile(*file.source, part));
    file.expiry.time = part.expiry;
    if (source.has_write_times) {
      file.expiry.after_write_time =
          part.family->keyspace().options().expire_after;
    }
    if (source.put_bytes != 0 && file.expiry.changes_puts()) {
      return Rewrite(file, source.put_bytes, may_go_on);
    }
  }
  if (move_) {
    LISSOM_ASSIGN_OR_RETURN(const std::string to, NextPath(file));
    LISSOM_ASSIGN_OR_RETURN(const bool linked, Link(*file.source, to));
    if (linked) return absl::OkStatus();
    file.next_number = file.numbers.back();
    file.numbers.clear();
  }
  LISSOM_ASSIGN_OR_RETURN(const FileInfo info,
                          file_system_.GetFileInfo(*file.source));
  if (may_split_ && IsHuge(info.size)) {
    LISSOM_ASSIGN_OR_RETURN(const Source source,
                            InspectFile(*file.source, part));
    if (source.put_bytes != 0) {
      absl::Status status = Rewrite(file, source.put_bytes, may_go_on);
      if (!absl::IsResourceExhausted(status)) return status;
      RemoveTables(file);  // The family may compress less than its writer.
    }
  }
  LISSOM_ASSIGN_OR_RETURN(const std::string to, NextPath(file));
  return Copy(*file.source, to, may_go_on);
}

absl::StatusOr<uint64_t> StagedTables::NewNumber() {
  return NewMarkedNumber(file_system_, deps_.source.directory,
                         [this] { return deps_.versions.NewFileNumber(); });
}

absl::StatusOr<std::string> StagedTables::NextPath(File& file) {
  if (file.next_number == 0) {
    LISSOM_ASSIGN_OR_RETURN(file.next_number, NewNumber());
    LISSOM_RETURN_IF_ERROR(file_system_.SyncDirectory(deps_.source.directory));
  }
  std::string path = TableFileName(deps_.source.directory, file.next_number);
  file.numbers.push_back(file.next_number);
  file.next_number = 0;
  return path;
}

// It is more than a tenth of the available space, as in SplitHugeTable.
bool StagedTables::IsHuge(uint64_t bytes) const {
  return bytes / 64 * 10 > max_table_bytes_;
}

absl::Status StagedTables::WriteReplace(const IngestPart& part,
                                        const std::string& to) {
  Options options;
  options.file_system = deps_.source.file_system;
  options.comparator = part.family->keyspace().options().comparator;
  LISSOM_ASSIGN_OR_RETURN(const std::unique_ptr<SstFileWriter> writer,
                          CreateExternalFile(options, to, /*expiry=*/{}));
  for (const KeyRange& range : part.replace) {
    LISSOM_RETURN_IF_ERROR(writer->DeleteRange(range.begin, range.end));
  }
  return writer->Finish();
}

absl::Status StagedTables::Rewrite(File& file, uint64_t bytes,
                                   MayGoOn may_go_on) {
  LISSOM_RETURN_IF_ERROR(CheckFits(*file.source, bytes));
  const ColumnFamilyOptions its = file.part->family->keyspace().CopyOfOptions();
  Options options;
  options.file_system = copies_;
  options.clock = deps_.options.clock;
  options.comparator = its.comparator;
  options.block_size = its.block_size;
  options.compression = its.compression;
  options.filter_policy = its.filter_policy;
  options.prefix_extractor = its.prefix_extractor;
  const auto next_path = [&] { return NextPath(file); };
  // With this size, a file that fills the disk does not fill level 0.
  const uint64_t piece_bytes =
      may_split_ && IsHuge(bytes) ? 2 * max_table_bytes_ : UINT64_MAX;
  LISSOM_ASSIGN_OR_RETURN(
      file.whole,
      RewriteExternalFile(*file.source, {.options = options,
                                         .expiry = file.expiry,
                                         .piece_bytes = piece_bytes,
                                         .max_bytes = file.expiry.changes_puts()
                                                          ? UINT64_MAX
                                                          : bytes + bytes / 8,
                                         .next_path = next_path,
                                         .may_go_on = may_go_on}));
  return absl::OkStatus();
}

// A copy that cannot fit must not take the space that writes need meanwhile.
absl::Status StagedTables::CheckFits(const std::string& from,
                                     uint64_t size) const {
  // A compaction may have used free bytes in place of its part of the reserve.
  const SpaceSizes disk = deps_.space.MeasureFree();
  const bool fits = Excess(size, disk.free) <=
                    Excess(disk.reserved, BudgetOf(disk).borrowers_leave);
  return fits ? absl::OkStatus() : ErrnoError(ENOSPC, "copy", from);
}

absl::StatusOr<bool> StagedTables::Link(const std::string& from,
                                        const std::string& to) {
  const absl::Status linked = file_system_.LinkFile(from, to, kCheckpointIo);
  if (IsLinkImpossible(linked)) return false;
  LISSOM_RETURN_IF_ERROR(linked);
  // SstFileWriter has synced its file, but this may be a copy of that.
  absl::Status synced = file_system_.SyncFile(to, kCheckpointIo);
  if (synced.ok()) return true;
  if (!absl::IsUnimplemented(synced)) return synced;
  LISSOM_RETURN_IF_ERROR(file_system_.RemoveFile(to, kCheckpointIo));
  return false;
}

absl::Status StagedTables::Copy(const std::string& from, const std::string& to,
                                MayGoOn may_go_on) {
  LISSOM_ASSIGN_OR_RETURN(const std::unique_ptr<RandomAccessFile> file,
                          file_system_.OpenForRead(from, kCheckpointIo));
  LISSOM_ASSIGN_OR_RETURN(const uint64_t size, file->Size());
  LISSOM_RETURN_IF_ERROR(CheckFits(from, size));
  return CopyUnchecked(*file, from, size, *copies_, to, may_go_on);
}

void StagedTables::RemoveSources() const {
  if (!move_) return;
  const auto report = [this](const absl::Status& status) {
    // A file that was named twice is gone already.
    if (status.ok() || IsMissingFile(status)) return;
    LogQuietly(*deps_.options.info_log, LogLevel::kWarning,
               "an ingested file may still have its old name: ", status);
  };
  std::set<std::string> directories;
  for (const IngestPart& part : parts_) {
    for (const std::string& path : part.paths) {
      Quietly([&] {
        // By its priority, a FileHold tells it from a table of the database.
        report(file_system_.RemoveFile(
            path, {.kind = IoContext::Kind::kTable,
                   .priority = IoContext::Priority::kForeground}));
        directories.insert(ParentOf(path));
      });
    }
  }
  // An old name that came back after a power cut would lead to the database's
  // table, and the user might write to it.
  for (const std::string& directory : directories) {
    Quietly([&] { report(file_system_.SyncDirectory(directory)); });
  }
}

}  // namespace lissom

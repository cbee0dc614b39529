#include "db/repair/log_salvage.h"

#include <algorithm>
#include <memory>
#include <string>

#include "absl/strings/str_cat.h"
#include "db/batch/batch_format.h"
#include "db/filename.h"
#include "db/output/flush_job.h"
#include "util/error.h"
#include "util/status_macros.h"

namespace lissom {

absl::Status LogSalvage::Survey() {
  LISSOM_RETURN_IF_ERROR(ReadHeaders());
  const std::optional<SequenceNumber> first_base =
      std::exchange(begin_, std::nullopt);
  LISSOM_RETURN_IF_ERROR(
      ForEachRecord([this](const LogRecord& record) { return Note(record); }));
  if (!begin_.has_value()) begin_ = first_base;
  // The newest log may have no record that would show a gap before it.
  if (visited_.has_value() && *visited_ < last_ &&
      !IsAbandoned(*visited_ + 1, last_)) {
    loss_.Update(absl::DataLossError(absl::StrCat(
        job_.directory(), ": no WAL file contains the sequence numbers ",
        *visited_ + 1, " to ", last_)));
  }
  last_ = std::max(last_, visited_.value_or(0));
  return absl::OkStatus();
}

// Records need the id and the base sequence in the header. One flipped bit is
// found by trying all. After worse corruption the manifest has the id, and the
// records get the lowest possible sequences, so that none is applied twice.
absl::StatusOr<std::unique_ptr<LogReader>> LogSalvage::OpenLog(
    uint64_t number) {
  const std::string path = WalFileName(job_.directory(), number);
  const auto open = [&](std::string_view header) {
    return LogReader::Open(job_.files(), path, LogKind::kWal, number, header);
  };
  const auto listed =
      std::ranges::find(known_.logs, number, &VersionEdit::LogCreated::number);
  const bool is_listed = listed != known_.logs.end();
  absl::StatusOr<std::unique_ptr<LogReader>> reader = open({});
  if (reader.ok() && is_listed && (*reader)->header().id != listed->id)
    return CorruptionError(path, 0, "another WAL file has replaced this one");
  if (!absl::IsDataLoss(reader.status())) return reader;
  loss_.Update(reader.status());
  LISSOM_ASSIGN_OR_RETURN(const auto file, job_.files().OpenForRead(path, {}));
  char scratch[kLogHeaderBytes + 8];  // No log with a record is shorter.
  LISSOM_ASSIGN_OR_RETURN(const std::string_view start,
                          file->Read(0, sizeof scratch, scratch, {}));
  if (start.size() < sizeof scratch) return reader;
  for (size_t bit = 0; bit < 8 * start.size(); ++bit) {
    std::string bytes(start);
    bytes[bit / 8] = static_cast<char>(start[bit / 8] ^ (1 << bit % 8));
    if (DecodeLogHeader(bytes, path, LogKind::kWal, number).ok())
      return open(bytes);
  }
  if (!is_listed) return reader;
  LogHeader header = {.number = number, .id = listed->id};
  LISSOM_ASSIGN_OR_RETURN(const auto probe,
                          open(EncodeLogHeader(header).bytes));
  LogRecord first;
  LISSOM_ASSIGN_OR_RETURN(bool found, probe->Next(&first));
  if (!found) {
    LISSOM_ASSIGN_OR_RETURN(found, probe->SkipDamage());
    if (!found) return reader;
    LISSOM_RETURN_IF_ERROR(probe->Next(&first).status());
  }
  // The result may wrap around, as the ordinals of the records do.
  header.base_sequence =
      std::max(visited_.value_or(0) + first.skipped, known_.flushed_sequence) +
      1 - first.ordinal;
  return open(EncodeLogHeader(header).bytes);
}

// Forgets the logs that cannot be read.
absl::Status LogSalvage::ReadHeaders() {
  for (const uint64_t number : std::exchange(numbers_, {})) {
    const absl::StatusOr<std::unique_ptr<LogReader>> reader = OpenLog(number);
    if (absl::IsDataLoss(reader.status())) {
      loss_.Update(reader.status());
      continue;
    }
    LISSOM_RETURN_IF_ERROR(reader.status());
    numbers_.push_back(number);
    const LogHeader& header = (*reader)->header();
    const SequenceNumber base = header.base_sequence;
    if (base > kMaxSequence) continue;
    if (!begin_.has_value()) begin_ = base;
    last_ = std::max(last_, base);
    if (header.abandoned == 0) continue;
    abandoned_.emplace_back(base - std::min(header.abandoned, base), base);
  }
  return absl::OkStatus();
}

bool LogSalvage::IsAbandoned(SequenceNumber first, SequenceNumber last) const {
  // The ranges ascend, like the logs.
  const auto range = std::partition_point(
      abandoned_.begin(), abandoned_.end(),
      [last](const auto& sequences) { return sequences.second < last; });
  return range != abandoned_.end() && range->first < first;
}

absl::Status LogSalvage::ForEachRecord(Visit visit) {
  visited_.reset();
  for (const uint64_t number : numbers_) {
    LISSOM_ASSIGN_OR_RETURN(const std::unique_ptr<LogReader> reader,
                            OpenLog(number));
    const absl::Status status = VisitLog(*reader, visit);
    if (!absl::IsDataLoss(status)) LISSOM_RETURN_IF_ERROR(status);
    loss_.Update(status);
  }
  return absl::OkStatus();
}

absl::Status LogSalvage::VisitLog(LogReader& reader, Visit visit) {
  const std::string& path = reader.path();
  LogRecord record;
  while (true) {
    const uint64_t offset = reader.offset();
    LISSOM_ASSIGN_OR_RETURN(bool more, reader.Next(&record));
    if (!more) {
      const bool is_bad = reader.end().kind == LogReader::End::Kind::kBad;
      LISSOM_ASSIGN_OR_RETURN(more, reader.SkipDamage());
      if (more || is_bad) {
        loss_.Update(CorruptionError(path, offset, "a record is corrupt"));
      }
      if (more) continue;
      return absl::OkStatus();
    }
    const absl::Status valid = ValidateBatch(record.payload);
    if (absl::IsUnimplemented(valid)) LISSOM_RETURN_IF_ERROR(valid);
    if (!valid.ok() || record.skipped >= record.ordinal ||
        record.ordinal > kMaxSequence - CountInBatch(record.payload)) {
      loss_.Update(CorruptionError(path, offset, "a record is malformed"));
      continue;
    }
    if (IsAbandoned(record.ordinal, record.ordinal) ||
        record.ordinal <= visited_.value_or(0)) {
      continue;
    }
    const SequenceNumber before = record.ordinal - record.skipped - 1;
    if (visited_.has_value() && *visited_ < before &&
        !IsAbandoned(*visited_ + 1, before)) {
      loss_.Update(
          CorruptionError(path, offset, "earlier records are missing"));
    }
    LISSOM_RETURN_IF_ERROR(visit(record));
    visited_ = record.ordinal + CountInBatch(record.payload) - 1;
  }
}

absl::Status LogSalvage::Note(const LogRecord& record) {
  if (!begin_.has_value()) begin_ = record.ordinal - record.skipped - 1;
  if (record.skipped != 0) last_unlogged_ = last_skipped_ = record.ordinal - 1;
  SequenceNumber sequence = record.ordinal;
  return ForEachEntry(record.payload, [&](const BatchEntry& change) {
    if (change.kind == EntryKind::kIngestMarker) {
      ingestions_.insert(sequence);
      last_unlogged_ = sequence;
    }
    families_.insert(change.family);
    ++sequence;
    return absl::OkStatus();
  });
}

absl::Status LogSalvage::WriteTables(std::vector<SavedTable>& tables) {
  // Keeps the range deletes of a memtable within what a flush can write.
  constexpr size_t kMaxBytes = size_t{1} << 30;
  const size_t max_bytes =
      std::min(*job_.options().write_buffer_size, kMaxBytes);
  ReplayMemtables memtables(
      job_.state(), job_.sources(),
      [&](const TableSource& source, const auto& memtable) {
        return Flush(source.family, memtable, tables);
      });
  LISSOM_RETURN_IF_ERROR(
      ForEachRecord([&](const LogRecord& record) -> absl::Status {
        LISSOM_RETURN_IF_ERROR(memtables.Add(record.payload, record.ordinal));
        return memtables.Limit(max_bytes, max_bytes / 2);
      }));
  return memtables.FlushAll();
}

absl::Status LogSalvage::Flush(uint32_t id, const Ref<const Memtable>& memtable,
                               std::vector<SavedTable>& tables) {
  const ColumnFamilyOptions options = job_.OptionsOf(id);
  absl::StatusOr<FlushResult> flushed =
      RunFlush(job_.OutputsOf(id), {.options = options,
                                    .memtables = {memtable},
                                    .snapshots = {memtable->largest_sequence()},
                                    .syncs_directory = false});
  // It must not be taken for damage of the log.
  if (absl::IsDataLoss(flushed.status())) {
    return absl::InternalError(flushed.status().message());
  }
  LISSOM_RETURN_IF_ERROR(flushed.status());
  if (flushed->edit.added.empty()) return absl::OkStatus();
  tables.push_back({.meta = std::move(flushed->edit.added.front().table),
                    .from = SavedTable::From::kLogs,
                    .is_new = true});
  return absl::OkStatus();
}

}  // namespace lissom

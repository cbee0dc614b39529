#include "db/open/log_replay.h"

#include <algorithm>
#include <map>
#include <memory>
#include <optional>
#include <utility>

#include "absl/strings/str_cat.h"
#include "db/batch/batch_format.h"
#include "db/filename.h"
#include "db/wal/log_reader.h"
#include "util/error.h"
#include "util/status_macros.h"
#include "util/strings.h"

namespace lissom {
namespace {

// Returns the manifest's entry for the log with this number, or null.
template <typename Log>
const Log* FindLog(const std::vector<Log>& logs, uint64_t number) {
  const auto found = std::ranges::find(logs, number, &Log::number);
  return found == logs.end() ? nullptr : &*found;
}

// Ends a message about an invalid record that `count` valid ones follow.
std::string AndValidRecords(uint64_t count) {
  if (count == 0) return "";
  return absl::StrCat(
      ", and ", count,
      count == 1 ? " valid record follows" : " valid records follow");
}

class Replay {
 public:
  Replay(
      const LogReplayInput& input,
      absl::FunctionRef<absl::Status(std::string_view, SequenceNumber)> apply)
      : input_(input), apply_(apply) {
    result_.last_applied = input.manifest.flushed_sequence;
    result_.last_seen =
        std::max(input.manifest.flushed_sequence, input.manifest.last_sequence);
  }

  absl::StatusOr<LogReplayResult> Run() {
    LISSOM_RETURN_IF_ERROR(CheckPresence());
    for (const uint64_t number : input_.present) {
      LISSOM_RETURN_IF_ERROR(VisitLog(number));
    }
    LISSOM_RETURN_IF_ERROR(CheckReachesTables());
    if (break_.has_value()) LISSOM_RETURN_IF_ERROR(AcceptBreak());
    result_.last_seen = std::max(result_.last_seen, result_.last_applied);
    return result_;
  }

 private:
  // Where the chain broke, and how the log ended there.
  struct Break {
    SyncMark at;
    LogReader::End::Kind kind;
    // The valid records behind the break, in this log and in later logs.
    uint64_t records = 0;
    bool may_be_torn = true;  // See LogReader::MayBeTorn.
  };

  std::string PathOf(uint64_t number) const {
    return WalFileName(input_.directory, number);
  }

  absl::Status CheckPresence() const {
    for (const auto& log : input_.manifest.logs) {
      if (!std::ranges::binary_search(input_.present, log.number)) {
        return MissingFileError(
            PathOf(log.number),
            "the manifest lists this WAL file, but it is missing");
      }
    }
    return absl::OkStatus();
  }

  absl::Status VisitLog(uint64_t number) {
    const auto* const registered = FindLog(input_.manifest.logs, number);
    absl::StatusOr<std::unique_ptr<LogReader>> reader = LogReader::Open(
        input_.file_system, PathOf(number), LogKind::kWal, number);
    if (!reader.ok()) {
      // A log is registered before a write in it is acknowledged. So a log that
      // is not registered and has no valid header was left by a crash during
      // its creation.
      if (registered == nullptr && absl::IsDataLoss(reader.status())) {
        return absl::OkStatus();
      }
      return std::move(reader).status();
    }
    const LogHeader& header = (*reader)->header();
    // Sequences up to base_sequence were used, even if their records are lost.
    result_.last_seen = std::max(result_.last_seen, header.base_sequence);
    if (registered != nullptr && header.id != registered->id) {
      return CorruptionError(PathOf(number), 0,
                             "this is a different WAL file with the same name");
    }
    LogRecord first;
    LISSOM_ASSIGN_OR_RETURN(const bool has_record, (*reader)->Peek(&first));
    std::optional<SequenceNumber> begin;
    if (has_record) {
      LISSOM_ASSIGN_OR_RETURN(begin, BeginOf(number, first));
    } else if (registered == nullptr) {
      // An unregistered log without records need not continue the chain either.
      // A failed Resume may have left it. Its header then counts the sequences
      // of the writes that had failed before.
      LISSOM_ASSIGN_OR_RETURN(const bool more, (*reader)->Next(&first));
      if (!more && !(*reader)->end().has_invalid_bytes())
        return CheckMayBeUnregistered(number);
    }
    if (begin.has_value() && *begin < result_.last_applied) {
      return CorruptionError(PathOf(number), 0,
                             "the WAL file does not continue the previous one");
    }
    const bool ignores_marks = MayBeCopiedLater(number);
    if (Continues(begin, header.base_sequence)) {
      LISSOM_RETURN_IF_ERROR(ApplyLog(**reader, number));
    } else {
      if (!break_.has_value()) {
        if (!last_end_.has_value()) {
          return CorruptionError(
              PathOf(number), 0,
              "the WAL file begins after a gap: an earlier one is missing");
        }
        break_ = last_end_;
      }
      LISSOM_RETURN_IF_ERROR(SearchLogForMarks(**reader));
    }
    if (!ignores_marks) {
      greatest_mark_ =
          std::max(greatest_mark_, (*reader)->mark().value_or(SyncMark()));
    }
    return JudgeMarks();
  }

  // May a program have copied the last applied log while that was still
  // growing, and this log afterwards? A copy does not need such a log at all,
  // so its sync marks prove nothing.
  bool MayBeCopiedLater(uint64_t number) const {
    using Kind = LogReader::End::Kind;
    return input_.manifest.may_be_copy() &&
           number >= input_.manifest.first_empty_log && last_end_.has_value() &&
           (last_end_->kind == Kind::kClean ||
            last_end_->kind == Kind::kIncomplete);
  }

  // If its manifest names no log, Open creates one and registers it before any
  // other exists. Without that edit no missing log would show the loss of all
  // later ones, and their tables would be removed.
  absl::Status CheckMayBeUnregistered(uint64_t number) const {
    const ManifestState& manifest = input_.manifest;
    if (manifest.manifest_edits != 1 || !manifest.logs.empty() ||
        number <= manifest.manifest_number + 1) {
      return absl::OkStatus();
    }
    return CorruptionError(
        ManifestFileName(input_.directory, manifest.manifest_number),
        manifest.manifest_bytes, "all edits but the first are missing");
  }

  // Returns the last sequence before the log, which its first record says. The
  // header does not say it: it was written earlier, and has the last sequence
  // of that time. If the oldest WAL was reused, the replay goes back to where
  // that WAL begins.
  absl::StatusOr<SequenceNumber> BeginOf(uint64_t number,
                                         const LogRecord& record) {
    if (record.skipped >= record.ordinal) {
      return CorruptionError(
          PathOf(number), 0,
          "a record skips more sequence numbers than precede it");
    }
    const SequenceNumber begin = record.ordinal - record.skipped - 1;
    if (number == input_.manifest.min_log_number &&
        record.Skips(result_.last_applied)) {
      result_.last_applied = begin;
    }
    return begin;
  }

  // Does a log that begins after sequence `begin` continue exactly where the
  // applied changes end? A log without records does if no change is known to be
  // missing.
  bool Continues(std::optional<SequenceNumber> begin, SequenceNumber base) {
    if (!begin.has_value()) {
      return !break_.has_value() && base <= result_.last_applied;
    }
    if (*begin != result_.last_applied) return false;
    // No sequence is missing before this log. So if the log before it has a bad
    // end, the bad bytes came after its last record. The chain continues if the
    // mode accepts that.
    if (break_.has_value() && (broken_inside_ || !ModeAllowsBreak())) {
      return false;
    }
    break_.reset();
    return true;
  }

  absl::Status ApplyLog(LogReader& reader, uint64_t number) {
    LogRecord record;
    uint64_t records = 0;
    while (true) {
      const uint64_t offset = reader.offset();
      LISSOM_ASSIGN_OR_RETURN(const bool more, reader.Next(&record));
      if (!more) break;
      LISSOM_RETURN_IF_ERROR(ApplyRecord(record, number, offset));
      ++records;
      if (input_.position != nullptr) {
        *input_.position = {number, reader.header().id, reader.offset()};
      }
    }
    result_.records += records;
    const LogReader::End& end = reader.end();
    LISSOM_RETURN_IF_ERROR(CheckCleanStop(reader, number));
    last_end_ = Break{.at = {number, end.offset}, .kind = end.kind};
    ends_[number] = end.offset;
    if (end.has_invalid_bytes()) {
      break_ = last_end_;
      LISSOM_ASSIGN_OR_RETURN(break_->may_be_torn, reader.MayBeTorn());
      // If a valid record follows the bad bytes in the same log, the bad bytes
      // were a record, too, and no later log can replace it.
      LISSOM_ASSIGN_OR_RETURN(broken_inside_, ScanBehind(reader));
    }
    return absl::OkStatus();
  }

  // `offset`: where the record begins in its log.
  absl::Status ApplyRecord(const LogRecord& record, uint64_t number,
                           uint64_t offset) {
    const SequenceNumber expected =
        result_.last_applied + record.skipped + 1;  // Both are below 2^56.
    if (record.ordinal != expected) {
      return CorruptionError(
          PathOf(number), offset,
          absl::StrCat("a record has sequence number ", record.ordinal,
                       " instead of ", expected));
    }
    const absl::StatusOr<BatchReader> batch = BatchReader::Open(record.payload);
    const uint64_t sequences =
        record.skipped + (batch.ok() ? batch->count() : 0);
    if (sequences > kMaxSequence - result_.last_applied) {
      return CorruptionError(PathOf(number), offset,
                             "a record's sequence numbers are too large");
    }
    absl::Status status = batch.status();
    if (status.ok()) status = apply_(record.payload, record.ordinal);
    if (absl::IsInvalidArgument(status)) {
      return CorruptionError(PathOf(number), offset, ToStd(status.message()));
    }
    LISSOM_RETURN_IF_ERROR(status);
    result_.last_applied += sequences;
    result_.confirmed_ingestion = last_marker_;
    if (IsIngestMarker(record.payload)) last_marker_ = record.ordinal;
    return absl::OkStatus();
  }

  // Checks that a log that was closed cleanly still has exactly the same bytes.
  absl::Status CheckCleanStop(const LogReader& reader, uint64_t number) const {
    const auto* const closed = FindLog(input_.manifest.closed_logs, number);
    if (closed == nullptr) return absl::OkStatus();
    const LogReader::End& end = reader.end();
    if (end.kind == LogReader::End::Kind::kClean &&
        end.offset == closed->length &&
        reader.chain_hash() == closed->chain_hash) {
      return absl::OkStatus();
    }
    return CorruptionError(
        PathOf(number), end.offset,
        absl::StrCat("the WAL file was closed with ", closed->length,
                     " bytes, but its content does not match that"));
  }

  // Searches a log after the break for sync marks and for the sequences of its
  // records. It also finds records after invalid bytes.
  absl::Status SearchLogForMarks(LogReader& reader) {
    LogRecord record;
    while (true) {
      LISSOM_ASSIGN_OR_RETURN(const bool more, reader.Next(&record));
      if (!more) break;
      NoteLost(record.ordinal);
      ++break_->records;
    }
    return ScanBehind(reader).status();
  }

  // Returns whether there is a valid record behind the end of the log.
  absl::StatusOr<bool> ScanBehind(LogReader& reader) {
    uint64_t largest_ordinal = 0;
    bool any_record = false;
    LISSOM_ASSIGN_OR_RETURN(const std::optional<SyncMark> mark,
                            reader.ScanForMark(&largest_ordinal, &any_record));
    greatest_mark_ = std::max(greatest_mark_, mark.value_or(SyncMark()));
    if (any_record) NoteLost(largest_ordinal);
    break_->records += reader.scanned_records();
    return any_record;
  }

  void NoteLost(SequenceNumber first) {
    result_.last_seen = std::max(
        result_.last_seen, std::min(first + kLostRecordsGap, kMaxSequence));
  }

  absl::Status JudgeMarks() const {
    // A log without a break is checked, too, because it may have lost its end.
    const auto end = ends_.find(greatest_mark_.log_number);
    const bool shorter =
        end != ends_.end() && end->second < greatest_mark_.offset;
    const bool behind_break = break_.has_value() && greatest_mark_ > break_->at;
    if (!shorter && !behind_break) return absl::OkStatus();
    const SyncMark at =
        behind_break ? break_->at : SyncMark{end->first, end->second};
    return CorruptionError(
        PathOf(at.log_number), at.offset,
        absl::StrCat("the WAL is corrupt: it had been durable up to offset ",
                     greatest_mark_.offset, " of WAL file ",
                     greatest_mark_.log_number));
  }

  // If the tables of a column family are ahead of the other families, the logs
  // were synced as far as these tables go, before the tables were installed.
  // The same holds for ingested tables.
  absl::Status CheckReachesTables() const {
    SequenceNumber needed = 0;
    for (const auto& flushed : input_.manifest.flushed_families) {
      needed = std::max(needed, flushed.sequence);
    }
    for (const auto& entry : input_.manifest.tables) {
      needed = std::max(needed, entry.table.global_sequence);
    }
    if (needed <= result_.last_applied || !last_end_.has_value()) {
      return absl::OkStatus();
    }
    const SyncMark& at = break_.has_value() ? break_->at : last_end_->at;
    return CorruptionError(
        PathOf(at.log_number), at.offset,
        absl::StrCat(
            "the WAL is corrupt: tables have changes up to sequence number ",
            needed, ", but the WAL only up to ", result_.last_applied));
  }

  // Does the recovery mode accept this break as the end of the logs?
  bool ModeAllowsBreak() const {
    return input_.mode == WalRecoveryMode::kPointInTime ||
           (input_.mode == WalRecoveryMode::kTornTailOnly &&
            break_->kind != LogReader::End::Kind::kBad && break_->records == 0);
  }

  // Ends the replay at the break. No sync mark points beyond it. Returns an
  // error if no crash leaves such an end, or the mode does not accept it.
  absl::Status AcceptBreak() {
    if (!break_->may_be_torn) {
      return CorruptionError(PathOf(break_->at.log_number), break_->at.offset,
                             break_->records == 0
                                 ? "the WAL ends with a corrupt record"
                                 : "the WAL is corrupt" +
                                       AndValidRecords(break_->records) +
                                       " the bad record");
    }
    if (!ModeAllowsBreak()) {
      return CorruptionError(PathOf(break_->at.log_number), break_->at.offset,
                             "the end of the WAL is incomplete or invalid, and "
                             "wal_recovery_mode does not accept that");
    }
    result_.torn = true;
    result_.records_left_out = break_->records;
    result_.torn_where = absl::StrCat(PathOf(break_->at.log_number),
                                      " at offset ", break_->at.offset);
    return absl::OkStatus();
  }

  const LogReplayInput& input_;
  const absl::FunctionRef<absl::Status(std::string_view, SequenceNumber)>
      apply_;
  LogReplayResult result_;
  SequenceNumber last_marker_ = 0;  // Of an ingestion.
  SyncMark greatest_mark_;
  std::optional<Break> break_;
  // True if valid records follow the break in the same log.
  bool broken_inside_ = false;
  std::optional<Break> last_end_;      // End of the last applied log.
  std::map<uint64_t, uint64_t> ends_;  // End offset of each applied log.
};

}  // namespace

absl::StatusOr<LogReplayResult> ReplayLogs(
    const LogReplayInput& input,
    absl::FunctionRef<absl::Status(std::string_view batch,
                                   SequenceNumber first)>
        apply) {
  return Replay(input, apply).Run();
}

absl::StatusOr<LogReplayResult> WithRepairAdvice(
    absl::StatusOr<LogReplayResult> replay) {
  if (!absl::IsDataLoss(replay.status())) return replay;
  return Reworded(
      replay.status(),
      absl::StrCat(
          replay.status().message(),
          "; restore a backup, or save the rest with 'lissom repair'"));
}

std::string DescribeTornTail(const LogReplayResult& replay) {
  return absl::StrCat("the WAL is incomplete, starting in ", replay.torn_where,
                      AndValidRecords(replay.records_left_out));
}

std::vector<std::string> WarningsOfEnds(const ManifestState& manifest,
                                        const LogReplayResult& replay,
                                        const std::string& directory) {
  std::vector<std::string> warnings;
  if (manifest.is_torn) {
    warnings.push_back(absl::StrCat(
        "the manifest is incomplete, starting in ",
        ManifestFileName(directory, manifest.manifest_number), " at offset ",
        manifest.manifest_bytes, "; the edit there is ignored"));
  }
  if (replay.torn) {
    warnings.push_back(DescribeTornTail(replay) +
                       "; later writes, which were not synced, are lost");
  }
  return warnings;
}

absl::Status CheckHasIngestions(const ManifestState& manifest,
                                const LogReplayResult& replay,
                                const std::string& directory) {
  if (replay.confirmed_ingestion <= manifest.last_sequence ||
      manifest.may_be_copy()) {
    return absl::OkStatus();
  }
  return CorruptionError(
      ManifestFileName(directory, manifest.manifest_number),
      manifest.manifest_bytes,
      "the edit of a finished ingestion is corrupt or missing");
}

bool IsIngestMarker(std::string_view batch) {
  return batch.size() > kBatchHeaderBytes &&
         (static_cast<uint8_t>(batch[kBatchHeaderBytes]) & kBatchKindMask) ==
             static_cast<uint8_t>(EntryKind::kIngestMarker);
}

}  // namespace lissom

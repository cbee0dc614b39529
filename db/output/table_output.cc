#include "db/output/table_output.h"

#include <utility>

#include "absl/strings/str_cat.h"
#include "db/data_files/blob_format.h"
#include "db/filename.h"
#include "db/history/raised_sequences.h"
#include "db/history/visibility.h"
#include "db/output/covers.h"
#include "db/output/operand_writer.h"
#include "table/block/cache_filler.h"
#include "table/merging_iterator.h"
#include "util/check.h"
#include "util/excess.h"
#include "util/guarded.h"
#include "util/status_macros.h"
#include "util/threads/sync_point.h"

namespace lissom {

Compression CompressionOf(const ColumnFamilyOptions& options, int level) {
  const std::vector<Compression>& all = options.compression;
  if (all.empty()) return Compression::None();  // Validate refuses that.
  const Compression wanted =
      all[std::min(static_cast<size_t>(level), all.size() - 1)];
  // Each open table with frames takes 22 KiB more. Small tables would not stay
  // open, although their indexes fit into the cache.
  constexpr size_t kMinForFrames = size_t{1} << 20;
  return wanted.automatic() && options.target_file_size_base < kMinForFrames
             ? Compression::Zstd(wanted.level())
             : wanted;
}

OutputOptions OutputOptionsFor(const ColumnFamilyOptions& options, int level) {
  OutputOptions output;
  output.block_size = options.block_size;
  output.compression = CompressionOf(options, level);
  output.filter_policy = options.filter_policy;
  output.target_bytes = options.target_file_size_base;
  output.merge_operator = options.merge_operator.get();
  output.prefix_extractor = options.prefix_extractor;
  // A value stays in its blob file, whichever level its key is in.
  if (options.min_blob_size != Options::kAutoBlobSize) {
    output.blobs = {
        .min_size = options.min_blob_size,
        .compression = CompressionOf(options, Version::kLevels - 1)};
  }
  return output;
}

TableOutput::TableOutput(const OutputDeps& deps, OutputOptions options)
    : deps_(deps),
      options_(std::move(options)),
      range_deletes_(deps.source.order),
      large_bytes_(options_.blobs.min_size == 0 ? SIZE_MAX
                                                : options_.blobs.min_size),
      blobs_(
          deps.source.order, options_.blobs, [this] { return StartBlobFile(); },
          [this](const BlobReference& first) { return AdoptWal(first); }) {
  if (options_.smallest_limit.has_value()) {
    cutter_.PassSamples(options_.smallest_limit->user_key);
  }
}

[[gnu::cold]] TableOutput::~TableOutput() {
  if (finished_) return;
  builder_.reset();  // Closes the file.
  blobs_.Abandon();
  RemoveFiles(numbers_, TableFileName);
  RemoveFiles(blob_numbers_, BlobNameFunction(options_.blobs.is_automatic));
}

[[gnu::cold]] void TableOutput::RemoveFiles(
    const std::vector<uint64_t>& numbers,
    std::string (&name)(const std::string&, uint64_t)) {
  for (const uint64_t number : numbers) {
    // If this fails, the next open removes the file, because no Version has it.
    // A destructor must not throw.
    Quietly([&] {
      const std::string path = name(deps_.source.directory, number);
      const absl::Status removed =
          deps_.source.file_system->RemoveFile(path, io());
      if (!removed.ok() && deps_.on_unremoved != nullptr) {
        deps_.on_unremoved(path);
      }
    });
  }
}

[[gnu::noinline]] absl::Status TableOutput::ApplyRareCuts(
    std::string_view user_key) {
  if (options_.range_deletes != nullptr) {
    LISSOM_RETURN_IF_ERROR(PassRangeDeletes(user_key));
  }
  if (!options_.cuts.any()) return absl::OkStatus();
  const bool cuts = cutter_.CutsBefore(
      user_key, builder_ == nullptr ? 0 : builder_->EstimatedFileSize());
  return cuts && builder_ != nullptr ? FinishTable(user_key) : absl::OkStatus();
}

// Ends the current table if `user_key` should not be in it.
[[gnu::always_inline]] inline absl::Status TableOutput::MoveOnTo(
    std::string_view user_key) {
  if (has_rare_cuts_) LISSOM_RETURN_IF_ERROR(ApplyRareCuts(user_key));
  return ShouldCutBefore(user_key) ? FinishTable(user_key) : absl::OkStatus();
}

absl::Status TableOutput::Add(const InternalKeyView& key,
                              std::string_view value, bool may_cut) {
  uint64_t trailer = key.trailer;
  if (may_cut) {
    trailer = RaisedTrailer(key, options_.common_sequence);
    LISSOM_RETURN_IF_ERROR(MoveOnTo(key.user_key));
  }
  if (builder_ == nullptr) LISSOM_RETURN_IF_ERROR(StartTable());
  if (Expires(key.kind()) || IsApart(key.kind()) ||
      value.size() >= large_bytes_) [[unlikely]] {
    return AddUnusual({key.user_key, trailer}, value, key.sequence());
  }
  bytes_until_measured_ -=
      std::ssize(key.user_key) + std::ssize(value) + int64_t{sizeof trailer};
  return builder_->Add({key.user_key, trailer}, value);
}

absl::Status TableOutput::AddCompressed(InternalKeyView key,
                                        const CompressedValue& value,
                                        InternalIterator& input, bool may_cut) {
  if (may_cut) {
    key.trailer = RaisedTrailer(key, options_.common_sequence);
    LISSOM_RETURN_IF_ERROR(MoveOnTo(key.user_key));
  }
  if (builder_ == nullptr) LISSOM_RETURN_IF_ERROR(StartTable());
  if (value.size >= large_bytes_ || !builder_->TakesCompressed(value)) {
    std::string_view plain;
    LISSOM_RETURN_IF_ERROR(input.LoadValue(&plain));
    return Add(key, plain, /*may_cut=*/false);
  }
  LISSOM_SYNC_POINT("TableOutput:CopiesValue");
  const size_t bytes = key.user_key.size() + value.raw_size();
  if (value.expiry != 0) NoteExpiry(value.expiry, bytes);
  bytes_until_measured_ -= static_cast<int64_t>(bytes);
  return builder_->AddCompressed(key, value);
}

[[gnu::noinline]] absl::Status TableOutput::AddUnusual(
    const InternalKeyView& key, std::string_view value,
    SequenceNumber logged_sequence) {
  const uint64_t weight = blobs_.table_bytes();
  return blobs_.Add(
      key.kind(), value,
      [&](EntryKind kind, std::string_view stored) {
        const InternalKeyView entry = {key.user_key,
                                       PackTrailer(key.sequence(), kind)};
        NoteExpiry(entry, stored);
        bytes_until_measured_ -= static_cast<int64_t>(
            key.user_key.size() + stored.size() + sizeof key.trailer +
            Excess(blobs_.table_bytes(), weight));
        return builder_->Add(entry, stored);
      },
      logged_sequence);
}

[[gnu::noinline]] void TableOutput::NoteOldVersion(
    const InternalKeyView& key, std::string_view value,
    const CompressedValue* compressed) {
  if (compressed != nullptr) old_version_bytes_ += compressed->raw_size();
  old_version_bytes_ += key.user_key.size() + sizeof key.trailer + value.size();
  if (BlobReference reference; IsApart(key.kind()) && reference.Decode(value)) {
    old_version_bytes_ += reference.record_bytes();
  }
}

void TableOutput::NoteExpiry(const InternalKeyView& key,
                             std::string_view value) {
  ExpiryTime expiry = Expires(key.kind()) ? ExpiryOf(value) : 0;
  uint64_t bytes = key.user_key.size() + value.size();
  if (BlobReference reference; IsApart(key.kind()) && reference.Decode(value)) {
    expiry = reference.expiry;
    bytes += reference.record_bytes();
  }
  if (expiry != 0) NoteExpiry(expiry, bytes);
}

void TableOutput::NoteExpiry(ExpiryTime expiry, uint64_t bytes) {
  if (expiries_ == nullptr) {
    expiries_ = std::make_unique<ExpiryProfile>(
        deps_.now == nullptr ? 0 : ToExpiryTime(deps_.now()));
  }
  expiries_->Add(expiry, bytes);
}

// Goes on to `user_key` in the range deletes. Ends a table between two of them
// if they would need too much memory.
absl::Status TableOutput::PassRangeDeletes(
    std::optional<std::string_view> user_key) {
  RangeDeleteStream& stream = *options_.range_deletes;
  for (; stream.Valid(); stream.Next(&range_deletes_)) {
    const std::string_view next = stream.key();
    if (user_key.has_value() && order().CompareUser(next, *user_key) > 0) break;
    if (range_deletes_.IsFull(options_.max_range_bytes)) {
      LISSOM_RETURN_IF_ERROR(FinishTable(next));
    }
  }
  return stream.status();
}

// Moves the cursor in the grandparents to `user_key`. Returns true if there is
// a current table and it must end before this key.
[[gnu::always_inline]] inline bool TableOutput::ShouldCutBefore(
    std::string_view user_key) {
  const uint64_t passed_before = grandparent_bytes_;
  const Version::Level& grandparents = options_.grandparents;
  while (grandparent_ < grandparents.size() &&
         deps_.source.order.CompareUser(
             grandparents[grandparent_]->meta().largest.user_key, user_key) <
             0) {
    // Grandparents that ended before the current table began do not count.
    if (builder_ != nullptr) {
      grandparent_bytes_ += grandparents[grandparent_]->meta().size;
    }
    ++grandparent_;
  }
  if (builder_ == nullptr || options_.target_bytes == UINT64_MAX) return false;
  const bool at_boundary = grandparent_bytes_ != passed_before;
  return (at_boundary || bytes_until_measured_ <= 0) &&
         IsLargeEnough(at_boundary);
}

bool TableOutput::IsFullBefore(std::string_view user_key) {
  return ShouldCutBefore(user_key);
}

uint64_t TableOutput::weight() const {
  uint64_t weight = builder_ == nullptr
                        ? 0
                        : builder_->EstimatedFileSize() + blobs_.table_bytes();
  for (const TableMetadata& table : tables_) weight += table.weight();
  return weight;
}

bool TableOutput::IsLargeEnough(bool at_boundary) {
  constexpr int64_t kStride = 32 << 10;
  const uint64_t size = builder_->EstimatedFileSize() + blobs_.table_bytes();
  bytes_until_measured_ =
      size + 8 * kStride < options_.target_bytes ? kStride : 0;
  return size >= options_.target_bytes ||
         (at_boundary &&
          size >= options_.target_bytes / options_.boundary_divisor) ||
         grandparent_bytes_ > MaxGrandparentBytes(options_.target_bytes);
}

[[gnu::cold]] absl::StatusOr<std::unique_ptr<WritableFile>>
TableOutput::CreateFile(std::string (&name)(const std::string&, uint64_t),
                        std::vector<uint64_t>& made) {
  FileSystem& files = *deps_.source.file_system;
  absl::StatusOr<std::unique_ptr<WritableFile>> file;
  std::string path;
  // A user may have created a file of this name since the open.
  const auto is_taken = [&] {
    return absl::IsAlreadyExists(file.status()) &&
           files.GetFileInfo(path).value_or(FileInfo()).type !=
               FileInfo::Type::kAbsent;
  };
  do {
    const uint64_t number = deps_.new_file_number();
    path = name(deps_.source.directory, number);
    // The number is in the list first, because Create may throw after it has
    // made the file.
    made.push_back(number);
    file = files.Create(path, io());
    if (!file.ok()) made.pop_back();
  } while (is_taken());
  if (file.ok() && deps_.direct_io) (*file)->AllowDirectIo();
  if (!file.ok() || deps_.may_append == nullptr) return file;
  return NewLimitedFile(*std::move(file), deps_.may_append);
}

[[gnu::cold]] absl::StatusOr<std::unique_ptr<BlobWriter>>
TableOutput::StartBlobFile() {
  const bool is_automatic = options_.blobs.is_automatic;
  LISSOM_ASSIGN_OR_RETURN(
      std::unique_ptr<WritableFile> file,
      CreateFile(BlobNameFunction(is_automatic), blob_numbers_));
  return std::make_unique<BlobWriter>(
      std::move(file), blob_numbers_.back(), deps_.new_file_id(),
      options_.blobs.compression, io(),
      is_automatic ? BlobKind::kAutomatic : BlobKind::kRequested);
}

// A user's file system may treat WALs differently from tables. So this reads a
// value under the new name before any table depends on that.
[[gnu::cold]] absl::StatusOr<BlobFileInfo> TableOutput::AdoptWal(
    const BlobReference& first_reference) {
  FileSystem& files = *deps_.source.file_system;
  const LoggedValues::Log& log = options_.blobs.adopted->log;
  const BlobFileInfo info = {.number = deps_.new_file_number(),
                             .size = log.size,
                             .id = log.id,
                             .kind = BlobKind::kAdopted};
  const std::string path = BlobPath(deps_.source.directory, info);
  const auto link_and_read = [&]() -> absl::Status {
    const std::string wal = WalFileName(deps_.source.directory, log.number);
    blob_numbers_.push_back(info.number);
    const absl::Status linked = files.LinkFile(wal, path, io());
    if (absl::IsAlreadyExists(linked)) blob_numbers_.pop_back();  // Not ours.
    LISSOM_RETURN_IF_ERROR(linked);
    LISSOM_ASSIGN_OR_RETURN(const auto file, files.OpenForRead(path, io()));
    const BlobSource source = {*file, path, info, io()};
    LISSOM_RETURN_IF_ERROR(CheckBlobIdentity(source));
    PageBuffer value;
    return ReadBlobRecord(source, first_reference, &value).status();
  };
  absl::Status status = link_and_read();
  if (status.ok()) {
    LISSOM_SYNC_POINT("TableOutput:AdoptsWal");
    return info;
  }
  if (!absl::IsResourceExhausted(status))
    deps_.source.failed_adoptions->fetch_add(1, std::memory_order_relaxed);
  *options_.adoption_has_failed = true;
  return status;
}

[[gnu::cold]] absl::Status TableOutput::StartTable() {
  LISSOM_ASSIGN_OR_RETURN(std::unique_ptr<WritableFile> file,
                          CreateFile(TableFileName, numbers_));
  std::string path = TableFileName(deps_.source.directory, numbers_.back());
  id_ = deps_.new_file_id();
  std::optional<EndLimit> smallest_limit = options_.smallest_limit;
  if (!tables_.empty()) {
    smallest_limit = EndLimit{.user_key = tables_.back().largest.user_key,
                              .inclusive = tables_.back().largest_exclusive};
  }
  if (options_.fill_cache)
    filler_ = std::make_shared<CacheFiller>(deps_.source.cache);
  builder_ =
      deps_.new_builder({.order = deps_.source.order,
                         .id = id_,
                         .block_size = options_.block_size,
                         .compression = options_.compression,
                         .filter_policy = options_.filter_policy,
                         .io = io(),
                         .smallest_limit = smallest_limit,
                         .family = deps_.source.family,
                         .family_name = deps_.source.family_name,
                         .filler = filler_.get(),
                         .prefix_extractor = options_.prefix_extractor,
                         .replaces = options_.replaces,
                         .is_bottommost = options_.is_bottommost,
                         .second_half = options_.second_half,
                         .on_frame_check_failure = deps_.on_frame_check_failure,
                         .spare_thread = deps_.spare_thread,
                         .packing = options_.packing},
                        std::move(path), std::move(file));
  grandparent_bytes_ = 0;
  return absl::OkStatus();
}

// Each table must have an entry, because its index has one for each block. So a
// table that has only range deletes gets a tombstone for the first key that
// they cover. It changes nothing: the newest range delete removes that key,
// too.
[[gnu::cold]] absl::Status TableOutput::StartWithoutEntries(
    const RangeDeletes& range_deletes) {
  LISSOM_RETURN_IF_ERROR(StartTable());
  ++markers_;
  const std::string_view key = range_deletes.extent().begin;
  const SequenceNumber newest = range_deletes.Newest(key, kMaxSequence);
  return builder_->Add({key, PackTrailer(newest, EntryKind::kDelete)}, {});
}

[[gnu::cold]] absl::Status TableOutput::FinishTable(
    std::optional<std::string_view> user_key) {
  std::vector<Cover> covers;
  if (options_.range_deletes != nullptr) {
    RangeDeletes part = user_key.has_value() ? range_deletes_.Cut(*user_key)
                                             : range_deletes_.Finish();
    const bool has_entries = builder_ != nullptr;
    if (!has_entries) {
      if (part.empty()) return absl::OkStatus();
      LISSOM_RETURN_IF_ERROR(StartWithoutEntries(part));
    }
    if (options_.version != nullptr && !part.empty()) {
      covers = FindCovers(*options_.version, part);
      if (!has_entries) AddWholeCover(part, covers);
    }
    builder_->SetRangeDeletes(std::move(part));
  }
  std::optional<EndLimit> limit = options_.largest_limit;
  if (user_key.has_value()) limit = EndLimit{.user_key = *user_key};
  // A repair trusts a finished table, so its blob file must be durable first.
  LISSOM_ASSIGN_OR_RETURN(const std::vector<BlobUse> uses,
                          blobs_.FinishTable());
  builder_->SetBlobFiles(uses);
  if (options_.step_notes != nullptr && limit.has_value())
    builder_->SetStepNotes(options_.step_notes(*limit));
  LISSOM_ASSIGN_OR_RETURN(TableSummary summary, builder_->Finish(limit));
  builder_.reset();
  tables_.push_back(TableMetadataOf(numbers_.back(), id_, std::move(summary)));
  if (const auto expiries = std::move(expiries_); expiries != nullptr) {
    TableMetadata& table = tables_.back();
    table.expiry_due = expiries->Due(table.raw_key_bytes +
                                     table.raw_value_bytes + table.blob_bytes);
  }
  tables_.back().old_version_bytes = std::exchange(old_version_bytes_, 0);
  tables_.back().unfiltered_sequence = std::exchange(unfiltered_sequence_, 0);
  tables_.back().creation_time = CreationTime();
  tables_.back().family = deps_.source.family;
  tables_.back().covers = std::move(covers);
  tables_.back().filled.filler = std::move(filler_);
  return absl::OkStatus();
}

uint64_t TableOutput::CreationTime() const {
  if (options_.creation_time != 0 || deps_.now == nullptr) {
    return options_.creation_time;
  }
  return SecondsOf(deps_.now());
}

[[gnu::cold]] absl::StatusOr<std::vector<TableMetadata>>
TableOutput::FinishTables(uint64_t entries,
                          std::optional<std::string_view> end) {
  LISSOM_DCHECK(!finished_);
  if (options_.range_deletes != nullptr) {
    LISSOM_RETURN_IF_ERROR(PassRangeDeletes(end));
  }
  if (builder_ != nullptr || options_.range_deletes != nullptr) {
    LISSOM_RETURN_IF_ERROR(FinishTable(end));
  }
  LISSOM_RETURN_IF_ERROR(Check(entries));
  return std::move(tables_);
}

[[gnu::cold]] absl::StatusOr<std::vector<TableMetadata>> TableOutput::Finish(
    uint64_t entries) {
  LISSOM_ASSIGN_OR_RETURN(std::vector<TableMetadata> tables,
                          FinishTables(entries));
  Release();
  return tables;
}

absl::Duration TableOutput::CpuTime() const {
  return deps_.cpu_time != nullptr ? deps_.cpu_time() : absl::ZeroDuration();
}

void TableOutput::NoteSpeed(const OutputCounts& counts,
                            absl::Duration start) const {
  // Two kinds of jobs are not typical: those that mostly drop entries, and
  // flushes that write blobs or compress values which compactions only copy.
  if (counts.shadowed + counts.obsolete_tombstones > counts.entries_in / 2 ||
      (options_.priority != IoContext::Priority::kCompaction &&
       (options_.compression.automatic() || !blob_numbers_.empty()))) {
    return;
  }
  uint64_t bytes = builder_ == nullptr ? 0 : builder_->EstimatedFileSize();
  for (const TableMetadata& table : tables_) bytes += table.size;
  deps_.source.merge_speed->Note(options_.compression, counts.entries_in, bytes,
                                 CpuTime() - start);
}

// Checks the tables before they can be installed.
absl::Status TableOutput::Check(uint64_t entries) const {
  const KeyOrder& order = deps_.source.order;
  uint64_t held = 0;
  for (size_t i = 0; i < tables_.size(); ++i) {
    const TableMetadata& table = tables_[i];
    held += table.entries;
    const bool follows =
        i == 0 || tables_[i - 1].EndsBefore(order, table.smallest.user_key);
    if (!follows ||
        order.Compare(table.smallest.view(), table.largest.view()) > 0) {
      return absl::InternalError(
          absl::StrCat("new table ", table.number, ", from ",
                       DebugString(table.smallest.view()), " to ",
                       DebugString(table.largest.view()), ", is out of order"));
    }
  }
  if (held != entries + markers_) {
    return absl::InternalError(absl::StrCat(
        "new tables hold ", held, " entries instead of ", entries + markers_));
  }
  return absl::OkStatus();
}

namespace {

// Completes *value, that of the current entry, which has this kind.
absl::Status ReadValue(InternalIterator& it, EntryKind kind,
                       std::string_view* value) {
  if (!value->empty() || kind == EntryKind::kDelete) return absl::OkStatus();
  return it.LoadValue(value);
}

// Polls the callbacks of a merge, and finds the key at which it ends early.
class MergePoller {
 public:
  MergePoller(const PartInput& input, TableOutput& output)
      : input_(input), output_(output) {}

  // Call it for each entry. It polls after 1024 entries or 1 MiB of values, and
  // when a table was finished. False: the merge is cancelled.
  bool GoesOn() {
    return (--until_poll_ > 0 && tables_ == output_.finished_tables()) ||
           Poll();
  }
  void NoteValue(size_t bytes) {
    until_poll_ -= static_cast<int64_t>(bytes >> 10);
  }
  // Requires: all older keys are in the output, and this one is not.
  bool EndsBefore(std::string_view user_key) {
    return end_ != EarlyEnd::kNo && MayEndBefore(user_key);
  }

 private:
  [[gnu::noinline]] bool Poll() {
    until_poll_ = 1024;
    tables_ = output_.finished_tables();
    if (input_.cancelled != nullptr && input_.cancelled()) return false;
    if (input_.early_end != nullptr) end_ = input_.early_end();
    return true;
  }

  [[gnu::noinline]] bool MayEndBefore(std::string_view user_key) {
    // The manifest gets a copy of the key for each input.
    constexpr size_t kMaxKeyBytes = size_t{64} << 10;
    if (!output_.has_open_table() || user_key.size() > kMaxKeyBytes)
      return false;
    return end_ == EarlyEnd::kAtNextKey ||
           (output_.order().CompareUser(user_key, input_.last_early_end) < 0 &&
            output_.IsFullBefore(user_key));
  }

  const PartInput& input_;
  TableOutput& output_;
  int64_t until_poll_ = 0;
  size_t tables_ = 0;  // At the last poll.
  EarlyEnd end_ = EarlyEnd::kNo;
};

void CountEntry(const PartInput& input, const InternalEntry& entry) {
  if (input.sources.empty()) return;
  SourceCounts& source =
      input
          .sources[input.sources.size() > 1 ? SourceOfEntry(input.entries) : 0];
  ++source.entries;
  const EntryKind kind = entry.key.kind();
  if (kind == EntryKind::kPut) return;
  if (kind == EntryKind::kDelete) ++source.tombstones;
  if (kind == EntryKind::kMerge) ++source.merge_operands;
  if (BlobReference reference; IsApart(kind) && reference.Decode(entry.value))
    source.blob_bytes[reference.file] += reference.record_bytes();
}

}  // namespace

absl::Status FeedPart(const PartInput& input, EntryFilter& filter,
                      TableOutput& output, OutputResult& result) {
  OutputCounts& counts = result.counts;
  MergePoller poller(input, output);
  InternalIterator& it = input.entries;
  OperandWriter operands(input, output, counts);
  const bool has_rules = input.rules.any();
  const bool filters_operands = input.rules.operand_filter != nullptr;
  const bool finds_remains = output.blobs().finds_remains();
  const absl::Duration start = output.CpuTime();
  bool key_has_output = false;
  uint64_t newer_trailer = 0;  // Of the previous version of the key.
  if (input.begin.has_value()) {
    it.Seek({*input.begin, SeekTrailer(kMaxSequence)});
  } else {
    it.SeekToFirst();
  }
  InternalEntry entry;
  const InternalKeyView& key = entry.key;
  std::string_view& value = entry.value;
  for (bool valid = it.Current(&entry); valid; valid = it.NextEntry(&entry)) {
    if (input.end.has_value() &&
        output.order().CompareUser(key.user_key, *input.end) >= 0) {
      break;
    }
    if (!poller.GoesOn()) return absl::CancelledError("the job was cancelled");
    EntryFilter::Verdict verdict = filter.Judge(key);
    if (operands.pending() && verdict != EntryFilter::Verdict::kFold) {
      // An obsolete tombstone says that the key has no older version. So does a
      // range delete over it, which has shadowed this version.
      LISSOM_RETURN_IF_ERROR(
          operands.End(/*has_older=*/!filter.at_new_key() &&
                       verdict == EntryFilter::Verdict::kKeep));
      it.Current(&entry);  // The input may have moved away and back.
    }
    if (filter.at_new_key()) {
      key_has_output = false;
      if (poller.EndsBefore(key.user_key)) {
        result.early_end = key.user_key;
        break;
      }
    } else if (key.sequence() > TrailerSequence(newer_trailer)) {
      // The builder does not see dropped entries, so it cannot find this error.
      // Without this check the newer version would be lost.
      return absl::InternalError(
          absl::StrCat("versions out of order at ", DebugString(key)));
    }
    newer_trailer = key.trailer;
    ++counts.entries_in;
    CountEntry(input, entry);
    if (finds_remains) [[unlikely]] {
      output.blobs().NoteInput(key, value);
      // Only a range delete can shadow the newest version of a key.
      if (key.kind() == EntryKind::kDelete ||
          (verdict == EntryFilter::Verdict::kShadowed && filter.at_new_key())) {
        result.deleted.Add(output.order(), key.user_key, key.user_key);
      }
    }
    if (filters_operands) [[unlikely]] {
      // The filter may have removed all newer operands.
      if (verdict == EntryFilter::Verdict::kFold && !operands.pending())
        verdict = EntryFilter::Verdict::kKeep;
      if (NeedsOlder(key.kind()) &&
          verdict != EntryFilter::Verdict::kShadowed) {
        LISSOM_RETURN_IF_ERROR(ReadValue(it, key.kind(), &value));
        poller.NoteValue(value.size());
        if (key_has_output && verdict == EntryFilter::Verdict::kKeep)
          output.NoteOldVersion(key, value, nullptr);
        LISSOM_ASSIGN_OR_RETURN(
            const bool is_kept,
            operands.AddFiltered(key, value,
                                 {.may_cut = !key_has_output,
                                  .is_newest = !key_has_output,
                                  .hides_nothing = filter.HidesNothing(key)},
                                 filter.KeyMayLieDeeper()));
        key_has_output |= is_kept;
        continue;
      }
    }
    switch (verdict) {
      case EntryFilter::Verdict::kKeep: {
        const CompressedValue* const compressed =
            value.empty() && input.keeps_compressed ? it.compressed_value()
                                                    : nullptr;
        if (compressed == nullptr)
          LISSOM_RETURN_IF_ERROR(ReadValue(it, key.kind(), &value));
        poller.NoteValue(compressed != nullptr ? compressed->size
                                               : value.size());
        if (key_has_output) output.NoteOldVersion(key, value, compressed);
        if (NeedsOlder(key.kind())) {
          operands.Begin(key, value,
                         {.may_cut = !key_has_output,
                          .is_newest = filter.at_new_key(),
                          .hides_nothing = filter.HidesNothing(key)},
                         filter.KeyMayLieDeeper());
        } else if (has_rules) [[unlikely]] {
          LISSOM_RETURN_IF_ERROR(AddByRules(
              input.rules, key, value,
              {.may_cut = !key_has_output,
               .is_newest =
                   filters_operands ? !key_has_output : filter.at_new_key(),
               .hides_nothing = filter.HidesNothing(key),
               .compressed_in = compressed != nullptr ? &it : nullptr},
              output, counts));
        } else if (compressed != nullptr) {
          LISSOM_RETURN_IF_ERROR(
              output.AddCompressed(key, *compressed, it, !key_has_output));
        } else {
          LISSOM_RETURN_IF_ERROR(output.Add(key, value, !key_has_output));
        }
        key_has_output = true;
        break;
      }
      case EntryFilter::Verdict::kFold:
        LISSOM_RETURN_IF_ERROR(ReadValue(it, key.kind(), &value));
        LISSOM_RETURN_IF_ERROR(operands.Fold(key, value));
        break;
      case EntryFilter::Verdict::kShadowed:
        ++counts.shadowed;
        break;
      case EntryFilter::Verdict::kObsolete:
        ++counts.obsolete_tombstones;
        break;
    }
  }
  LISSOM_RETURN_IF_ERROR(it.status());
  output.NoteSpeed(counts, start);
  return operands.pending() ? operands.End(/*has_older=*/false)
                            : absl::OkStatus();
}

absl::Status FinishPart(TableOutput& output, OutputResult& result) {
  OutputCounts& counts = result.counts;
  // in = out + dropped + folded: the tables must have exactly the other
  // entries.
  counts.entries_out = counts.entries_in - counts.shadowed -
                       counts.obsolete_tombstones - counts.folded;
  LISSOM_ASSIGN_OR_RETURN(
      result.tables, output.FinishTables(counts.entries_out, result.early_end));
  result.remains = output.blobs().TakeRemains();
  counts.blob_bytes_read = output.blobs().bytes_read();
  for (const TableMetadata& table : result.tables) {
    counts.bytes_written += table.size;
    counts.blob_bytes_written += table.own_blob_bytes();
  }
  return absl::OkStatus();
}

absl::StatusOr<OutputResult> MergePart(const PartInput& input,
                                       EntryFilter& filter,
                                       TableOutput& output) {
  OutputResult result;
  LISSOM_RETURN_IF_ERROR(FeedPart(input, filter, output, result));
  LISSOM_RETURN_IF_ERROR(FinishPart(output, result));
  return result;
}

absl::Status CheckEntriesRead(uint64_t read, uint64_t expected) {
  if (read == expected) return absl::OkStatus();
  return absl::InternalError(
      absl::StrCat("the inputs gave ", read, " entries instead of ", expected));
}

[[gnu::cold]] void SourceCounts::Add(const SourceCounts& part) {
  entries += part.entries;
  tombstones += part.tombstones;
  merge_operands += part.merge_operands;
  for (const auto& [file, bytes] : part.blob_bytes) blob_bytes[file] += bytes;
}

[[gnu::cold]] void SourceCounts::Subtract(const TableMetadata& table) {
  entries -= table.entries;
  // In a trimmed table of an older release, these two may be too high.
  tombstones = Excess(tombstones, table.tombstones);
  merge_operands = Excess(merge_operands, table.merge_operands);
  for (const BlobUse& use : table.blob_files)
    blob_bytes[use.file.number] -= use.bytes;
}

[[gnu::cold]] void OutputCounts::Add(const OutputCounts& part) {
  entries_in += part.entries_in;
  entries_out += part.entries_out;
  shadowed += part.shadowed;
  obsolete_tombstones += part.obsolete_tombstones;
  folded += part.folded;
  bytes_written += part.bytes_written;
  blob_bytes_written += part.blob_bytes_written;
  blob_bytes_read += part.blob_bytes_read;
  expired += part.expired;
  last_expired = std::max(last_expired, part.last_expired);
  filter_removed += part.filter_removed;
  filter_changed += part.filter_changed;
  not_filtered += part.not_filtered;
}

}  // namespace lissom

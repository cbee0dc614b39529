// The writer of external files. external_file.h says what they contain.
#include <algorithm>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "db/filename.h"
#include "db/ingest/external_file.h"
#include "lissom/sst_file.h"
#include "lissom/status.h"
#include "lissom/write_batch.h"
#include "table/range_delete/range_deletes_builder.h"
#include "table/table_builder.h"
#include "util/coding.h"
#include "util/error.h"
#include "util/guarded.h"
#include "util/os/descriptor_retries.h"
#include "util/os/posix_file_system.h"
#include "util/paths.h"
#include "util/random.h"
#include "util/status_macros.h"
#include "util/strings.h"
#include "util/threads/fork.h"

namespace lissom {
namespace {

constexpr SequenceNumber kExternalRangeSequence = 1;
constexpr SequenceNumber kExternalEntrySequence = 2;
constexpr size_t kWriteTimeBytes = 4;
constexpr IoContext kExternalIo = {.kind = IoContext::Kind::kTable};

absl::Status CheckKeySize(std::string_view key) {
  if (key.size() <= WriteBatch::kMaxKeyBytes) return absl::OkStatus();
  return KeyTooLongError();
}

// Returns the write time in the last bytes of `value`, or nullopt if they
// cannot be one. RocksDB rejects the times before it had TTLs, too.
std::optional<absl::Time> TrailingWriteTime(std::string_view value,
                                            absl::Time now) {
  constexpr uint32_t kFirstWriteTime = 1368146402;
  if (value.size() < kWriteTimeBytes) return std::nullopt;
  const uint32_t seconds =
      DecodeFixed32(value.data() + value.size() - kWriteTimeBytes);
  const absl::Time time = absl::FromUnixSeconds(seconds);
  if (seconds < kFirstWriteTime || time > now + absl::Hours(366 * 24)) {
    return std::nullopt;
  }
  return time;
}

class ExternalFileWriter final : public SstFileWriter {
 public:
  ExternalFileWriter(const Options& options, std::string path, PutExpiry expiry)
      : file_system_(WithDescriptorRetries(FileSystemFor(options))),
        path_(std::move(path)),
        expiry_(expiry),
        clock_(options.clock != nullptr ? options.clock : Clock::System()),
        // The id is not from Options::random_seed. Else all files that are
        // written with these options would have the same one.
        options_{
            .order = KeyOrder(options.comparator),
            .id = Random(SystemSeed()).NextFileId(),
            .block_size = options.block_size,
            .compression = options.compression.back(),
            .filter_policy = options.filter_policy,
            .io = kExternalIo,
            .prefix_extractor = options.prefix_extractor,
            .external = true,
            .on_frame_check_failure = [log = options.info_log](
                                          uint64_t, std::string_view message) {
              if (log == nullptr) return;
              Quietly([&] { log->Log(LogLevel::kError, message); });
            }} {}
  ~ExternalFileWriter() override {
    if (!mark_.inherited()) {
      Discard();
      return;
    }
    // The file belongs to the parent process.
    KeepForever(std::make_pair(std::move(builder_), std::move(file_)));
  }

  // With `is_users`, a database must not mistake the unfinished file for a
  // leftover of its own.
  absl::Status CreateFile(bool is_users) {
    const std::optional<ParsedFileName> name =
        ParseFileName(path_.substr(path_.rfind('/') + 1));
    const bool needs_mark =
        is_users && name.has_value() && name->type == FileType::kTable;
    const absl::Status marked = needs_mark ? CreateMark() : absl::OkStatus();
    absl::StatusOr<std::unique_ptr<WritableFile>> file =
        marked.ok() ? file_system_->Create(path_, kExternalIo) : marked;
    if (IsMissingFile(file.status())) {
      return PathError(ErrorKind::kMissingFile, path_,
                       "is in a directory that does not exist");
    }
    if (!file.ok()) return std::move(file).status();
    file_ = *std::move(file);
    unfinished_ = true;
    return needs_mark ? RemoveIngestMark(name->number) : absl::OkStatus();
  }

  absl::Status Put(std::string_view key, std::string_view value) override {
    return Call([&] { return AddEntry(key, EntryKind::kPut, value); });
  }
  absl::Status Delete(std::string_view key) override {
    return Call([&] { return AddEntry(key, EntryKind::kDelete, {}); });
  }
  absl::Status DeleteRange(std::string_view begin,
                           std::string_view end) override {
    return Call([&] { return AddRange(begin, end); });
  }
  absl::Status Finish() override {
    return Call([&] { return FinishFile(); });
  }

  uint64_t FileSize() const override {
    return builder_ == nullptr ? finished_size_ : builder_->EstimatedFileSize();
  }

 private:
  using Range = std::pair<std::string, std::string>;

  // Runs a step. It returns kInvalidArgument before it has changed anything,
  // and passes all errors of later work to Fail.
  template <typename Step>
  absl::Status Call(Step step) {
    if (!status_.ok()) return status_;
    try {
      if (mark_.inherited()) return InheritedError();
      if (!unfinished_) {
        return absl::FailedPreconditionError("the file is already finished");
      }
      return step();
    } catch (...) {
      return Fail(StatusOfException());
    }
  }

  absl::Status CreateMark() {
    const std::string mark = WriterMarkFileName(path_);
    const auto file = file_system_->Create(mark, {});
    // It is another writer's if the file exists too. Otherwise it is stale.
    if (absl::IsAlreadyExists(file.status())) {
      LISSOM_ASSIGN_OR_RETURN(const FileInfo info,
                              file_system_->GetFileInfo(path_));
      has_mark_ = info.type == FileInfo::Type::kAbsent;
      return absl::OkStatus();
    }
    has_mark_ = file.ok();
    return file.ok() ? (*file)->Close() : file.status();
  }

  // The mark of a removed table would make a database take the new file for it.
  absl::Status RemoveIngestMark(uint64_t number) {
    const std::string mark = IngestMarkFileName(ParentOf(path_), number);
    LISSOM_ASSIGN_OR_RETURN(const FileInfo info,
                            file_system_->GetFileInfo(mark));
    if (info.type == FileInfo::Type::kAbsent) return absl::OkStatus();
    const absl::Status removed = file_system_->RemoveFile(mark, {});
    return IsMissingFile(removed) ? absl::OkStatus() : removed;
  }

  absl::Status RemoveMark() {
    if (!std::exchange(has_mark_, false)) return absl::OkStatus();
    return file_system_->RemoveFile(WriterMarkFileName(path_), {});
  }

  absl::Status Fail(absl::Status status) {
    Discard();
    return status_ = std::move(status);
  }

  void Discard() {
    builder_.reset();
    file_.reset();
    // If the file stays, it is incomplete or not acknowledged, as after a
    // crash.
    Quietly([&] {
      if (std::exchange(unfinished_, false)) {
        file_system_->RemoveFile(path_, kExternalIo).IgnoreError();
      }
      RemoveMark().IgnoreError();
    });
  }

  absl::Status AddEntry(std::string_view key, EntryKind kind,
                        std::string_view value) {
    LISSOM_RETURN_IF_ERROR(CheckKeySize(key));
    if (value.size() > WriteBatch::kMaxValueBytes) {
      return absl::InvalidArgumentError("the value is larger than 1 GiB");
    }
    if (builder_ != nullptr && options_.order.CompareUser(last_, key) >= 0) {
      return absl::InvalidArgumentError(absl::StrCat(
          "the key ", Escape(key), " does not come after ", Escape(last_)));
    }
    if (kind == EntryKind::kPut) return AddPut(key, value);
    return Append({key, PackTrailer(kExternalEntrySequence, kind)}, value);
  }

  absl::Status AddPut(std::string_view key, std::string_view value) {
    ExpiryTime expiry = expiry_.time;
    if (const auto& after = expiry_.after_write_time) {
      const auto written = TrailingWriteTime(value, clock_->Now());
      if (!written.has_value()) {
        return Fail(absl::InvalidArgumentError(absl::StrCat(
            "the value of key ", Escape(key),
            " does not end with a write time; in a database with a TTL, each "
            "ingested value needs the seconds since 1970 as its last four "
            "bytes, in little-endian order")));
      }
      value.remove_suffix(kWriteTimeBytes);
      // As in RocksDB, the value lasts until the end of its last second.
      const absl::Time end = *written + absl::Seconds(1);
      expiry = *after == absl::ZeroDuration() ? 0 : ToExpiryTime(end + *after);
    }
    EntryKind kind = EntryKind::kPut;
    if (expiry != 0) {
      expiring_.assign(value);
      AppendFixed64(&expiring_, expiry);
      kind = EntryKind::kPutWithExpiry;
      value = expiring_;
    }
    return Append({key, PackTrailer(kExternalEntrySequence, kind)}, value);
  }

  absl::Status Append(const InternalKeyView& key, std::string_view value) {
    if (builder_ == nullptr) {
      // The limits keep long ends from being shortened. Otherwise files that
      // have no key in common could seem to overlap.
      first_ = key.user_key;
      options_.smallest_limit = EndLimit{.user_key = first_, .inclusive = true};
      builder_ = TableBuilder::Create(options_, path_, std::move(file_));
    }
    absl::Status status = builder_->Add(key, value);
    if (!status.ok()) return Fail(std::move(status));
    last_.assign(key.user_key);
    return status;
  }

  absl::Status AddRange(std::string_view begin, std::string_view end) {
    LISSOM_RETURN_IF_ERROR(CheckKeySize(begin));
    LISSOM_RETURN_IF_ERROR(CheckKeySize(end));
    const int c = options_.order.CompareUser(begin, end);
    if (c > 0) {
      return absl::InvalidArgumentError("the range ends before it begins");
    }
    if (c < 0) ranges_.emplace_back(begin, end);
    return absl::OkStatus();
  }

  // Returns the union of the ranges.
  RangeDeletes TakeRanges() {
    const KeyOrder& order = options_.order;
    std::vector<Range> ranges = std::move(ranges_);
    // A heap sort stays in bounds even if a comparator contradicts itself.
    const auto before = [&order](const Range& a, const Range& b) {
      return order.CompareUser(a.first, b.first) < 0;
    };
    std::make_heap(ranges.begin(), ranges.end(), before);
    std::sort_heap(ranges.begin(), ranges.end(), before);
    RangeDeletesBuilder set(order);
    for (size_t i = 0; i < ranges.size();) {
      set.Add(ranges[i].first, RangeEdge::Begin(kExternalRangeSequence));
      std::string_view end = ranges[i].second;
      for (++i;
           i < ranges.size() && order.CompareUser(ranges[i].first, end) <= 0;
           ++i) {
        if (order.CompareUser(ranges[i].second, end) > 0)
          end = ranges[i].second;
      }
      set.Add(end, RangeEdge::End(kExternalRangeSequence));
    }
    return set.Finish();
  }

  absl::Status FinishFile() {
    if (builder_ == nullptr && ranges_.empty()) {
      return absl::InvalidArgumentError("the file has no changes");
    }
    RangeDeletes ranges = TakeRanges();
    if (builder_ == nullptr) {
      // Every table has an entry (table/FORMAT.md).
      LISSOM_RETURN_IF_ERROR(
          Append({ranges.extent().begin,
                  PackTrailer(kExternalRangeSequence, EntryKind::kDelete)},
                 {}));
    }
    builder_->SetRangeDeletes(std::move(ranges));
    if (!expiry_.changes_puts()) builder_->SetHasWriteTimes();
    const absl::StatusOr<TableSummary> summary =
        builder_->Finish(EndLimit{.user_key = last_, .inclusive = true});
    if (!summary.ok()) return Fail(summary.status());
    absl::Status status = RemoveMark();
    if (status.ok()) status = file_system_->SyncDirectory(ParentOf(path_));
    if (!status.ok()) return Fail(std::move(status));
    unfinished_ = false;
    finished_size_ = summary->file_size;
    builder_.reset();
    return status;
  }

  const std::shared_ptr<FileSystem> file_system_;
  const std::string path_;
  const PutExpiry expiry_;
  const std::shared_ptr<Clock> clock_;
  std::string expiring_;  // The last value with its expiry.
  OpenMark mark_;
  TableBuilderOptions options_;
  std::unique_ptr<WritableFile> file_;     // Until the builder takes it.
  std::unique_ptr<TableBuilder> builder_;  // Null before the first entry.
  std::string first_;                      // The keys of the entries.
  std::string last_;
  std::vector<Range> ranges_;
  bool unfinished_ = false;  // The file exists, and Finish has not succeeded.
  bool has_mark_ = false;    // See WriterMarkFileName.
  uint64_t finished_size_ = 0;
  absl::Status status_;  // The error that has ended the writer.
};

}  // namespace

absl::StatusOr<std::unique_ptr<SstFileWriter>> CreateExternalFile(
    const Options& options, const std::string& path, PutExpiry expiry,
    bool is_users) {
  return Guarded([&]() -> absl::StatusOr<std::unique_ptr<SstFileWriter>> {
    LISSOM_RETURN_IF_ERROR(options.Validate());
    if (path.empty() || path.find('\0') != std::string::npos) {
      return absl::InvalidArgumentError(
          "the path is empty or contains a zero byte");
    }
    auto writer = std::make_unique<ExternalFileWriter>(options, path, expiry);
    LISSOM_RETURN_IF_ERROR(writer->CreateFile(is_users));
    return writer;
  });
}

absl::StatusOr<std::unique_ptr<SstFileWriter>> SstFileWriter::Create(
    const Options& options, const std::string& path) {
  return CreateExternalFile(options, path, /*expiry=*/{}, /*is_users=*/true);
}

}  // namespace lissom

#include "db/ingest/external_file.h"

#include <memory>
#include <optional>
#include <span>
#include <string_view>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "lissom/status.h"
#include "table/format/format.h"
#include "table/table_reader.h"
#include "util/coding.h"
#include "util/error.h"
#include "util/status_macros.h"
#include "util/strings.h"

namespace lissom {
namespace {

absl::Status NotExternal(const std::string& path, std::string_view what) {
  return PathError(ErrorKind::kForeignFiles, path, what);
}

// Tells a file of another kind from a damaged table.
absl::Status CheckEndsLikeTable(FileSystem& file_system,
                                const std::string& path) {
  // Opening a pipe could block.
  LISSOM_ASSIGN_OR_RETURN(const FileInfo info, file_system.GetFileInfo(path));
  if (info.type == FileInfo::Type::kAbsent) {
    return PathError(ErrorKind::kMissingFile, path, "does not exist");
  }
  if (info.type != FileInfo::Type::kFile) {
    return NotExternal(path, "is not a file");
  }
  if (info.size >= Footer::kSize) {
    constexpr IoContext kIo = {.kind = IoContext::Kind::kTable};
    LISSOM_ASSIGN_OR_RETURN(const std::unique_ptr<RandomAccessFile> file,
                            file_system.OpenForRead(path, kIo));
    char scratch[sizeof Footer::kMagic];
    LISSOM_ASSIGN_OR_RETURN(
        const std::string_view end,
        file->Read(info.size - sizeof scratch, sizeof scratch, scratch, kIo));
    if (end.size() == sizeof scratch &&
        DecodeFixed64(end.data()) == Footer::kMagic) {
      return absl::OkStatus();
    }
  }
  return NotExternal(path, "is not a file that SstFileWriter has finished");
}

// Gives each piece of a file its share of the range deletes.
class RangeDivider {
 public:
  // `ranges` are in order, and do not overlap.
  RangeDivider(const KeyOrder& order, std::span<RangeDelete> ranges)
      : order_(order), rest_(ranges) {}

  // Writes what is left of them before the key `end`; nullopt: all.
  absl::Status WriteUpTo(std::optional<std::string_view> end,
                         SstFileWriter& to) {
    for (; !rest_.empty(); rest_ = rest_.subspan(1)) {
      RangeDelete& range = rest_.front();
      if (end.has_value() && order_.CompareUser(range.keys.end, *end) > 0) {
        if (order_.CompareUser(range.keys.begin, *end) >= 0) break;
        LISSOM_RETURN_IF_ERROR(to.DeleteRange(range.keys.begin, *end));
        cut_ = *end;
        range.keys.begin = cut_;
        break;
      }
      LISSOM_RETURN_IF_ERROR(to.DeleteRange(range.keys.begin, range.keys.end));
    }
    return absl::OkStatus();
  }

 private:
  const KeyOrder& order_;
  std::span<RangeDelete> rest_;
  std::string cut_;  // The new beginning of a range that was divided.
};

absl::Status CopyChanges(const TableReader& from, const KeyOrder& order,
                         const RewriteTerms& terms) {
  const TableReadOptions read = {.fill_cache = false, .auto_readahead = true};
  LISSOM_ASSIGN_OR_RETURN(const Ref<const RangeDeleteBlock> block,
                          from.range_deletes().FetchAll(read));
  std::vector<RangeDelete> ranges;
  block->set.AppendTo(&ranges);
  RangeDivider divider(order, ranges);
  std::unique_ptr<SstFileWriter> to;
  uint64_t bytes = 0;
  const auto begin = [&]() -> absl::Status {
    LISSOM_ASSIGN_OR_RETURN(const std::string next, terms.next_path());
    LISSOM_ASSIGN_OR_RETURN(
        to, CreateExternalFile(terms.options, next, terms.expiry));
    return absl::OkStatus();
  };
  const auto finish = [&](std::optional<std::string_view> end) -> absl::Status {
    LISSOM_RETURN_IF_ERROR(divider.WriteUpTo(end, *to));
    LISSOM_RETURN_IF_ERROR(to->Finish());
    bytes += to->FileSize();
    return bytes <= terms.max_bytes
               ? absl::OkStatus()
               : absl::ResourceExhaustedError("the pieces are too large");
  };
  LISSOM_RETURN_IF_ERROR(begin());
  const std::unique_ptr<InternalIterator> entries = from.NewIterator(read);
  for (entries->SeekToFirst(); entries->Valid(); entries->Next()) {
    LISSOM_RETURN_IF_ERROR(terms.may_go_on());
    const InternalKeyView key = entries->key();
    if (to->FileSize() >= terms.piece_bytes) {
      LISSOM_RETURN_IF_ERROR(finish(key.user_key));
      LISSOM_RETURN_IF_ERROR(begin());
    }
    LISSOM_RETURN_IF_ERROR(key.kind() == EntryKind::kPut
                               ? to->Put(key.user_key, entries->value())
                               : to->Delete(key.user_key));
  }
  LISSOM_RETURN_IF_ERROR(entries->status());
  return finish(std::nullopt);
}

}  // namespace

absl::StatusOr<TableMetadata> CheckExternalFile(
    FileSystem& file_system, const std::string& path, const KeyOrder& order,
    absl::FunctionRef<absl::Status()> may_go_on, bool has_expiry) {
  LISSOM_RETURN_IF_ERROR(CheckEndsLikeTable(file_system, path));
  LISSOM_ASSIGN_OR_RETURN(const TableIdentity identity,
                          ReadTableIdentity(file_system, path));
  const TableProperties& properties = identity.properties;
  // With a list of blob files it would make the database depend on these.
  if (!properties.external || !properties.blob_files.empty()) {
    return NotExternal(
        path, "is a table of a database, not a file written by SstFileWriter");
  }
  const std::string_view name = order.comparator().Name();
  if (properties.comparator != name) {
    return PathError(
        ErrorKind::kComparator, path,
        absl::StrCat("is ordered by ", Escape(properties.comparator),
                     ", not by ", Escape(name)));
  }
  // The verifier checks the rules for a table whose properties say `external`.
  LISSOM_ASSIGN_OR_RETURN(
      TableMetadata table,
      CheckTableFile(file_system, path, order, identity, may_go_on));
  if (table.first_expiry != 0 && !has_expiry) {
    return CorruptionError(path, 0,
                           "a file to ingest cannot have puts with expiry");
  }
  return table;
}

absl::StatusOr<TableMetadata> RewriteExternalFile(const std::string& from,
                                                  const RewriteTerms& terms) {
  FileSystem& file_system = *terms.options.file_system;
  const KeyOrder order(terms.options.comparator);
  LISSOM_ASSIGN_OR_RETURN(
      TableMetadata checked,
      CheckExternalFile(file_system, from, order, terms.may_go_on));
  LISSOM_ASSIGN_OR_RETURN(
      std::unique_ptr<RandomAccessFile> file,
      file_system.OpenForRead(from, {.kind = IoContext::Kind::kTable}));
  // The id is in all checksums, so no other file passes for the checked one.
  LISSOM_ASSIGN_OR_RETURN(
      const std::unique_ptr<TableReader> reader,
      TableReader::Open({.order = order,
                         .cache = std::make_shared<BlockCache>(0),
                         .id = checked.id,
                         .file_size = checked.size},
                        from, std::move(file)));
  if (terms.expiry.after_write_time.has_value() &&
      !reader->properties().has_write_times) {
    return NotExternal(from, "was replaced during the ingestion");
  }
  LISSOM_RETURN_IF_ERROR(CopyChanges(*reader, order, terms));
  return checked;
}

}  // namespace lissom

#include "src/tools/inspect/table_dump.h"

#include <memory>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_format.h"
#include "table/format/table_ends.h"
#include "table/range_delete/range_deletes.h"
#include "table/table_layout.h"
#include "table/table_reader.h"
#include "util/error.h"
#include "util/memory/block_cache.h"
#include "util/status_macros.h"
#include "util/strings.h"

namespace lissom::tools {
namespace {

constexpr IoContext kTableIo = {.kind = IoContext::Kind::kTable};

// Replaces an unknown comparator, so that a reader can open the table. It has
// that comparator's name but compares bytes. HasHeads stays false, because the
// reader must not rely on the order of the keys.
class NamedOrder final : public Comparator {
 public:
  explicit NamedOrder(std::string name) : name_(std::move(name)) {}
  int Compare(std::string_view a, std::string_view b) const override {
    return a.compare(b);
  }
  std::string_view Name() const override { return name_; }
  bool EqualKeysHaveEqualBytes() const override { return true; }

 private:
  const std::string name_;
};

std::string CodecName(uint8_t codec) {
  switch (static_cast<Codec>(codec)) {
    case Codec::kNone:
      return "none";
    case Codec::kZstd:
      return "zstd";
    case Codec::kZstdDictionary:
      return "zstd+dict";
    case Codec::kPacked:
      return "packed";
    case Codec::kFrames:
      return "frames";
  }
  return absl::StrCat("codec ", codec);
}

std::string FilterName(FilterId filter) {
  return filter == FilterId::kNone ? "none" : "bloom";
}

class TableDump {
 public:
  TableDump(FileSystem& files, std::string path,
            const TableDumpOptions& options, LineSink& sink)
      : files_(files), path_(std::move(path)), options_(options), sink_(sink) {}

  absl::Status Run() {
    LISSOM_RETURN_IF_ERROR(Open());
    if ((options_.from || options_.to) && !order_is_known_) {
      return absl::InvalidArgumentError(absl::StrCat(
          path_, ": --from and --to need the order of the keys, and ",
          Shown(layout_->properties().comparator, {}), " is not known here"));
    }
    ShowTable();
    if (options_.layout) ShowLayout();
    if (options_.entries) Note(ShowEntries());
    if (options_.verify && sink_.wanted()) Note(Verify());
    return flaw_.status();
  }

 private:
  bool json() const { return options_.style.json; }

  absl::Status Open() {
    LISSOM_RETURN_IF_ERROR(CheckIsFile(files_, path_, "a table"));
    LISSOM_ASSIGN_OR_RETURN(file_, files_.OpenForRead(path_, kTableIo));
    LISSOM_ASSIGN_OR_RETURN(TableLayout layout,
                            TableLayout::Open(*file_, path_, kTableIo));
    const std::string& name =
        layout_.emplace(std::move(layout)).properties().comparator;
    if (name == ReverseBytewiseComparator()->Name()) {
      order_ = KeyOrder(ReverseBytewiseComparator());
    } else if (name != BytewiseComparator()->Name()) {
      order_ = KeyOrder(std::make_shared<NamedOrder>(name));
      order_is_known_ = false;
    }
    return absl::OkStatus();
  }

  void Note(const absl::Status& status) {
    if (status.ok()) return;
    flaw_.Note(status);
    if (json()) {
      JsonLine line;
      line.Add("type", "flaw").Add("text", PlainMessage(status));
      return sink_(std::move(line).Finish());
    }
    sink_(absl::StrCat("  ", PlainMessage(status)));
  }

  std::string KeyText(const InternalKeyView& key) const {
    if (key.trailer == kRangeEnd) {
      return absl::StrCat(Shown(key.user_key, options_.style),
                          " of a range delete");
    }
    return absl::StrCat(Shown(key.user_key, options_.style), " @ ",
                        key.sequence(), " ", KindName(key.kind()));
  }

  void AddKey(JsonLine& line, const std::string& name,
              const InternalKeyView& key) const {
    AddBytes(line, name, key.user_key, options_.style);
    const std::string prefix = name == "key" ? "" : name + "_";
    if (key.trailer != kRangeEnd) line.Add(prefix + "sequence", key.sequence());
    line.Add(prefix + "kind", KindName(key.kind()));
  }

  // --- Footer and properties.

  void ShowTable() const {
    const TableProperties& p = layout_->properties();
    if (json()) return TableAsJson(p);
    sink_(absl::StrCat(path_, ": table, ", layout_->file_size(), " bytes, id ",
                       Shown(layout_->footer().id), ", format ",
                       layout_->footer().version));
    const auto row = [this](const char* name, const auto& value) {
      sink_(absl::StrFormat("  %-12s %s", name, absl::StrCat(value)));
    };
    if (p.family != 0) {
      row("family", absl::StrCat(p.family, ", ", Shown(p.family_name, {})));
    }
    row("comparator", Shown(p.comparator, {}));
    row("entries", p.entries);
    row("tombstones", p.tombstones);
    row("key bytes", p.raw_key_bytes);
    row("value bytes", p.raw_value_bytes);
    row("data", absl::StrCat(p.data_bytes, " bytes in ",
                             Counted(p.data_blocks, "block")));
    row("smallest", KeyText(p.smallest.view()));
    row("largest", KeyText(p.largest.view()));
    row("sequences",
        absl::StrCat(p.smallest_sequence, "-", p.largest_sequence));
    row("codec", CodecName(static_cast<uint8_t>(p.codec)));
    row("filter", FilterName(p.filter));
    if (p.prefix_length != 0) row("prefixes", Counted(p.prefix_length, "byte"));
    if (p.external) {
      row("written by", "SstFileWriter; an ingestion moves the sequences");
    }
    for (const ReplacedTable& table : p.replaces) {
      row("replaces",
          absl::StrCat("table ", table.number, ", id ", Shown(table.id)));
    }
    for (const BlobUse& use : p.blob_files) row("refers to", Shown(use));
  }

  void TableAsJson(const TableProperties& p) const {
    JsonLine line;
    line.Add("type", "table").Add("path", path_);
    line.Add("bytes", layout_->file_size());
    line.Add("id", Shown(layout_->footer().id));
    line.Add("format", layout_->footer().version);
    if (p.family != 0) {
      line.Add("family", p.family);
      AddBytes(line, "family_name", p.family_name, {});
    }
    AddBytes(line, "comparator", p.comparator, {});
    line.Add("entries", p.entries).Add("tombstones", p.tombstones);
    line.Add("key_bytes", p.raw_key_bytes);
    line.Add("value_bytes", p.raw_value_bytes);
    line.Add("data_blocks", p.data_blocks).Add("data_bytes", p.data_bytes);
    AddKey(line, "smallest", p.smallest.view());
    AddKey(line, "largest", p.largest.view());
    line.Add("first_sequence", p.smallest_sequence);
    line.Add("last_sequence", p.largest_sequence);
    line.Add("codec", CodecName(static_cast<uint8_t>(p.codec)));
    line.Add("filter", FilterName(p.filter));
    if (p.prefix_length != 0) line.Add("prefix_length", p.prefix_length);
    if (p.external) line.Add("external", true);
    sink_(std::move(line).Finish());
    for (const ReplacedTable& table : p.replaces) {
      JsonLine replaces;
      replaces.Add("type", "replaces").Add("table", table.number);
      replaces.Add("id", Shown(table.id));
      sink_(std::move(replaces).Finish());
    }
    for (const BlobUse& use : p.blob_files) {
      JsonLine refers;
      refers.Add("type", "refers_to");
      sink_(BlobUseJson(std::move(refers), use));
    }
  }

  // --- Layout.

  void ShowLayout() {
    if (!json()) sink_("layout: kind, offset, bytes, raw bytes, codec");
    const auto show = [this](const TableBlock& block) {
      ShowBlock(block.kind, block.handle, block.separator);
      return sink_.wanted() ? absl::OkStatus() : absl::CancelledError();
    };
    // A checksum mismatch is reported in the line of the index block itself.
    const auto note = [this](const BlockHandle& index,
                             const absl::Status& error) {
      if (std::string bytes; layout_->Read(index, &bytes).ok()) Note(error);
      return absl::OkStatus();
    };
    if (layout_->ForEachBlock(show, note).ok()) ShowFooter();
  }

  void ShowBlock(const char* kind, const BlockHandle& handle,
                 const std::optional<std::string_view>& separator) {
    std::string bytes;
    const absl::Status flaw = layout_->Read(handle, &bytes);
    const std::string codec = CodecName(
        bytes.empty() ? 0 : static_cast<uint8_t>(bytes[handle.stored_size]));
    if (json()) {
      JsonLine line;
      line.Add("type", "block").Add("kind", kind);
      line.Add("offset", handle.offset).Add("bytes", handle.stored_size);
      line.Add("raw_bytes", handle.raw_size);
      line.Add("codec", codec).Add("ok", flaw.ok());
      if (separator) {
        AddBytes(line, "separator", *separator, options_.style);
      }
      sink_(std::move(line).Finish());
    } else {
      std::string text = absl::StrFormat(
          "  %-10s %10d %10d %10d  %-9s %s", kind, handle.offset,
          handle.stored_size, handle.raw_size, codec, flaw.ok() ? "ok" : "BAD");
      if (separator) {
        absl::StrAppend(&text, "  up to ", Shown(*separator, options_.style));
      }
      sink_(text);
    }
    Note(flaw);
  }

  void ShowFooter() const {
    const uint64_t at = layout_->file_size() - Footer::kSize;
    if (!json()) {
      return sink_(
          absl::StrFormat("  %-10s %10d %10d", "footer", at, Footer::kSize));
    }
    JsonLine line;
    line.Add("type", "block").Add("kind", "footer").Add("offset", at);
    line.Add("bytes", Footer::kSize);
    sink_(std::move(line).Finish());
  }

  // --- Entries.

  absl::StatusOr<std::unique_ptr<TableReader>> OpenReader() const {
    LISSOM_ASSIGN_OR_RETURN(std::unique_ptr<RandomAccessFile> file,
                            files_.OpenForRead(path_, kTableIo));
    // Each block is read from the file.
    return TableReader::Open({.order = order_,
                              .cache = std::make_shared<BlockCache>(0),
                              .id = layout_->footer().id,
                              .file_size = layout_->file_size()},
                             path_, std::move(file));
  }

  static TableReadOptions ReadAll() {
    return {.fill_cache = false, .readahead_bytes = size_t{256} << 10};
  }

  absl::Status ShowEntries() const {
    LISSOM_ASSIGN_OR_RETURN(const std::unique_ptr<TableReader> reader,
                            OpenReader());
    const std::unique_ptr<InternalIterator> it = reader->NewIterator(ReadAll());
    if (options_.from) {
      it->Seek({*options_.from, SeekTrailer(kMaxSequence)});
    } else {
      it->SeekToFirst();
    }
    if (!json()) sink_("entries:");
    uint64_t left = options_.limit.value_or(~uint64_t{0});
    for (; it->Valid() && left > 0 && sink_.wanted(); it->Next()) {
      if (options_.to &&
          order_.CompareUser(it->key().user_key, *options_.to) >= 0) {
        break;
      }
      if (!it->key().user_key.starts_with(options_.prefix)) continue;
      ShowEntry(it->key(), it->value());
      --left;
    }
    LISSOM_RETURN_IF_ERROR(it->status());
    const TableRangeDeletes& ranges = reader->range_deletes();
    bool has_heading = false;
    for (size_t i = 0; i < ranges.blocks() && sink_.wanted(); ++i) {
      LISSOM_ASSIGN_OR_RETURN(const Ref<const RangeDeleteBlock> block,
                              ranges.Fetch(i, ReadAll()));
      ShowRangeDeletes(block->set, has_heading);
    }
    return absl::OkStatus();
  }

  // Shows the range deletes that overlap the keys from --from to --to.
  void ShowRangeDeletes(const RangeDeletes& set, bool& has_heading) const {
    std::vector<RangeDelete> ranges;
    set.AppendTo(&ranges);
    std::erase_if(ranges, [&](const RangeDelete& range) {
      return (options_.from &&
              order_.CompareUser(range.keys.end, *options_.from) <= 0) ||
             (options_.to &&
              order_.CompareUser(range.keys.begin, *options_.to) >= 0);
    });
    if (!json() && !ranges.empty() && !std::exchange(has_heading, true)) {
      sink_("range deletes:");
    }
    for (const RangeDelete& range : ranges) ShowRangeDelete(range);
  }

  void ShowRangeDelete(const RangeDelete& range) const {
    if (json()) {
      JsonLine line;
      line.Add("type", "range_delete");
      AddBytes(line, "begin", range.keys.begin, options_.style);
      AddBytes(line, "end", range.keys.end, options_.style);
      line.Add("sequence", range.sequence);
      return sink_(std::move(line).Finish());
    }
    sink_(absl::StrCat("  ", Shown(range.keys.begin, options_.style), " to ",
                       Shown(range.keys.end, options_.style), " @ ",
                       range.sequence));
  }

  void ShowReference(const InternalKeyView& key,
                     const BlobReference& to) const {
    if (json()) {
      JsonLine line;
      line.Add("type", "entry");
      AddKey(line, "key", key);
      line.Add("blob_file", to.file).Add("offset", to.offset);
      line.Add("bytes", to.stored_size).Add("raw_bytes", to.size);
      if (to.expiry != 0) line.Add("expires", ShownTime(to.expiry));
      return sink_(std::move(line).Finish());
    }
    sink_(absl::StrCat(
        "  ", KeyText(key), " to ", Counted(to.size, "byte"), " in blob file ",
        to.file, " at offset ", to.offset,
        to.expiry == 0 ? "" : ", expires " + ShownTime(to.expiry)));
  }

  void ShowEntry(const InternalKeyView& key, std::string_view value) const {
    BlobReference reference;
    if (key.kind() == EntryKind::kBlobReference && reference.Decode(value)) {
      return ShowReference(key, reference);
    }
    const bool has_value = key.kind() != EntryKind::kDelete;
    const ExpiryTime expiry = TakeExpiry(key.kind(), &value);
    if (json()) {
      JsonLine line;
      line.Add("type", "entry");
      AddKey(line, "key", key);
      if (has_value) AddBytes(line, "value", value, options_.style);
      if (expiry != 0) line.Add("expires", ShownTime(expiry));
      return sink_(std::move(line).Finish());
    }
    std::string text = absl::StrCat("  ", KeyText(key));
    if (has_value) {
      absl::StrAppend(&text, " = ", Shown(value, options_.style));
    }
    if (expiry != 0) absl::StrAppend(&text, ", expires ", ShownTime(expiry));
    sink_(text);
  }

  // --- Verification.

  absl::Status Verify() const {
    LISSOM_ASSIGN_OR_RETURN(const std::unique_ptr<TableReader> reader,
                            OpenReader());
    if (!order_is_known_) return ReadAllBlocks(*reader);
    LISSOM_RETURN_IF_ERROR(
        reader->Verify(ReadAll(), [] { return absl::OkStatus(); }));
    ShowVerified("verified: blocks, order, filters and properties");
    return absl::OkStatus();
  }

  absl::Status ReadAllBlocks(const TableReader& reader) const {
    const std::unique_ptr<InternalIterator> it = reader.NewIterator(ReadAll());
    uint64_t entries = 0;
    for (it->SeekToFirst(); it->Valid(); it->Next()) ++entries;
    LISSOM_RETURN_IF_ERROR(it->status());
    if (entries != reader.entries()) {
      return CorruptionError(
          path_, layout_->footer().properties.offset,
          ToStd(absl::StrCat("the table holds ", entries,
                             " entries, and its properties say ",
                             reader.entries())));
    }
    ShowVerified("verified: blocks; the order of the keys is not known here");
    return absl::OkStatus();
  }

  void ShowVerified(const char* text) const {
    if (!json()) return sink_(text);
    JsonLine line;
    line.Add("type", "verified").Add("text", text);
    sink_(std::move(line).Finish());
  }

  FileSystem& files_;
  const std::string path_;
  const TableDumpOptions& options_;
  LineSink& sink_;
  std::unique_ptr<RandomAccessFile> file_;
  std::optional<TableLayout> layout_;
  KeyOrder order_{BytewiseComparator()};
  bool order_is_known_ = true;  // If not, order_ is good only for iteration.
  FirstFlaw flaw_;
};

}  // namespace

absl::Status DumpTable(FileSystem& files, const std::string& path,
                       const TableDumpOptions& options, LineSink& sink) {
  return TableDump(files, path, options, sink).Run();
}

}  // namespace lissom::tools

#include "db/output/blob_output.h"

#include <algorithm>
#include <utility>

#include "db/data_files/blob_format.h"
#include "db/history/visibility.h"
#include "lissom/write_batch.h"
#include "table/format/format.h"
#include "util/coding.h"
#include "util/memory/page_buffer.h"
#include "util/status_macros.h"
#include "util/threads/sync_point.h"

namespace lissom {
namespace {

constexpr TableReadOptions kReadsOfBlobs = {
    .fill_cache = false,
    .io = {.kind = IoContext::Kind::kTable,
           .priority = IoContext::Priority::kCompaction}};

bool ListsFile(std::span<const uint64_t> files, uint64_t number) {
  return std::binary_search(files.begin(), files.end(), number);
}

}  // namespace

BlobOutput::BlobOutput(const KeyOrder& order, const BlobOutputOptions& options,
                       NewWriter new_writer, Adopt adopt)
    : order_(order),
      options_(options),
      new_writer_(std::move(new_writer)),
      adopt_(std::move(adopt)) {}

void BlobOutput::NoteInput(const InternalKeyView& key, std::string_view value) {
  EndInput();
  BlobReference reference;
  if (options_.adopted != nullptr) {
    reference.offset = options_.adopted->OffsetOf(key.sequence());
  } else if (!IsApart(key.kind()) || !reference.Decode(value)) {
    return;
  }
  input_.emplace(reference.file, reference.offset);
  input_key_ = key.user_key;
}

void BlobOutput::EndInput() {
  if (input_.has_value())
    remains_[input_->first].Add(order_, input_key_, input_key_);
  input_.reset();
}

RemainsByFile BlobOutput::TakeRemains() {
  EndInput();
  if (auto wal = remains_.extract(0); wal && adopted_number_ != 0)
    remains_[adopted_number_] = std::move(wal.mapped());
  return std::move(remains_);
}

absl::Status BlobOutput::Add(EntryKind kind, std::string_view value,
                             AddEntry add, SequenceNumber sequence) {
  if (IsApart(kind)) return AddReference(value, add);
  if (options_.is_automatic && kind != EntryKind::kPut) return add(kind, value);
  if (options_.adopted != nullptr) {
    const uint64_t offset = options_.adopted->OffsetOf(sequence);
    return offset == 0 ? add(kind, value) : AddLogged(value, offset, add);
  }
  const ExpiryTime expiry = Expires(kind) ? ExpiryOf(value) : 0;
  const std::string_view bare = expiry != 0 ? WithoutExpiry(value) : value;
  if ((expiry == 0 && !ShowsValue(kind)) || !IsLarge(bare.size()) ||
      bare.size() > WriteBatch::kMaxValueBytes) {
    return add(kind, value);
  }
  LISSOM_RETURN_IF_ERROR(OpenWriter());
  return AddWritten(writer_->Add(bare), expiry, add);
}

absl::Status BlobOutput::AddLogged(std::string_view value, uint64_t offset,
                                   AddEntry add) {
  const auto size = static_cast<uint32_t>(value.size());
  BlobReference reference = {
      .offset = offset,
      .stored_size = size,
      .size = size,
      .checksum = FileChecksum(options_.adopted->log.id, offset, value)};
  if (uses_.empty()) {
    LISSOM_ASSIGN_OR_RETURN(const BlobFileInfo file, adopt_(reference));
    uses_.push_back({.file = file});
    adopted_number_ = file.number;
  }
  if (input_ == std::pair(uint64_t{0}, offset)) input_.reset();
  BlobUse& use = uses_.back();
  reference.file = use.file.number;
  use.bytes += size;
  if (++logged_values_ == options_.changes_of_adopted)
    use.file.value_bytes = static_cast<uint32_t>(use.bytes);
  return AddWritten(reference, 0, add);
}

absl::StatusOr<const BlobFile*> BlobOutput::FileOf(
    const BlobReference& reference) const {
  if (options_.files == nullptr) return MalformedBlobReferenceError();
  return options_.files->FileOf(reference);
}

absl::Status BlobOutput::AddReference(std::string_view value, AddEntry add) {
  BlobReference reference;
  if (!reference.Decode(value)) return MalformedBlobReferenceError();
  const size_t i = BlobUseIndex(uses_, reference.file);
  if (i == uses_.size() || uses_[i].file.number != reference.file ||
      !uses_[i].file.Holds(reference)) {
    LISSOM_ASSIGN_OR_RETURN(const BlobFile* const file, FileOf(reference));
    if (ListsFile(options_.emptied, reference.file) &&
        !ListsFile(options_.damaged, reference.file)) {
      return Move(*file, reference, add);
    }
    uses_.insert(uses_.begin() + static_cast<ptrdiff_t>(i),
                 BlobUse{.file = file->info()});
  }
  if (input_ == std::pair(reference.file, reference.offset)) input_.reset();
  uses_[i].bytes += reference.record_bytes();
  table_bytes_ += reference.record_bytes();
  return add(EntryKind::kBlobReference, value);
}

// Tables would be read in large pieces. So that blob files need no more
// requests to the disk, the kernel reads the neighbours of each value, too.
// This or a later table will probably need them.
void BlobOutput::ReadAround(const BlobFile& file,
                            const BlobReference& reference) {
  constexpr uint64_t kChunkBytes = uint64_t{256} << 10;
  const uint64_t chunk = reference.offset / kChunkBytes;
  if (requested_.insert(reference.file << 24 ^ chunk).second)
    file.Prefetch(chunk * kChunkBytes, kChunkBytes, kReadsOfBlobs);
}

absl::Status BlobOutput::Move(const BlobFile& file,
                              const BlobReference& reference, AddEntry add) {
  LISSOM_ASSIGN_OR_RETURN(const TablePin pin, file.Pin(kReadsOfBlobs));
  ReadAround(file, reference);
  PageBuffer record;
  LISSOM_ASSIGN_OR_RETURN(const std::string_view stored,
                          ReadBlobRecord({.file = *pin.blob_file(),
                                          .path = file.path(),
                                          .info = file.info(),
                                          .io = kReadsOfBlobs.io},
                                         reference, &record));
  bytes_read_ += reference.record_bytes();
  const bool stays_automatic =
      options_.is_automatic && file.info().is_automatic();
  if (stays_automatic) LISSOM_SYNC_POINT("BlobOutput:MergesValue");
  if (stays_automatic || IsLarge(reference.size)) {
    LISSOM_RETURN_IF_ERROR(OpenWriter());
    return AddWritten(writer_->AddStored(stored, reference.size),
                      reference.expiry, add);
  }
  if (file.info().is_adopted()) return add(EntryKind::kPut, stored);
  // The expiry follows the value. In a record the checksum makes room for it.
  PageBuffer inflated;
  char* value = record.data() + kBlobSizesBytes;
  if (reference.is_compressed()) {
    inflated.Resize(reference.size + sizeof(ExpiryTime));
    value = inflated.data();
    LISSOM_RETURN_IF_ERROR(InflateBlob(file.path(), reference, stored, value));
  }
  if (reference.expiry == 0)
    return add(EntryKind::kPut, {value, reference.size});
  EncodeFixed64(value + reference.size, reference.expiry);
  return add(EntryKind::kPutWithExpiry,
             {value, reference.size + sizeof(ExpiryTime)});
}

absl::Status BlobOutput::OpenWriter() {
  if (writer_ == nullptr) {
    LISSOM_ASSIGN_OR_RETURN(writer_, new_writer_());
  }
  return absl::OkStatus();
}

absl::Status BlobOutput::AddWritten(absl::StatusOr<BlobReference> written,
                                    ExpiryTime expiry, AddEntry add) {
  LISSOM_RETURN_IF_ERROR(written.status());
  written->expiry = expiry;
  table_bytes_ += written->record_bytes();
  encoded_.clear();
  written->AppendTo(&encoded_);
  return add(EntryKind::kBlobReference, encoded_);
}

absl::StatusOr<std::vector<BlobUse>> BlobOutput::FinishTable() {
  if (writer_ != nullptr) {
    LISSOM_RETURN_IF_ERROR(writer_->Finish());
    const BlobFileInfo& own = writer_->info();  // It has the largest number.
    uses_.push_back({.file = own, .bytes = own.size - kBlobHeaderBytes});
    writer_.reset();
  }
  table_bytes_ = 0;
  requested_.clear();
  return std::exchange(uses_, {});
}

absl::StatusOr<Ref<const BlobValue>> BlobOutput::Load(
    const BlobReference& reference) {
  LISSOM_ASSIGN_OR_RETURN(const BlobFile* const file, FileOf(reference));
  BlobRead read = {.reference = reference};
  if (!ListsFile(options_.damaged, reference.file)) {
    BlobRead* const reads[] = {&read};
    file->Load(reads, kReadsOfBlobs);
    LISSOM_RETURN_IF_ERROR(read.status);
    bytes_read_ += reference.record_bytes();
  }
  return std::move(read.value);
}

}  // namespace lissom

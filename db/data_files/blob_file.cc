#include "db/data_files/blob_file.h"

#include <algorithm>
#include <array>
#include <cstring>
#include <utility>

#include "absl/strings/str_cat.h"
#include "db/data_files/blob_format.h"
#include "lissom/status.h"
#include "util/check.h"
#include "util/status_macros.h"
#include "util/threads/epoch.h"

namespace lissom {
namespace {

// ReadBatch, but each run of small neighbours becomes one request.
void ReadWithNeighbours(const RandomAccessFile& file,
                        std::span<ReadRequest> requests, const IoContext& io) {
  std::array<ReadRequest, BlobFile::kMaxBatch> runs;
  std::array<std::unique_ptr<char[]>, BlobFile::kMaxBatch> buffers;
  std::array<size_t, BlobFile::kMaxBatch> run_of{};
  size_t count = 0;
  for (size_t i = 0; i < requests.size(); ++i) {
    const ReadRequest& next = requests[i];
    if (i > 0 && next.offset == runs[count - 1].offset + runs[count - 1].size &&
        std::max(requests[i - 1].size, next.size) <=
            BlobWindows::kMaxCopiedBytes) {
      runs[count - 1].size += next.size;
      runs[count - 1].scratch = nullptr;
    } else {
      runs[count++] = next;
    }
    run_of[i] = count - 1;
  }
  for (size_t n = 0; n < count; ++n) {
    if (runs[n].scratch != nullptr) continue;
    buffers[n] = std::make_unique_for_overwrite<char[]>(runs[n].size);
    runs[n].scratch = buffers[n].get();
  }
  file.ReadBatch(std::span(runs).first(count), io);
  for (size_t i = 0; i < requests.size(); ++i) {
    ReadRequest& request = requests[i];
    const ReadRequest& run = runs[run_of[i]];
    if (buffers[run_of[i]] == nullptr) {
      request = run;
    } else if (run.status.ok() && run.result.size() == run.size) {
      run.result.copy(request.scratch, request.size,
                      request.offset - run.offset);
      request.result = {request.scratch, request.size};
    } else {  // A bad sector must fail only the values that it has.
      file.RandomAccessFile::ReadBatch({&request, 1}, io);
    }
  }
}

}  // namespace

Ref<BlobValue> BlobValue::Allocate(uint32_t size, BlockMemory& memory) {
  const size_t bytes = sizeof(BlobValue) + size + kBlobFramingBytes;
  void* place = BlockMemory::Suits(bytes) || bytes > BlockMemory::kMaxDenseBytes
                    ? memory.Allocate(bytes)
                    : nullptr;
  const bool pooled = place != nullptr;
  if (!pooled) place = ::operator new(bytes, std::nothrow);
  if (place == nullptr) return nullptr;
  return Ref<BlobValue>(::new (place) BlobValue(size, pooled));
}

void BlobValue::operator delete(BlobValue* value, std::destroying_delete_t) {
  const bool pooled = value->pooled_;
  value->~BlobValue();
  if (pooled) return BlockMemory::Free(value);
  ::operator delete(value);
}

size_t BlobValue::charge() const {
  const size_t bytes = sizeof(BlobValue) + size_ + kBlobFramingBytes;
  return pooled_ ? BlockMemory::TakenBy(bytes) : bytes;
}

// A value while it is read.
struct BlobFile::Loading {
  BlobRead* read = nullptr;
  Ref<BlobValue> value = nullptr;
  std::unique_ptr<char[]> record = nullptr;  // Only of a compressed value.
};

BlobFile::BlobFile(std::shared_ptr<const TableSource> source,
                   const BlobFileInfo& info)
    : source_(std::move(source)),
      info_(info),
      path_(BlobPath(source_->directory, info)),
      cache_key_(source_->cache == nullptr ? 0 : source_->cache->NewFileKey()),
      // With its entries in the sets of a few versions.
      share_(source_->cache, sizeof(BlobFile) + path_.capacity() + 128) {
  source_->open_tables->AddMetadata(share_.bytes());
}

BlobFile::~BlobFile() {
  source_->open_tables->Forget(place_);
  source_->open_tables->SubtractMetadata(share_.bytes());
}

const BlobValue* BlobFile::Find(const BlobReference& reference) const {
  const auto* const value =
      static_cast<const BlobValue*>(source_->counters->Count(
          BlockCache::Rank::kData,
          source_->cache->Find(
              {.file = cache_key_, .offset = reference.offset})));
  return value != nullptr && value->size_ == reference.size ? value : nullptr;
}

TablePin BlobFile::PinOpen() const {
  const EpochGuard guard;
  const OpenTable* open = place_.table.load(std::memory_order_acquire);
  if (open != nullptr) place_.Touch();
  return TablePin(Ref<const OpenTable>(open));
}

absl::StatusOr<std::unique_ptr<RandomAccessFile>> BlobFile::OpenFile(
    const IoContext& io) const {
  const auto open = [&] {
    return source_->file_system->OpenForRead(path_, io);
  };
  absl::StatusOr<std::unique_ptr<RandomAccessFile>> file = open();
  if (LacksResources(file.status()) && source_->open_tables->CloseSome()) {
    file = open();
  }
  return file;
}

absl::StatusOr<TablePin> BlobFile::Pin(const TableReadOptions& options) const {
  LISSOM_DCHECK(!EpochGuard::IsActive());
  TablePin pin = PinOpen();
  if (pin.blob_file() != nullptr) return pin;
  LISSOM_RETURN_IF_ERROR(CheckMayRead(options));
  MutexLock lock(mu_);
  pin = PinOpen();
  if (pin.blob_file() != nullptr) return pin;
  std::unique_ptr<TableSlot> slot = source_->open_tables->MakeRoom(0);
  // All readers share the file, so it is opened as for the foreground.
  LISSOM_ASSIGN_OR_RETURN(std::unique_ptr<RandomAccessFile> file,
                          OpenFile({.kind = IoContext::Kind::kTable,
                                    .deadline = options.io.deadline}));
  LISSOM_RETURN_IF_ERROR(CheckBlobFileForReads(
      {.file = *file, .path = path_, .info = info_, .io = options.io}));
  const auto open = MakeRef<const OpenTable>(std::move(slot), std::move(file));
  source_->open_tables->Show(place_, open);
  return TablePin(open);
}

absl::Status BlobFile::Begin(const BlobReference& reference, Loading& loading,
                             ReadRequest& request) const {
  loading.value = BlobValue::Allocate(reference.size, source_->cache->memory());
  request.offset = reference.offset;
  request.size = reference.record_bytes();
  // A value in an adopted WAL has no sizes before it.
  const size_t skipped = info_.is_adopted() ? kBlobSizesBytes : 0;
  request.scratch = loading.value ? loading.value->bytes() + skipped : nullptr;
  if (loading.value && reference.is_compressed()) {
    loading.record.reset(new (std::nothrow) char[request.size]);
    request.scratch = loading.record.get();
  }
  if (request.scratch != nullptr) return absl::OkStatus();
  return WithDetail(
      absl::ResourceExhaustedError(absl::StrCat(
          path_, ": out of memory for the value at offset ", reference.offset)),
      {.kind = ErrorKind::kNoResources,
       .file = path_,
       .offset = reference.offset});
}

absl::Status BlobFile::Finish(const ReadRequest& request,
                              const TableReadOptions& options,
                              Loading& loading) const {
  LISSOM_RETURN_IF_ERROR(request.status);
  BlobRead& read = *loading.read;
  LISSOM_ASSIGN_OR_RETURN(
      const std::string_view stored,
      OpenBlobRecord(path_, info_.id, read.reference, request.result,
                     options.verify_checksums));
  char* const to = loading.value->bytes() + kBlobSizesBytes;
  if (read.reference.is_compressed()) {
    LISSOM_RETURN_IF_ERROR(InflateBlob(path_, read.reference, stored, to));
    loading.record.reset();
  } else if (stored.data() != to) {  // The file may return other memory.
    std::memcpy(to, stored.data(), stored.size());
  }
  read.from_file = true;
  read.value = std::move(loading.value);
  // Only verified values enter the cache: later readers do not verify again.
  const BlockKey key = {.file = cache_key_, .offset = request.offset};
  if (options.fill_cache && options.verify_checksums &&
      (!read.is_first_scan || source_->cache->has_evicted()) &&
      source_->cache->Admits(key)) {
    source_->cache->Insert(key, read.value);
  }
  return absl::OkStatus();
}

void BlobFile::Load(std::span<BlobRead* const> reads,
                    const TableReadOptions& options) const {
  // Preparing the arrays for a whole batch takes a tenth of the time of a read.
  reads.size() == 1 ? LoadUpTo<1>(reads, options)
                    : LoadUpTo<kMaxBatch>(reads, options);
}

template <size_t kMaxReads>
void BlobFile::LoadUpTo(std::span<BlobRead* const> reads,
                        const TableReadOptions& options) const {
  LISSOM_DCHECK(reads.size() <= kMaxReads);
  absl::Status may_read = CheckMayRead(options);
  const absl::StatusOr<TablePin> pin =
      may_read.ok() ? Pin(options) : std::move(may_read);
  std::array<Loading, kMaxReads> loadings;
  std::array<ReadRequest, kMaxReads> requests;
  size_t count = 0;
  for (BlobRead* const read : reads) {
    read->status =
        pin.ok() ? Begin(read->reference, loadings[count], requests[count])
                 : pin.status();
    if (read->status.ok()) loadings[count++].read = read;
  }
  if (count == 0) return;
  const RandomAccessFile& file = *pin->blob_file();
  BlobWindows* const windows = loadings[0].read->windows;
  ReadRequest& first = requests[0];
  if (count > 1) {
    ReadWithNeighbours(file, std::span(requests).first(count), options.io);
  } else if (const char* const bytes =
                 windows == nullptr
                     ? nullptr
                     : windows->Read({file, info_, source_->cache, options.io},
                                     first.offset, first.size)) {
    first.result = {bytes, first.size};
  } else {
    // A batch would take a value that was requested ahead as a sign that the
    // file needs no such requests. The default of ReadBatch only calls Read.
    file.RandomAccessFile::ReadBatch({&first, 1}, options.io);
  }
  for (size_t i = 0; i < count; ++i) {
    loadings[i].read->status = Finish(requests[i], options, loadings[i]);
  }
}

std::string_view BlobFile::FindInWindows(
    const BlobReference& reference, BlobWindows& windows,
    const TableReadOptions& options) const {
  const uint64_t size = reference.record_bytes();
  const char* const record = reference.is_compressed()
                                 ? nullptr
                                 : windows.Find(info_, reference.offset, size);
  if (record == nullptr) return {};
  return OpenBlobRecord(path_, info_.id, reference, {record, size},
                        options.verify_checksums)
      .value_or("");
}

void BlobFile::Prefetch(uint64_t offset, uint64_t size,
                        const TableReadOptions& options) const {
  LISSOM_DCHECK(!EpochGuard::IsActive());
  const TablePin pin = PinOpen();
  if (pin.blob_file() == nullptr || !CheckMayRead(options).ok()) return;
  pin.blob_file()->Prefetch(offset, size, options.io);
}

absl::Status BlobFile::Verify(
    const TableReadOptions& options,
    absl::FunctionRef<absl::Status()> may_go_on) const {
  // The open descriptor would not show that the file was removed or replaced.
  LISSOM_ASSIGN_OR_RETURN(const std::unique_ptr<RandomAccessFile> file,
                          OpenFile(options.io));
  return CheckBlobFile(
      {.file = *file, .path = path_, .info = info_, .io = options.io}, nullptr,
      [&](const BlobReference&, std::string_view) { return may_go_on(); });
}

}  // namespace lissom

#include "table/block_fetcher.h"

#include <algorithm>
#include <array>
#include <cstring>
#include <new>
#include <optional>
#include <utility>

#include "absl/status/statusor.h"
#include "absl/strings/str_cat.h"
#include "table/block/single_entry.h"
#include "table/block/spare_dictionary.h"
#include "table/frames/framed_block.h"
#include "util/check.h"
#include "util/error.h"
#include "util/memory/compression.h"
#include "util/status_macros.h"
#include "util/threads/sync_point.h"

namespace lissom {
namespace {

std::unique_ptr<char[]> AllocateBytes(size_t size) {
  return std::unique_ptr<char[]>(new (std::nothrow) char[size]);
}

// To keep a framed or packed block, a point read or a seek must decompress all
// of it. That costs as much as several misses. So once the cache has been full,
// only one miss in four offers its block: the blocks that are read often still
// get in.
bool IsTurnToKeep() {
  static thread_local uint64_t turn = 0;
  // The top bits of this generator follow no short pattern, as reads may do.
  turn = turn * 6364136223846793005u + 1442695040888963407u;
  return turn >> 62 == 0;
}

}  // namespace

absl::Status CheckDeadline(const TableReadOptions& options) {
  if (options.clock == nullptr ||
      options.clock->Monotonic() < options.io.deadline) {
    return absl::OkStatus();
  }
  return absl::DeadlineExceededError("the deadline of the read has passed");
}

absl::Status CheckMayRead(const TableReadOptions& options) {
  if (options.cache_only) {
    return absl::UnavailableError(
        "the data is not in memory, and the read options do not allow I/O");
  }
  return CheckDeadline(options);
}

absl::Status BlockFetcher::Error(uint64_t offset, const Flaw& flaw) const {
  return FlawError(source_.path, offset, flaw);
}

absl::Status BlockFetcher::OutOfMemory(uint64_t offset) const {
  return WithDetail(
      absl::ResourceExhaustedError(absl::StrCat(
          source_.path, ": out of memory for the block at offset ", offset)),
      {.kind = ErrorKind::kNoResources,
       .file = source_.path,
       .offset = offset});
}

absl::Status BlockFetcher::Read(uint64_t offset, size_t size,
                                const IoContext& io, char* to) const {
  LISSOM_ASSIGN_OR_RETURN(std::string_view got,
                          file().Read(offset, size, to, io));
  if (got.size() != size) return Error(offset, {.what = "file is truncated"});
  // The file may return bytes that are not in `to`.
  if (got.data() != to) std::memcpy(to, got.data(), size);
  return absl::OkStatus();
}

void ReadaheadBuffer::Note(uint64_t at, size_t size) {
  const bool forward = at == last_end_;
  const bool backward = at + size == last_begin_;
  const bool follows = run_ == 0   ? forward || backward
                       : backward_ ? backward
                                   : forward;
  run_ = follows ? run_ + 1 : 0;
  if (follows) backward_ = !forward;
  last_begin_ = at;
  last_end_ = at + size;
  if (!automatic) return;
  if (run_ < kBlocksBefore) {
    window = 0;
  } else if (window == 0) {
    window = kFirstWindow;
  }
}

void ReadaheadBuffer::Grow() {
  if (automatic) window = std::min(window * 2, kLastWindow);
}

// Reads the window into ahead.bytes. It begins with the block, or ends with it
// if the scan goes backwards.
absl::Status BlockFetcher::FillWindow(uint64_t offset, size_t size,
                                      const IoContext& io,
                                      ReadaheadBuffer& ahead) const {
  const bool backward = ahead.Backward(offset);
  const uint64_t end = offset + size;
  const uint64_t start = !backward            ? offset
                         : end > ahead.window ? end - ahead.window
                                              : 0;
  const uint64_t stop =
      std::min<uint64_t>(start + ahead.window, source_.file_size);
  // A buffer of this size is mapped, and only what is read takes memory.
  // malloc would keep a smaller buffer in the arena of each compaction thread.
  if (io.priority == IoContext::Priority::kCompaction) {
    ahead.bytes.Resize(std::max(ahead.window, PageBuffer::kMappedBytes));
  }
  ahead.bytes.Resize(stop - start);
  ahead.offset = start;
  absl::Status status = Read(start, ahead.bytes.size(), io, ahead.bytes.data());
  if (!status.ok()) ahead.bytes.Clear();
  return status;
}

// Returns the stored block in the window, which it may read first. Null: the
// block must be read alone.
const char* BlockFetcher::InWindow(const BlockHandle& handle,
                                   const IoContext& io,
                                   ReadaheadBuffer& ahead) const {
  const uint64_t offset = handle.offset;
  const size_t size = handle.stored_size + kBlockTrailerSize;
  ahead.Note(offset, size);
  if (!ahead.Holds(offset, size)) {
    // Such a block would have to be copied out of the window, which takes
    // longer than a system call.
    if (io.priority == IoContext::Priority::kCompaction &&
        size >= kUncopiedBlockBytes && size < kLargeEntryBytes &&
        handle.raw_size == handle.stored_size && ahead.window > size) {
      if (offset + size > ahead.requested_end) {
        ahead.requested_end = std::min(offset + ahead.window, file_size());
        Prefetch(offset, ahead.requested_end - offset, io);
      }
      return nullptr;
    }
    // If the window cannot be read, the block alone may still be readable. So
    // an error of the window is ignored. A large block is read without a
    // window, unless the window is more than four times as large: otherwise
    // most of the window would be a second copy of the block in memory.
    if (ahead.window <= (size >= kLargeEntryBytes ? 4 * size : size) ||
        !FillWindow(offset, size, io, ahead).ok()) {
      return nullptr;
    }
    ahead.Grow();
    ahead.fresh = true;
  }
  return ahead.bytes.data() + (offset - ahead.offset);
}

// `bytes` are the stored block and its trailer.
absl::Status BlockFetcher::CheckTrailer(uint64_t offset, std::string_view bytes,
                                        bool compressed, bool verify) const {
  if (verify && !BlockChecksumHolds(source_.id, offset, bytes)) {
    return Error(offset, {.what = "block checksum mismatch"});
  }
  const auto codec =
      static_cast<Codec>(bytes[bytes.size() - kBlockTrailerSize]);
  const bool known = codec <= Codec::kPacked;
  if (known && compressed == (codec != Codec::kNone)) return absl::OkStatus();
  if (known) {
    return Error(offset,
                 {.what = "block size does not match its compression type"});
  }
  return Error(offset, {.what = "block has an unknown compression type",
                        .newer = verify});
}

absl::Status BlockFetcher::OpenBlock(const BlockHandle& handle,
                                     std::string_view bytes,
                                     std::string_view* content) const {
  LISSOM_RETURN_IF_ERROR(CheckTrailer(handle.offset, bytes,
                                      /*compressed=*/false, /*verify=*/true));
  *content = bytes.substr(0, handle.stored_size);
  return absl::OkStatus();
}

[[gnu::cold]] absl::StatusOr<std::string> BlockFetcher::ReadBlock(
    const BlockHandle& handle, const IoContext& io) const {
  std::string bytes(handle.stored_size + kBlockTrailerSize, '\0');
  LISSOM_RETURN_IF_ERROR(Read(handle.offset, bytes.size(), io, bytes.data()));
  std::string_view content;
  LISSOM_RETURN_IF_ERROR(OpenBlock(handle, bytes, &content));
  return std::string(content);
}

[[gnu::cold]] absl::StatusOr<std::optional<std::string>>
BlockFetcher::ReadSpareZstdDictionary(uint64_t limit,
                                      const IoContext& io) const {
  std::string front(
      std::min<uint64_t>({limit, source_.file_size, kMaxSpareDictionaryBytes}),
      '\0');
  LISSOM_RETURN_IF_ERROR(Read(0, front.size(), io, front.data()));
  return SpareDictionaryIn(source_.id, front);
}

[[gnu::cold]] absl::Status BlockFetcher::SetZstdDictionary(
    std::string_view bytes, uint64_t offset) {
  absl::StatusOr<std::unique_ptr<DecompressionDictionary>> dictionary =
      DecompressionDictionary::Create(bytes);
  if (absl::IsDataLoss(dictionary.status())) {
    return Error(offset, {.what = "malformed dictionary"});
  }
  if (!dictionary.ok()) return OutOfMemory(offset);
  dictionary_ = *std::move(dictionary);
  return absl::OkStatus();
}

[[gnu::cold]] void BlockFetcher::AddValueDictionary(std::string_view bytes,
                                                    DictionaryPool* pool) {
  SharedDictionary dictionary =
      pool != nullptr ? pool->Share(bytes, source_.cache)
                      : DictionaryPool().Share(bytes, source_.cache);
  if (dictionary != nullptr)
    value_dictionaries_.push_back(std::move(dictionary));
}

[[gnu::noinline]] const IndexBlock* BlockFetcher::SearchPartition(
    const IndexBlock& top, uint32_t i) const {
  const CachedBlock* const block =
      source_.cache->Find(IndexKey(key_, top.handle(i)), top.slots(), i);
  if (block != nullptr) counters().AddHit(BlockCache::Rank::kIndex);
  return static_cast<const IndexBlock*>(block);
}

void BlockFetcher::Erase(const IndexBlock& index) const {
  EraseDataBlocks(*source_.cache, key_, index);
}

Ref<const DataBlock> BlockFetcher::EraseData(const BlockHandle& handle) const {
  return Downcast<DataBlock>(source_.cache->Erase(DataKey(key_, handle)));
}

void BlockFetcher::EraseAll(const IndexBlock& top) const {
  for (uint32_t i = 0; i < top.count(); ++i) {
    ErasePartition(*source_.cache, key_, top.handle(i));
  }
}

absl::Status BlockFetcher::BeginData(const BlockHandle& handle,
                                     BlockLoad* load) const {
  load->handle = handle;
  load->size = handle.stored_size + kBlockTrailerSize;
  const bool compressed = handle.raw_size != handle.stored_size;
  load->data =
      DataBlock::Allocate(compressed ? size_t{handle.raw_size} : load->size,
                          &source_.cache->memory());
  if (!load->data) return OutOfMemory(handle.offset);
  if (!compressed || load->in_window != nullptr) return absl::OkStatus();
  load->stored = AllocateBytes(load->size);
  if (load->stored == nullptr) return OutOfMemory(handle.offset);
  return absl::OkStatus();
}

absl::Status BlockFetcher::BeginIndex(const BlockHandle& handle,
                                      BlockLoad* load) const {
  if (handle.raw_size != handle.stored_size) {
    return Error(handle.offset, {.what = "index block is compressed"});
  }
  load->handle = handle;
  load->size = handle.stored_size + kBlockTrailerSize;
  load->stored = AllocateBytes(load->size);
  if (load->stored == nullptr) return OutOfMemory(handle.offset);
  return absl::OkStatus();
}

void BlockFetcher::Prefetch(const BlockHandle& handle,
                            const TableReadOptions& options) const {
  if (!CheckMayRead(options).ok()) return;
  Prefetch(handle.offset, handle.stored_size + kBlockTrailerSize, options.io);
}

void BlockFetcher::ReadBatch(std::span<BlockLoad* const> loads,
                             const IoContext& io) const {
  std::array<ReadRequest, TableReader::kMaxRequests> requests;
  LISSOM_DCHECK(loads.size() <= requests.size());
  for (size_t i = 0; i < loads.size(); ++i) {
    requests[i].offset = loads[i]->handle.offset;
    requests[i].size = loads[i]->size;
    requests[i].scratch = loads[i]->to();
  }
  file().ReadBatch(std::span(requests).first(loads.size()), io);
  for (size_t i = 0; i < loads.size(); ++i) {
    BlockLoad& load = *loads[i];
    const ReadRequest& request = requests[i];
    load.status = request.status;
    if (!load.status.ok()) continue;
    if (request.result.size() != load.size) {
      load.status = Error(load.handle.offset, {.what = "file is truncated"});
    } else if (request.result.data() != load.to()) {
      std::memcpy(load.to(), request.result.data(), load.size);
    }
  }
}

Flaw BlockFetcher::InflateForSeek(const FramedBlock& framed, BlockLoad& load,
                                  size_t* size) const {
  const size_t room = load.handle.raw_size;
  char* const out = load.data->mutable_data();
  FramedBlock::Range range;
  if (Flaw flaw = framed.FindRange(*frames_, order(), load.seek->user_key, room,
                                   out, &range))
    return flaw;
  load.seek->parts = std::make_unique<BlockParts>(BlockParts{
      load.handle, std::move(load.stored), framed, range, framed.entries()});
  return framed.DecodeRange(*frames_, range, room, out, size);
}

Flaw BlockFetcher::ParsePacked(const BlockHandle& handle, const char* stored,
                               PackedBlock* packed) const {
  if (Flaw flaw =
          packed->Parse({stored, handle.stored_size}, value_dictionaries_))
    return flaw;
  if (packed->raw_size() == handle.raw_size) return {};
  return {.what = "block size does not match the index"};
}

Flaw BlockFetcher::InflatePacked(BlockLoad& load, size_t* size) const {
  PackedBlock packed;
  if (Flaw flaw = ParsePacked(load.handle, load.from(), &packed)) return flaw;
  const DataBlockBytes& keys = packed.keys();
  char* const out = load.data->mutable_data();
  EntryRange range = keys.all();
  if (load.only_key != nullptr) {
    range = EntriesWithTag(keys.tags(), load.only_key->hash);
  } else if (load.seek != nullptr && keys.count() > 1 &&
             load.handle.raw_size < kLargeEntryBytes) {
    range = keys.EntriesAround(order(), load.seek->user_key, out);
    load.seek->parts =
        std::make_unique<BlockParts>(BlockParts{load.handle,
                                                std::move(load.stored),
                                                {},
                                                range,
                                                keys.count(),
                                                /*is_packed=*/true});
  }
  return packed.DecodeRange(range, out, size);
}

inline void BlockFetcher::FetchCodes() const {
  if (!value_dictionaries_.empty()) {
    value_dictionaries_.front()->decoder().FetchCodes();
  } else if (frames_ != nullptr) {
    frames_->FetchCodes();
  }
}

absl::Status BlockFetcher::FetchRest(BlockParts& parts, bool forward,
                                     Ref<const DataBlock>* block) const {
  LISSOM_SYNC_POINT("BlockFetcher:FetchRest");
  const BlockHandle& handle = parts.handle;
  Ref<DataBlock> rest = DataBlock::Allocate(handle.raw_size, &memory());
  if (!rest) return OutOfMemory(handle.offset);
  parts.range = forward ? EntryRange{parts.range.end, parts.entries}
                        : EntryRange{0, parts.range.begin};
  size_t size = 0;
  Flaw flaw;
  if (parts.is_packed) {
    PackedBlock packed;
    flaw = ParsePacked(handle, parts.stored.get(), &packed);
    if (!flaw)
      flaw = packed.DecodeRange(parts.range, rest->mutable_data(), &size);
  } else {
    flaw = parts.framed.DecodeRange(*frames_, parts.range, handle.raw_size,
                                    rest->mutable_data(), &size);
  }
  if (!flaw) flaw = rest->Parse(size, sequence_shift_);
  if (flaw) return Error(handle.offset, flaw);
  *block = std::move(rest);
  return absl::OkStatus();
}

// Lowers *size if the block lacks entries: see BlockLoad::only_key.
absl::Status BlockFetcher::Inflate(BlockLoad& load, size_t* size) const {
  const BlockHandle& handle = load.handle;
  const auto codec = static_cast<Codec>(load.from()[handle.stored_size]);
  const bool needs_dictionary = codec == Codec::kZstdDictionary;
  if ((needs_dictionary && dictionary_ == nullptr) ||
      (codec == Codec::kFrames && frames_ == nullptr)) {
    return Error(
        handle.offset,
        {.what = "block needs a dictionary that is missing from the table"});
  }
  if (codec == Codec::kPacked) {
    const Flaw flaw = InflatePacked(load, size);
    return flaw ? Error(handle.offset, flaw) : absl::OkStatus();
  }
  if (codec == Codec::kFrames) {
    std::optional<uint64_t> hash;
    if (load.only_key != nullptr) hash = load.only_key->hash;
    FramedBlock framed;
    Flaw flaw = framed.Parse({load.from(), handle.stored_size});
    if (!flaw && load.seek != nullptr) {
      flaw = InflateForSeek(framed, load, size);
    } else if (!flaw) {
      flaw = framed.Decode(*frames_, hash, handle.raw_size,
                           load.data->mutable_data(), size);
    }
    return flaw ? Error(handle.offset, flaw) : absl::OkStatus();
  }
  const absl::Status status =
      Decompress({load.from(), handle.stored_size}, handle.raw_size,
                 load.data->mutable_data(),
                 needs_dictionary ? dictionary_.get() : nullptr);
  if (absl::IsResourceExhausted(status)) {
    return OutOfMemory(handle.offset);
  }
  if (!status.ok()) {
    return Error(handle.offset, {.what = "block does not decompress"});
  }
  return absl::OkStatus();
}

absl::Status BlockFetcher::FinishData(const TableReadOptions& options,
                                      BlockLoad& load,
                                      Ref<const DataBlock>* block) const {
  const BlockHandle& handle = load.handle;
  const bool compressed = handle.raw_size != handle.stored_size;
  LISSOM_RETURN_IF_ERROR(CheckTrailer(handle.offset, {load.from(), load.size},
                                      compressed, options.verify_checksums));
  // Only verified blocks enter the cache: later readers do not verify again.
  // A compaction fills the cache only with the successors of hot blocks.
  const BlockKey key = DataKey(key_, handle);
  const bool is_dear = (frames_ != nullptr || !value_dictionaries_.empty()) &&
                       (load.only_key != nullptr || load.seek != nullptr) &&
                       source_.cache->has_evicted();
  const bool keep =
      options.fill_cache && options.verify_checksums &&
      (IsForCompaction(options) ||
       (source_.cache->Admits(key) && (!is_dear || IsTurnToKeep())));
  if (keep || !order().has_equal_bytes()) load.only_key = nullptr;
  if (keep || !options.verify_checksums) load.seek = nullptr;
  size_t size = handle.raw_size;
  if (compressed) {
    LISSOM_RETURN_IF_ERROR(Inflate(load, &size));
    load.stored.reset();
  }
  if (Flaw flaw = load.data->Parse(size, sequence_shift_)) {
    // Unverified bytes with unknown values are damage, not a newer format.
    flaw.newer = flaw.newer && options.verify_checksums;
    return Error(handle.offset, flaw);
  }
  if (!keep) {
    load.data->ForgoHeads();
    load.data->set_key(key);
  }
  Ref<const DataBlock> result(std::move(load.data));
  if (keep) result = Downcast<DataBlock>(source_.cache->Insert(key, result));
  *block = std::move(result);
  return absl::OkStatus();
}

absl::Status BlockFetcher::FinishIndex(const TableReadOptions& options,
                                       FilterId filter, BlockLoad& load,
                                       Ref<const IndexBlock>* block) const {
  const BlockHandle& handle = load.handle;
  std::string_view content;
  LISSOM_RETURN_IF_ERROR(OpenBlock(handle, {load.to(), load.size}, &content));
  Ref<IndexBlock> fresh = IndexBlock::Create(&source_.cache->memory());
  if (Flaw flaw = fresh->Parse(content, source_.order, filter, handle.offset)) {
    return Error(handle.offset, flaw);
  }
  Ref<const IndexBlock> result(std::move(fresh));
  if (options.fill_cache) {
    result = Downcast<IndexBlock>(source_.cache->Insert(
        IndexKey(key_, handle), result, BlockCache::Rank::kIndex));
  }
  *block = std::move(result);
  return absl::OkStatus();
}

absl::Status BlockFetcher::LoadData(const IndexBlock& index, uint32_t i,
                                    const TableReadOptions& options,
                                    ReadaheadBuffer* readahead,
                                    const BlockSeek* seek,
                                    Ref<const DataBlock>* block) const {
  LISSOM_RETURN_IF_ERROR(CheckMayRead(options));
  const BlockHandle& handle = index.handle(i);
  const char* const in_window =
      readahead != nullptr ? InWindow(handle, options.io, *readahead) : nullptr;
  BlockLoad load;
  if (handle.raw_size != handle.stored_size) load.in_window = in_window;
  LISSOM_RETURN_IF_ERROR(BeginData(handle, &load));
  if (in_window == nullptr) {
    load.seek = seek;
    if (seek != nullptr) FetchCodes();
    LISSOM_RETURN_IF_ERROR(
        Read(handle.offset, load.size, options.io, load.to()));
  } else if (load.in_window == nullptr) {
    std::memcpy(load.to(), in_window, load.size);
  }
  return FinishData(options, load, block);
}

Ref<const DataBlock> BlockFetcher::FetchKeys(const BlockHandle& handle,
                                             const TableReadOptions& options,
                                             ReadaheadBuffer& readahead,
                                             PackedBlock* packed) const {
  if (handle.raw_size == handle.stored_size) return nullptr;
  const char* const stored = InWindow(handle, options.io, readahead);
  if (stored == nullptr ||
      static_cast<Codec>(stored[handle.stored_size]) != Codec::kPacked ||
      !BlockChecksumHolds(source_.id, handle.offset,
                          {stored, handle.stored_size + kBlockTrailerSize}) ||
      ParsePacked(handle, stored, packed)) {
    return nullptr;
  }
  const std::string_view raw = packed->keys().raw();
  Ref<DataBlock> keys = DataBlock::Allocate(raw.size());
  if (!keys) return nullptr;
  raw.copy(keys->mutable_data(), raw.size());
  if (keys->Parse(raw.size(), sequence_shift_)) return nullptr;
  keys->ForgoHeads();
  // A copy must mean what a read makes of the entry.
  for (uint32_t i = 0; i < keys->count(); ++i) {
    const CompressedValue& value = packed->values()[i];
    const EntryKind kind =
        value.expiry != 0 ? EntryKind::kPutWithExpiry : EntryKind::kPut;
    if (value.size != 0 && (TrailerKind(keys->trailer(i)) != kind ||
                            !keys->entry(i).value.empty()))
      return nullptr;
  }
  return keys;
}

absl::Status BlockFetcher::LoadForKey(const BlockHandle& handle,
                                      const LookupKey& key,
                                      const TableReadOptions& options,
                                      Ref<const DataBlock>* block) const {
  LISSOM_RETURN_IF_ERROR(CheckMayRead(options));
  BlockLoad load;
  load.only_key = &key;
  // Most compressed blocks fit here, which saves an allocation.
  std::array<char, 4096> stored;
  const bool fits = handle.raw_size != handle.stored_size &&
                    handle.stored_size + kBlockTrailerSize <= stored.size();
  if (fits) load.in_window = stored.data();
  LISSOM_RETURN_IF_ERROR(BeginData(handle, &load));
  FetchCodes();
  LISSOM_RETURN_IF_ERROR(Read(handle.offset, load.size, options.io,
                              fits ? stored.data() : load.to()));
  return FinishData(options, load, block);
}

absl::Status BlockFetcher::LoadIndex(const IndexBlock& top, uint32_t i,
                                     FilterId filter,
                                     const TableReadOptions& options,
                                     Ref<const IndexBlock>* block) const {
  LISSOM_RETURN_IF_ERROR(CheckMayRead(options));
  BlockLoad load;
  LISSOM_RETURN_IF_ERROR(BeginIndex(top.handle(i), &load));
  LISSOM_RETURN_IF_ERROR(
      Read(load.handle.offset, load.size, options.io, load.to()));
  return FinishIndex(options, filter, load, block);
}

}  // namespace lissom

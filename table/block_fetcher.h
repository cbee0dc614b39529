// BlockFetcher loads all blocks of one table. A block comes from the cache, or
// it is read from the file, verified, decompressed, parsed and put into the
// cache.
//
// Every error names the file and the offset: kDataLoss for wrong or missing
// bytes, kUnimplemented for a newer format, kResourceExhausted if there is no
// memory.
// Functions that may read the file require that the caller is in no epoch.
// Threads: thread-safe, because it is immutable once the table is open.
// Each iterator has its own ReadaheadBuffer.
#ifndef LISSOM_TABLE_BLOCK_FETCHER_H_
#define LISSOM_TABLE_BLOCK_FETCHER_H_

#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "lissom/file_system.h"
#include "table/block/bloom_filter.h"
#include "table/block/data_block.h"
#include "table/block/index_block.h"
#include "table/block/table_in_cache.h"
#include "table/format/format.h"
#include "table/format/internal_key.h"
#include "table/frames/frame_decoder.h"
#include "table/frames/framed_block.h"
#include "table/packed/packed_block.h"
#include "table/table_counters.h"
#include "table/table_reader.h"
#include "util/check.h"
#include "util/file_id.h"
#include "util/memory/block_cache.h"
#include "util/memory/compression.h"
#include "util/memory/page_buffer.h"
#include "util/threads/epoch.h"
#include "util/threads/ref_counted.h"

namespace lissom {

// A part of the file, called the window, that was read with one call. Without
// it a scan would need a system call for each block.
//
// With `automatic`, the size of the window depends on the scan. At first there
// is no window. When three blocks in a row come from the file, in either
// direction, the third is read with a window of kFirstWindow. Each window is
// twice as large as the one before, up to kLastWindow. When a block does not
// follow the one before it, there is no window again. This happens when the
// scan jumps, and when blocks come from the cache.
struct ReadaheadBuffer {
  static constexpr size_t kFirstWindow = size_t{16} << 10;
  static constexpr size_t kLastWindow = size_t{256} << 10;

  bool automatic = false;
  size_t window = 0;  // Bytes to read; 0: no window.
  uint64_t offset = 0;
  PageBuffer bytes;
  // Set when a window is read. A scan clears it when it requests the next one.
  bool fresh = false;
  // Up to here the file was asked to prefetch blocks that need no window.
  uint64_t requested_end = 0;

  bool Holds(uint64_t at, size_t size) const {
    return at >= offset && at - offset + size <= bytes.size();
  }
  // Call this before the block [at, at + size) is read from the file or the
  // window. It decides whether there is a window.
  void Note(uint64_t at, size_t size);
  // True if the window for the block at `at` should end, not begin, with it.
  bool Backward(uint64_t at) const {
    return run_ > 0 ? backward_ : !bytes.empty() && at < offset;
  }
  // Call this after a window was read. The next one may be larger.
  void Grow();

 private:
  static constexpr int kBlocksBefore = 2;

  uint64_t last_begin_ = 0;  // The block of the last Note().
  uint64_t last_end_ = 0;
  bool backward_ = false;  // The direction of the run.
  // How many blocks in a row followed the one before them.
  int run_ = 0;
};

// Of a framed or packed block that does not enter the cache, a seek decodes
// only the part with its target. This keeps what is needed for the other parts.
struct BlockParts {
  BlockHandle handle;
  std::unique_ptr<char[]> stored;
  FramedBlock framed;
  EntryRange range;  // Of the last part.
  size_t entries = 0;
  bool is_packed = false;  // Then `framed` is not used.

  bool HasMore(bool forward) const {
    return forward ? range.end < entries : range.begin > 0;
  }
};
struct BlockSeek {
  std::string_view user_key;
  std::unique_ptr<BlockParts>& parts;  // Is set if the block is only a part.
};

// A block that is being read from the file, and the memory for it.
struct BlockLoad {
  BlockHandle handle;
  Ref<DataBlock> data = nullptr;  // Null: an index block.
  // The stored bytes. Null: they are in a window, or read directly into `data`.
  std::unique_ptr<char[]> stored = nullptr;
  const char* in_window = nullptr;  // Only of a compressed block.
  size_t size = 0;                  // With the trailer.
  absl::Status status = {};         // The result of ReadBatch.
  // Not null: only this key will be looked up. Then a data block that does not
  // enter the cache may lack other keys.
  const LookupKey* only_key = nullptr;
  const BlockSeek* seek =
      nullptr;  // May be null. Requires: there is no window.

  char* to() { return stored != nullptr ? stored.get() : data->mutable_data(); }
  const char* from() { return in_window != nullptr ? in_window : to(); }
};

class BlockFetcher {
 public:
  struct Source {
    std::string path;
    std::unique_ptr<RandomAccessFile> file;
    FileId id;
    uint64_t file_size = 0;
    KeyOrder order;
    std::shared_ptr<BlockCache> cache;
    uint64_t cache_key = 0;  // 0: use a new one.
    std::shared_ptr<TableCounters> counters = std::make_shared<TableCounters>();
  };
  explicit BlockFetcher(Source source)
      : source_(std::move(source)),
        key_(source_.cache_key != 0 ? source_.cache_key
                                    : source_.cache->NewFileKey()) {}

  // For a table that has a dictionary. Requires: no data block was read yet.
  // kDataLoss: `bytes`, which were read at `offset`, are no dictionary.
  absl::Status SetZstdDictionary(std::string_view bytes, uint64_t offset);
  void SetDictionary(const FrameDictionary& dictionary) {
    frames_ = std::make_unique<const FrameDecoder>(dictionary);
  }
  // The same for packed values. It ignores bytes that are no dictionary, so the
  // blocks that need it give the error. `pool` may be null.
  void AddValueDictionary(std::string_view bytes, DictionaryPool* pool);
  ValueDictionaries value_dictionaries() const { return value_dictionaries_; }
  // For an ingested table: this is added to the sequences of each block that is
  // loaded, modulo 2^64. Requires: no block was loaded yet.
  void SetSequenceShift(uint64_t shift) { sequence_shift_ = shift; }
  uint64_t sequence_shift() const { return sequence_shift_; }
  // The memory from which blocks are allocated.
  BlockMemory& memory() const { return source_.cache->memory(); }
  size_t dictionary_memory_bytes() const {
    return (dictionary_ != nullptr ? dictionary_->memory_bytes() : 0) +
           (frames_ != nullptr ? sizeof *frames_ : 0);
  }

  // Reads `size` bytes at `offset` into `to`. kDataLoss: the file is too short.
  absl::Status Read(uint64_t offset, size_t size, const IoContext& io,
                    char* to) const;

  // Verifies an uncompressed block, and sets *content to the part of `bytes`
  // without the trailer. `bytes` are the stored block and its trailer.
  absl::Status OpenBlock(const BlockHandle& handle, std::string_view bytes,
                         std::string_view* content) const;

  // Reads and verifies a small uncompressed block, and returns its content.
  absl::StatusOr<std::string> ReadBlock(const BlockHandle& handle,
                                        const IoContext& io) const;

  // Returns the spare copy of a dictionary for zstd (spare_dictionary.h), which
  // ends within the first `limit` bytes. nullopt: none is there and intact.
  absl::StatusOr<std::optional<std::string>> ReadSpareZstdDictionary(
      uint64_t limit, const IoContext& io) const;

  // As IndexBlock::BeginFind. If the cache may lack the block, this also
  // prefetches what is needed to read it.
  IndexBlock::Search BeginFind(const IndexBlock& partition,
                               const InternalKeyView& target) const {
    const IndexBlock::Search search = partition.BeginFind(target, order());
    if (source_.cache->has_evicted()) partition.FetchHandles(search);
    return search;
  }

  // Reads a data block to look up `key`. It may lack other keys.
  absl::Status LoadForKey(const BlockHandle& handle, const LookupKey& key,
                          const TableReadOptions& options,
                          Ref<const DataBlock>* block) const;

  // Finds or reads data block `i` of `index`. A read for a compaction is
  // neither a hit nor a miss, and does not keep the block in the cache any
  // longer.
  absl::Status Fetch(const IndexBlock& index, uint32_t i,
                     const TableReadOptions& options,
                     ReadaheadBuffer* readahead, Ref<const DataBlock>* block,
                     const BlockSeek* seek = nullptr) const {
    {
      const EpochGuard guard;
      *block = Ref<const DataBlock>(IsForCompaction(options)
                                        ? PeekData(index.handle(i))
                                        : Find(index, i));
    }
    if (*block) return absl::OkStatus();
    return LoadData(index, i, options, readahead, seek, block);
  }
  // Sets *packed to a verified block in the window of `readahead`, past the
  // cache, and returns its key block. Null: it is not packed, or cannot be read
  // in this way.
  Ref<const DataBlock> FetchKeys(const BlockHandle& handle,
                                 const TableReadOptions& options,
                                 ReadaheadBuffer& readahead,
                                 PackedBlock* packed) const;
  // Decodes all entries after the last part, or before it. Requires: HasMore.
  absl::Status FetchRest(BlockParts& parts, bool forward,
                         Ref<const DataBlock>* block) const;
  absl::Status Fetch(const IndexBlock& top, uint32_t i, FilterId filter,
                     const TableReadOptions& options,
                     Ref<const IndexBlock>* block) const {
    {
      const EpochGuard guard;
      top.FetchBlock(i);
      *block = Ref<const IndexBlock>(IsForCompaction(options)
                                         ? PeekPartition(top.handle(i))
                                         : FindPartition(top, i));
    }
    if (*block) return absl::OkStatus();
    if (!IsForCompaction(options)) CountMissingPartition();
    return LoadIndex(top, i, filter, options, block);
  }

  // Returns the block if it is in the cache, otherwise null. The block is valid
  // until the caller's EpochGuard ends. Requires: the caller is inside one.
  const DataBlock* Find(const IndexBlock& index, uint32_t i) const {
    const CachedBlock* block = source_.cache->FindInSlot(index.slots(), i);
    if (block != nullptr) {
      CachedBlock::FetchAhead(block);
      counters().AddHit(BlockCache::Rank::kData);
    } else {
      block =
          counters().Count(BlockCache::Rank::kData,
                           source_.cache->Find(DataKey(key_, index.handle(i)),
                                               index.slots(), i));
    }
    return static_cast<const DataBlock*>(block);
  }
  // The same for partition `i` of the top index, but it prefetches nothing:
  // some callers read only the filter. It does not count a miss, because a
  // point read looks again after it has left its epoch.
  const IndexBlock* FindPartition(const IndexBlock& top, uint32_t i) const {
    const CachedBlock* const block = source_.cache->FindInSlot(top.slots(), i);
    if (block == nullptr) return SearchPartition(top, i);
    counters().AddHit(BlockCache::Rank::kIndex);
    return static_cast<const IndexBlock*>(block);
  }
  void CountMissingPartition() const {
    counters().Count(BlockCache::Rank::kIndex, nullptr);
  }

  // Return the block if it is in the cache, otherwise null. This does not count
  // as a use of it. Requires: the caller is inside an EpochGuard.
  const DataBlock* PeekData(const BlockHandle& handle) const {
    return static_cast<const DataBlock*>(
        source_.cache->Peek(DataKey(key_, handle)));
  }
  const IndexBlock* PeekPartition(const BlockHandle& handle) const {
    return static_cast<const IndexBlock*>(
        source_.cache->Peek(IndexKey(key_, handle)));
  }

  // Call this before `index` is destroyed, if blocks were found through it.
  void Release(const IndexBlock& index) const {
    if (index.slots()) source_.cache->Release(*index.slots());
  }

  // For a table that will not be read again. Erase removes the data blocks of
  // `index` from the cache. EraseAll removes the partitions of `top` that are
  // in the cache, and the data blocks of these partitions.
  void Erase(const IndexBlock& index) const;
  void EraseAll(const IndexBlock& top) const;
  // As BlockCache::Erase, Reclaim and Renew, for data blocks of this table.
  Ref<const DataBlock> EraseData(const BlockHandle& handle) const;
  void Reclaim() const { source_.cache->Reclaim(); }
  void Renew(const BlockHandle& handle, uint8_t renewals) const {
    source_.cache->Renew(DataKey(key_, handle), renewals);
  }

  // These functions read several blocks together. Call Begin... for each block,
  // then ReadBatch, then Finish... for each block whose status is OK. Requires:
  // CheckMayRead has returned OK.
  absl::Status BeginData(const BlockHandle& handle, BlockLoad* load) const;
  absl::Status BeginIndex(const BlockHandle& handle, BlockLoad* load) const;
  void ReadBatch(std::span<BlockLoad* const> loads, const IoContext& io) const;
  absl::Status FinishData(const TableReadOptions& options, BlockLoad& load,
                          Ref<const DataBlock>* block) const;
  absl::Status FinishIndex(const TableReadOptions& options, FilterId filter,
                           BlockLoad& load, Ref<const IndexBlock>* block) const;
  // Asks the file system to begin reading the bytes that ReadBatch will need.
  void Prefetch(uint64_t offset, uint64_t size, const IoContext& io) const {
    file().Prefetch(offset, size, io);
  }
  void Prefetch(const BlockLoad& load, const IoContext& io) const {
    file().Prefetch(load.handle.offset, load.size, io);
  }
  // The same for any block. Does nothing if `options` forbid I/O.
  void Prefetch(const BlockHandle& handle,
                const TableReadOptions& options) const;

  // Returns kDataLoss, or kUnimplemented if the flaw is a newer format.
  absl::Status Error(uint64_t offset, const Flaw& flaw) const;
  // Returns kResourceExhausted for the block at `offset`.
  absl::Status OutOfMemory(uint64_t offset) const;

  // All access to the file goes through this function.
  const RandomAccessFile& file() const {
    LISSOM_DCHECK(!EpochGuard::IsActive());
    return *source_.file;
  }
  const KeyOrder& order() const { return source_.order; }
  const std::string& path() const { return source_.path; }
  uint64_t file_size() const { return source_.file_size; }
  BlockCache& cache() const { return *source_.cache; }
  TableCounters& counters() const { return *source_.counters; }
  uint64_t cache_key() const { return key_; }

 private:
  static bool IsForCompaction(const TableReadOptions& options) {
    return options.io.priority == IoContext::Priority::kCompaction;
  }
  template <typename T>
  static Ref<const T> Downcast(const Ref<const CachedBlock>& block) {
    return Ref<const T>(static_cast<const T*>(block.get()));
  }

  const IndexBlock* SearchPartition(const IndexBlock& top, uint32_t i) const;
  absl::Status LoadData(const IndexBlock& index, uint32_t i,
                        const TableReadOptions& options,
                        ReadaheadBuffer* readahead, const BlockSeek* seek,
                        Ref<const DataBlock>* block) const;
  absl::Status LoadIndex(const IndexBlock& top, uint32_t i, FilterId filter,
                         const TableReadOptions& options,
                         Ref<const IndexBlock>* block) const;
  const char* InWindow(const BlockHandle& handle, const IoContext& io,
                       ReadaheadBuffer& ahead) const;
  absl::Status CheckTrailer(uint64_t offset, std::string_view bytes,
                            bool compressed, bool verify) const;
  absl::Status FillWindow(uint64_t offset, size_t size, const IoContext& io,
                          ReadaheadBuffer& ahead) const;
  absl::Status Inflate(BlockLoad& load, size_t* size) const;
  Flaw InflateForSeek(const FramedBlock& framed, BlockLoad& load,
                      size_t* size) const;
  Flaw ParsePacked(const BlockHandle& handle, const char* stored,
                   PackedBlock* packed) const;
  Flaw InflatePacked(BlockLoad& load, size_t* size) const;
  void FetchCodes() const;

  std::vector<SharedDictionary> value_dictionaries_;
  std::unique_ptr<const FrameDecoder> frames_;
  uint64_t sequence_shift_ = 0;
  const Source source_;
  const uint64_t key_;
  std::unique_ptr<const DecompressionDictionary> dictionary_;
};

}  // namespace lissom

#endif  // LISSOM_TABLE_BLOCK_FETCHER_H_

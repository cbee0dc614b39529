// TableReader::MultiGetCached and MultiGet: the point reads of a batch.
#include <array>
#include <cstddef>
#include <cstdint>
#include <span>
#include <type_traits>

#include "absl/status/status.h"
#include "table/block/index_block.h"
#include "table/block_fetcher.h"
#include "table/format/format.h"
#include "table/indexed_table.h"
#include "table/table_reader.h"
#include "util/check.h"
#include "util/threads/epoch.h"

namespace lissom {
namespace {

constexpr size_t kMaxWalks = TableReader::kMaxRequests;
using WalkSet = TableReader::Requests;
static_assert(kMaxWalks <= 32);

const IndexedTable& TableOf(const PointRequest& request) {
  return static_cast<const IndexedTable&>(*request.table);
}

// The steps of point reads that use only what is in memory. Each step
// prefetches what the next one reads. Requires: the caller is inside an
// EpochGuard.
class MultiWalk {
 public:
  explicit MultiWalk(std::span<PointRequest> requests)
      : requests_(requests), count_(requests.size()) {
    for (size_t n = 0; n < count_; ++n) alive_[n] = static_cast<uint8_t>(n);
  }
  MultiWalk(std::span<PointRequest> requests, WalkSet which)
      : requests_(requests), count_(0) {
    ForEachRequest(which, [this](size_t i) {
      alive_[count_++] = static_cast<uint8_t>(i);
    });
  }

  IndexedTable::Walk& walk(size_t i) { return walks_[i]; }

  // Returns the requests that have ended because a block is not in memory.
  [[gnu::always_inline]] WalkSet Run() {
    ChoosePartitions();
    FindPartitions();
    return SearchPartitions();
  }

  // The second half of Run. Requires: the walks have their partitions.
  [[gnu::always_inline]] WalkSet SearchPartitions() {
    AskFilters();
    ChooseBlocks();
    FindBlocks();
    ForEach([](auto&, auto& request, auto& walk) {
      walk.begun = walk.block->BeginFind(*request.key);
      return true;
    });
    ForEach([](auto& table, auto& request, auto& walk) {
      request.found = table.ReadEntry(*request.key, *walk.block, walk.begun,
                                      &request.result);
      return false;
    });
    return missing_;
  }

 private:
  // Calls step(table, request, walk) for each active request. A request is no
  // longer active if its step returns false.
  template <typename Step>
  void ForEach(Step step) {
    size_t left = 0;
    for (size_t n = 0; n < count_; ++n) {
      const uint8_t i = alive_[n];
      if (step(TableOf(requests_[i]), requests_[i], walks_[i]))
        alive_[left++] = i;
    }
    count_ = left;
  }

  // Returns false, so that the request ends.
  bool Miss(const PointRequest& request) {
    missing_ |= WalkSet{1} << (&request - requests_.data());
    return false;
  }

  void ChoosePartitions() {
    ForEach([](auto& table, auto& request, auto& walk) {
      const IndexBlock& top = table.top();
      walk.partition_at =
          top.Find(request.key->seek_key(), table.fetcher().order());
      if (walk.partition_at == top.count()) return false;
      top.FetchBlock(walk.partition_at);
      return true;
    });
  }

  void FindPartitions() {
    ForEach([this](auto& table, auto& request, auto& walk) {
      walk.partition = table.index().single.get();
      if (walk.partition == nullptr) {
        walk.partition =
            table.fetcher().FindPartition(table.top(), walk.partition_at);
      }
      if (walk.partition == nullptr) return Miss(request);
      walk.partition->filter().Prefetch(request.key->hash);
      return true;
    });
  }

  void AskFilters() {
    ForEach([](auto& table, auto& request, auto& walk) {
      if (!walk.partition->filter().MayContain(request.key->hash)) {
        request.result.ruled_out = true;
        return false;
      }
      walk.search =
          table.fetcher().BeginFind(*walk.partition, request.key->seek_key());
      return true;
    });
  }

  void ChooseBlocks() {
    ForEach([](auto& table, auto& request, auto& walk) {
      walk.block_at = walk.partition->EndFind(
          walk.search, request.key->seek_key(), table.fetcher().order());
      request.status = table.CheckBlockAt(walk);
      if (!request.status.ok()) return false;
      walk.partition->FetchBlock(walk.block_at);
      return true;
    });
  }

  void FindBlocks() {
    ForEach([this](auto& table, auto& request, auto& walk) {
      walk.block = table.fetcher().Find(*walk.partition, walk.block_at);
      if (walk.block != nullptr) return true;
      request.block = walk.partition->handle(walk.block_at);
      return Miss(request);
    });
  }

  const std::span<PointRequest> requests_;
  std::array<IndexedTable::Walk, kMaxWalks> walks_;
  // The active requests: the first count_ elements.
  std::array<uint8_t, kMaxWalks> alive_;
  size_t count_;
  WalkSet missing_ = 0;
};

// Reads one block for each of some requests: an IndexBlock or a DataBlock.
// Requires: the caller is in no epoch.
template <typename Block>
class BlockBatch {
 public:
  explicit BlockBatch(const TableReadOptions& options)
      : options_(options), may_read_(CheckMayRead(options)) {}

  // Adds the block that request `i` waits for. Requests may share a block.
  void Add(size_t i, const PointRequest& request, const BlockHandle& handle) {
    const IndexedTable& table = TableOf(request);
    for (size_t n = 0; n < count_; ++n) {
      if (loads_[n].table == &table &&
          loads_[n].block.handle.offset == handle.offset) {
        loads_[n].block.only_key = nullptr;
        load_of_[i] = static_cast<uint8_t>(n);
        return;
      }
    }
    load_of_[i] = static_cast<uint8_t>(count_);
    Load& load = loads_[count_++];
    load.table = &table;
    load.block.only_key = request.key;
    if (!may_read_.ok()) {
      load.block.status = may_read_;
    } else if constexpr (kPartitions) {
      load.block.status = table.fetcher().BeginIndex(handle, &load.block);
    } else {
      load.block.status = table.fetcher().BeginData(handle, &load.block);
    }
  }

  void ReadAll() {
    const std::span<Load> loads = std::span(loads_).first(count_);
    Read(loads);
    for (Load& load : loads) {
      if (load.block.status.ok()) load.block.status = Finish(load);
    }
  }

  // The results of ReadAll for request `i`. The block is null after an error.
  const Ref<const Block>& block(size_t i) const {
    return loads_[load_of_[i]].result;
  }
  const absl::Status& status(size_t i) const {
    return loads_[load_of_[i]].block.status;
  }

 private:
  static constexpr bool kPartitions = std::is_same_v<Block, IndexBlock>;

  struct Load {
    const IndexedTable* table = nullptr;
    BlockLoad block = {};
    Ref<const Block> result = nullptr;
  };

  // Reads all blocks, with one batch for each file. Before the first file is
  // read, the other files are asked to prefetch their blocks.
  void Read(std::span<Load> loads) const {
    std::array<BlockLoad*, kMaxWalks> batch;
    std::array<bool, kMaxWalks> done{};
    for (size_t n = 0; n < loads.size(); ++n) {
      done[n] = !loads[n].block.status.ok();
      if (!done[n] && loads[n].table != loads[0].table) {
        loads[n].table->fetcher().Prefetch(loads[n].block, options_.io);
      }
    }
    for (size_t n = 0; n < loads.size(); ++n) {
      size_t size = 0;
      for (size_t m = n; m < loads.size(); ++m) {
        if (done[m] || loads[m].table != loads[n].table) continue;
        done[m] = true;
        batch[size++] = &loads[m].block;
      }
      if (size == 0) continue;
      loads[n].table->fetcher().ReadBatch(std::span(batch).first(size),
                                          options_.io);
    }
  }

  absl::Status Finish(Load& load) const {
    const BlockFetcher& fetcher = load.table->fetcher();
    if constexpr (kPartitions) {
      return fetcher.FinishIndex(options_, load.table->index().filter,
                                 load.block, &load.result);
    } else {
      return fetcher.FinishData(options_, load.block, &load.result);
    }
  }

  const TableReadOptions& options_;
  const absl::Status may_read_;
  std::array<Load, kMaxWalks> loads_;
  std::array<uint8_t, kMaxWalks> load_of_;  // By request.
  size_t count_ = 0;
};

// Lets the results outlive the epoch in which they were found.
void PinFound(std::span<PointRequest> requests, WalkSet which) {
  ForEachRequest(which, [requests](size_t i) {
    PointResult& result = requests[i].result;
    if (requests[i].found) result.pin = Ref<const RefCounted>(result.owner);
  });
}

// Reads the partitions of the requests and searches them. A request that needs
// a data block from the file gets its handle.
void ReadPartitions(std::span<PointRequest> requests, WalkSet which,
                    const TableReadOptions& options) {
  BlockBatch<IndexBlock> partitions(options);
  std::array<uint32_t, kMaxWalks> places;
  ForEachRequest(which, [&](size_t i) {
    const IndexedTable& table = TableOf(requests[i]);
    table.fetcher().CountMissingPartition();
    places[i] =
        table.top().Find(requests[i].key->seek_key(), table.fetcher().order());
    partitions.Add(i, requests[i], table.top().handle(places[i]));
  });
  partitions.ReadAll();
  WalkSet loaded = 0;
  ForEachRequest(which, [&](size_t i) {
    requests[i].status = partitions.status(i);
    if (requests[i].status.ok()) loaded |= WalkSet{1} << i;
  });
  const EpochGuard guard;
  MultiWalk walks(requests, loaded);
  ForEachRequest(loaded, [&](size_t i) {
    walks.walk(i).partition_at = places[i];
    walks.walk(i).partition = partitions.block(i).get();
  });
  walks.SearchPartitions();
  PinFound(requests, loaded);
}

void ReadDataBlocks(std::span<PointRequest> requests, WalkSet which,
                    const TableReadOptions& options) {
  BlockBatch<DataBlock> blocks(options);
  const auto search = [](PointRequest& request,
                         const Ref<const DataBlock>& block) {
    request.found = TableOf(request).ReadEntry(
        *request.key, *block, block->BeginFind(*request.key), &request.result);
    if (request.found) request.result.pin = block;
  };
  ForEachRequest(which, [&](size_t i) {
    PointRequest& request = requests[i];
    const Ref<const DataBlock> held =
        TableOf(request).HeldBlock(*request.block, request.result);
    if (!held) return blocks.Add(i, request, *request.block);
    search(request, held);
    which &= ~(WalkSet{1} << i);
  });
  blocks.ReadAll();
  ForEachRequest(which, [&](size_t i) {
    requests[i].status = blocks.status(i);
    if (blocks.block(i)) search(requests[i], blocks.block(i));
  });
}

// Returns those of the requests that know which data block they need.
WalkSet WithBlock(std::span<const PointRequest> requests, WalkSet which) {
  WalkSet result = 0;
  ForEachRequest(which, [&](size_t i) {
    if (requests[i].block.has_value()) result |= WalkSet{1} << i;
  });
  return result;
}

}  // namespace

TableReader::Requests TableReader::MultiGetCached(
    std::span<PointRequest> requests) {
  LISSOM_DCHECK(requests.size() <= kMaxRequests);
  return MultiWalk(requests).Run();
}

void TableReader::MultiGet(std::span<PointRequest> requests,
                           const TableReadOptions& options, Requests which) {
  LISSOM_DCHECK(requests.size() <= kMaxRequests);
  which &= static_cast<Requests>((uint64_t{1} << requests.size()) - 1);
  Requests unplaced = which & ~WithBlock(requests, which);
  if (unplaced != 0) {
    const EpochGuard guard;
    const Requests missing = MultiWalk(requests, unplaced).Run();
    PinFound(requests, unplaced);
    unplaced = missing & ~WithBlock(requests, missing);
  }
  if (unplaced != 0) ReadPartitions(requests, unplaced, options);
  if (const Requests placed = WithBlock(requests, which); placed != 0) {
    ReadDataBlocks(requests, placed, options);
  }
}

}  // namespace lissom

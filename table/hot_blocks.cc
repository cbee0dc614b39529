#include "table/hot_blocks.h"

#include <array>
#include <cstddef>

#include "table/block_fetcher.h"
#include "table/table_iterator.h"
#include "util/status_macros.h"
#include "util/threads/epoch.h"

namespace lissom {
namespace {

constexpr TableReadOptions kReadsOfSuccessors = {
    .io = {.kind = IoContext::Kind::kTable,
           .priority = IoContext::Priority::kCompaction}};

constexpr size_t kMaxSuccessors = 4;

struct Successors {
  struct Place {
    Ref<const IndexBlock> partition;
    uint32_t block = 0;
  };
  std::array<Place, kMaxSuccessors> places;
  size_t count = 0;  // 0: there are none, or too many.
};

absl::Status FindSuccessors(const TableIndex& index, const HotBlock& hot,
                            Successors* found) {
  const KeyOrder& order = index.fetcher->order();
  const InternalKeyView first = {hot.first_key, kBeforeAllVersions};
  for (uint32_t p = index.top->Find(first, order); p < index.top->count();
       ++p) {
    Ref<const IndexBlock> partition;
    LISSOM_RETURN_IF_ERROR(index.Partition(p, kReadsOfSuccessors, &partition));
    for (uint32_t b = partition->Find(first, order); b < partition->count();
         ++b) {
      if (found->count == kMaxSuccessors) {
        found->count = 0;
        return absl::OkStatus();
      }
      found->places[found->count++] = {.partition = partition, .block = b};
      if (order.CompareUser(partition->separator(b).user_key, hot.last_key) >=
          0) {
        return absl::OkStatus();
      }
    }
  }
  return absl::OkStatus();
}

void AssignKeyOf(const DataBlock& block, uint32_t i, std::string* key) {
  key->assign(block.prefix());
  key->append(block.entry(i).suffix);
}

}  // namespace

absl::Status TakeHotBlocks(
    const TableReader& table,
    absl::FunctionRef<absl::Status(const HotBlock&)> visit) {
  const TableIndex& index = table.index();
  HotBlock hot;
  for (uint32_t p = 0; p < index.top->count(); ++p) {
    Ref<const IndexBlock> partition = index.single;
    if (!partition) {
      const EpochGuard guard;
      partition = Ref<const IndexBlock>(
          index.fetcher->PeekPartition(index.top->handle(p)));
    }
    if (!partition) continue;
    for (uint32_t b = 0; b < partition->count(); ++b) {
      const Ref<const DataBlock> block =
          index.fetcher->EraseData(partition->handle(b));
      if (!block || block->count() == 0 || block->renewals() == 0) continue;
      AssignKeyOf(*block, 0, &hot.first_key);
      AssignKeyOf(*block, block->count() - 1, &hot.last_key);
      hot.renewals = block->renewals();
      LISSOM_RETURN_IF_ERROR(visit(hot));
    }
    index.fetcher->Reclaim();  // The successors need their memory.
  }
  return absl::OkStatus();
}

absl::Status CacheSuccessors(const TableReader& table, const HotBlock& hot) {
  const TableIndex& index = table.index();
  Successors found;
  LISSOM_RETURN_IF_ERROR(FindSuccessors(index, hot, &found));
  // Blocks end at other keys in each table. If blocks that are not read had all
  // their successors, there would be more of them after each compaction.
  if (hot.renewals < CachedBlock::kMaxRenewals && found.count > 1) {
    --found.count;
  }
  for (size_t i = 0; i < found.count; ++i) {
    const auto& [partition, b] = found.places[i];
    Ref<const DataBlock> block;
    LISSOM_RETURN_IF_ERROR(index.fetcher->Fetch(
        *partition, b, kReadsOfSuccessors, /*readahead=*/nullptr, &block));
    index.fetcher->Renew(partition->handle(b),
                         static_cast<uint8_t>(hot.renewals - 1));
  }
  return absl::OkStatus();
}

}  // namespace lissom

#include "db/open/resources.h"

#include <algorithm>
#include <array>
#include <atomic>
#include <utility>

#include "util/status_macros.h"
#include "util/threads/fork.h"
#include "util/threads/mutex.h"

namespace lissom {
namespace {

MemtableMemory::Sizes MemtableSizes(const Options& sizes) {
  const size_t share =
      *sizes.write_buffer_size *
      static_cast<size_t>(std::max(1, *sizes.max_write_buffer_number));
  return {.share = share,
          .limit = std::max(share, *sizes.memory_budget / 4),
          // The memory of a full memtable is larger than its entries.
          .kept = *sizes.write_buffer_size + *sizes.write_buffer_size / 8};
}

// The default resources of the process. Databases without a budget share them,
// and they exist while such a database is open. This struct is never destroyed,
// so that a database in static storage can be opened and closed at any time.
struct DefaultResources {
  const OpenMark mark;
  Mutex mu;
  std::array<std::weak_ptr<SharedResources>, 2> resources
      ABSL_GUARDED_BY(mu);  // Indexed by Access.

  // A forked child gets new ones: there the parent's locks may never be
  // released.
  static DefaultResources& OfProcess() {
    static constinit std::atomic<DefaultResources*> current{nullptr};
    DefaultResources* it = current.load(std::memory_order_acquire);
    while (it == nullptr || it->mark.inherited()) {
      auto fresh = std::make_unique<DefaultResources>();
      if (!current.compare_exchange_strong(it, fresh.get(),
                                           std::memory_order_acq_rel)) {
        continue;
      }
      KeepForever(std::unique_ptr<DefaultResources>(it));
      it = fresh.release();
    }
    return *it;
  }
  std::shared_ptr<SharedResources> Get(Options options,
                                       SharedResources::Access access) {
    options.block_cache_size.reset();  // It is meant for one database only.
    MutexLock lock(mu);
    std::weak_ptr<SharedResources>& shared =
        resources[static_cast<size_t>(access)];
    std::shared_ptr<SharedResources> all = shared.lock();
    if (all == nullptr) {
      all = std::make_shared<SharedResources>(options.WithSizes());
      shared = all;
    }
    return all;
  }
};

}  // namespace

SharedResources::SharedResources(const Options& sizes)
    : memory_budget_(*sizes.memory_budget),
      cache_(std::make_shared<BlockCache>(*sizes.block_cache_size)),
      memtables_(
          std::make_shared<MemtableMemory>(MemtableSizes(sizes), cache_)),
      compactions_(std::make_shared<CompactionMemory>(memory_budget_ / 4)) {}

SharedResources::SharedResources(std::shared_ptr<const SharedResources> others,
                                 size_t block_cache_size)
    : others_(std::move(others)),
      memory_budget_(others_->memory_budget_),
      cache_(std::make_shared<BlockCache>(block_cache_size)),
      memtables_(others_->memtables_),
      compactions_(others_->compactions_) {}

std::shared_ptr<SharedResources> SharedResources::For(const Options& options,
                                                      Access access) {
  if (options.resources != nullptr) {
    return std::static_pointer_cast<SharedResources>(options.resources);
  }
  if (options.memory_budget.has_value()) {
    return std::make_shared<SharedResources>(options.WithSizes());
  }
  std::shared_ptr<SharedResources> all =
      DefaultResources::OfProcess().Get(options, access);
  if (!options.block_cache_size.has_value()) return all;
  return std::make_shared<SharedResources>(std::move(all),
                                           *options.block_cache_size);
}

absl::StatusOr<std::shared_ptr<ResourceManager>> ResourceManager::Create(
    size_t memory_budget) {
  Options options;
  options.memory_budget = memory_budget;
  LISSOM_RETURN_IF_ERROR(options.Validate());
  return SharedResources::For(options);
}

}  // namespace lissom

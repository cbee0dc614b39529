#include "db/open/resources.h"

#include <algorithm>
#include <utility>

#include "db/options/family_options.h"
#include "util/excess.h"
#include "util/memory/memory_limit.h"
#include "util/status_macros.h"
#include "util/threads/while_used.h"

namespace lissom {
namespace {

constexpr size_t kMaxPartBytes = size_t{1} << 46;

// The default resources of the process. Databases without a budget share them,
// and they exist while such a database is open.
constinit StaticWhileUsed<SharedResources> of_writers;
constinit StaticWhileUsed<SharedResources> of_readers;

}  // namespace

SharedResources::SharedResources(const Options& sizes)
    : compactions_(
          std::make_shared<CompactionMemory>(*sizes.memory_budget / 4)),
      limited_compactions_(
          std::make_shared<CompactionMemory>(*sizes.memory_budget / 4)),
      parts_{.budget = *sizes.memory_budget,
             .cache = std::make_shared<BlockCache>(*sizes.block_cache_size)},
      max_lent_(Excess(parts_.budget / 4, MemtableShare(sizes))) {
  LimitMallocArenas();
  const size_t share = MemtableShare(sizes);
  parts_.memtables = std::make_shared<MemtableMemory>(
      MemtableMemory::Sizes{.share = share, .limit = share + max_lent_},
      cache());
  Connect();
}

SharedResources::SharedResources(std::shared_ptr<const SharedResources> others,
                                 Parts parts)
    : others_(std::move(others)),
      compactions_(others_->compactions_),
      limited_compactions_(others_->limited_compactions_),
      parts_(std::move(parts)) {
  if (parts_.budget == 0) parts_.budget = others_->memory_budget();
  if (parts_.cache == nullptr) parts_.cache = others_->cache();
  if (parts_.memtables == nullptr) parts_.memtables = others_->memtables();
  Connect();
}

void SharedResources::Connect() {
  first_cache_capacity_ = cache()->capacity();
  cache()->memory().TakePagesFrom(memtables()->chunks());
}

std::shared_ptr<SharedResources> SharedResources::For(const Options& options,
                                                      Access access) {
  if (options.resources != nullptr) {
    return std::static_pointer_cast<SharedResources>(options.resources);
  }
  if (options.memory_budget.has_value()) {
    return std::make_shared<SharedResources>(options.WithSizes());
  }
  auto all = (access == Access::kRead ? of_readers : of_writers).it.Get([&] {
    Options shared = options;
    shared.block_cache_size.reset();  // It is meant for one database only.
    return std::make_shared<SharedResources>(shared.WithSizes());
  });
  if (!options.block_cache_size.has_value()) return all;
  return std::make_shared<SharedResources>(
      std::move(all),
      Parts{.cache = std::make_shared<BlockCache>(*options.block_cache_size)});
}

size_t CurrentMemtableShare(const Options& options) {
  const SharedResources& resources = SharedResources::Of(options);
  if (resources.families() == nullptr) return MemtableShare(options);
  return std::min(resources.families()->memtable_bytes(),
                  resources.memtable_limit());
}

size_t ResourceManager::kept_memtable_bytes() const {
  const auto& self = static_cast<const SharedResources&>(*this);
  return self.memtables()->chunks()->kept_bytes();
}

size_t ResourceManager::memtable_limit() const {
  return static_cast<const SharedResources&>(*this).memtables()->sizes().limit;
}

absl::Status ResourceManager::SetBlockCacheCapacity(size_t bytes) {
  if (bytes > kMaxPartBytes) {
    return absl::InvalidArgumentError("a cache must have at most 64 TiB");
  }
  static_cast<SharedResources&>(*this).cache()->SetCapacity(bytes);
  return absl::OkStatus();
}

absl::Status ResourceManager::SetMemtableLimit(size_t bytes) {
  if (bytes < (size_t{128} << 10) || bytes > kMaxPartBytes) {
    return absl::InvalidArgumentError(
        "the limit for memtables must be 128 KiB to 64 TiB");
  }
  const auto& self = static_cast<SharedResources&>(*this);
  self.memtables()->SetSizes({.share = Excess(bytes, self.max_lent_),
                              .limit = bytes,
                              .limits_one = true});
  return absl::OkStatus();
}

absl::StatusOr<std::shared_ptr<ResourceManager>> ResourceManager::Create(
    size_t memory_budget) {
  Options options;
  options.memory_budget = memory_budget;
  LISSOM_RETURN_IF_ERROR(options.Validate());
  return SharedResources::For(options);
}

}  // namespace lissom

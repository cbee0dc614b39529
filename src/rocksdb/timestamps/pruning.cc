#include "src/rocksdb/timestamps/pruning.h"

#include <cstddef>
#include <functional>
#include <optional>
#include <string>
#include <string_view>
#include <utility>

#include "util/binding_filter.h"
#include "util/threads/mutex.h"

namespace lissom::rocksdb_c {
namespace {

class PruningFilter final : public CompactionFilter {
 public:
  PruningFilter(std::shared_ptr<const History> history, std::string cutoff,
                std::function<size_t()> older_snapshots)
      : history_(std::move(history)),
        cutoff_(std::move(cutoff)),
        older_snapshots_(std::move(older_snapshots)) {}

  Decision Filter(std::string_view stored_key, std::string_view stored_value,
                  std::string* /*new_value*/) override {
    const VersionOrder& order = history_->order();
    const std::optional<StampedKey> version = order.Parse(stored_key);
    if (!version.has_value() ||
        order.CompareTimestamps(version->timestamp, cutoff_) >= 0) {
      return Decision::kKeep;
    }
    const std::optional<StampedKey> last = order.Parse(last_key_);
    const size_t older_snapshots = older_snapshots_();
    if (last && order.IsSameKey(*last, *version) &&
        last_older_snapshots_ <= older_snapshots) {
      return Decision::kRemove;
    }
    last_key_ = stored_key;
    last_older_snapshots_ = older_snapshots;
    const std::optional<MarkedValue> marked = ParseStoredValue(stored_value);
    const bool hides_nothing = marked.has_value() &&
                               marked->kind != VersionKind::kValue &&
                               !MayHaveOlderVersion(*version);
    return hides_nothing ? Decision::kRemove : Decision::kKeep;
  }

 private:
  // The read fills the cache, because the next deletion often needs the same
  // blocks. If it skips a tombstone and the entry below it, a snapshot may
  // still see that entry, so the read is made to fail.
  bool MayHaveOlderVersion(const StampedKey& version) const {
    const std::string stored = StoredKey(version);
    const std::unique_ptr<Iterator> it = history_->NewIterator(
        {.iterate_lower_bound = stored,
         .iterate_upper_bound = history_->order().After(version.key),
         .max_skipped_entries = 1,
         .allow_unprepared_value = true});
    it->SeekToFirst();
    if (it->Valid() && history_->order().Compare(it->key(), stored) == 0) {
      it->Next();
    }
    return !it->status().ok() || it->Valid();
  }

  const std::shared_ptr<const History> history_;
  const std::string cutoff_;
  const std::function<size_t()> older_snapshots_;
  // The stored key of the last version below the cutoff that no newer version
  // has replaced, if any, and how many snapshots do not see it.
  std::string last_key_;
  size_t last_older_snapshots_ = 0;
};

class PruningFactory final : public CompactionFilterFactory {
 public:
  std::unique_ptr<CompactionFilter> Create(
      const CompactionFilter::Context& context) override {
    const MutexLock lock(mu_);
    std::shared_ptr<History> history = history_.lock();
    if (history == nullptr) return nullptr;
    std::string cutoff = history->CutoffForPruning();
    if (cutoff.empty()) return nullptr;
    return std::make_unique<PruningFilter>(
        std::move(history), std::move(cutoff),
        BindingFilterContext::Of(context).older_snapshots);
  }
  // The filter itself keeps what snapshots need.
  bool IgnoresSnapshots() const override { return true; }

  void Start(const std::shared_ptr<History>& history) {
    const MutexLock lock(mu_);
    history_ = history;
  }

 private:
  Mutex mu_;
  // It is weak because the history's column family owns this factory.
  std::weak_ptr<History> history_ ABSL_GUARDED_BY(mu_);
};

}  // namespace

std::shared_ptr<CompactionFilterFactory> NewPruningFactory() {
  return std::make_shared<PruningFactory>();
}

void StartPruning(const ColumnFamilyOptions& options,
                  const std::shared_ptr<History>& history) {
  static_cast<PruningFactory&>(*options.compaction_filter_factory)
      .Start(history);
}

}  // namespace lissom::rocksdb_c

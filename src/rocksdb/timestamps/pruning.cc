#include "src/rocksdb/timestamps/pruning.h"

#include <optional>
#include <string>
#include <string_view>
#include <utility>

#include "util/threads/mutex.h"

namespace lissom::rocksdb_c {
namespace {

class PruningFilter final : public CompactionFilter {
 public:
  PruningFilter(std::shared_ptr<const History> history, std::string cutoff)
      : history_(std::move(history)), cutoff_(std::move(cutoff)) {}

  Decision Filter(std::string_view stored_key, std::string_view stored_value,
                  std::string* /*new_value*/) override {
    const VersionOrder& order = history_->order();
    const std::optional<StampedKey> version = order.Parse(stored_key);
    if (!version.has_value() ||
        order.CompareTimestamps(version->timestamp, cutoff_) >= 0) {
      return Decision::kKeep;
    }
    const std::optional<StampedKey> last = order.Parse(last_key_);
    if (last && order.IsSameKey(*last, *version)) return Decision::kRemove;
    last_key_ = stored_key;
    const std::optional<MarkedValue> marked = ParseStoredValue(stored_value);
    const bool hides_nothing = marked.has_value() &&
                               marked->kind != VersionKind::kValue &&
                               !MayHaveOlderVersion(*version);
    return hides_nothing ? Decision::kRemove : Decision::kKeep;
  }

 private:
  // The read fills the cache, because the next deletion often needs the same
  // blocks.
  bool MayHaveOlderVersion(const StampedKey& version) const {
    const std::string stored = StoredKey(version);
    const std::unique_ptr<Iterator> it = history_->NewIterator(
        {.iterate_lower_bound = stored,
         .iterate_upper_bound = history_->order().After(version.key),
         .allow_unprepared_value = true});
    it->SeekToFirst();
    if (it->Valid() && history_->order().Compare(it->key(), stored) == 0) {
      it->Next();
    }
    return !it->status().ok() || it->Valid();
  }

  const std::shared_ptr<const History> history_;
  const std::string cutoff_;
  // The stored key of the last version that was below the cutoff, if any.
  std::string last_key_;
};

class PruningFactory final : public CompactionFilterFactory {
 public:
  std::unique_ptr<CompactionFilter> Create(
      const CompactionFilter::Context& /*context*/) override {
    const MutexLock lock(mu_);
    std::shared_ptr<History> history = history_.lock();
    if (history == nullptr) return nullptr;
    std::string cutoff = history->CutoffForPruning();
    if (cutoff.empty()) return nullptr;
    return std::make_unique<PruningFilter>(std::move(history),
                                           std::move(cutoff));
  }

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

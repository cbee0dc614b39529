// A View has the memtables and the Version of one moment. It is immutable, so a
// read sees the same state from beginning to end. A new View is published
// whenever the active memtable is replaced or a version is installed.
//
// ViewHolder publishes the current View (util/threads/published.h). A reader
// that needs the View longer than an epoch, such as an iterator, takes a Ref.
//
// Rule for readers: take the View first, then the visible sequence. In the
// other order, a flush or compaction between the two steps could drop versions
// that the older sequence needs, and the View would not have them. Then check
// that the View is still the current one. An ingestion publishes a View with
// the same memtable, so the old View would show later writes without its
// tables.
#ifndef LISSOM_DB_READ_VIEW_H_
#define LISSOM_DB_READ_VIEW_H_

#include <algorithm>
#include <memory>
#include <optional>
#include <utility>
#include <vector>

#include "db/memtable/memtable.h"
#include "db/version/version.h"
#include "util/threads/epoch.h"
#include "util/threads/per_thread.h"
#include "util/threads/published.h"
#include "util/threads/ref_counted.h"

namespace lissom {

class FoldCache;

class View final : public RefCounted {
 public:
  // `memtables`: newest first, the active one at the front. There may be none,
  // except in the default column family.
  View(std::vector<Ref<const Memtable>> memtables,
       std::shared_ptr<const Version> version,
       std::shared_ptr<FoldCache> folds = nullptr)
      : memtables_(std::move(memtables)),
        version_(std::move(version)),
        folds_(std::move(folds)) {}

  const std::vector<Ref<const Memtable>>& memtables() const {
    return memtables_;
  }
  const Version& version() const { return *version_; }
  // Returns the cache for the merges of this View: its own, or else `shared`.
  // Only Views of a read-only database have their own (db/read_only).
  FoldCache* folds(FoldCache* shared) const {
    return folds_ != nullptr ? folds_.get() : shared;
  }

  // Has `other` the same memtables and tables?
  bool Equals(const View& other) const {
    constexpr auto kGet = &Ref<const Memtable>::get;
    return version_ == other.version_ &&
           std::ranges::equal(memtables_, other.memtables_, {}, kGet, kGet);
  }

  // Returns this View or an equal one, whose count other threads seldom change.
  Ref<const View> ForThread() const {
    return copies_.Choose(*this, [this] {
      return MakeRef<const View>(memtables_, version_, folds_);
    });
  }

 private:
  const std::vector<Ref<const Memtable>> memtables_;
  const std::shared_ptr<const Version> version_;
  const std::shared_ptr<FoldCache> folds_;
  mutable ThreadCopies<View> copies_;
};

using ViewHolder = Published<View>;

// The View that one call reads. It is found inside an epoch, and the call stays
// in this epoch as long as it needs only what is in memory. Thread-compatible.
class ReadView {
 public:
  explicit ReadView(const ViewHolder& views) : view_(views.current()) {}
  // Requires: a Ref owns `view`.
  explicit ReadView(const View& view) : view_(&view) {}

  const View& operator*() const { return *view_; }
  // Reads `view` instead. Requires: it lives as long as the epoch, and
  // OutsideEpoch was not called yet.
  void Replace(const View& view) { view_ = &view; }

  // Leaves the epoch, calls work(), enters an epoch again, and returns the
  // result of work(). Use it to read files, to call a merge operator, and for
  // any other work that may take long, because nothing is reclaimed in the
  // whole process while the epoch lasts. The memtables and the Version stay
  // valid, but operator* may return an equal View afterwards. Other objects
  // that were found without a Ref must not be used any more. This is also true
  // if work() throws.
  template <typename Work>
  auto OutsideEpoch(Work work) {
    if (!kept_) {
      kept_ = view_->ForThread();
      view_ = kept_.get();
    }
    guard_.reset();
    auto result = work();
    guard_.emplace();
    return result;
  }

 private:
  // Declared before guard_, so that it is released after the epoch has ended.
  Ref<const View> kept_ = nullptr;
  std::optional<EpochGuard> guard_{std::in_place};
  const View* view_;
};

}  // namespace lissom

#endif  // LISSOM_DB_READ_VIEW_H_

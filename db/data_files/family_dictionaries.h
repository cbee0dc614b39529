// FamilyDictionaries are the dictionaries with which a column family packs its
// values (table/README.md). Flushes choose them. A compaction begins with a
// copy of the list, because its values are older than those to come.
//
// A dictionary has pieces of values, and outlives them. So the work that must
// remove deleted data from the disk *retires* all dictionaries.
//
// Threads: thread-safe.
#ifndef LISSOM_DB_DATA_FILES_FAMILY_DICTIONARIES_H_
#define LISSOM_DB_DATA_FILES_FAMILY_DICTIONARIES_H_

#include <atomic>
#include <memory>
#include <utility>

#include "table/packed/known_dictionaries.h"
#include "table/packed/value_dictionary.h"
#include "util/threads/mutex.h"

namespace lissom {

class FamilyDictionaries {
 public:
  // Jobs that begin while this exists use no dictionaries, and later ones train
  // new ones.
  class Retirement {
   public:
    explicit Retirement(FamilyDictionaries& family) : family_(family) {
      MutexLock lock(family_.mu_);
      ++family_.retirements_;
      family_.known_ = nullptr;
      family_.was_retired_ = true;
    }
    ~Retirement() {
      MutexLock lock(family_.mu_);
      --family_.retirements_;
    }
    Retirement(const Retirement&) = delete;
    Retirement& operator=(const Retirement&) = delete;

   private:
    FamilyDictionaries& family_;
  };

  explicit FamilyDictionaries(DictionaryBytes total)
      : pool_(std::move(total)) {}

  DictionaryPool& pool() { return pool_; }

  // Null: there is a Retirement.
  std::shared_ptr<KnownDictionaries> Known() {
    MutexLock lock(mu_);
    if (known_ == nullptr && retirements_ == 0)
      known_ = std::make_shared<KnownDictionaries>();
    return known_;
  }
  // Lets the list end with the jobs that have it, to free its memory.
  void Forget() {
    MutexLock lock(mu_);
    known_ = nullptr;
    is_new_ = true;
  }
  // True once at first and after each Forget, but never after a Retirement. The
  // caller then adds those of the newest table.
  bool ShouldRecall() {
    MutexLock lock(mu_);
    return std::exchange(is_new_, false) && !was_retired_;
  }

 private:
  DictionaryPool pool_;
  Mutex mu_;  // Taken before the locks of the cache.
  std::shared_ptr<KnownDictionaries> known_ ABSL_GUARDED_BY(mu_);
  int retirements_ ABSL_GUARDED_BY(mu_) = 0;
  bool is_new_ ABSL_GUARDED_BY(mu_) = true;
  bool was_retired_ ABSL_GUARDED_BY(mu_) = false;
};

// Makes them when they are first needed, so that an empty family stays small.
class LazyDictionaries {
 public:
  ~LazyDictionaries() { delete made_.load(std::memory_order_acquire); }

  FamilyDictionaries& Get(const DictionaryBytes& total) {
    FamilyDictionaries* made = made_.load(std::memory_order_acquire);
    if (made != nullptr) return *made;
    auto own = std::make_unique<FamilyDictionaries>(total);
    return made_.compare_exchange_strong(made, own.get(),
                                         std::memory_order_acq_rel)
               ? *own.release()
               : *made;
  }

 private:
  std::atomic<FamilyDictionaries*> made_{nullptr};
};

}  // namespace lissom

#endif  // LISSOM_DB_DATA_FILES_FAMILY_DICTIONARIES_H_

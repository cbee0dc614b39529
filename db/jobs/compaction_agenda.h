// CompactionAgenda knows which column families may need a compaction, and in
// which order they get one. So the search for the next compaction does not ask
// every family.
//
// A family enters the queue when its tables change, when Add is called, and at
// the time or the oldest snapshot that its scheduler waits for. If it waits for
// a snapshot, it also enters when one ends that is older than a range delete.
// It leaves when a search finds no work for it, unless it is
//   strained: its tree slows writes down or stops them, or
//   busy: a plan of it runs or waits for space, or its last one has failed.
// The most strained family comes first. The others take turns.
//
// A family is *urgent* if it is strained, or if its level 0 is due and has
// reached half of its slowdown trigger. A search for a plan that interrupts
// another one asks only these families.
//
// While disk space is short, any family may have a plan that frees some. A
// search that finds nothing in the queue then asks the other families, too.
//
// Exceptions: after one, the next call looks at all families again.
// Threads: the database's mutex guards everything.
#ifndef LISSOM_DB_JOBS_COMPACTION_AGENDA_H_
#define LISSOM_DB_JOBS_COMPACTION_AGENDA_H_

#include <cstddef>
#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <set>

#include "absl/functional/function_ref.h"
#include "db/compaction/compaction_scheduler.h"
#include "db/family/family_registry.h"
#include "db/version/version_set.h"

namespace lissom {

enum class Strain : uint8_t {
  kSlowsWrites,  // Or stops them.
  kStopsWrites,
};

class CompactionAgenda {
 public:
  using Conditions = CompactionScheduler::Conditions;
  using VisitUntil = absl::FunctionRef<bool(const std::shared_ptr<Family>&)>;

  CompactionAgenda(VersionSet& versions, const FamilyRegistry& families)
      : versions_(versions), families_(families) {}

  // The family may have work although its tables are the same. Both throw no
  // exception.
  void Add(uint32_t family);
  void AddAll() { all_have_changed_ = true; }

  // Returns the first family for which has_work(family) is true, or null.
  std::shared_ptr<Family> Search(const Conditions& conditions,
                                 absl::FunctionRef<bool(Family&)> has_work)
      LISSOM_DB_LOCKED;
  // CompactionScheduler::Next of the family. If there is a plan, other families
  // come first next time. For `has_work`.
  std::optional<CompactionPlan> Next(
      Family& family, const Conditions& conditions) LISSOM_DB_LOCKED;
  // Was a family urgent at the last call of Search or WhenToPickAgain?
  bool has_urgent() const { return !urgent_.empty(); }
  // The earliest PickAgain of all families.
  PickAgain WhenToPickAgain(const Conditions& conditions) LISSOM_DB_LOCKED;

  // Visits the families that were that strained at the last call of Search or
  // WhenToPickAgain, the most strained one first, until `visit` returns true.
  // After an exception or AddAll it visits all families instead, whatever
  // `visit` returns. `visit` must call neither of the two.
  void VisitStrained(Strain strain, VisitUntil visit) const LISSOM_DB_LOCKED;
  // Throws only the exceptions of `visit`, which must not use this object.
  void ForEachBusy(absl::FunctionRef<void(CompactionScheduler&)> visit)
      LISSOM_DB_LOCKED;

 private:
  // Ids of families, each with a rank. Those with equal ranks are in the order
  // in which they got them.
  template <typename Rank>
  class Ranking {
   public:
    using Order = std::multimap<Rank, uint32_t>;

    const Order& order() const { return order_; }
    bool Contains(uint32_t id) const { return places_.contains(id); }
    void Set(uint32_t id, Rank rank) {
      if (Contains(id) && places_[id]->first == rank) return;
      Erase(id);
      Order added = {{rank, id}};
      auto& place = places_[id];  // Nothing throws after this.
      place = order_.insert(added.extract(added.begin()));
    }
    void Erase(uint32_t id) {
      if (Contains(id)) order_.erase(places_.extract(id).mapped());
    }
    // Puts it after the others of its rank. Throws no exception.
    void MoveBack(uint32_t id) {
      if (Contains(id))
        places_[id] = order_.insert(order_.extract(places_[id]));
    }
    // Adds the ids whose rank is at most `rank` to `ids`.
    void CopyUpTo(Rank rank, std::set<uint32_t>& ids) const {
      for (auto at = order_.begin(); at != order_.end() && at->first <= rank;
           ++at)
        ids.insert(at->second);
    }
    Rank LowestOr(Rank none) const {
      return order_.empty() ? none : order_.begin()->first;
    }

   private:
    Order order_;
    std::map<uint32_t, typename Order::iterator> places_;
  };

  void Update(const Conditions& conditions) LISSOM_DB_LOCKED;
  void Rank(uint32_t id, const Conditions& conditions) LISSOM_DB_LOCKED;

  VersionSet& versions_;
  const FamilyRegistry& families_;
  bool all_have_changed_ = true;
  bool postpones_ = false;    // At the last Update.
  std::set<uint32_t> added_;  // Since the last Update.
  Ranking<int64_t> queue_;    // The rank of a strained family is below 0.
  std::set<uint32_t> urgent_;
  Ranking<SequenceNumber> by_snapshot_;  // PickAgain::snapshot.
  Ranking<absl::Time> by_time_;          // PickAgain::time.
  // The newest range delete of the families that have waited for a snapshot,
  // and the number of older snapshots at the last Update. It can only fall.
  SequenceNumber newest_range_delete_ = 0;
  size_t older_snapshots_ = 0;
  std::set<uint32_t> busy_;  // And some that are not any more.
};

}  // namespace lissom

#endif  // LISSOM_DB_JOBS_COMPACTION_AGENDA_H_

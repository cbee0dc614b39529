// PlanMaker makes a complete plan for tables that should be compacted. It adds
// the tables that must be merged with them and those that may be added at no
// extra cost, and finds out whether a move is enough. Claims say which tables
// and ranges of keys the running plans have claimed. Nothing here does I/O.
//
// Why claims make plans independent: two running plans share no table, and
// never write the same keys of one level. While a plan runs, the tables below
// its output level can only move deeper, and those above it can move no deeper
// than to this level. Another plan that writes into its range would need one of
// its tables. Level 0 has no ranges. Only one plan at a time takes tables out
// of it, and only one merges tables within it. A plan with shortcuts claims
// its whole range in both levels into which it writes.
#ifndef LISSOM_DB_COMPACTION_PLAN_MAKER_H_
#define LISSOM_DB_COMPACTION_PLAN_MAKER_H_

#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "db/compaction/compaction.h"
#include "db/compaction/level_targets.h"
#include "db/version/version.h"
#include "lissom/options.h"

namespace lissom {

// Returns the smallest range that contains the tables. Its ends live as long as
// the tables. Requires: there is one.
KeySpan RangeOf(const KeyOrder& order, const Version::Level& tables);
// Returns the tables of `level` that overlap that range.
Version::Level Within(const Version& version, int level,
                      const Version::Level& tables);
// Returns the bytes of the tables of a level below 0 that overlap [begin, end].
uint64_t BytesWithin(const Version& version, int level, std::string_view begin,
                     std::string_view end);
// Do the two ranges overlap?
bool SharesKeys(const KeyOrder& order, const KeySpan& a, const KeySpan& b);

// These return the sum and the maximum of a member of TableMetadata, which may
// be a function. Without tables both are 0.
uint64_t SumOf(Version::Tables tables, auto member) {
  uint64_t sum = 0;
  for (const auto& table : tables) sum += std::invoke(member, table->meta());
  return sum;
}
uint64_t MaxOf(Version::Tables tables, uint64_t TableMetadata::*member);
uint64_t TotalBytes(Version::Tables tables);

// Returns a / b. A `b` of 0 counts as 1.
inline double RatioOf(uint64_t a, uint64_t b) {
  return static_cast<double>(a) / static_cast<double>(b == 0 ? 1 : b);
}

// Merges within level 0 and merges of small tables should write one table. But
// too many range deletes divide it (kMaxTableRangeBytes), and then the same
// tables could be merged again and again. So the range deletes of the inputs
// must have fewer bytes than this, all together.
inline constexpr uint64_t kMaxMergedRangeBytes = uint64_t{512} << 10;

// A merge keeps all its tables of level 0 open, and that level may have
// thousands after a pause of compactions. So it takes at most this many.
inline constexpr size_t kMaxLevel0Inputs = 256;

// Returns an upper limit for the bytes of the table's range deletes. Tables of
// earlier releases have all of them in the tail.
inline uint64_t MaxRangeBytesOf(const TableMetadata& table) {
  return table.range_deletes == 0 ? 0
                                  : table.tail_size + table.range_delete_bytes;
}

// The tables of one flush or division share no keys, but the sequences of one
// may be between those of another. If a merge within level 0 took only some of
// them, its table would share keys and sequences with the others. So this
// removes the oldest inputs until the older tables of the level have only older
// sequences. Requires: the inputs follow each other in `level0`, newest first.
void KeepFlushesWhole(const Version::Level& level0, Version::Level* inputs);

// What the running plans have claimed.
struct Claims {
  struct Output {
    int level = 0;
    std::string begin;
    std::string end;
    bool end_exclusive = false;
  };
  std::set<uint64_t> tables;    // All tables that they read.
  std::set<uint64_t> leaving;   // Those of them that leave their level.
  std::vector<Output> outputs;  // Ranges that they write below level 0.
  bool level0_down = false;     // A plan takes tables out of level 0.
  bool level0_merge = false;    // A plan merges tables of level 0.
  bool measures = false;        // A plan measures range deletes.
  // Newer tables of level 0 are not merged within that level, because the
  // tables of a flush will come between them and the older ones, or because
  // CompactRange has yet to take the older ones.
  SequenceNumber mergeable_through = kMaxSequence;

  // Adds what `plan` claims.
  void Add(const CompactionPlan& plan);
};

class PlanMaker {
 public:
  // All references must outlive the PlanMaker. A plan with a table in
  // `quarantined` is never free. With `patience`, targets() are its bounds.
  PlanMaker(std::shared_ptr<const Version> version,
            const ColumnFamilyOptions& options,
            const std::set<uint64_t>& quarantined, Claims claims = {},
            const Patience* patience = nullptr);

  // Returns the plan that compacts `inputs` into the next level (from level 0:
  // into the base level), whether it is free or not. More inputs are added if
  // they are free and do not add tables of the output level. Of level 0 it
  // takes only the oldest kMaxLevel0Inputs. Requires: `inputs` has all tables
  // of its level that share keys with one of them.
  CompactionPlan Down(CompactionPlan::Reason reason, int level,
                      Version::Level inputs) const;
  // Returns the plan that rewrites `inputs` in their level, or does there what
  // `kind` says.
  CompactionPlan Stay(
      CompactionPlan::Reason reason, int level, Version::Level inputs,
      CompactionPlan::Kind kind = CompactionPlan::Kind::kMerge) const;
  // Returns the plan that compacts the table, and those that must go with it,
  // into the next level, or that rewrites it in its level; nullopt if that plan
  // is not free. A table of level 0 cannot be rewritten alone, so it always
  // goes down. A table of the last level never does.
  MaybePlan ForTable(CompactionPlan::Reason reason, int level,
                     const TablePtr& table, bool goes_down = true) const;
  // Adds more tables of the start level to a move, up to a weight of
  // `most_bytes`.
  void WidenMove(CompactionPlan& plan, uint64_t most_bytes) const;
  // Sets the grandparents of the plan.
  void FindGrandparents(CompactionPlan& plan) const;

  // Returns the tables that a merge within level 0 may choose from.
  Version::Tables MergeableOfLevel0() const;

  // Returns the first of `tables`, which are neighbours in `level`, that
  // together are much smaller than one table should be. A plan of Stay with
  // Reason::kSmallTables merges them into one table.
  static constexpr uint64_t kSmallPartOfTarget = 4;
  Version::Tables SmallRun(int level, Version::Tables tables,
                           uint64_t max_target = UINT64_MAX) const;

  // May the plan run at the same time as the running plans?
  bool IsFree(const CompactionPlan& plan) const;
  bool IsFree(const TableFile& table) const;
  MaybePlan IfFree(CompactionPlan plan) const;
  // Keeps what the plan needs from the plans that are made after this call.
  void Reserve(const CompactionPlan& plan);
  // Returns the number of a table of the plan that is in quarantine, if there
  // is one.
  std::optional<uint64_t> QuarantinedIn(const CompactionPlan& plan) const;

  const Version& version() const { return *version_; }
  const ColumnFamilyOptions& options() const { return options_; }
  const LevelTargets& targets() const { return targets_; }
  const Claims& claims() const { return claims_; }
  const std::set<uint64_t>& quarantined() const { return quarantined_; }
  std::vector<DueLevel> DueLevels() const {
    return DueLevelsOf(*version_, targets_, claims_.leaving);
  }
  // If more inputs are added to a plan, it may have at most this many bytes.
  static constexpr uint64_t kMaxExpandedTargets = 25;
  uint64_t MaxExpandedBytes() const;

 private:
  void ExpandInputs(CompactionPlan& plan) const;
  bool MayMove(const TableMetadata& table, const CompactionPlan& plan) const;

  const std::shared_ptr<const Version> version_;
  const ColumnFamilyOptions& options_;
  const LevelTargets targets_;
  const std::set<uint64_t>& quarantined_;
  Claims claims_;
};

}  // namespace lissom

#endif  // LISSOM_DB_COMPACTION_PLAN_MAKER_H_

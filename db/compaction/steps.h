// A long compaction commits in steps. Each step is a complete compaction of the
// keys before some key. Its edit removes the tables that end before that key,
// and makes it the first key of those that extend beyond it:
//
//   L0   9[a-----------z]                           9[k-----z]
//   L6   1[a-f] 2[g-m] 3[n-z]  -->  10[a-f] 11[g-j] 2[k-m] 3[n-z]
//
// Tables 9 and 2 are now *partial*: their files stay whole until their last key
// is merged, but readers ignore the start. So every entry is in the tree once.
//
// A step ends
// - after about four tables, so that a crash loses little work;
// - at the current key, if level 0 needs the thread (compaction_run.cc), or if
//   the compaction is cancelled, as by Close;
// - at a key that FirstStep has chosen, for the disk space or for a shortcut.
#ifndef LISSOM_DB_COMPACTION_STEPS_H_
#define LISSOM_DB_COMPACTION_STEPS_H_

#include <atomic>
#include <cstdint>
#include <memory>
#include <string>

#include "db/compaction/compaction.h"
#include "lissom/options.h"

namespace lissom {

#ifdef LISSOM_CHECKS
// For random tests: level 0 goes down in several tables, each table is a step,
// and automatic plans end after one.
inline std::atomic<bool> compactions_are_interrupted{false};
#else
inline constexpr bool compactions_are_interrupted = false;
#endif

// Returns the plan for the keys that the next step may merge at most. That is
// the first shortcut, or the keys before it, or else as many tables of the
// output level as the budget allows.
CompactionPlan FirstStep(const CompactionPlan& plan);

// Returns CompactionInput::step_bytes for this step.
uint64_t StepBytes(const CompactionPlan& step,
                   const ColumnFamilyOptions& options);

// Reduces the plan to what is left after a step that has ended at `end`. That
// may be no input. `version` has the edit of the step.
void DropStep(CompactionPlan& plan, std::string end,
              std::shared_ptr<const Version> version);

}  // namespace lissom

#endif  // LISSOM_DB_COMPACTION_STEPS_H_

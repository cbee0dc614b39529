// RuleWorld has what a search for a plan needs besides the tree, so that tests
// can ask the rules without a scheduler.
#ifndef LISSOM_TESTS_DB_COMPACTION_RULE_WORLD_H_
#define LISSOM_TESTS_DB_COMPACTION_RULE_WORLD_H_

#include <memory>
#include <utility>

#include "db/compaction/rules.h"

namespace lissom {

struct RuleWorld {
  // Returns the plan of one rule.
  MaybePlan Ask(MaybePlan (*rule)(const PlanSearch&),
                std::shared_ptr<const Version> version) {
    PlanSearch search(std::move(version), options, claims, conditions, state);
    return rule(search);
  }
  // Returns the first plan of the rules of these kinds.
  MaybePlan PickOf(unsigned kinds, std::shared_ptr<const Version> version) {
    PlanSearch search(std::move(version), options, claims, conditions, state);
    return PickPlan(search, kinds).plan;
  }
  MaybePlan PickDue(std::shared_ptr<const Version> version) {
    return PickOf(kDueRules, std::move(version));
  }

  ColumnFamilyOptions options;
  Claims claims;
  CompactionConditions conditions;
  RuleState state;
};

}  // namespace lissom

#endif  // LISSOM_TESTS_DB_COMPACTION_RULE_WORLD_H_

#include "db/compaction/input_range_deletes.h"

#include <algorithm>
#include <cstddef>
#include <utility>
#include <vector>

#include "absl/status/statusor.h"
#include "db/output/deeper_levels.h"
#include "db/version/version.h"
#include "table/table_range_deletes.h"
#include "util/status_macros.h"

namespace lissom {
namespace {

// A source for RangeDeleteStream: the blocks of tables that do not overlap,
// from the one with the key `begin` on.
class RangeDeleteBlocks {
 public:
  RangeDeleteBlocks(const KeyOrder& order, Version::Tables tables,
                    std::optional<std::string_view> begin)
      : order_(order), tables_(tables), begin_(begin) {}

  absl::StatusOr<const RangeDeletes*> operator()() {
    block_.reset();
    while (table_.get() == nullptr ||
           next_ == table_->range_deletes().blocks()) {
      table_ = {};
      if (tables_.empty()) return nullptr;
      const TableFile& table = *tables_.front();
      tables_ = tables_.subspan(1);
      if (table.meta().range_deletes == 0 ||
          (begin_.has_value() && table.meta().EndsBefore(order_, *begin_))) {
        continue;
      }
      LISSOM_ASSIGN_OR_RETURN(table_, table.Pin(kCompactionReads));
      next_ =
          begin_.has_value() ? table_->range_deletes().BlockFor(*begin_) : 0;
    }
    LISSOM_ASSIGN_OR_RETURN(
        block_, table_->range_deletes().Fetch(next_++, kCompactionReads));
    return &block_->set;
  }

 private:
  const KeyOrder& order_;
  Version::Tables tables_;  // Those after the current one.
  std::optional<std::string_view> begin_;
  TablePin table_;
  size_t next_ = 0;  // The block after the current one.
  Ref<const RangeDeleteBlock> block_;
};

std::vector<RangeDeleteStream::Source> RangeDeleteSources(
    const CompactionPlan& plan, std::optional<std::string_view> begin) {
  std::vector<RangeDeleteStream::Source> sources;
  const auto has_any = [](const auto& table) {
    return table->meta().range_deletes > 0;
  };
  for (const auto& [level, run] : plan.runs()) {
    if (std::ranges::none_of(run, has_any)) continue;
    sources.emplace_back(RangeDeleteBlocks(plan.version->order(), run, begin));
  }
  return sources;
}

}  // namespace

InputRangeDeletes::InputRangeDeletes(const CompactionPlan& plan,
                                     std::span<const SequenceNumber> snapshots,
                                     std::optional<std::string_view> begin,
                                     std::optional<std::string_view> end) {
  std::vector<RangeDeleteStream::Source> sources =
      RangeDeleteSources(plan, begin);
  if (sources.empty()) return;
  const KeyOrder& order = plan.version->order();
  RangeDeleteStream::Options options = {
      .snapshots = snapshots, .begin = begin, .end = end};
  all_ = std::make_unique<RangeDeleteStream>(order, sources, options);
  // A merge within level 0 does not include all older tables, so it must keep
  // the range deletes.
  if (plan.output_level > 0) {
    options.may_lie_deeper =
        [deeper = DeeperLevels(plan.version, plan.output_level)](
            const KeyRange& keys) { return deeper.MayMeet(keys); };
  }
  kept_ = std::make_unique<RangeDeleteStream>(order, std::move(sources),
                                              std::move(options));
}

absl::Status InputRangeDeletes::status() const {
  if (all_ == nullptr) return absl::OkStatus();
  return all_->status().ok() ? kept_->status() : all_->status();
}

}  // namespace lissom

#include "src/distributed/cluster/restore/source_damage.h"

#include <algorithm>
#include <cstddef>
#include <memory>
#include <optional>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "lissom/iterator.h"
#include "lissom/repair.h"
#include "src/distributed/cluster/store/stored_keys.h"
#include "util/status_macros.h"
#include "util/strings.h"

namespace lissom::cluster {
namespace {

// `limit` is an end of a range of RestoreSource::hurt.
std::string DescribeLimit(const std::string& limit, std::string_view no_key) {
  const std::optional<HashSlot> slot = SlotOfRecord(limit);
  if (!slot.has_value()) return std::string(no_key);
  return absl::StrCat("\"", Escape(KeyOfRecord(limit)), "\" in hash slot ",
                      *slot);
}

}  // namespace

absl::Status RepairSource(RestoreSource* source) {
  const Options options = OptionsOfSource(source->space);
  LISSOM_ASSIGN_OR_RETURN(const std::string copy,
                          source->space->Borrow(source->path));
  LISSOM_ASSIGN_OR_RETURN(const RepairReport report, DB::Repair(options, copy));
  source->damaged_db = std::move(source->db);
  LISSOM_ASSIGN_OR_RETURN(source->db, DB::OpenReadOnly(options, copy));
  source->is_repaired = true;
  const std::string begin = SlotPrefix(0);
  const std::string end = SlotPrefix(kHashSlotCount);
  for (const HurtRange& range : report.hurt) {
    RestoreSource::Range records = {
        .first = std::max(range.first.value_or(begin), begin),
        .last = std::min(range.last.value_or(end), end)};
    if (records.first > records.last) continue;
    source->hurt.push_back(std::move(records));
  }
  return absl::OkStatus();
}

bool IsHurt(const RestoreSource& source, std::string_view first,
            std::string_view last) {
  return std::any_of(source.hurt.begin(), source.hurt.end(),
                     [&](const RestoreSource::Range& range) {
                       return range.first <= last && first <= range.last;
                     });
}

SourceView ViewOfSource(const RestoreSource& source, const std::string& begin,
                        const std::string& end) {
  if (!IsHurt(source, begin, end)) return {.db = *source.db};
  const SourceView repaired = {.db = *source.db, .has_damage = true};
  if (source.damaged_db == nullptr) return repaired;
  ReadOptions options;
  options.fill_cache = false;
  options.iterate_upper_bound = end;
  const std::unique_ptr<Iterator> it = source.damaged_db->NewIterator(options);
  it->Seek(begin);
  while (it->Valid()) it->Next();
  return it->status().ok() ? SourceView{.db = *source.damaged_db} : repaired;
}

std::string DescribeDamage(const RestoreSource& source) {
  constexpr size_t kMaxShown = 8;
  if (source.hurt.empty()) return "";
  std::vector<std::string> ranges;
  for (const RestoreSource::Range& range : source.hurt) {
    if (ranges.size() == kMaxShown) {
      ranges.push_back(
          absl::StrCat("in ", source.hurt.size() - kMaxShown, " more ranges"));
      break;
    }
    ranges.push_back(
        absl::StrCat("from ", DescribeLimit(range.first, "the first one"),
                     " to ", DescribeLimit(range.last, "the last one")));
  }
  return absl::StrCat(source.path, " is corrupt, and may lack keys ",
                      absl::StrJoin(ranges, ", and "), ".");
}

}  // namespace lissom::cluster

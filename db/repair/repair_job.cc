#include "db/repair/repair_job.h"

#include <algorithm>

#include "absl/strings/str_cat.h"
#include "db/open/open.h"
#include "db/open/replay_memtables.h"
#include "db/options/family_options.h"
#include "lissom/comparator.h"
#include "util/error.h"
#include "util/guarded.h"
#include "util/hash.h"
#include "util/memory/block_cache.h"
#include "util/status_macros.h"
#include "util/strings.h"

namespace lissom {

absl::StatusOr<KeyOrder> RepairJob::OrderOf(
    const std::string& family, const std::string& comparator) const {
  const auto& listed = FamilyOptionsOf(options_, family).comparator;
  if (listed->Name() == comparator) return KeyOrder(listed);
  if (auto known = FindComparator(options_, comparator)) return KeyOrder(known);
  return MismatchError({.kind = ErrorKind::kComparator,
                        .file = directory_,
                        .family = family,
                        .stored_name = comparator},
                       absl::StrCat("column family ",
                                    family.empty() ? "default" : Escape(family),
                                    " has the comparator ", Escape(comparator),
                                    ", which is missing from the options"));
}

RepairJob::RepairJob(const Options& options, std::string directory)
    : options_(options), directory_(std::move(directory)), ids_(0) {}

absl::Status RepairJob::SetState(ManifestState state) {
  state_ = std::move(state);
  // The ids differ from all earlier ones, even with a fixed seed.
  ids_ =
      Random(Hash64("repair", options_.random_seed + state_.next_file_number));
  LISSOM_ASSIGN_OR_RETURN(KeyOrder order, OrderOf("", state_.comparator));
  // It has no room: no block is needed twice.
  const auto cache = std::make_shared<BlockCache>(0);
  const auto source = std::make_shared<const TableSource>(TableSource{
      .file_system = options_.file_system,
      .directory = directory_,
      .order = std::move(order),
      .cache = cache,
      .open_tables =
          std::make_shared<OpenTables>(TableLimits(options_), cache)});
  LISSOM_ASSIGN_OR_RETURN(
      sources_,
      SourcesOfFamilies(state_, source, [this](const VersionEdit::Family& its) {
        return OrderOf(its.name, its.comparator);
      }));
  return absl::OkStatus();
}

ColumnFamilyOptions RepairJob::OptionsOf(uint32_t family) const {
  const TableSource& source = *sources_.at(family);
  ColumnFamilyOptions options = FamilyOptionsOf(options_, source.family_name);
  options.merge_operator = nullptr;
  options.min_blob_size = 0;
  // The order may be another one than the options have.
  if (!source.order.is_stock()) {
    options.prefix_extractor = PrefixExtractor::None();
  }
  return options;
}

const MergeOperator* RepairJob::OperatorOf(const std::string& family) const {
  return FamilyOptionsOf(options_, GuessesOperatorOf(family) ? "" : family)
      .merge_operator.get();
}

void RepairJob::WriteTo(const std::string& directory) {
  for (const auto& [family, source] : sources_) {
    TableSource target = *source;
    target.directory = directory;
    new_sources_[family] =
        std::make_shared<const TableSource>(std::move(target));
  }
}

OutputDeps RepairJob::OutputsOf(uint32_t family) {
  return {
      .source = *new_sources_.at(family),
      .new_file_number = [this] { return state_.NewFileNumber(); },
      .new_file_id = [this] { return NewFileId(); },
      .now = [this] { return options_.clock->Now(); },
      .on_frame_check_failure =
          [this](uint64_t, std::string_view message) {
            if (options_.info_log == nullptr) return;
            Quietly([&] { options_.info_log->Log(LogLevel::kError, message); });
          }};
}

void RepairJob::Hurt(HurtRange::Kind kind, std::string family,
                     const TableMetadata& table, std::string reason) {
  Hurt({.kind = kind,
        .family = std::move(family),
        .first = table.smallest.user_key,
        .last = table.largest.user_key,
        .reason = std::move(reason)});
}

void RepairJob::NoteLostValue(uint32_t family, const InternalKeyView& key) {
  // The name of the operator may be lost with the manifest.
  const std::string& name = sources_.at(family)->family_name;
  if (OperatorOf(name) == nullptr && MergeOperatorOf(state_, family).empty()) {
    return;
  }
  const UserKeyLess less = {sources_.at(family)->order};
  LostValues& values = lost_values_.try_emplace(family, less).first->second;
  SequenceNumber& newest = values[std::string(key.user_key)];
  newest = std::max(newest, key.sequence());
}

std::string RepairJob::NameOf(uint32_t family) const {
  return family == 0 ? "default" : sources_.at(family)->family_name;
}

}  // namespace lissom

#include "db/repair/table_survey.h"

#include <algorithm>
#include <memory>
#include <utility>

#include "absl/strings/str_cat.h"
#include "db/data_files/table_check.h"
#include "db/filename.h"
#include "db/open/data_files.h"
#include "table/format/table_ends.h"
#include "util/error.h"
#include "util/status_macros.h"

namespace lissom {

absl::Status TableSurvey::Read(const FoundFiles& files) {
  // A blob file with a corrupt header may look foreign, but is not gone.
  for (const auto* some : {&files.own, &files.foreign}) {
    for (const FoundFile& file : *some) names_.emplace(file.type, file.number);
  }
  for (const FoundFile& file : files.own) {
    if (file.type != FileType::kTable || file.is_automatic_blob) continue;
    Found& found = found_[file.number];
    found.meta.number = file.number;
    found.is_left_out = remains_.removed.contains(file.number);
    found.damage = ReadTable(file.number, found);
  }
  for (const VersionEdit::NewTable& entry : remains_.state.tables) {
    const auto found = found_.find(entry.table.number);
    if (found == found_.end()) continue;
    found->second.meta = entry.table;
    found->second.is_listed = true;
    if (entry.table.is_partial())
      NotePartial({entry.table.number, entry.table.steps, entry.table.entries});
  }
  ForgetBlobFiles();
  for (const auto& [number, found] : found_) {
    if (!absl::IsDataLoss(found.damage)) LISSOM_RETURN_IF_ERROR(found.damage);
  }
  LeaveOutCompacted();
  LeaveOutLinksOfTrims();
  return absl::OkStatus();
}

// A file is no corrupt table if a table refers to it as an automatic blob file.
void TableSurvey::ForgetBlobFiles() {
  std::set<uint64_t> blobs;
  const auto add_files_of = [&blobs](const TableMetadata& table) {
    for (const BlobUse& use : table.blob_files) {
      if (use.file.is_automatic()) blobs.insert(use.file.number);
    }
  };
  for (const auto& entry : remains_.state.tables) add_files_of(entry.table);
  for (const auto& [number, table] : found_) add_files_of(table.meta);
  std::erase_if(found_, [&blobs](const auto& entry) {
    const auto& [number, table] = entry;
    return !table.damage.ok() && !table.is_listed && blobs.contains(number);
  });
}

absl::Status TableSurvey::ReadTable(uint64_t number, Found& found) {
  const std::string path = TableFileName(job_.directory(), number);
  LISSOM_ASSIGN_OR_RETURN(const TableIdentity identity,
                          ReadTableIdentity(job_.files(), path));
  const TableProperties& properties = identity.properties;
  if (properties.family > UINT32_MAX ||
      (properties.family == 0) != properties.family_name.empty() ||
      properties.smallest_sequence > properties.largest_sequence) {
    return CorruptionError(path, identity.size, "has invalid properties");
  }
  TableMetadata& meta = found.meta;
  meta.size = identity.size;
  meta.id = identity.id;
  meta.smallest = properties.smallest;
  meta.largest = properties.largest;
  meta.largest_exclusive = meta.largest.trailer == kRangeEnd;
  meta.smallest_sequence = properties.smallest_sequence;
  meta.largest_sequence = properties.largest_sequence;
  meta.entries = properties.entries;
  meta.range_deletes = properties.range_deletes.has_value() ? 1 : 0;
  meta.family = static_cast<uint32_t>(properties.family);
  meta.blob_files = properties.blob_files;
  meta.blob_bytes = BlobBytesOf(meta.blob_files);
  found.family_name = properties.family_name;
  found.comparator = properties.comparator;
  found.is_ingested = properties.external;
  found.is_bottommost = properties.is_bottommost;
  found.second_half = properties.second_half;
  if (properties.replaces.empty()) return absl::OkStatus();
  const StepNotes& notes = properties.step;
  Inputs inputs;
  for (const ReplacedTable& input : properties.replaces) {
    inputs[input.number] = 0;
    inputs_.insert(input.number);
  }
  for (const PartialTable& table : notes.before) {
    NotePartial(table);
    if (inputs.contains(table.number)) inputs[table.number] = table.steps;
  }
  Outputs& outputs = compactions_[inputs];
  outputs.numbers.push_back(number);
  if (!notes.after.empty()) outputs.after = notes.after;
  for (const uint64_t input : notes.unreached) inputs.erase(input);
  for (const auto& [input, steps] : inputs) outputs.reached.insert(input);
  return absl::OkStatus();
}

void TableSurvey::NotePartial(const PartialTable& table) {
  PartialTable& latest = partial_[table.number];
  latest = std::max(latest, table);
}

// Returns how many steps are known to have ended inside the table.
uint64_t TableSurvey::StepsIn(uint64_t table) const {
  const auto found = partial_.find(table);
  return found == partial_.end() ? 0 : found->second.steps;
}

// Requires: all inputs exist.
bool TableSurvey::HasFreedBlobFile(const Inputs& inputs,
                                   const Outputs& outputs) const {
  std::set<uint64_t> gone;
  for (const auto& [input, steps] : inputs) {
    // An earlier step may have freed the file. That does no harm if this step
    // has written its last table.
    if (steps > 0 && outputs.after.empty()) continue;
    for (const BlobUse& use : found_.at(input).meta.blob_files) {
      const DataFile file = DataFileOf(use.file);
      if (!names_.contains({file.type_of_name(), file.number})) {
        gone.insert(file.number);
      }
    }
  }
  for (const uint64_t output : outputs.numbers) {
    for (const BlobUse& use : found_.at(output).meta.blob_files) {
      gone.erase(use.file.number);
    }
  }
  return !gone.empty();
}

void TableSurvey::LeaveOutCompacted() {
  const auto has_changed = [this](const Inputs::value_type& input) {
    const auto& [number, steps] = input;
    return !found_.contains(number) || remains_.removed.contains(number) ||
           StepsIn(number) > steps;
  };
  const auto was_installed = [this](uint64_t output) {
    return found_.at(output).is_listed || inputs_.contains(output) ||
           remains_.removed.contains(output);
  };
  for (auto& [inputs, outputs] : compactions_) {
    outputs.took_effect = std::ranges::any_of(inputs, has_changed) ||
                          std::ranges::any_of(outputs.numbers, was_installed) ||
                          HasFreedBlobFile(inputs, outputs);
    if (!outputs.took_effect) {
      for (const uint64_t number : outputs.numbers)
        found_.at(number).is_left_out = true;
      continue;
    }
    for (const PartialTable& table : outputs.after) NotePartial(table);
    for (const uint64_t number : outputs.reached) {
      const auto found = found_.find(number);
      if (found == found_.end() || StepsIn(number) > inputs.at(number))
        continue;
      if (!found->second.is_left_out) found->second.replaced_by = &outputs;
      found->second.is_left_out = true;
    }
  }
}

// Counts backwards, because the start of the file may be unreadable.
absl::Status TableSurvey::FindCompactedKeys(SavedTable& table) {
  TableMetadata& meta = table.meta;
  if (StepsIn(meta.number) <= meta.steps) return absl::OkStatus();
  const uint64_t left = partial_.at(meta.number).entries;
  const TableSource& source = *job_.SourceOf(table);
  const absl::StatusOr<std::unique_ptr<TableReader>> reader = OpenTableReader(
      source, meta, source.cache, /*cache_key=*/0, kWholeTable.io);
  absl::Status status = reader.status();
  if (status.ok()) {
    const std::unique_ptr<InternalIterator> it =
        (*reader)->NewIterator({.fill_cache = false, .io = kWholeTable.io});
    it->SeekToLast();
    for (uint64_t n = 0; n < left && it->Valid(); ++n) it->Prev();
    if (it->Valid()) {
      table.compacted_through = it->key().user_key;
      meta.entries = left;
    }
    status = it->status();
  }
  if (!absl::IsDataLoss(status)) return status;
  job_.Hurt(HurtRange::Kind::kOlderValues, job_.NameOf(meta.family), meta,
            absl::StrCat(status.message(),
                         "; it is not known which of its entries a compaction "
                         "has replaced"));
  return absl::OkStatus();
}

// A trim (table_trim.h) copies the first entries of an ingested table, and then
// gives its file a second name. That name is no second ingestion.
void TableSurvey::LeaveOutLinksOfTrims() {
  std::vector<Found*> unlisted;
  for (auto& [number, table] : found_) {
    if (table.damage.ok() && !table.is_listed && !table.is_left_out)
      unlisted.push_back(&table);
  }
  for (const auto& [number, table] : found_) {
    const TableMetadata& input = table.meta;
    if (input.global_sequence == 0 || table.is_left_out) continue;
    const auto copy = std::ranges::find_if(unlisted, [&](const Found* other) {
      return !other->is_ingested && other->meta.number > input.number &&
             other->meta.smallest_sequence >= input.smallest_sequence &&
             other->meta.largest_sequence <= input.largest_sequence;
    });
    const auto link = std::find_if(
        copy, unlisted.end(),
        [&](const Found* other) { return other->meta.id == input.id; });
    if (link != unlisted.end()) (*link)->is_left_out = true;
  }
}

// A flush may write its range deletes to one table, and then its entries to
// another (db/output/flush_job.h). The first counts only with the second.
// Compactions may have replaced that one, but they never lower a sequence.
void TableSurvey::LeaveOutHalfFlushes(const LogSalvage& logs) {
  std::map<uint32_t, SequenceNumber> newest;  // By family.
  for (const auto& [number, table] : found_) {
    if (!table.damage.ok() || table.is_ingested || table.second_half != 0)
      continue;
    SequenceNumber flushed = table.meta.largest_sequence;
    // A compaction of ingested files does not wait for older changes.
    if (logs.IsIngestion(flushed)) flushed = logs.begin().value_or(0);
    SequenceNumber& sequence = newest[table.meta.family];
    sequence = std::max(sequence, flushed);
  }
  for (auto& [number, table] : found_) {
    const TableMetadata& meta = table.meta;
    const bool was_installed = table.is_listed || inputs_.contains(number);
    // A compaction may have dropped the entry that `second_half` names.
    const SequenceNumber of_flush =
        std::min(table.second_half, meta.smallest_sequence);
    if (of_flush <= newest[meta.family] || was_installed || table.is_left_out ||
        !job_.sources().contains(meta.family)) {
      continue;
    }
    table.is_left_out = true;
    // An ingestion does not matter here: no flush has its changes.
    const bool logs_have_it =
        logs.loss().ok() &&
        logs.begin().value_or(kMaxSequence) < meta.smallest_sequence &&
        logs.last_skipped() < meta.smallest_sequence &&
        logs.last_sequence() >= meta.largest_sequence;
    if (logs_have_it) continue;
    job_.Hurt(HurtRange::Kind::kLost, job_.NameOf(meta.family), meta,
              TableFileName(job_.directory(), number) +
                  ": is only half of the output of a flush; its range deletes "
                  "were left out");
  }
}

bool TableSurvey::HasUnlisted() const {
  return std::ranges::any_of(found_, [](const auto& entry) {
    const Found& table = entry.second;
    return table.damage.ok() && !table.is_listed && !table.is_left_out;
  });
}

ManifestState TableSurvey::State() const {
  ManifestState state = remains_.state;
  state.tables.clear();
  // A name that was used twice belongs to the later family: the earlier one was
  // dropped.
  std::map<std::string, VersionEdit::Family> by_name;
  for (const VersionEdit::Family& family : state.families) {
    by_name[family.name] = family;
  }
  for (const auto& [number, table] : found_) {
    if (!table.damage.ok() || table.is_ingested || table.is_listed) continue;
    const uint32_t id = table.meta.family;
    if (id == 0 && state.comparator.empty())
      state.comparator = table.comparator;
    // The manifest knows whether the families up to its last one exist.
    if (id <= remains_.state.last_family) continue;
    state.last_family = std::max(state.last_family, id);
    VersionEdit::Family& family = by_name[table.family_name];
    if (family.id >= id) continue;
    family = {
        .id = id, .name = table.family_name, .comparator = table.comparator};
  }
  std::map<uint32_t, VersionEdit::Family> by_id;
  for (const auto& [name, family] : by_name) by_id[family.id] = family;
  state.families.clear();
  for (const auto& [id, family] : by_id) state.families.push_back(family);
  return state;
}

// Can the table be read as one of the family that it names? An ingested file
// does not say its family, so it is only taken if no other family is known.
bool TableSurvey::Fits(const Found& table) const {
  const TableSource& source = *job_.sources().at(table.meta.family);
  return table.comparator == source.order.comparator().Name() &&
         (!table.is_ingested || job_.state().last_family == 0);
}

absl::StatusOr<std::vector<SavedTable>> TableSurvey::Choose(
    const LogSalvage& logs) {
  using Kind = HurtRange::Kind;
  LeaveOutHalfFlushes(logs);
  std::vector<SavedTable> chosen;
  SequenceNumber ingested = 0;
  for (const auto& [number, table] : found_) {
    // Leaves out the tables of dropped families, too.
    if (!job_.sources().contains(table.meta.family)) continue;
    if (table.replaced_by != nullptr) CheckReplaced(table);
    if (table.is_left_out) continue;
    const std::string path = TableFileName(job_.directory(), number);
    SavedTable saved = {.meta = table.meta,
                        .original = number,
                        .is_bottommost = table.is_bottommost};
    if (table.is_listed) {
      chosen.push_back(std::move(saved));
    } else if (!table.damage.ok()) {
      job_.Hurt({.reason = absl::StrCat(table.damage.message(),
                                        "; this may also be a table that was "
                                        "never finished")});
    } else if (!Fits(table)) {
      job_.Hurt(
          Kind::kLost, "", table.meta,
          path + (table.is_ingested
                      ? ": was ingested into an unknown column family"
                      : ": has a different comparator than its column family"));
    } else {
      if (table.is_ingested) {
        saved.from = SavedTable::From::kIngested;
        // Among themselves they are in the order of their numbers.
        ingested += SequencesOf(saved.meta);
        AssignSequence(ingested, &saved.meta);
        job_.Hurt(Kind::kLost, "", table.meta,
                  path +
                      ": was ingested, perhaps into a column family that no "
                      "file names; it is now below all other tables of the "
                      "default column family");
      }
      chosen.push_back(std::move(saved));
    }
  }
  for (SavedTable& table : chosen)
    LISSOM_RETURN_IF_ERROR(FindCompactedKeys(table));
  ReportMissing();
  return chosen;
}

// An input may also be gone because it was lost. Then its compaction only seems
// to have taken effect, and has not written all outputs.
void TableSurvey::CheckReplaced(const Found& input) {
  if (!input.is_listed && (!input.damage.ok() || input.is_ingested)) return;
  const KeyOrder& order = job_.sources().at(input.meta.family)->order;
  bool has_first = StepsIn(input.meta.number) > 0;  // Earlier steps have it.
  bool has_last = false;
  for (const uint64_t number : input.replaced_by->numbers) {
    const Found& output = found_.at(number);
    if (output.is_listed || inputs_.contains(number)) return;
    if (output.meta.family != input.meta.family) continue;
    has_first |= order.CompareUser(output.meta.smallest.user_key,
                                   input.meta.smallest.user_key) <= 0;
    has_last |= order.CompareUser(output.meta.largest.user_key,
                                  input.meta.largest.user_key) >= 0;
  }
  if (has_first && has_last) return;
  job_.Hurt(HurtRange::Kind::kLost, job_.NameOf(input.meta.family), input.meta,
            TableFileName(job_.directory(), input.meta.number) +
                ": was replaced by tables that do not span all its keys; the "
                "others may just have been deleted");
}

// After a damaged edit it is usual that tables are gone which the edits before
// it have added. An output that names a missing table as its input is no proof
// that it has all its keys: the compaction may be unfinished.
void TableSurvey::ReportMissing() {
  if (!remains_.is_whole) return;
  for (const VersionEdit::NewTable& entry : remains_.state.tables) {
    const TableMetadata& table = entry.table;
    if (found_.contains(table.number) ||
        !job_.sources().contains(table.family)) {
      continue;
    }
    job_.Hurt(HurtRange::Kind::kLost, job_.NameOf(table.family), table,
              TableFileName(job_.directory(), table.number) +
                  ": the manifest lists this table, but it is missing");
  }
}

}  // namespace lissom

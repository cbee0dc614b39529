#include "src/tools/import/import.h"

#include <algorithm>
#include <ctime>
#include <filesystem>
#include <string_view>
#include <system_error>
#include <utility>

#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_replace.h"
#include "absl/strings/str_split.h"
#include "lissom/db.h"
#include "src/rocksdb/timestamps/layout.h"
#include "src/tools/import/family_copy.h"
#include "src/tools/import/source_db.h"
#include "src/tools/import/source_files.h"
#include "src/tools/import/source_versions.h"
#include "src/tools/import/store_library.h"
#include "src/tools/import/target_directory.h"
#include "src/tools/text.h"
#include "util/os/system/libraries.h"
#include "util/status_macros.h"

namespace lissom::tools {
namespace {

constexpr char kDefaultFamilyName[] = "default";

std::string AboutFamily(const std::string& name, absl::string_view text) {
  return absl::StrCat("column family ", ToReadable(name), ": ", text);
}

absl::Status InFamily(const std::string& name, const absl::Status& status) {
  if (status.ok()) return status;
  return {status.code(), AboutFamily(name, status.message())};
}

template <typename Value>
Value ValueOr(const std::map<std::string, Value>& map, const std::string& key,
              const Value& otherwise) {
  const auto found = map.find(key);
  return found == map.end() ? otherwise : found->second;
}

bool IsWithin(const std::string& path, const std::string& directory) {
  namespace fs = std::filesystem;
  std::error_code ignored;  // A path that does not exist is no directory.
  for (fs::path above =
           fs::weakly_canonical(fs::absolute(path, ignored), ignored);
       above.has_relative_path(); above = above.parent_path()) {
    if (fs::equivalent(above, directory, ignored)) return true;
  }
  return false;
}

// Of a text such as "7.8.3". Zeros: it is none.
std::pair<int, int> MajorAndMinor(absl::string_view version) {
  const std::pair<absl::string_view, absl::string_view> parts =
      absl::StrSplit(version, '.');
  std::pair<int, int> numbers;
  if (absl::SimpleAtoi(parts.first, &numbers.first) &&
      absl::SimpleAtoi(parts.second, &numbers.second)) {
    return numbers;
  }
  return {0, 0};
}

// One import, from the moment at which the source's files are known.
class Importer {
 public:
  Importer(const ImportRequest& request, const SourceFiles& files,
           const StoreLibrary& library, const TargetDirectory& target)
      : request_(request),
        files_(files),
        library_(library),
        target_(target),
        values_(request.ttl, std::time(nullptr),
                !files.is_leveldb() && !files.options().present) {}

  absl::StatusOr<std::vector<ImportedFamily>> Run() {
    LISSOM_RETURN_IF_ERROR(files_.Mirror(target_.scratch()));
    LISSOM_RETURN_IF_ERROR(FindFamilies());
    LISSOM_RETURN_IF_ERROR(CopyAll());
    LISSOM_RETURN_IF_ERROR(ReadBack());
    if (const std::string note = values_.Note(); !note.empty()) {
      request_.note(note);
    }
    if (MayHaveUnseenColumns()) {
      request_.note(absl::StrCat(
          "lissom cannot see wide columns with ", library_.file,
          "; if your program calls PutEntity, only the default column of those "
          "keys was copied"));
    }
    return imported_;
  }

 private:
  bool MayHaveUnseenColumns() const {
    if (files_.is_leveldb() || library_.wide_columns.has_value()) return false;
    constexpr std::pair<int, int> kFirstWithColumns = {7, 5};
    const std::pair<int, int> writer = MajorAndMinor(files_.options().version);
    return writer.first == 0 || writer >= kFirstWithColumns;
  }

  absl::Status FindFamilies() {
    const auto names = SourceDb::ListFamilies(library_, target_.scratch());
    if (!names.ok()) return Explained(names.status());
    if (names->empty()) {
      return absl::DataLossError(request_.source + ": has no column family");
    }
    for (const auto& [name, merge_operator] : request_.operators) {
      if (std::ranges::count(*names, name) > 0) continue;
      return absl::FailedPreconditionError(
          absl::StrCat("--operator: ", request_.source,
                       " has no column family ", ToReadable(name)));
    }
    for (const std::string& name : *names) {
      LISSOM_RETURN_IF_ERROR(InFamily(name, AddFamily(name)));
    }
    return absl::OkStatus();
  }

  absl::Status AddFamily(const std::string& name) {
    const auto order = ValueOr<std::string>(files_.manifest().comparators, name,
                                            kSourceBytewise);
    std::string_view of_keys = order;
    const bool has_timestamps = of_keys.ends_with(kTimestampSuffix);
    if (has_timestamps) of_keys.remove_suffix(kTimestampSuffix.size());
    const bool reversed = of_keys == kSourceReversed;
    if (!reversed && of_keys != kSourceBytewise && !order.empty()) {
      return absl::FailedPreconditionError(
          absl::StrCat("lissom does not know the order of the comparator '",
                       ToReadable(order), "'"));
    }
    if (has_timestamps) LISSOM_RETURN_IF_ERROR(CheckMayHaveTimestamps());
    families_.push_back(
        {.name = name,
         .reversed = reversed,
         .has_timestamps = has_timestamps,
         .merge_rule = MergeRule(
             ValueOr(request_.operators, name, request_.other_operator),
             ValueOr(files_.options().merge_operators, name, {}),
             request_.ttl != TtlChoice::kUnset)});
    return absl::OkStatus();
  }

  absl::Status CheckMayHaveTimestamps() const {
    if (!library_.has_timestamps()) {
      return absl::FailedPreconditionError(
          absl::StrCat("it has timestamps, which ", library_.file,
                       " cannot read; name a newer library with --library"));
    }
    if (request_.ttl == TtlChoice::kUnset) return absl::OkStatus();
    return absl::FailedPreconditionError(
        "it has timestamps, which lissom does not support together with a TTL");
  }

  ColumnFamilyOptions OptionsOf(const SourceFamily& family) const {
    ColumnFamilyOptions options =
        static_cast<const ColumnFamilyOptions&>(request_.options);
    if (family.has_timestamps) {
      options.comparator = TargetVersionOrder(family.reversed);
      options.prefix_extractor = PrefixExtractor::None();
      options.expire_after = absl::ZeroDuration();
      options.merge_operator = nullptr;
      return options;
    }
    options.comparator =
        family.reversed ? ReverseBytewiseComparator() : BytewiseComparator();
    const auto copied =
        std::ranges::find(imported_, family.name, &ImportedFamily::name);
    if (copied == imported_.end() || !copied->merge_operator.empty()) {
      options.merge_operator = family.merge_rule.StockOperator();
    }
    return options;
  }

  Options TargetOptions() const {
    Options options = request_.options;
    for (const SourceFamily& family : families_) {
      ColumnFamilyOptions& its = family.name == kDefaultFamilyName
                                     ? options
                                     : options.column_families[family.name];
      its = OptionsOf(family);
    }
    return options;
  }

  absl::Status CopyAll() {
    const auto source = SourceDb::Open(library_, target_.scratch(), families_,
                                       files_.options().two_phase_commit);
    if (!source.ok()) return Explained(source.status());
    Options options = TargetOptions();
    options.create_if_missing = true;
    LISSOM_ASSIGN_OR_RETURN(const std::unique_ptr<DB> db,
                            DB::Open(options, target_.database()));
    for (size_t i = 0; i < families_.size(); ++i) {
      LISSOM_RETURN_IF_ERROR(
          InFamily(families_[i].name, CopyFamily(**source, i, *db)));
    }
    LISSOM_RETURN_IF_ERROR(db->Flush());
    LISSOM_RETURN_IF_ERROR(db->Close());
    return ForgetUnusedOperators();
  }

  // Only the copying shows whether a family keeps its operator. One that stayed
  // in the saved options would rule out expiry.
  absl::Status ForgetUnusedOperators() const {
    if (std::ranges::none_of(families_, [this](const SourceFamily& family) {
          return !family.has_timestamps &&
                 family.merge_rule.StockOperator() != nullptr &&
                 OptionsOf(family).merge_operator == nullptr;
        })) {
      return absl::OkStatus();
    }
    LISSOM_ASSIGN_OR_RETURN(const std::unique_ptr<DB> db,
                            DB::Open(TargetOptions(), target_.database()));
    return db->Close();
  }

  absl::Status CopyFamily(SourceDb& source, size_t index, DB& db) {
    const SourceFamily& from = families_[index];
    LISSOM_ASSIGN_OR_RETURN(
        const ColumnFamily family,
        from.name == kDefaultFamilyName
            ? db.GetColumnFamily(from.name)
            : db.CreateColumnFamily(OptionsOf(from), from.name));
    FamilyCopy copy(db, target_.database(), family);
    const auto cutoff =
        ValueOr<std::string>(files_.manifest().cutoffs, from.name, "");
    if (from.has_timestamps && !cutoff.empty()) {
      LISSOM_RETURN_IF_ERROR(copy.Add(rocksdb_c::kCutoffKey, cutoff));
    }
    const uint64_t other_entries = copy.digest().count;
    absl::Status copied;
    const auto visit = [&](std::string_view key, std::string_view value) {
      const absl::StatusOr<std::string_view> converted =
          from.has_timestamps ? value : values_.Convert(key, value);
      copied = converted.ok() ? copy.Add(key, *converted) : converted.status();
      if (copied.ok()) copied = request_.step();
      return copied;
    };
    const absl::Status scanned = from.has_timestamps
                                     ? source.ScanVersions(index, visit)
                                     : source.Scan(index, visit);
    LISSOM_RETURN_IF_ERROR(copied);
    if (!scanned.ok()) return Explained(scanned);
    // Values that keep their timestamps would not fit the operator.
    const bool has_operator = !from.has_timestamps &&
                              from.merge_rule.HasCounterpart() &&
                              request_.ttl != TtlChoice::kKeep;
    LISSOM_RETURN_IF_ERROR(copy.Finish(has_operator));
    if (const std::string note = from.merge_rule.Note(); !note.empty()) {
      request_.note(AboutFamily(from.name, note));
    }
    digests_.push_back(copy.digest());
    imported_.push_back(
        {.name = from.name,
         .source_keys = copy.digest().count - other_entries,
         .merged_keys = from.merge_rule.merged_keys(),
         .reversed = from.reversed,
         .has_timestamps = from.has_timestamps,
         .merge_operator = std::string(
             has_operator ? from.merge_rule.StockOperator()->Name() : "")});
    return absl::OkStatus();
  }

  absl::Status ReadBack() {
    LISSOM_ASSIGN_OR_RETURN(
        const std::unique_ptr<DB> db,
        DB::OpenReadOnly(TargetOptions(), target_.database()));
    for (size_t i = 0; i < imported_.size(); ++i) {
      const std::string& name = imported_[i].name;
      LISSOM_ASSIGN_OR_RETURN(const ColumnFamily family,
                              db->GetColumnFamily(name));
      LISSOM_ASSIGN_OR_RETURN(const EntryDigest digest,
                              DigestOf(*db, family, request_.step));
      const uint64_t other_entries =
          digests_[i].count - imported_[i].source_keys;
      imported_[i].target_keys = digest.count - other_entries;
      if (digest == digests_[i]) continue;
      return absl::DataLossError(AboutFamily(
          name, absl::StrCat("the ", digest.count,
                             " entries of the copy differ from the ",
                             digests_[i].count, " that the source gave")));
    }
    return absl::OkStatus();
  }

  // An error of the library for the user. The library calls a format that it
  // does not know damage, too.
  absl::Status Explained(const absl::Status& status) const {
    if (absl::IsFailedPrecondition(status)) return status;  // Our own.
    const std::string text = absl::StrReplaceAll(
        status.message(), {{target_.scratch(), request_.source}});
    const RecordedOptions& recorded = files_.options();
    if (!recorded.other_table_format.empty()) {
      return absl::FailedPreconditionError(
          absl::StrCat(text, "; tables of the format ",
                       recorded.other_table_format, " cannot be imported"));
    }
    const std::pair<int, int> version =
        MajorAndMinor(sys::LibraryVersion(library_.file));
    if (version.first != 0 && version < MajorAndMinor(recorded.version)) {
      return absl::FailedPreconditionError(absl::StrCat(
          text, "; RocksDB ", recorded.version, " wrote this database, and ",
          library_.file, " is older: name a newer one with --library"));
    }
    return {status.code(), absl::StrCat(request_.source, ": ", text,
                                        " (read with ", library_.file, ")")};
  }

  const ImportRequest& request_;
  const SourceFiles& files_;
  const StoreLibrary& library_;
  const TargetDirectory& target_;
  TtlValues values_;
  std::vector<SourceFamily> families_;
  // Of the families that were copied, in the same order.
  std::vector<EntryDigest> digests_;
  std::vector<ImportedFamily> imported_;
};

absl::Status CheckTtlChoice(const ImportRequest& request,
                            const RecordedOptions& recorded) {
  if (request.ttl == TtlChoice::kStrip && !recorded.ttl) {
    request.note(
        "no OPTIONS file says that the database has a TTL; --strip-ttl removes "
        "the last four bytes of each value anyway");
  }
  if (request.ttl != TtlChoice::kUnset || !recorded.ttl)
    return absl::OkStatus();
  return absl::FailedPreconditionError(
      request.source +
      ": has a TTL, so each value ends with a timestamp of four bytes; give "
      "--strip-ttl or --keep-ttl");
}

}  // namespace

absl::StatusOr<std::vector<ImportedFamily>> Import(
    const ImportRequest& request) {
  LISSOM_ASSIGN_OR_RETURN(
      const SourceFiles files,
      SourceFiles::Read(request.source, request.wal_directory, request.note));
  LISSOM_RETURN_IF_ERROR(CheckTtlChoice(request, files.options()));
  if (IsWithin(request.target, request.source)) {
    return absl::FailedPreconditionError(
        request.target + ": the new directory must be outside of the source");
  }
  LISSOM_ASSIGN_OR_RETURN(
      const StoreLibrary library,
      StoreLibrary::Load(request.library, files.is_leveldb()));
  TargetDirectory target(request.target);
  LISSOM_RETURN_IF_ERROR(target.Create(request.options.file_mode));
  auto imported = Importer(request, files, library, target).Run();
  // What looks like damage may be the work of a writer.
  LISSOM_RETURN_IF_ERROR(files.CheckUnchanged());
  if (imported.ok()) LISSOM_RETURN_IF_ERROR(target.Commit());
  return imported;
}

}  // namespace lissom::tools

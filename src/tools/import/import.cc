#include "src/tools/import/import.h"

#include <algorithm>
#include <filesystem>
#include <string_view>
#include <system_error>
#include <utility>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_replace.h"
#include "lissom/clock.h"
#include "lissom/db.h"
#include "src/rocksdb/timestamps/layout.h"
#include "src/tools/import/family_copy.h"
#include "src/tools/import/source_db.h"
#include "src/tools/import/source_files.h"
#include "src/tools/import/source_versions.h"
#include "src/tools/import/store_library.h"
#include "src/tools/import/target_directory.h"
#include "src/tools/text.h"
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

std::string VersionText(const RocksDbVersion& version) {
  return absl::StrCat(version.first, ".", version.second);
}

// Its wall-clock time stands still, so that no value expires between being
// copied and being read back.
class StoppedClock final : public Clock {
 public:
  absl::Time Now() override { return now_; }
  absl::Duration Monotonic() override { return system_->Monotonic(); }

 private:
  const std::shared_ptr<Clock> system_ = Clock::System();
  const absl::Time now_ = system_->Now();
};

// One import, from the moment at which the source's files are known.
class Importer {
 public:
  Importer(const ImportRequest& request, const SourceFiles& files,
           const StoreLibrary& library, const TargetDirectory& target)
      : request_(request),
        files_(files),
        library_(library),
        target_(target),
        ttl_signs_(absl::ToUnixSeconds(clock_->Now()),
                   !files.options().present) {}

  absl::StatusOr<std::vector<ImportedFamily>> Run() {
    LISSOM_RETURN_IF_ERROR(files_.Mirror(target_.scratch()));
    LISSOM_RETURN_IF_ERROR(CheckLibrary());
    LISSOM_RETURN_IF_ERROR(FindFamilies());
    LISSOM_RETURN_IF_ERROR(CopyAll());
    LISSOM_RETURN_IF_ERROR(CheckHasNoTtl());
    LISSOM_RETURN_IF_ERROR(ReadBack());
    return imported_;
  }

 private:
  // A library may take a newer record for the end of a log, or skip a newer
  // field, and then shows a part of the data without an error.
  absl::Status CheckLibrary() const {
    if (files_.is_leveldb()) return absl::OkStatus();
    // The C interface does not tell its version, but an OPTIONS file does.
    const std::string empty = target_.scratch() + "/empty";
    LISSOM_RETURN_IF_ERROR(SourceDb::CreateEmpty(library_, empty));
    LISSOM_ASSIGN_OR_RETURN(const RecordedOptions own,
                            ReadRecordedOptions(empty));
    if (own.version < files_.needed_version()) {
      return absl::FailedPreconditionError(absl::StrCat(
          request_.source, ": needs RocksDB ",
          VersionText(files_.needed_version()), " or later, but ",
          library_.file, " is ", VersionText(own.version),
          " and could miss data; name a newer library with --library"));
    }
    constexpr RocksDbVersion kFirstWithColumns = {7, 5};
    const RocksDbVersion writer =
        files_.options().present ? files_.needed_version() : own.version;
    if (writer < kFirstWithColumns || library_.wide_columns.has_value() ||
        request_.drop_columns) {
      return absl::OkStatus();
    }
    return absl::FailedPreconditionError(absl::StrCat(
        "lissom cannot see wide columns with ", library_.file,
        "; if your program never calls PutEntity, give --drop-columns"));
  }

  // The OPTIONS files may be missing, or be those of a tool such as ldb.
  absl::Status CheckHasNoTtl() const {
    if (request_.ttl != TtlChoice::kUnset || files_.is_leveldb() ||
        !ttl_signs_.all_may_have_one()) {
      return absl::OkStatus();
    }
    return absl::FailedPreconditionError(
        request_.source +
        ": all values end with four bytes that could be the timestamp of a "
        "TTL, "
        "although no OPTIONS file names one; give --strip-ttl, --keep-ttl or "
        "--no-ttl");
  }

  bool has_ttl() const {
    return request_.ttl == TtlChoice::kStrip ||
           request_.ttl == TtlChoice::kKeep;
  }

  // Returns nullopt if the request has none for this family.
  std::optional<absl::Duration> TtlOf(const std::string& family) const {
    if (request_.ttl != TtlChoice::kStrip) return absl::InfiniteDuration();
    const auto found = request_.ttls.find(family);
    return found == request_.ttls.end() ? request_.other_ttl : found->second;
  }

  template <typename Value>
  absl::Status CheckAreFamilies(const char* flag,
                                const std::map<std::string, Value>& given,
                                const std::vector<std::string>& names) const {
    for (const auto& [name, value] : given) {
      if (std::ranges::count(names, name) > 0) continue;
      return absl::FailedPreconditionError(
          absl::StrCat(flag, ": ", request_.source, " has no column family ",
                       ToReadable(name)));
    }
    return absl::OkStatus();
  }

  absl::Status FindFamilies() {
    const auto names = SourceDb::ListFamilies(library_, target_.scratch());
    if (!names.ok()) return Explained(names.status());
    if (names->empty()) {
      return absl::DataLossError(request_.source + ": has no column family");
    }
    LISSOM_RETURN_IF_ERROR(
        CheckAreFamilies("--operator", request_.operators, *names));
    LISSOM_RETURN_IF_ERROR(CheckAreFamilies("--ttl", request_.ttls, *names));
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
    if (!TtlOf(name).has_value()) {
      return absl::FailedPreconditionError(
          "RocksDB does not record the TTL; give your program's with --ttl, as "
          "in '--ttl 24h', or '--ttl never' to make the values permanent");
    }
    families_.push_back(
        {.name = name,
         .reversed = reversed,
         .has_timestamps = has_timestamps,
         .merge_rule = MergeRule(
             ValueOr(request_.operators, name, request_.other_operator),
             ValueOr(files_.options().merge_operators, name, {}), has_ttl())});
    return absl::OkStatus();
  }

  absl::Status CheckMayHaveTimestamps() const {
    if (!library_.has_timestamps()) {
      return absl::FailedPreconditionError(
          absl::StrCat("it has timestamps, which ", library_.file,
                       " cannot read; name a newer library with --library"));
    }
    if (!has_ttl()) return absl::OkStatus();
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
    // Only the saved options name the operator, since no operand is stored. So
    // the database also opens with the program's own operator. An operator
    // would rule out expiry, and would not fit values that keep their
    // timestamps.
    if (request_.ttl != TtlChoice::kKeep &&
        TtlOf(family.name) == absl::InfiniteDuration()) {
      options.merge_operator = family.merge_rule.StockOperator();
    }
    return options;
  }

  Options TargetOptions() const {
    Options options = request_.options;
    options.clock = clock_;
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
    return db->Close();
  }

  // Copies an entry of a family without user-defined timestamps, or counts it
  // in *expired.
  absl::Status CopyEntry(std::string_view key, std::string_view value,
                         absl::Duration ttl, FamilyCopy& copy,
                         uint64_t* expired) {
    ttl_signs_.Add(value);
    if (request_.ttl != TtlChoice::kStrip) return copy.Add(key, value);
    const std::optional<uint32_t> written = TtlTimestampOf(value);
    if (!written.has_value()) {
      return absl::FailedPreconditionError(
          absl::StrCat("the value of key '", ToReadable(key, 200),
                       "' does not end with a timestamp, so --strip-ttl is not "
                       "for this database"));
    }
    value.remove_suffix(kTtlTimestampBytes);
    // RocksDB counts whole seconds, and keeps a value during the last one.
    const absl::Time expires =
        absl::FromUnixSeconds(int64_t{*written} + 1) + ttl;
    if (expires > clock_->Now()) return copy.Add(key, value, expires);
    ++*expired;
    return absl::OkStatus();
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
    const absl::Duration ttl =
        TtlOf(from.name).value_or(absl::InfiniteDuration());
    uint64_t expired = 0;
    absl::Status copied;
    const auto visit = [&](std::string_view key, std::string_view value) {
      copied = from.has_timestamps ? copy.Add(key, value)
                                   : CopyEntry(key, value, ttl, copy, &expired);
      if (copied.ok()) copied = request_.step();
      return copied;
    };
    const absl::Status scanned = from.has_timestamps
                                     ? source.ScanVersions(index, visit)
                                     : source.Scan(index, visit);
    LISSOM_RETURN_IF_ERROR(copied);
    if (!scanned.ok()) return Explained(scanned);
    LISSOM_RETURN_IF_ERROR(copy.Finish());
    if (const std::string note = from.merge_rule.Note(); !note.empty()) {
      request_.note(AboutFamily(from.name, note));
    }
    digests_.push_back(copy.digest());
    const auto merge_operator = OptionsOf(from).merge_operator;
    imported_.push_back(
        {.name = from.name,
         .source_keys = copy.digest().count - other_entries + expired,
         .expired_keys = expired,
         .merged_keys = from.merge_rule.merged_keys(),
         .reversed = from.reversed,
         .has_timestamps = from.has_timestamps,
         .merge_operator = std::string(
             merge_operator != nullptr ? merge_operator->Name() : "")});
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
      const uint64_t other_entries = digests_[i].count +
                                     imported_[i].expired_keys -
                                     imported_[i].source_keys;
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
    return {status.code(), absl::StrCat(request_.source, ": ", text,
                                        " (read with ", library_.file, ")")};
  }

  const ImportRequest& request_;
  const SourceFiles& files_;
  const StoreLibrary& library_;
  const TargetDirectory& target_;
  const std::shared_ptr<Clock> clock_ = std::make_shared<StoppedClock>();
  TtlSigns ttl_signs_;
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
      "--strip-ttl with --ttl, or --keep-ttl");
}

// A prepared transaction may be committed elsewhere already, so only its
// program can tell whether to roll it back.
absl::Status CheckNonePrepared(const ImportRequest& request,
                               const SourceFiles& files) {
  const SourceWals& wals = files.wals();
  const bool may_hide_one =
      wals.has_unread_batches && files.options().two_phase_commit;
  if (request.drop_prepared || (wals.prepared.empty() && !may_hide_one)) {
    return absl::OkStatus();
  }
  return absl::FailedPreconditionError(absl::StrCat(
      request.source,
      may_hide_one
          ? ": may have prepared transactions in a compressed or unknown WAL "
            "record"
          : absl::StrCat(": has prepared transactions, such as '",
                         ToReadable(*wals.prepared.begin(), 200), "'"),
      "; let the database's own program finish them, or give --drop-prepared "
      "to roll them back"));
}

}  // namespace

absl::StatusOr<std::vector<ImportedFamily>> Import(
    const ImportRequest& request) {
  LISSOM_ASSIGN_OR_RETURN(
      const SourceFiles files,
      SourceFiles::Read(request.source, request.wal_directory, request.note));
  LISSOM_RETURN_IF_ERROR(CheckTtlChoice(request, files.options()));
  LISSOM_RETURN_IF_ERROR(CheckNonePrepared(request, files));
  if (IsWithin(request.target, request.source)) {
    return absl::FailedPreconditionError(
        request.target + ": the new directory must be outside of the source");
  }
  LISSOM_ASSIGN_OR_RETURN(
      StoreLibrary library,
      StoreLibrary::Load(request.library, files.is_leveldb()));
  if (request.drop_columns) library.wide_columns.reset();
  TargetDirectory target(request.target);
  LISSOM_RETURN_IF_ERROR(target.Create(request.options.file_mode));
  auto imported = Importer(request, files, library, target).Run();
  // What looks like damage may be the work of a writer.
  LISSOM_RETURN_IF_ERROR(files.CheckUnchanged());
  if (imported.ok()) LISSOM_RETURN_IF_ERROR(target.Commit());
  return imported;
}

}  // namespace lissom::tools

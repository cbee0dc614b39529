#include "src/tools/import/source_db.h"

#include <utility>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "src/tools/import/source_versions.h"
#include "src/tools/text.h"
#include "util/guarded.h"
#include "util/status_macros.h"

namespace lissom::tools {
namespace {

// Each open table has its index in memory.
constexpr int kMaxOpenSourceFiles = 64;

// The mode of recovery drops only an incomplete last record.
constexpr char kRocksDbOptions[] =
    "wal_recovery_mode=kTolerateCorruptedTailRecords;"
    "level_compaction_dynamic_level_bytes=false;max_file_opening_threads=1;"
    "skip_stats_update_on_db_open=true";

// Releases `error`, which a function of the library has stored.
absl::Status TakeLibraryError(const StoreLibrary& library, char* error) {
  if (error == nullptr) return absl::OkStatus();
  const std::string text = error;
  library.free(error);
  // The libraries say this only of a block whose checksum is right.
  if (text.ends_with("bad block type") ||
      absl::StrContains(text, "compressed block") ||
      absl::StrContains(text, "not supported or corrupted")) {
    return absl::FailedPreconditionError(absl::StrCat(
        "its tables have an unsupported format, such as that of Minecraft "
        "Bedrock, whose compression ",
        library.file,
        " does not know; name the library of the database's own program with "
        "--library"));
  }
  // The last is LevelDB's answer if a table points beyond its own end.
  const bool damage =
      text.starts_with("Corruption") ||
      absl::StrContains(text, "No such file") ||
      (library.is_leveldb && text.ends_with(": Invalid argument"));
  return damage ? absl::DataLossError(text) : absl::InternalError(text);
}

absl::Status CheckNoWideColumns(const StoreLibrary& library,
                                const void* iterator, std::string_view key) {
  if (!library.wide_columns.has_value()) return absl::OkStatus();
  const std::string_view column = library.wide_columns->NamedColumn(iterator);
  if (column.empty()) return absl::OkStatus();
  constexpr size_t kMaxBytes = 200;
  return absl::FailedPreconditionError(absl::StrCat(
      "key '", ToReadable(key, kMaxBytes), "' has wide columns, such as '",
      ToReadable(column, kMaxBytes),
      "', but lissom stores one value per key; let the database's own program "
      "rewrite such keys with Put, or give --drop-columns to keep only the "
      "default column"));
}

void KeepState(void*) {}

int CompareReversed(void*, const char* a, size_t a_size, const char* b,
                    size_t b_size) {
  return std::string_view(b, b_size).compare({a, a_size});
}

}  // namespace

// The state of a merge operator of RocksDB's C interface.
struct SourceDb::Merger {
  // The result is an object of the library, which its options will own.
  void* NewOperator(const StoreLibrary& library) {
    return library.mergeoperator_create(
        this, KeepState, FullMerge, PartialMerge,
        [](void*, const char*, size_t) {},
        [](void*) { return "lissom.Import"; });
  }

  static char* FullMerge(void* state, const char* key, size_t key_size,
                         const char* existing, size_t existing_size,
                         const char* const* operands, const size_t* sizes,
                         int count, unsigned char* success, size_t* size) {
    Merger& merger = *static_cast<Merger*>(state);
    merger.status.Update(Guarded([&]() -> absl::Status {
      if (merger.rule == nullptr) {
        return absl::FailedPreconditionError(
            "it has merge operands, which lissom does not support together "
            "with timestamps");
      }
      std::vector<std::string_view> views(static_cast<size_t>(count));
      for (size_t i = 0; i < views.size(); ++i) {
        views[i] = {operands[i], sizes[i]};
      }
      MergeOperator::Input input = {.key = {key, key_size}, .operands = views};
      if (existing != nullptr) input.existing.emplace(existing, existing_size);
      LISSOM_ASSIGN_OR_RETURN(merger.value, merger.rule->Merge(input));
      return absl::OkStatus();
    }));
    *success = merger.status.ok() ? 1 : 0;
    *size = merger.value.size();
    return merger.value.data();
  }

  static char* PartialMerge(void* state, const char*, size_t,
                            const char* const*, const size_t*, int,
                            unsigned char* success, size_t* size) {
    *success = 0;
    *size = 0;
    return static_cast<Merger*>(state)->value.data();
  }

  MergeRule* rule = nullptr;  // Null: the family has timestamps.
  std::string value;          // The last result. The library copies it.
  absl::Status status;        // The first failure.
};

SourceDb::SourceDb(const StoreLibrary& library)
    : library_(library),
      reversed_(library.comparator_create(
                    nullptr, KeepState, CompareReversed,
                    [](void*) -> const char* { return kSourceReversed; }),
                library.comparator_destroy),
      db_(nullptr, library.close) {}

SourceDb::~SourceDb() = default;

absl::Status SourceDb::CreateEmpty(const StoreLibrary& library,
                                   const std::string& path) {
  const Object options(library.options_create(), library.options_destroy);
  library.options_set_create_if_missing(options.get(), 1);
  char* error = nullptr;
  const Object db(library.open(options.get(), path.c_str(), &error),
                  library.close);
  return TakeLibraryError(library, error);
}

absl::StatusOr<std::vector<std::string>> SourceDb::ListFamilies(
    const StoreLibrary& library, const std::string& path) {
  if (library.is_leveldb) return std::vector<std::string>{"default"};
  const Object options(library.options_create(), library.options_destroy);
  size_t count = 0;
  char* error = nullptr;
  char** const list =
      library.list_column_families(options.get(), path.c_str(), &count, &error);
  std::vector<std::string> names(list, list + count);
  library.list_column_families_destroy(list, count);
  LISSOM_RETURN_IF_ERROR(TakeLibraryError(library, error));
  return names;
}

absl::StatusOr<std::unique_ptr<SourceDb>> SourceDb::Open(
    const StoreLibrary& library, const std::string& path,
    std::vector<SourceFamily>& families, bool two_phase_commit) {
  std::unique_ptr<SourceDb> db(new SourceDb(library));
  if (library.is_leveldb) {
    LISSOM_RETURN_IF_ERROR(db->OpenLevelDb(path, families.front()));
    return db;
  }
  const std::string options = absl::StrCat(
      kRocksDbOptions, ";allow_2pc=", two_phase_commit ? "true" : "false");
  absl::Status status = db->OpenRocksDb(path, families, options);
  // A database opens with more levels than it has, but not with fewer. Each
  // level takes memory in each family, so the default is tried first.
  if (absl::StrContains(status.message(), "num_levels")) {
    status = db->OpenRocksDb(path, families, options + ";num_levels=200");
  }
  LISSOM_RETURN_IF_ERROR(status);
  return db;
}

SourceDb::Object SourceDb::NewOptions() const {
  Object options(library_.options_create(), library_.options_destroy);
  library_.options_set_paranoid_checks(options.get(), 1);
  library_.options_set_max_open_files(options.get(), kMaxOpenSourceFiles);
  return options;
}

SourceDb::Object SourceDb::NewReadOptions() const {
  Object options(library_.readoptions_create(), library_.readoptions_destroy);
  library_.readoptions_set_verify_checksums(options.get(), 1);
  library_.readoptions_set_fill_cache(options.get(), 0);
  return options;
}

absl::Status SourceDb::OpenLevelDb(const std::string& path,
                                   const SourceFamily& family) {
  const Object options = NewOptions();
  if (family.reversed) {
    library_.options_set_comparator(options.get(), reversed_.get());
  }
  char* error = nullptr;
  db_.reset(library_.open(options.get(), path.c_str(), &error));
  return TakeLibraryError(library_, error);
}

absl::Status SourceDb::OpenRocksDb(const std::string& path,
                                   std::vector<SourceFamily>& families,
                                   const std::string& options_text) {
  mergers_.clear();
  const Object base = NewOptions();  // So all families share one block cache.
  std::vector<Object> owned;
  std::vector<const void*> options;
  std::vector<const char*> names;
  char* error = nullptr;
  for (SourceFamily& family : families) {
    void* const its = owned.emplace_back(NewOptions()).get();
    library_.get_options_from_string(base.get(), options_text.c_str(), its,
                                     &error);
    LISSOM_RETURN_IF_ERROR(TakeLibraryError(library_, error));
    if (family.has_timestamps) {
      const Object& order = version_orders_.emplace_back(
          NewSourceVersionOrder(library_, family.reversed),
          library_.comparator_destroy);
      library_.options_set_comparator(its, order.get());
    } else if (family.reversed) {
      library_.options_set_comparator(its, reversed_.get());
    }
    Merger& merger = *mergers_.emplace_back(std::make_unique<Merger>());
    if (!family.has_timestamps) merger.rule = &family.merge_rule;
    library_.options_set_merge_operator(its, merger.NewOperator(library_));
    options.push_back(its);
    names.push_back(family.name.c_str());
  }
  std::vector<void*> handles(families.size());
  handles_.reserve(handles.size());
  db_.reset(library_.open_for_read_only_column_families(
      options.front(), path.c_str(), static_cast<int>(names.size()),
      names.data(), options.data(), handles.data(), 0, &error));
  LISSOM_RETURN_IF_ERROR(TakeLibraryError(library_, error));
  for (void* const handle : handles) {
    handles_.emplace_back(handle, library_.column_family_handle_destroy);
  }
  return absl::OkStatus();
}

absl::Status SourceDb::Scan(size_t index, Visit visit) {
  return ScanWith(NewReadOptions(), index, visit);
}

absl::Status SourceDb::ScanVersions(size_t index, Visit visit) {
  const std::string oldest(kSourceTimestampBytes, '\0');
  const std::string newest(kSourceTimestampBytes, '\xff');
  const Object options = NewReadOptions();
  void* const read = options.get();
  library_.readoptions_set_iter_start_ts(read, oldest.data(), oldest.size());
  library_.readoptions_set_timestamp(read, newest.data(), newest.size());
  uint64_t shown = 0;
  std::string last_key;
  const auto visit_version = [&](std::string_view key,
                                 std::string_view value) -> absl::Status {
    ++shown;
    LISSOM_ASSIGN_OR_RETURN(StoredVersion version, StoredVersionOf(key, value));
    // A version that was written twice is shown twice, the later write first.
    if (version.key == last_key) return absl::OkStatus();
    last_key = std::move(version.key);
    return visit(last_key, version.value);
  };
  LISSOM_RETURN_IF_ERROR(ScanWith(options, index, visit_version));
  // The scan has shown neither range deletes nor the versions that they hide,
  // although reads at an earlier timestamp need those versions.
  library_.readoptions_set_ignore_range_deletions(read, 1);
  uint64_t stored = 0;
  LISSOM_RETURN_IF_ERROR(ScanWith(options, index, [&](auto, auto) {
    ++stored;
    return absl::OkStatus();
  }));
  if (stored == shown) return absl::OkStatus();
  return absl::FailedPreconditionError(
      "it has range deletes, which lissom does not support together with "
      "timestamps");
}

absl::Status SourceDb::ScanWith(const Object& read_options, size_t index,
                                Visit visit) {
  const Object iterator(
      library_.is_leveldb
          ? library_.create_iterator(db_.get(), read_options.get())
          : library_.create_iterator_cf(db_.get(), read_options.get(),
                                        handles_[index].get()),
      library_.iter_destroy);
  void* const it = iterator.get();
  for (library_.iter_seek_to_first(it); library_.iter_valid(it) != 0;
       library_.iter_next(it)) {
    size_t key_size = 0;
    size_t value_size = 0;
    const char* const key = library_.iter_key(it, &key_size);
    const char* const value = library_.iter_value(it, &value_size);
    LISSOM_RETURN_IF_ERROR(CheckNoWideColumns(library_, it, {key, key_size}));
    LISSOM_RETURN_IF_ERROR(visit({key, key_size}, {value, value_size}));
  }
  // The library would call a failed merge damage.
  if (!library_.is_leveldb) LISSOM_RETURN_IF_ERROR(mergers_[index]->status);
  char* error = nullptr;
  library_.iter_get_error(it, &error);
  return TakeLibraryError(library_, error);
}

}  // namespace lissom::tools

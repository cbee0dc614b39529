#include "src/tools/import/store_library.h"

#include <dlfcn.h>

#include <filesystem>
#include <system_error>
#include <vector>

#include "absl/status/status.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "util/os/system/libraries.h"
#include "util/status_macros.h"

namespace lissom::tools {
namespace {

// Null: *error says why.
void* OpenLibrary(const std::string& name, std::string* error) {
  void* const handle = ::dlopen(name.c_str(), RTLD_NOW | RTLD_LOCAL);
  // NOLINTNEXTLINE(concurrency-mt-unsafe): glibc has a text for each thread.
  if (handle == nullptr) *error = ::dlerror();
  return handle;
}

absl::Status CannotLoad(const std::string& error) {
  const bool needs_newer_runtime = absl::StrContains(error, "GLIBCXX_") ||
                                   absl::StrContains(error, "CXXABI_");
  return absl::FailedPreconditionError(absl::StrCat(
      "cannot load the library: ", error,
      needs_newer_runtime
          ? "; set LD_LIBRARY_PATH to the directory of its own libstdc++.so.6"
          : ""));
}

// Without its development package a library has only a name with a version.
std::vector<std::string> UsualLibraryNames(bool for_leveldb) {
  constexpr int kMaxMajor = 20;
  constexpr int kMinMajor = 5;
  constexpr int kMaxMinor = 29;
  std::vector<std::string> names;
  if (for_leveldb) {
    names = {sys::LibraryName("leveldb"), sys::LibraryName("leveldb", ".1"),
             sys::LibraryName("leveldb", ".1d")};
  }
  names.push_back(sys::LibraryName("rocksdb"));
  for (int major = kMaxMajor; major >= kMinMajor; --major) {
    names.push_back(sys::LibraryName("rocksdb", absl::StrCat(".", major)));
    for (int minor = kMaxMinor; minor >= 0; --minor) {
      names.push_back(
          sys::LibraryName("rocksdb", absl::StrCat(".", major, ".", minor)));
    }
  }
  return names;
}

absl::StatusOr<void*> FindLibrary(const std::optional<std::string>& path,
                                  bool for_leveldb) {
  std::string error;
  if (path.has_value()) {
    void* const handle = OpenLibrary(*path, &error);
    if (handle == nullptr) return CannotLoad(error);
    return handle;
  }
  for (const std::string& name : UsualLibraryNames(for_leveldb)) {
    if (void* const handle = OpenLibrary(name, &error)) return handle;
    if (!sys::SaysLibraryIsAbsent(error, name)) return CannotLoad(error);
  }
  return absl::FailedPreconditionError(absl::StrCat(
      "this needs the library of ", for_leveldb ? "LevelDB" : "RocksDB",
      "; install it (Debian: ",
      for_leveldb ? "libleveldb-dev" : "librocksdb-dev",
      "), or name its file with --library"));
}

// Returns the name of a function that the library lacks, or nothing.
std::string BindFunctions(void* handle, StoreLibrary* library) {
  std::string missing;
  const auto find = [&](const char* name) {
    const std::string symbol =
        absl::StrCat(library->is_leveldb ? "leveldb_" : "rocksdb_", name);
    void* const address = ::dlsym(handle, symbol.c_str());
    if (address == nullptr && missing.empty()) missing = symbol;
    return address;
  };
#define LISSOM_BIND(name) \
  library->name = reinterpret_cast<decltype(library->name)>(find(#name))
  LISSOM_BIND(close);
  LISSOM_BIND(open);
  LISSOM_BIND(free);
  LISSOM_BIND(options_create);
  LISSOM_BIND(options_destroy);
  LISSOM_BIND(options_set_create_if_missing);
  LISSOM_BIND(options_set_paranoid_checks);
  LISSOM_BIND(options_set_max_open_files);
  LISSOM_BIND(options_set_comparator);
  LISSOM_BIND(comparator_create);
  LISSOM_BIND(comparator_destroy);
  LISSOM_BIND(readoptions_create);
  LISSOM_BIND(readoptions_destroy);
  LISSOM_BIND(readoptions_set_verify_checksums);
  LISSOM_BIND(readoptions_set_fill_cache);
  LISSOM_BIND(iter_destroy);
  LISSOM_BIND(iter_seek_to_first);
  LISSOM_BIND(iter_valid);
  LISSOM_BIND(iter_next);
  LISSOM_BIND(iter_key);
  LISSOM_BIND(iter_value);
  LISSOM_BIND(iter_get_error);
  if (library->is_leveldb) {
    LISSOM_BIND(create_iterator);
  } else {
    LISSOM_BIND(get_options_from_string);
    LISSOM_BIND(options_set_merge_operator);
    LISSOM_BIND(mergeoperator_create);
    LISSOM_BIND(list_column_families);
    LISSOM_BIND(list_column_families_destroy);
    LISSOM_BIND(open_for_read_only_column_families);
    LISSOM_BIND(column_family_handle_destroy);
    LISSOM_BIND(create_iterator_cf);
  }
  if (missing.empty() && !library->is_leveldb) {
    // Older versions lack these, and can still read other column families.
    LISSOM_BIND(readoptions_set_timestamp);
    LISSOM_BIND(readoptions_set_iter_start_ts);
    LISSOM_BIND(readoptions_set_ignore_range_deletions);
    if (missing.empty()) LISSOM_BIND(comparator_with_ts_create);
    missing.clear();
  }
#undef LISSOM_BIND
  return missing;
}

std::string FileOfFunction(void* function) {
  Dl_info info = {};
  if (::dladdr(function, &info) == 0) return "the library";
  std::error_code ignored;  // Then the name is empty.
  return std::filesystem::canonical(info.dli_fname, ignored).string();
}

}  // namespace

absl::StatusOr<StoreLibrary> StoreLibrary::Load(
    const std::optional<std::string>& path, bool for_leveldb) {
  LISSOM_ASSIGN_OR_RETURN(void* const handle, FindLibrary(path, for_leveldb));
  StoreLibrary library;
  library.is_leveldb =
      for_leveldb && ::dlsym(handle, "leveldb_open") != nullptr;
  const std::string missing = BindFunctions(handle, &library);
  if (!missing.empty()) {
    return absl::FailedPreconditionError(
        absl::StrCat(path.value_or("the library"), " has no function ", missing,
                     "; this needs a shared librocksdb",
                     for_leveldb ? " or libleveldb" : ""));
  }
  library.file = FileOfFunction(reinterpret_cast<void*>(library.close));
  if (!library.is_leveldb) library.wide_columns = WideColumnReader::For(handle);
  return library;
}

}  // namespace lissom::tools

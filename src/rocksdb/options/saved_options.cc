#include "src/rocksdb/options/saved_options.h"

#include <cstdint>
#include <optional>
#include <utility>
#include <vector>

#include "absl/strings/escaping.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "lissom/db.h"
#include "src/rocksdb/open/directories.h"
#include "src/rocksdb/options/options_text.h"
#include "src/rocksdb/written.h"

namespace lissom::rocksdb_c {
namespace {

constexpr const char* kTemporarySuffix = ".tmp";
constexpr const char* kTtlSubject = "ttl";
constexpr const char* kMayLackPrefixExtractor = "may_lack_prefix_extractor";

std::string ChecksumOf(absl::string_view text) {
  uint64_t hash = 0xcbf29ce484222325;
  for (const char c : text) {
    hash = (hash ^ static_cast<uint8_t>(c)) * 0x100000001b3;
  }
  return absl::StrCat(absl::Hex(hash, absl::kZeroPad16));
}

std::string WithChecksum(absl::string_view text) {
  return absl::StrCat(ChecksumOf(text), "\t", text, "\n");
}

std::string SubjectOfFamily(std::string_view name) {
  return "family " + std::string(name);
}

std::string LineOf(const std::string& subject,
                   const rocksdb_options_t& options) {
  std::vector<Assignment> assignments = AssignmentsOf(options);
  // It would keep the database from opening with the loaded options.
  std::erase_if(assignments, [](const Assignment& assignment) {
    return assignment.first == "error_if_exists";
  });
  if (options.may_lack_prefix_extractor) {
    assignments.emplace_back(kMayLackPrefixExtractor, "1");
  }
  std::string text = absl::CEscape(subject);
  for (const auto& [name, value] : assignments) {
    absl::StrAppend(&text, "\t", name, "=", absl::CEscape(value));
  }
  return WithChecksum(text);
}

// Returns nullopt if there is no file.
std::optional<std::string> ReadWhole(const SavedOptionsPlace& place) {
  if (!Exists(place.files, place.path())) return std::nullopt;
  const auto file = Check(place.files.OpenForRead(place.path(), {}));
  std::string scratch(Check(file->Size()), '\0');
  return std::string(Check(file->Read(0, scratch.size(), scratch.data(), {})));
}

bool IsKnownToHold(const SavedOptionsPlace& place, const std::string& bytes) {
  try {
    return ReadWhole(place) == bytes;
  } catch (...) {
    return false;
  }
}

void AppendDurably(WritableFile& file, std::string_view bytes) {
  Check(file.Append({&bytes, 1}, {}));
  Check(file.Sync({}));
}

// Returns the file if more can be appended to it, up to `length` bytes. Null:
// `length` is 0, or that space cannot be allocated.
std::unique_ptr<WritableFile> ReplaceWhole(const SavedOptionsPlace& place,
                                           std::string bytes, size_t length) {
  const std::string temporary = place.path() + kTemporarySuffix;
  place.files.RemoveFile(temporary, {}).IgnoreError();  // A crash may leave it.
  auto file = Check(place.files.Create(temporary, {}));
  const bool has_space =
      length != 0 && file->Allocate(length, {}).ok() &&
      Check(place.files.GetFileInfo(temporary)).size == length;
  if (has_space) {
    bytes.insert(0, WithChecksum(absl::StrCat("length\tbytes=", length)));
  }
  AppendDurably(*file, bytes);
  Check(place.files.RenameFile(temporary, place.path(), {}));
  Check(place.files.SyncDirectory(place.directory));
  return has_space ? std::move(file) : nullptr;
}

// What the lines of a file say.
struct Subjects {
  explicit Subjects(const std::string& bytes) {
    const std::string text = bytes.substr(0, bytes.find_last_not_of('\0') + 1);
    std::vector<std::string> lines = absl::StrSplit(text, '\n');
    // The last one is empty or cut off, unless only its newline is damaged.
    is_damaged = Add(lines.back().substr(0, lines.back().size() - 1));
    // A power cut may keep the end of the last line, and not its start.
    if (text.ends_with('\n') && lines.end()[-2].find('\0') != text.npos) {
      lines.pop_back();
    }
    lines.pop_back();
    for (const std::string& line : lines) {
      if (!Add(line)) is_damaged = true;
    }
    if (!by_name.contains("database")) is_damaged = true;
    for (const auto& [unit, length] : by_name["length"]) {
      if (length != std::to_string(bytes.size())) is_damaged = true;
    }
  }

  bool Add(const std::string& line) {
    const Assignment parts = absl::StrSplit(line, absl::MaxSplits('\t', 1));
    if (parts.first != ChecksumOf(parts.second)) return false;
    std::vector<std::string> fields = absl::StrSplit(parts.second, '\t');
    for (std::string& field : fields) {
      if (!absl::CUnescape(std::string(field), &field)) return false;
    }
    std::vector<Assignment>& assignments = by_name[fields[0]];
    assignments.clear();
    for (size_t i = 1; i < fields.size(); ++i) {
      assignments.emplace_back(
          Assignment(absl::StrSplit(fields[i], absl::MaxSplits('=', 1))));
    }
    return true;
  }

  // `lenient` skips the options of later releases.
  std::unique_ptr<rocksdb_options_t> OptionsOf(const std::string& subject,
                                               const rocksdb_options_t& base,
                                               bool lenient) const {
    auto options = std::make_unique<rocksdb_options_t>(base);
    const auto found = by_name.find(subject);
    options->may_lack_prefix_extractor = found == by_name.end();
    if (found == by_name.end()) return options;
    for (Assignment assignment : found->second) {
      if (assignment.first == kMayLackPrefixExtractor) {
        options->may_lack_prefix_extractor = true;
        if (assignment.second == "1") continue;
        // Releases 0.6.0 and 0.7.0 saved a capped prefix under this name.
        assignment.first = "prefix_extractor";
      }
      try {
        AssignOption(assignment, *options);
      } catch (const Error&) {
        if (!lenient) throw;
      }
    }
    return options;
  }

  std::map<std::string, std::vector<Assignment>> by_name;
  bool is_damaged = false;
};

}  // namespace

SavedOptions::SavedOptions(std::shared_ptr<FileSystem> files,
                           const std::string& directory,
                           const rocksdb_options_t& database,
                           std::span<const FamilyRequest> families,
                           bool is_ttl_db)
    : files_(std::move(files)),
      place_{*files_, directory},
      database_line_(LineOf("database", database)) {
  for (const FamilyRequest& family : families) {
    const std::string subject = SubjectOfFamily(family.name);
    family_lines_[subject] = LineOf(subject, *family.options);
  }
  if (is_ttl_db) family_lines_[kTtlSubject] = WithChecksum(kTtlSubject);
  if (!IsKnownToHold(place_, AllLines())) Rewrite(/*with_space=*/false);
}

void SavedOptions::SetDatabase(const rocksdb_options_t& options) {
  MutexLock lock(mu_);
  database_line_ = LineOf("database", options);
  Rewrite(/*with_space=*/false);
}

void SavedOptions::SetFamily(std::string_view name,
                             const rocksdb_options_t& options) {
  const std::string subject = SubjectOfFamily(name);
  const std::string line = LineOf(subject, options);
  MutexLock lock(mu_);
  if (std::exchange(family_lines_[subject], line) == line && !is_behind_) {
    return;
  }
  if (file_ == nullptr || file_->size() + line.size() > max_file_bytes_) {
    return Rewrite(/*with_space=*/true);
  }
  try {
    AppendDurably(*file_, line);
  } catch (...) {
    Rewrite(/*with_space=*/false);
  }
}

// Its line does no harm until the next rewrite.
void SavedOptions::RemoveFamily(std::string_view name) {
  MutexLock lock(mu_);
  family_lines_.erase(SubjectOfFamily(name));
}

void SavedOptions::Settle() noexcept {
  MutexLock lock(mu_);
  if (is_behind_ || file_ != nullptr) Rewrite(/*with_space=*/false);
}

std::string SavedOptions::AllLines() const {
  std::string bytes;
  for (const auto& [subject, line] : family_lines_) bytes += line;
  return bytes + database_line_;
}

void SavedOptions::Rewrite(bool with_space) noexcept try {
  constexpr size_t kSlackBytes = 64 << 10;
  file_.reset();
  std::string lines = AllLines();
  max_file_bytes_ = with_space ? 2 * lines.size() + kSlackBytes : 0;
  file_ = ReplaceWhole(place_, std::move(lines), max_file_bytes_);
  is_behind_ = false;
} catch (...) {
  is_behind_ = true;
}

bool IsMarkedWithTtl(const SavedOptionsPlace& place) try {
  return Subjects(ReadWhole(place).value_or("")).by_name.contains(kTtlSubject);
} catch (const Error&) {
  return false;
}

bool RemoveSavedOptions(FileSystem& files, const std::string& directory) {
  if (Check(files.GetFileInfo(directory)).type != FileInfo::Type::kDirectory) {
    return false;
  }
  const std::string path = SavedOptionsPlace{files, directory}.path();
  bool has_removed = false;
  for (const std::string& its : {path + kTemporarySuffix, path}) {
    if (!Exists(files, its)) continue;
    Check(files.RemoveFile(its, {}));
    has_removed = true;
  }
  return has_removed;
}

// A family without saved options gets the defaults. As with RocksDB, a program
// must add its callbacks again.
LoadedOptions LoadOptions(const char* path, const rocksdb_options_t& base,
                          bool lenient) {
  Options options;
  options.file_system = base.files;
  if (LacksDatabase(options, path)) {
    throw Error(absl::StrCat(
        "NotFound: No options files found in the DB directory: ", path));
  }
  const auto stored = DB::ListColumnFamilies(options, path);
  Check(stored.status());
  const SavedOptionsPlace place = {*base.files, path};
  const std::optional<std::string> bytes = ReadWhole(place);
  const Subjects subjects(bytes.value_or(""));
  if (bytes.has_value() && subjects.is_damaged) {
    throw Error("Corruption: " + place.path() +
                " is corrupt; open the database once with all its options");
  }
  LoadedOptions loaded = {subjects.OptionsOf("database", base, lenient),
                          *stored};
  for (const std::string& name : *stored) {
    loaded.families.push_back(
        subjects.OptionsOf(SubjectOfFamily(name), base, lenient));
  }
  return loaded;
}

void LoadLatestOptions(const char* path, rocksdb_env_t* env, bool lenient,
                       rocksdb_cache_t* cache, rocksdb_options_t** database,
                       size_t* count, char*** names,
                       rocksdb_options_t*** families) {
  *database = nullptr;
  *count = 0;
  *names = nullptr;
  *families = nullptr;
  rocksdb_options_t base;
  OptionsSetEnv(&base, env);
  BlockBasedOptionsSetBlockCache(&base.table, cache);
  LoadedOptions loaded = LoadOptions(path, base, lenient);
  *names = CopyTexts(loaded.names, count);
  *families = ReleaseAll(loaded.families, count);
  *database = loaded.database.release();
}

void LoadLatestOptionsDestroy(rocksdb_options_t* database, char** names,
                              rocksdb_options_t** families, size_t count) {
  delete database;
  if (names != nullptr) ListColumnFamiliesDestroy(names, count);
  for (size_t i = 0; i < count && families != nullptr; ++i) delete families[i];
  Free(families);
}

}  // namespace lissom::rocksdb_c

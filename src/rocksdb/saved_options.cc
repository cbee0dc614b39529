#include "src/rocksdb/saved_options.h"

#include <utility>
#include <vector>

#include "absl/strings/escaping.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "lissom/db.h"
#include "src/rocksdb/directories.h"
#include "src/rocksdb/options_text.h"
#include "src/rocksdb/written.h"

namespace lissom::rocksdb_c {
namespace {

constexpr const char* kTemporarySuffix = ".tmp";
constexpr const char* kMayLackPrefixExtractor = "may_lack_prefix_extractor";

std::string ChecksumOf(absl::string_view text) {
  uint64_t hash = 0xcbf29ce484222325;
  for (const char c : text) {
    hash = (hash ^ static_cast<uint8_t>(c)) * 0x100000001b3;
  }
  return absl::StrCat(absl::Hex(hash, absl::kZeroPad16));
}

std::string SubjectOfFamily(std::string_view name) {
  return "family " + std::string(name);
}

// Returns the part of a line from its subject on.
std::string FieldsOfSubject(const std::string& subject,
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
  return text;
}

// Returns nullopt if there is no file.
std::optional<std::string> ReadWhole(const SavedOptionsPlace& place) {
  if (!Exists(place.files, place.path())) return std::nullopt;
  const auto file = Check(place.files.OpenForRead(place.path(), {}));
  std::string scratch(Check(file->Size()), '\0');
  return std::string(Check(file->Read(0, scratch.size(), scratch.data(), {})));
}

void AppendDurably(WritableFile& file, std::string_view bytes) {
  Check(file.Append({&bytes, 1}, {}));
  Check(file.Sync({}));
}

// Returns the file, to which more can be appended.
std::unique_ptr<WritableFile> ReplaceWhole(const SavedOptionsPlace& place,
                                           std::string_view bytes) {
  const std::string temporary = place.path() + kTemporarySuffix;
  place.files.RemoveFile(temporary, {}).IgnoreError();  // A crash may leave it.
  auto file = Check(place.files.Create(temporary, {}));
  AppendDurably(*file, bytes);
  Check(place.files.RenameFile(temporary, place.path(), {}));
  Check(place.files.SyncDirectory(place.directory));
  return file;
}

// What the lines of a file say.
struct Subjects {
  explicit Subjects(const std::string& bytes) {
    std::vector<std::string> lines = absl::StrSplit(bytes, '\n');
    lines.pop_back();  // It is empty, or cut off.
    for (const std::string& line : lines) {
      if (!Add(line)) is_damaged = true;
    }
    if (!by_name.contains("database")) is_damaged = true;
  }

  bool Add(const std::string& line) {
    const Assignment parts = absl::StrSplit(line, absl::MaxSplits('\t', 1));
    if (parts.first != ChecksumOf(parts.second)) return false;
    std::vector<std::string> fields = absl::StrSplit(parts.second, '\t');
    for (std::string& field : fields) {
      if (!absl::CUnescape(std::string(field), &field)) return false;
    }
    uint64_t offset = 0;
    if (fields.size() < 2 || !absl::SimpleAtoi(fields[0], &offset))
      return false;
    sequence_offset = offset;
    std::vector<Assignment>& assignments = by_name[fields[1]];
    assignments.clear();
    for (size_t i = 2; i < fields.size(); ++i) {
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
    for (const Assignment& assignment : found->second) {
      if (assignment.first == kMayLackPrefixExtractor) {
        options->may_lack_prefix_extractor = true;
        continue;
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
  std::optional<uint64_t> sequence_offset;
  bool is_damaged = false;
};

}  // namespace

SavedOptions::SavedOptions(std::shared_ptr<FileSystem> files,
                           const std::string& directory,
                           const rocksdb_options_t& database,
                           std::span<const FamilyRequest> families,
                           uint64_t sequence_offset)
    : files_(std::move(files)),
      place_{*files_, directory},
      sequence_offset_(sequence_offset) {
  fields_["database"] = FieldsOfSubject("database", database);
  for (const FamilyRequest& family : families) {
    const std::string subject = SubjectOfFamily(family.name);
    fields_[subject] = FieldsOfSubject(subject, *family.options);
  }
  if (AllLines() != ReadWhole(place_)) Rewrite();
  file_.reset();  // Most programs change nothing more.
  // An offset that the next open would not find must not be used.
  if (is_behind_ && ReadSequenceOffset(*files_, directory) != sequence_offset) {
    sequence_offset_ = 0;
  }
}

SavedOptions::~SavedOptions() {
  if (is_behind_) Rewrite();
}

void SavedOptions::SetFamily(std::string_view name,
                             const rocksdb_options_t& options) {
  const std::string subject = SubjectOfFamily(name);
  const std::string fields = FieldsOfSubject(subject, options);
  const std::lock_guard lock(mu_);
  if (std::exchange(fields_[subject], fields) == fields && !is_behind_) return;
  if (file_ == nullptr || file_->size() > max_file_bytes_) return Rewrite();
  try {
    AppendDurably(*file_, LineOf(fields));
  } catch (...) {
    Rewrite();
  }
}

// Its line does no harm until the next rewrite.
void SavedOptions::RemoveFamily(std::string_view name) {
  const std::lock_guard lock(mu_);
  fields_.erase(SubjectOfFamily(name));
}

std::string SavedOptions::LineOf(const std::string& fields) const {
  const std::string text = absl::StrCat(sequence_offset_, "\t", fields);
  return absl::StrCat(ChecksumOf(text), "\t", text, "\n");
}

std::string SavedOptions::AllLines() const {
  std::string bytes;
  for (const auto& [subject, fields] : fields_) bytes += LineOf(fields);
  return bytes;
}

void SavedOptions::Rewrite() noexcept try {
  constexpr size_t kSlackBytes = 64 << 10;
  file_.reset();
  file_ = ReplaceWhole(place_, AllLines());
  max_file_bytes_ = 2 * file_->size() + kSlackBytes;
  is_behind_ = false;
} catch (...) {
  is_behind_ = true;
}

std::optional<uint64_t> ReadSequenceOffset(FileSystem& files,
                                           const std::string& directory) {
  const std::optional<std::string> bytes = ReadWhole({files, directory});
  if (!bytes.has_value()) return 0;
  return Subjects(*bytes).sequence_offset;
}

void CopySavedOptions(const SavedOptionsPlace& from,
                      const SavedOptionsPlace& to) {
  const std::optional<std::string> bytes = ReadWhole(from);
  if (bytes.has_value()) Check(ReplaceWhole(to, *bytes)->Close());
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
  Options options;
  options.file_system = base.files;
  if (LacksDatabase(options, path)) {
    throw Error(absl::StrCat(
        "NotFound: No options files found in the DB directory: ", path));
  }
  const auto stored = DB::ListColumnFamilies(options, path);
  CheckOpened(stored.status(), *base.files, path);
  const SavedOptionsPlace place = {*base.files, path};
  const std::optional<std::string> bytes = ReadWhole(place);
  const Subjects subjects(bytes.value_or(""));
  if (bytes.has_value() && subjects.is_damaged) {
    throw Error("Corruption: " + place.path() +
                " is damaged; open the database once with all its options");
  }
  auto common = subjects.OptionsOf("database", base, lenient);
  std::vector<std::unique_ptr<rocksdb_options_t>> each;
  for (const std::string& name : *stored) {
    each.push_back(subjects.OptionsOf(SubjectOfFamily(name), base, lenient));
  }
  *names = CopyTexts(*stored, count);
  *families = ReleaseAll(each, count);
  *database = common.release();
}

void LoadLatestOptionsDestroy(rocksdb_options_t* database, char** names,
                              rocksdb_options_t** families, size_t count) {
  delete database;
  if (names != nullptr) ListColumnFamiliesDestroy(names, count);
  for (size_t i = 0; i < count && families != nullptr; ++i) delete families[i];
  Free(families);
}

}  // namespace lissom::rocksdb_c

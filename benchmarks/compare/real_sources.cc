#include "benchmarks/compare/real_sources.h"

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <filesystem>
#include <fstream>
#include <sstream>
#include <string_view>
#include <system_error>

#include "absl/status/status.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "absl/strings/strip.h"
#include "benchmarks/compare/json_fields.h"
#include "util/status_macros.h"
#include "util/strings.h"

namespace lissom::bench {
namespace {

std::string JsonRowOf(std::string_view stanza) {
  Json row = Json::object();
  for (const std::string name :
       {"Package", "Version", "Size", "Section", "Description"}) {
    const std::string start = name + ": ";
    for (absl::string_view line : absl::StrSplit(ToAbsl(stanza), '\n')) {
      if (!absl::ConsumePrefix(&line, start)) continue;
      uint64_t number = 0;
      if (name == "Size" && absl::SimpleAtoi(line, &number)) {
        row[name] = number;
      } else {
        row[name] = std::string(line);
      }
      break;
    }
  }
  return Dump(row);
}

// Adds the files below `directory`/`name`, by their paths from `directory`.
absl::Status ReadHeaders(const std::string& directory, const char* name,
                         RealData::Records& files) {
  namespace fs = std::filesystem;
  const fs::path folder = fs::path(directory) / name;
  std::error_code error;
  for (fs::recursive_directory_iterator entry(folder, error);
       !error && entry != fs::recursive_directory_iterator();
       entry.increment(error)) {
    std::error_code ignored;  // Then it is not a regular file.
    if (!fs::is_regular_file(entry->symlink_status(ignored))) continue;
    const fs::path& path = entry->path();
    const std::ifstream file(path, std::ios::binary);
    if (!file) {
      return absl::FailedPreconditionError("cannot read " + path.string());
    }
    std::ostringstream text;
    text << file.rdbuf();
    files.emplace(path.lexically_relative(directory).string(), text.str());
  }
  if (!error) return absl::OkStatus();
  return absl::FailedPreconditionError(
      absl::StrCat(folder.string(), ": ", error.message()));
}

void AddPieces(const std::string& name, const std::string& text,
               RealData::Records& records) {
  constexpr size_t kMinPieceBytes = 200;
  for (size_t at = 0; at < text.size();) {
    const size_t gap = text.find("\n\n", at + kMinPieceBytes - 2);
    const size_t end = std::min(gap, text.size()) + 2;
    records.emplace(absl::StrCat(name, ":", absl::Dec(at, absl::kZeroPad7)),
                    text.substr(at, end - at));
    at = end;
  }
}

}  // namespace

RealData::Records PackageRows(const tools::PackageIndex& index) {
  RealData::Records records;
  for (const auto& [name, stanza] : index.records()) {
    records.emplace(name, JsonRowOf(stanza));
  }
  return records;
}

RealData::Records PackageEntries(const tools::PackageIndex& index) {
  RealData::Records records;
  for (const auto& [name, stanza] : index.records()) {
    records.emplace(name, stanza);
  }
  return records;
}

// The other headers differ from machine to machine, and some packages have
// many copies of a file next to each other.
absl::StatusOr<RealData::Records> HeaderPieces(const std::string& directory) {
  RealData::Records files;
  LISSOM_RETURN_IF_ERROR(ReadHeaders(directory, "c++", files));
  LISSOM_RETURN_IF_ERROR(ReadHeaders(directory, "linux", files));
  RealData::Records records;
  for (const auto& [name, text] : files) AddPieces(name, text, records);
  if (records.empty()) {
    return absl::FailedPreconditionError(directory + " has no headers");
  }
  return records;
}

absl::StatusOr<RealData::Records> WholeHeaders(const std::string& directory) {
  RealData::Records files;
  LISSOM_RETURN_IF_ERROR(ReadHeaders(directory, "c++", files));
  std::erase_if(files, [](const auto& file) {
    return file.second.size() <= 1000 || file.second.size() >= 65536;
  });
  if (files.empty()) {
    return absl::FailedPreconditionError(directory + " has no headers");
  }
  return files;
}

absl::StatusOr<RealData::Records> PackagePaths(const std::string& contents,
                                               uint64_t max_count) {
  if (contents.empty()) {
    return absl::FailedPreconditionError("it needs --contents=FILE");
  }
  std::ifstream file(contents);
  RealData::Records records;
  std::string line;
  while (records.size() < max_count && std::getline(file, line)) {
    // A path may have blanks, too.
    const size_t blank = line.find_last_of(" \t");
    const size_t last = line.find_last_not_of(" \t", blank);
    if (blank == std::string::npos || last == std::string::npos) continue;
    records.emplace_hint(records.end(), line.substr(0, last + 1),
                         line.substr(blank + 1));
  }
  if (records.empty() || file.bad()) {
    return absl::FailedPreconditionError("cannot read paths from " + contents);
  }
  return records;
}

}  // namespace lissom::bench

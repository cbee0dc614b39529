#include "db/filename.h"

#include "absl/strings/str_cat.h"

namespace lissom {
namespace {

constexpr std::string_view kReserveName = "CURRENT.000000.tmp";

std::string Numbered(const std::string& directory, const char* before,
                     uint64_t number, const char* after) {
  return absl::StrCat(directory, "/", before,
                      absl::Dec(number, absl::kZeroPad6), after);
}

// A number has at least six digits, no leading zero beyond that, and at most 64
// bits. So each number has only one name.
std::optional<uint64_t> ParseNumber(std::string_view digits) {
  if (digits.size() < 6 || digits.size() > 19) return std::nullopt;
  if (digits.size() > 6 && digits[0] == '0') return std::nullopt;
  uint64_t number = 0;
  for (const char c : digits) {
    if (c < '0' || c > '9') return std::nullopt;
    number = number * 10 + static_cast<uint64_t>(c - '0');
  }
  return number;
}

std::optional<ParsedFileName> ParseNumbered(FileType type,
                                            std::string_view digits) {
  const std::optional<uint64_t> number = ParseNumber(digits);
  if (!number.has_value()) return std::nullopt;
  return ParsedFileName{type, *number};
}

std::optional<ParsedFileName> ParseSyncedEdit(std::string_view numbers) {
  const size_t dash = numbers.find('-');
  if (dash == std::string_view::npos) return std::nullopt;
  const std::optional<uint64_t> manifest = ParseNumber(numbers.substr(0, dash));
  const std::optional<uint64_t> edit = ParseNumber(numbers.substr(dash + 1));
  if (!manifest.has_value() || !edit.has_value()) return std::nullopt;
  return ParsedFileName{FileType::kSyncedEdit, *manifest, *edit};
}

bool Strip(std::string_view* name, std::string_view prefix,
           std::string_view suffix) {
  if (name->size() < prefix.size() + suffix.size() ||
      !name->starts_with(prefix) || !name->ends_with(suffix)) {
    return false;
  }
  name->remove_prefix(prefix.size());
  name->remove_suffix(suffix.size());
  return true;
}

}  // namespace

std::optional<ParsedFileName> ParseFileName(std::string_view name) {
  if (name == "CURRENT") return ParsedFileName{FileType::kCurrent};
  if (name == kReserveName) return ParsedFileName{FileType::kReserve};
  if (name == kUnfinishedName) return ParsedFileName{FileType::kCurrentTemp};
  if (name == "LOCK") return ParsedFileName{FileType::kLock};
  if (name == "LOG" || name == "LOG.old")
    return ParsedFileName{FileType::kInfoLog};
  if (name == "OPTIONS") return ParsedFileName{FileType::kOptions};
  if (name == "OPTIONS.tmp") return ParsedFileName{FileType::kOptionsTemp};
  if (Strip(&name, "MANIFEST-", ""))
    return ParseNumbered(FileType::kManifest, name);
  if (Strip(&name, "SYNCED-", "")) return ParseSyncedEdit(name);
  if (Strip(&name, "INGESTED-", "")) {
    return ParseNumbered(FileType::kIngestMark, name);
  }
  if (Strip(&name, "CURRENT.", ".tmp")) {
    return ParseNumbered(FileType::kCurrentTemp, name);
  }
  if (Strip(&name, "LOG.lissom-", "")) {  // See OlderLogName.
    if (!ParseNumber(name).has_value()) return std::nullopt;
    return ParsedFileName{FileType::kInfoLog};
  }
  if (Strip(&name, "BULK.", ".tmp")) {
    if (!ParseNumber(name).has_value()) return std::nullopt;
    return ParsedFileName{FileType::kCurrentTemp};
  }
  if (Strip(&name, "", ".sst")) return ParseNumbered(FileType::kTable, name);
  if (Strip(&name, "", ".blob")) return ParseNumbered(FileType::kBlob, name);
  if (Strip(&name, "", ".log")) return ParseNumbered(FileType::kWal, name);
  return std::nullopt;
}

std::string TableFileName(const std::string& directory, uint64_t number) {
  return Numbered(directory, "", number, ".sst");
}
std::string IngestMarkFileName(const std::string& directory, uint64_t number) {
  return Numbered(directory, "INGESTED-", number, "");
}
std::string BlobFileName(const std::string& directory, uint64_t number) {
  return Numbered(directory, "", number, ".blob");
}
std::string WalFileName(const std::string& directory, uint64_t number) {
  return Numbered(directory, "", number, ".log");
}
std::string ManifestFileName(const std::string& directory, uint64_t number) {
  return Numbered(directory, "MANIFEST-", number, "");
}
std::string SyncedEditFileName(const std::string& directory, uint64_t manifest,
                               uint64_t edit) {
  return absl::StrCat(Numbered(directory, "SYNCED-", manifest, "-"),
                      absl::Dec(edit, absl::kZeroPad6));
}
std::string CurrentFileName(const std::string& directory) {
  return directory + "/CURRENT";
}
std::string CurrentTempFileName(const std::string& directory, uint64_t number) {
  return Numbered(directory, "CURRENT.", number, ".tmp");
}
std::string ReserveFileName(const std::string& directory) {
  return directory + "/" + std::string(kReserveName);
}
std::string BulkTempFileName(const std::string& directory, uint64_t index) {
  return Numbered(directory, "BULK.", index, ".tmp");
}
std::string UnfinishedFileName(const std::string& directory) {
  return directory + "/" + kUnfinishedName;
}
std::string LockFileName(const std::string& directory) {
  return directory + "/LOCK";
}
std::string InfoLogFileName(const std::string& directory) {
  return directory + "/LOG";
}
std::string OptionsFileName(const std::string& directory) {
  return directory + "/OPTIONS";
}
std::string OptionsTempFileName(const std::string& directory) {
  return directory + "/OPTIONS.tmp";
}

}  // namespace lissom

#include "src/tools/import/source_logs.h"

#include <algorithm>
#include <array>
#include <bit>
#include <memory>
#include <optional>
#include <string_view>

#include "absl/functional/function_ref.h"
#include "absl/status/status.h"
#include "absl/strings/str_cat.h"
#include "lissom/file_system.h"
#include "src/tools/import/source_versions.h"
#include "util/coding.h"
#include "util/status_macros.h"

namespace lissom::tools {
namespace {

constexpr size_t kLogBlockBytes = 32768;
constexpr size_t kTypeOffset = 6;
constexpr size_t kPlainHeaderBytes = 7;
constexpr size_t kRecycledHeaderBytes = 11;
constexpr int kLastDataType = 8;  // Later types are about the log itself.
constexpr int kCompressionType = 9;

constexpr std::array<uint32_t, 256> kCrc32cTable = [] {
  std::array<uint32_t, 256> table = {};
  for (uint32_t i = 0; i < table.size(); ++i) {
    uint32_t crc = i;
    for (int bit = 0; bit < 8; ++bit) crc = (crc >> 1) ^ (crc & 1) * 0x82F63B78;
    table[i] = crc;
  }
  return table;
}();

// The checksum of a fragment: a masked CRC-32C of all bytes from its type on.
class FragmentChecksum {
 public:
  void Add(char byte) {
    crc_ = kCrc32cTable[(crc_ ^ static_cast<uint8_t>(byte)) & 0xFF] ^ crc_ >> 8;
  }
  bool IsThatOf(std::string_view fragment) const {
    return std::rotr(~crc_, 15) + 0xA282EAD8 == DecodeFixed32(fragment.data());
  }

 private:
  uint32_t crc_ = ~uint32_t{0};
};

struct Fragment {
  size_t size = 0;  // With the header.
  std::string_view bytes;
  int type = 0;
  bool recycled = false;
  bool begins_record = false;
  bool ends_record = false;
};

// The fragment at the front of `rest`, if it is whole and of the log `number`.
std::optional<Fragment> ParseFragment(std::string_view rest, uint64_t number) {
  if (rest.size() < kPlainHeaderBytes) return std::nullopt;
  const int type = static_cast<uint8_t>(rest[kTypeOffset]);
  const bool recycled = (type >= 5 && type <= 8) || type == 11 || type == 131;
  const size_t header = recycled ? kRecycledHeaderBytes : kPlainHeaderBytes;
  const size_t size = header + DecodeFixed16(rest.data() + 4);
  if (size > rest.size() ||
      (recycled && DecodeFixed32(rest.data() + kPlainHeaderBytes) !=
                       static_cast<uint32_t>(number))) {
    return std::nullopt;
  }
  FragmentChecksum checksum;
  for (size_t i = kTypeOffset; i < size; ++i) checksum.Add(rest[i]);
  if (!checksum.IsThatOf(rest)) return std::nullopt;
  // 1: a whole record, 2: its first fragment, 3: a middle one, 4: the last.
  const int part = type > kLastDataType ? 1 : (type - 1) % 4 + 1;
  return Fragment{.size = size,
                  .bytes = rest.substr(header, size - header),
                  .type = type,
                  .recycled = recycled,
                  .begins_record = part <= 2,
                  .ends_record = part == 1 || part == 4};
}

// Is `rest`, which ends the file, the beginning of a fragment? If the checksum
// fits a part of it, then the fragment is whole and its length is damaged.
bool IsCutOffFragment(std::string_view rest) {
  if (rest.size() < kPlainHeaderBytes) return true;
  if (kPlainHeaderBytes + DecodeFixed16(rest.data() + 4) <= rest.size()) {
    return false;
  }
  FragmentChecksum checksum;
  for (const char byte : rest.substr(kTypeOffset)) {
    checksum.Add(byte);
    if (checksum.IsThatOf(rest)) return false;
  }
  return true;
}

// Does a fragment of the recycled log `number` begin anywhere in `bytes`?
bool HasRecycledFragment(std::string_view bytes, uint64_t number) {
  for (; bytes.size() >= kRecycledHeaderBytes; bytes.remove_prefix(1)) {
    if (DecodeFixed32(bytes.data() + kPlainHeaderBytes) ==
            static_cast<uint32_t>(number) &&
        ParseFragment(bytes, number).has_value()) {
      return true;
    }
  }
  return false;
}

// A recycled file begins with a fragment of a former log until it is written.
bool BeginsWithRecycledFragment(std::string_view bytes) {
  if (bytes.size() < kRecycledHeaderBytes) return false;
  const std::optional<Fragment> first =
      ParseFragment(bytes, DecodeFixed32(bytes.data() + kPlainHeaderBytes));
  return first.has_value() && first->recycled;
}

bool IsAllZeros(std::string_view bytes) {
  return bytes.find_first_not_of('\0') == bytes.npos;
}

absl::Status DamagedLog(const std::string& path, uint64_t offset) {
  return absl::DataLossError(
      absl::StrCat(path, ": the record at offset ", offset,
                   " is corrupt or incomplete; if a crash caused this, let the "
                   "database's own program recover it first"));
}

struct LogWalk {
  uint64_t valid_bytes = 0;  // Up to the end of the last whole record.
  LogEnd end = LogEnd::kClean;
};

absl::StatusOr<LogWalk> WalkLog(const std::string& path, uint64_t number,
                                absl::FunctionRef<void(const Fragment&)> take) {
  LISSOM_ASSIGN_OR_RETURN(const std::unique_ptr<RandomAccessFile> file,
                          FileSystem::Posix()->OpenForRead(path, {}));
  LISSOM_ASSIGN_OR_RETURN(const uint64_t size, file->Size());
  std::string block(kLogBlockBytes, '\0');
  LogWalk walk;
  bool recycled = false;
  bool ended = false;  // No further fragment may follow.
  for (uint64_t start = 0; start < size; start += kLogBlockBytes) {
    LISSOM_ASSIGN_OR_RETURN(std::string_view rest,
                            file->Read(start, block.size(), block.data(), {}));
    if (start == 0) recycled = BeginsWithRecycledFragment(rest);
    for (uint64_t offset = start; !ended;) {
      const std::optional<Fragment> fragment = ParseFragment(rest, number);
      if (!fragment.has_value()) break;
      take(*fragment);
      rest.remove_prefix(fragment->size);
      offset += fragment->size;
      recycled = recycled || fragment->recycled;
      walk.end = fragment->ends_record ? LogEnd::kClean : LogEnd::kTorn;
      if (fragment->ends_record) walk.valid_bytes = offset;
    }
    if (IsAllZeros(rest)) {
      // A block is padded with zeros where no header fits.
      ended = ended || rest.size() >= kRecycledHeaderBytes;
    } else if (recycled && !HasRecycledFragment(rest, number)) {
      ended = true;
      walk.end = LogEnd::kRecycled;
    } else if (!recycled && !ended && size < start + kLogBlockBytes &&
               IsCutOffFragment(rest)) {
      walk.end = LogEnd::kTorn;
    } else {
      return DamagedLog(path, walk.valid_bytes);
    }
  }
  return walk;
}

// The tags of the fields of an edit. LevelDB has those below 10.
enum SourceEditTag : uint8_t {
  kComparatorTag = 1,
  kLogNumberTag = 2,
  kNextFileTag = 3,
  kLastSequenceTag = 4,
  kPreviousLogTag = 9,
  kMinLogTag = 10,
  kFamilyTag = 200,
  kNewFamilyTag = 201,
  kMaxFamilyTag = 203,
};
// Tags with this bit are followed by a length, so that they can be skipped.
constexpr uint64_t kSkippableTagBit = 1 << 13;

// Reads an edit as far as its first table. The fields that we need come before
// that, and an edit that adds a column family has no tables.
void ReadSourceEdit(std::string_view edit, SourceManifest* manifest) {
  Decoder fields(edit);
  std::string_view comparator;
  std::optional<std::string_view> new_family;
  uint64_t tag = 0;
  for (bool known = true; known && fields.ReadVarint64(&tag);) {
    if (tag >= kMinLogTag) manifest->has_rocksdb_fields = true;
    uint64_t number = 0;
    std::string_view skipped;
    switch (tag) {
      case kComparatorTag:
        known = fields.ReadLengthPrefixed(&comparator);
        break;
      case kNewFamilyTag:
        known = fields.ReadLengthPrefixed(&new_family.emplace());
        break;
      case kNextFileTag:
        known = fields.ReadVarint64(&number);
        manifest->next_file_number =
            std::max(manifest->next_file_number, number);
        break;
      case kLogNumberTag:
      case kLastSequenceTag:
      case kPreviousLogTag:
      case kMinLogTag:
      case kFamilyTag:
      case kMaxFamilyTag:
        known = fields.ReadVarint64(&number);
        break;
      default:
        known = (tag & kSkippableTagBit) != 0 &&
                fields.ReadLengthPrefixed(&skipped);
    }
  }
  if (new_family.has_value()) {
    manifest->comparators[std::string(*new_family)] = comparator;
  } else if (!comparator.empty()) {
    // A manifest begins with the default family.
    manifest->comparators.emplace("default", comparator);
  }
}

// Returns the parts of a field of RocksDB: n is a number, and b is bytes after
// their length. A digit is a list of such bytes with tags, which ends with that
// tag. nullopt: the field is unknown.
std::optional<std::string_view> PartsOfField(uint64_t tag) {
  constexpr std::pair<uint64_t, std::string_view> kFields[] = {
      {kComparatorTag, "b"},
      {kLogNumberTag, "n"},
      {kNextFileTag, "n"},
      {kLastSequenceTag, "n"},
      {5, "nb"},  // A compaction cursor.
      {6, "nn"},  // A removed table.
      {kPreviousLogTag, "n"},
      {kMinLogTag, "n"},
      {100, "nnnbbnn"},   // A new table.
      {103, "nnnbbnn1"},  // A new table with further fields.
      {kFamilyTag, "n"},
      {kNewFamilyTag, "b"},
      {202, ""},  // The family is dropped.
      {kMaxFamilyTag, "n"},
      {300, "n"},       // The edit is part of an atomic group.
      {400, "nnnbb0"},  // A new blob file.
      {401, "nnn0"},    // Garbage in a blob file.
  };
  for (const auto& [known, parts] : kFields) {
    if (known == tag) return parts;
  }
  if ((tag & kSkippableTagBit) != 0) return "b";
  return std::nullopt;
}

// Reads a field with these `parts`. Its last number and its last bytes are
// stored in the two last arguments. False: it is unknown or incomplete.
bool ReadField(Decoder& fields, std::optional<std::string_view> parts,
               uint64_t* number, std::string_view* bytes) {
  return parts.has_value() && std::ranges::all_of(*parts, [&](char part) {
           if (part == 'n') return fields.ReadVarint64(number);
           if (part == 'b') return fields.ReadLengthPrefixed(bytes);
           while (fields.ReadVarint64(number)) {
             if (*number == static_cast<uint64_t>(part - '0')) return true;
             if (!fields.ReadLengthPrefixed(bytes)) break;
           }
           return false;
         });
}

// RocksDB keeps the highest cutoff, which need not be the last one.
void RaiseCutoff(std::string_view given, std::string* cutoff) {
  const auto number = [](std::string_view bytes) {
    return bytes.size() == kSourceTimestampBytes ? DecodeFixed64(bytes.data())
                                                 : 0;
  };
  if (number(given) >= number(*cutoff)) *cutoff = given;
}

// A cutoff comes after the tables of its edit, so this reads whole edits.
absl::Status ReadCutoffs(const std::string& path, SourceManifest* manifest) {
  constexpr uint64_t kCutoffTag = kSkippableTagBit + 6;
  std::map<uint64_t, std::string> names = {{0, "default"}};
  bool is_understood = true;
  std::string edit;
  const auto take = [&](const Fragment& fragment) {
    if (fragment.begins_record) edit.clear();
    edit.append(fragment.bytes);
    uint64_t family = 0;  // Its field comes before the other two.
    for (Decoder fields(edit);
         fragment.ends_record && is_understood && !fields.empty();) {
      uint64_t tag = 0;
      uint64_t number = 0;
      std::string_view bytes;
      is_understood = fields.ReadVarint64(&tag) &&
                      ReadField(fields, PartsOfField(tag), &number, &bytes);
      if (tag == kFamilyTag) family = number;
      if (tag == kNewFamilyTag) manifest->cutoffs.erase(names[family] = bytes);
      if (tag == kCutoffTag) {
        RaiseCutoff(bytes, &manifest->cutoffs[names[family]]);
      }
    }
  };
  LISSOM_RETURN_IF_ERROR(WalkLog(path, 0, take).status());
  if (is_understood) return absl::OkStatus();
  return absl::FailedPreconditionError(
      path + ": has an unknown field, so full_history_ts_low cannot be read");
}

// Returns the first version of RocksDB that knows this type of fragment.
RocksDbVersion VersionThatKnows(int type) {
  if (type <= kLastDataType) return {};
  if (type == kCompressionType) return {7, 1};
  if (type <= 11) return {8, 4};  // The sizes of timestamps.
  return {9, 11};                 // Facts about the previous WAL.
}

// Finds the prepared transactions of a write batch, and those that it finishes.
// False: the batch has an unknown or incomplete entry.
bool ReadTransactions(std::string_view batch, std::set<std::string>* prepared) {
  constexpr size_t kBatchHeaderBytes = 12;
  enum : uint8_t { kPrepare = 10, kCommit, kRollback, kCommitWithTime = 21 };
  // The parts of an entry, by its tag, as in PartsOfField.
  constexpr std::string_view kEntries[] = {
      "b", "bb", "bb", "b",  "nb", "nbb", "nbb", "b",   "nb",
      "",  "b",  "b",  "b",  "",   "nbb", "bb",  "nbb", "bb",
      "",  "",   "b",  "bb", "bb", "nbb", "bb",  "nbb"};
  if (batch.size() < kBatchHeaderBytes) return false;
  for (Decoder entries(batch.substr(kBatchHeaderBytes)); !entries.empty();) {
    uint64_t tag = 0;
    uint64_t family = 0;
    std::string_view name;
    if (!entries.ReadVarint64(&tag) || tag >= std::size(kEntries) ||
        !ReadField(entries, kEntries[tag], &family, &name)) {
      return false;
    }
    if (tag == kPrepare) prepared->emplace(name);
    if (tag == kCommit || tag == kRollback || tag == kCommitWithTime) {
      prepared->erase(std::string(name));
    }
  }
  return true;
}

}  // namespace

absl::StatusOr<LogEnd> CheckSourceWal(const std::string& path, uint64_t number,
                                      SourceWals* wals) {
  std::string batch;
  bool is_compressed = false;
  const auto take = [&](const Fragment& fragment) {
    wals->needed_version =
        std::max(wals->needed_version, VersionThatKnows(fragment.type));
    if (fragment.type == kCompressionType) is_compressed = true;
    if (fragment.type > kLastDataType) return;
    if (fragment.begins_record) batch.clear();
    batch.append(fragment.bytes);
    if (fragment.ends_record &&
        (is_compressed || !ReadTransactions(batch, &wals->prepared))) {
      wals->has_unread_batches = true;
    }
  };
  LISSOM_ASSIGN_OR_RETURN(const LogWalk walk, WalkLog(path, number, take));
  return walk.end;
}

absl::StatusOr<SourceManifest> ReadSourceManifest(const std::string& path) {
  SourceManifest manifest;
  std::string edit;  // Only the beginning of a long one.
  const auto take = [&](const Fragment& fragment) {
    if (fragment.begins_record) edit.clear();
    if (edit.size() < kLogBlockBytes) edit.append(fragment.bytes);
    if (fragment.ends_record) ReadSourceEdit(edit, &manifest);
  };
  LISSOM_ASSIGN_OR_RETURN(const LogWalk walk, WalkLog(path, 0, take));
  if (walk.end != LogEnd::kClean) return DamagedLog(path, walk.valid_bytes);
  if (std::ranges::any_of(manifest.comparators, [](const auto& family) {
        return family.second.ends_with(kTimestampSuffix);
      })) {
    manifest.has_timestamps = true;
    LISSOM_RETURN_IF_ERROR(ReadCutoffs(path, &manifest));
  }
  return manifest;
}

}  // namespace lissom::tools

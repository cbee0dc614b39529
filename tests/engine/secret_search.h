// A *secret* is a string of ten bytes that a test embeds in keys and values, so
// that it can find them in the files of a database later. It consists of '#'
// and nine random letters or digits, so it does not occur by chance, and no
// message needs to escape it.
//
// SecretSearch finds all secrets in the files of a database. It searches the
// raw bytes of every file, and it also decompresses every entry of a table and
// every record of a blob file, whether the database still uses them or not.
//
// Thread-compatible. The functions report failures to gtest.
#ifndef LISSOM_TESTS_ENGINE_SECRET_SEARCH_H_
#define LISSOM_TESTS_ENGINE_SECRET_SEARCH_H_

#include <algorithm>
#include <array>
#include <cstddef>
#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "db/data_files/blob_format.h"
#include "db/data_files/table_check.h"
#include "db/filename.h"
#include "db/wal/log_format.h"
#include "gtest/gtest.h"
#include "lissom/comparator.h"
#include "lissom/testing/memory_file_system.h"
#include "table/table_reader.h"
#include "util/memory/block_cache.h"
#include "util/random.h"
#include "util/status_macros.h"

namespace lissom {

inline constexpr size_t kSecretBytes = 10;
inline constexpr char kSecretMark = '#';
inline constexpr std::string_view kSecretAlphabet =
    "0123456789ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz";

// The nine characters of a secret, with seven bits for each.
using Secret = uint64_t;

inline std::string NewSecret(Random& random) {
  std::string text(1, kSecretMark);
  while (text.size() < kSecretBytes) {
    text += kSecretAlphabet[random.Uniform(kSecretAlphabet.size())];
  }
  return text;
}

// Returns the secrets in `bytes`, in order.
inline std::vector<Secret> SecretsIn(std::string_view bytes) {
  const auto is_valid = [](char c) {
    return (c >= '0' && c <= '9') || (c >= 'A' && c <= 'Z') ||
           (c >= 'a' && c <= 'z');
  };
  std::vector<Secret> secrets;
  for (size_t at = bytes.find(kSecretMark);
       at != std::string_view::npos && bytes.size() - at >= kSecretBytes;
       at = bytes.find(kSecretMark, at + 1)) {
    const std::string_view text = bytes.substr(at + 1, kSecretBytes - 1);
    if (!std::all_of(text.begin(), text.end(), is_valid)) continue;
    Secret secret = 0;
    for (const char c : text) secret = secret << 7 | static_cast<uint8_t>(c);
    secrets.push_back(secret);
  }
  return secrets;
}

inline std::string TextOfSecret(Secret secret) {
  std::string text(kSecretBytes, kSecretMark);
  for (size_t i = kSecretBytes - 1; i > 0; --i, secret >>= 7) {
    text[i] = static_cast<char>(secret & 0x7f);
  }
  return text;
}

enum class Storage : uint8_t {
  kTable,  // Any part of an SSTable except its dictionaries.
  kDictionary,
  kBlobFile,    // One that min_blob_size has requested.
  kCopiedFile,  // An automatic blob file into which a job has copied values.
  kAdoptedWal,  // An automatic blob file that was a WAL.
  kWal,
  kManifest,
  kOtherFile,  // For example, LOG.
};
inline constexpr std::array<const char*, 8> kStorageNames = {
    "a table",        "a dictionary",
    "a blob file",    "a copied automatic blob file",
    "an adopted WAL", "a WAL",
    "a manifest",     "another file"};
inline const char* NameOf(Storage storage) {
  return kStorageNames[static_cast<size_t>(storage)];
}

// A number for each kind of storage.
using StorageCounts = std::array<uint64_t, kStorageNames.size()>;

struct Finding {
  Secret secret;
  Storage storage;
  friend bool operator==(const Finding&, const Finding&) = default;
};

class SecretSearch {
 public:
  struct File {
    uint64_t size = 0;
    std::vector<Finding> findings = {};
  };
  using Files = std::map<std::string, File>;  // By name.

  // `comparators` must include those of all tables.
  SecretSearch(std::shared_ptr<MemoryFileSystem> files, std::string directory,
               std::vector<std::shared_ptr<const Comparator>> comparators)
      : files_(std::move(files)),
        directory_(std::move(directory)),
        comparators_(std::move(comparators)) {}

  // The result is valid until the next call. Requires: no job is writing a
  // table or a blob file.
  const Files& SearchAll() {
    Files before = std::exchange(found_, {});
    const std::vector<std::string> names =
        files_->ListDirectory(directory_).value();
    for (const std::string& name : names) {
      const std::string path = directory_ + "/" + name;
      const FileInfo info = files_->GetFileInfo(path).value();
      if (info.type != FileInfo::Type::kFile) continue;
      const uint64_t size = info.size;
      const Storage storage = StorageOf(name);
      File& file = found_[name];
      // Tables and blob files are immutable, and their names are not reused.
      if ((storage == Storage::kTable || storage == Storage::kBlobFile) &&
          before[name].size == size) {
        file = std::move(before[name]);
        continue;
      }
      file.size = size;
      const absl::Status status = Search(path, storage, file);
      EXPECT_TRUE(status.ok()) << "cannot search " << path << ": " << status;
    }
    return found_;
  }

 private:
  // An automatic blob file has the name of a table, so Search corrects this.
  static Storage StorageOf(std::string_view name) {
    // These two also cover the names in a directory of backups.
    if (name.ends_with(".sst")) return Storage::kTable;
    if (name.ends_with(".blob")) return Storage::kBlobFile;
    const std::optional<ParsedFileName> parsed = ParseFileName(name);
    if (!parsed.has_value()) return Storage::kOtherFile;
    if (parsed->type == FileType::kWal) return Storage::kWal;
    return parsed->type == FileType::kManifest ? Storage::kManifest
                                               : Storage::kOtherFile;
  }

  static void Scan(std::string_view bytes, Storage storage, File& file) {
    for (const Secret secret : SecretsIn(bytes)) {
      file.findings.push_back({secret, storage});
    }
  }

  absl::Status Search(const std::string& path, Storage storage, File& file) {
    LISSOM_ASSIGN_OR_RETURN(std::string bytes, files_->GetBytes(path));
    if (storage == Storage::kTable && BeginsLikeBlobFile(bytes))
      storage = Storage::kCopiedFile;
    if (storage != Storage::kWal && bytes.starts_with(kWalMagic))
      storage = Storage::kAdoptedWal;
    if (storage == Storage::kTable) {
      LISSOM_ASSIGN_OR_RETURN(const TableIdentity table,
                              ReadTableIdentity(*files_, path));
      CutOutDictionaries(table.properties, bytes, file);
      LISSOM_RETURN_IF_ERROR(SearchEntries(path, table, file));
    } else if (storage == Storage::kBlobFile ||
               storage == Storage::kCopiedFile) {
      LISSOM_RETURN_IF_ERROR(SearchBlobs(path, storage, file));
    }
    // In a table, this covers the indexes, range deletes and properties.
    Scan(bytes, storage, file);
    return absl::OkStatus();
  }

  // Searches the dictionaries, which are stored uncompressed, and replaces them
  // by zeros in `bytes`.
  static void CutOutDictionaries(const TableProperties& properties,
                                 std::string& bytes, File& file) {
    for (const std::vector<BlockHandle>& blocks :
         {properties.SpareDictionaries(), properties.TailDictionaries()}) {
      for (const BlockHandle& block : blocks) {
        Scan(std::string_view(bytes).substr(block.offset, block.stored_size),
             Storage::kDictionary, file);
        bytes.replace(block.offset, block.stored_size, block.stored_size, '\0');
      }
    }
  }

  absl::Status SearchEntries(const std::string& path,
                             const TableIdentity& table, File& file) {
    const auto comparator =
        std::ranges::find_if(comparators_, [&](const auto& one) {
          return one->Name() == table.properties.comparator;
        });
    if (comparator == comparators_.end()) {
      return absl::InvalidArgumentError("its comparator is unknown");
    }
    LISSOM_ASSIGN_OR_RETURN(std::unique_ptr<RandomAccessFile> opened,
                            files_->OpenForRead(path, {}));
    LISSOM_ASSIGN_OR_RETURN(const std::unique_ptr<TableReader> reader,
                            TableReader::Open({.order = KeyOrder(*comparator),
                                               .cache = cache_,
                                               .id = table.id,
                                               .file_size = table.size},
                                              path, std::move(opened)));
    const auto it = reader->NewIterator({.fill_cache = false});
    for (it->SeekToFirst(); it->Valid(); it->Next()) {
      Scan(it->key().user_key, Storage::kTable, file);
      Scan(it->value(), Storage::kTable, file);
    }
    return it->status();
  }

  absl::Status SearchBlobs(const std::string& path, Storage storage,
                           File& file) {
    LISSOM_ASSIGN_OR_RETURN(const std::unique_ptr<RandomAccessFile> opened,
                            files_->OpenForRead(path, {}));
    LISSOM_ASSIGN_OR_RETURN(const BlobFileInfo info,
                            ReadBlobFileInfo(*opened, path, {}));
    const auto visit = [&](const BlobReference& blob, std::string_view stored) {
      if (!blob.is_compressed()) return absl::OkStatus();
      std::string value(blob.size, '\0');
      absl::Status status = InflateBlob(path, blob, stored, value.data());
      Scan(value, storage, file);
      return status;
    };
    return CheckBlobFile({.file = *opened, .path = path, .info = info}, nullptr,
                         visit);
  }

  const std::shared_ptr<MemoryFileSystem> files_;
  const std::string directory_;
  const std::vector<std::shared_ptr<const Comparator>> comparators_;
  const std::shared_ptr<BlockCache> cache_ = std::make_shared<BlockCache>(0);
  Files found_;
};

}  // namespace lissom

#endif  // LISSOM_TESTS_ENGINE_SECRET_SEARCH_H_

// The names of the files in the directory of a database:
//
//   000012.sst          a table, or an automatic blob file
//   INGESTED-000012     is empty, and says that this table was ingested
//   000013.blob         a blob file: values that tables refer to
//   000007.log          a WAL
//   MANIFEST-000003     a manifest
//   SYNCED-000003-000009  is empty, and says that manifest 3 has edit 9
//   CURRENT             names the valid manifest
//   CURRENT.000003.tmp  will become CURRENT; obsolete after a crash
//   CURRENT.000000.tmp  reserves disk space (db/files/disk_reserve.h)
//   CURRENT.unfinished  is empty, and marks a checkpoint that is being made
//   BULK.000001.tmp     will be ingested; obsolete after a crash
//   LOCK                is locked while the database is open
//   LOG, LOG.old        the log for the operator
//   LOG.lissom-000002   an older one; its number is its age
//   OPTIONS             the options as text (db/open/options_io.h)
//   OPTIONS.tmp         will become OPTIONS; obsolete after a crash
//
// All other numbers come from one counter and have at least six digits. No
// number is used twice.
#ifndef LISSOM_DB_FILENAME_H_
#define LISSOM_DB_FILENAME_H_

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

namespace lissom {

enum class FileType {
  kTable,
  kWal,
  kManifest,
  kCurrent,
  kCurrentTemp,
  kReserve,
  kLock,
  kInfoLog,
  kOptions,
  kOptionsTemp,
  kBlob,
  kSyncedEdit,
  kIngestMark
};

struct ParsedFileName {
  FileType type;
  uint64_t number = 0;  // 0 for files without one.
  uint64_t edit = 0;    // Only for kSyncedEdit.
};

// It is parsed as a kCurrentTemp with the number 0.
inline constexpr char kUnfinishedName[] = "CURRENT.unfinished";

// nullopt: not the name of a file of lissom.
std::optional<ParsedFileName> ParseFileName(std::string_view name);

std::string TableFileName(const std::string& directory, uint64_t number);
std::string IngestMarkFileName(const std::string& directory, uint64_t number);
// While SstFileWriter writes a file with the name of a table, this empty file
// is beside it. No database ever removes either of them.
inline std::string WriterMarkFileName(const std::string& table_path) {
  return table_path + ".unfinished";
}
std::string BlobFileName(const std::string& directory, uint64_t number);
std::string WalFileName(const std::string& directory, uint64_t number);
std::string ManifestFileName(const std::string& directory, uint64_t number);
std::string SyncedEditFileName(const std::string& directory, uint64_t manifest,
                               uint64_t edit);
std::string CurrentFileName(const std::string& directory);
std::string CurrentTempFileName(const std::string& directory, uint64_t number);
// No manifest has the number 0. So every release takes the reserve for a file
// that a crash has left, and removes it at the next open.
std::string ReserveFileName(const std::string& directory);
// A table that a program writes in the directory of an open database, to ingest
// it. Open and Destroy remove it: it is parsed as a kCurrentTemp with the
// number 0, because `index` is not a file number.
std::string BulkTempFileName(const std::string& directory, uint64_t index);
std::string UnfinishedFileName(const std::string& directory);
std::string LockFileName(const std::string& directory);
std::string InfoLogFileName(const std::string& directory);
std::string OptionsFileName(const std::string& directory);
std::string OptionsTempFileName(const std::string& directory);

}  // namespace lissom

#endif  // LISSOM_DB_FILENAME_H_

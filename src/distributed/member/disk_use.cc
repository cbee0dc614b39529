#include "src/distributed/member/disk_use.h"

#include <algorithm>
#include <filesystem>
#include <system_error>

#include "lissom/file_system.h"
#include "lissom/metrics.h"

namespace lissom {
namespace {

uint8_t PercentOfBytes(uint64_t part, double whole) {
  if (whole <= 0) return 0;
  return static_cast<uint8_t>(
      std::min(100.0, 100 * static_cast<double>(part) / whole));
}

}  // namespace

cluster::DiskUse DiskUseOf(const DiskBytes& bytes) {
  const uint8_t of_limit =
      PercentOfBytes(bytes.data, static_cast<double>(bytes.limit));
  const double size = static_cast<double>(bytes.used) +
                      static_cast<double>(bytes.free.value_or(0));
  // Other programs' files do not matter while they leave the database all the
  // space that its limit allows.
  const bool limit_comes_first =
      bytes.limit != 0 && bytes.data + bytes.free.value_or(0) >= bytes.limit;
  if (!bytes.free.has_value() || limit_comes_first ||
      of_limit > PercentOfBytes(bytes.used, size)) {
    return {.disk_percent = of_limit, .data_percent = of_limit};
  }
  return {.disk_percent = PercentOfBytes(bytes.used, size),
          .data_percent = PercentOfBytes(bytes.data, size)};
}

// A FileSystem does not tell its size, so the system is asked. If that does
// not know the directory, the disk counts as having nothing but the database.
cluster::DiskUse MeasureDisk(const DB& db, const Options& options,
                             const std::string& directory) {
  const Metrics metrics = db.GetMetrics();
  const uint64_t data =
      metrics.table_bytes + metrics.blob_file_bytes + metrics.wal_file_bytes;
  DiskBytes bytes = {
      .data = data, .limit = options.max_space_bytes, .used = data};
  bytes.free = (options.file_system != nullptr ? options.file_system
                                               : FileSystem::Posix())
                   ->FreeBytes(directory);
  if (!bytes.free.has_value()) return DiskUseOf(bytes);
  std::error_code error;
  const std::filesystem::space_info space =
      std::filesystem::space(directory, error);
  if (!error) bytes.used = space.capacity - space.free;
  cluster::DiskUse use = DiskUseOf(bytes);
  use.free_bytes = *bytes.free;
  return use;
}

}  // namespace lissom

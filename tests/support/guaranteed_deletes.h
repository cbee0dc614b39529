// The promise of docs/disk-space.md about deletes on a full disk.
#ifndef LISSOM_TESTS_SUPPORT_GUARANTEED_DELETES_H_
#define LISSOM_TESTS_SUPPORT_GUARANTEED_DELETES_H_

#include <algorithm>
#include <cstdint>

namespace lissom {

// Returns how many bytes of delete records the WAL accepts after another
// program has filled the disk: 8 KiB, plus 1 MiB for each GiB of tables, up to
// 16 MiB.
constexpr uint64_t GuaranteedDeletes(uint64_t table_bytes) {
  return std::min((uint64_t{8} << 10) + table_bytes / 1024, uint64_t{16} << 20);
}

}  // namespace lissom

#endif  // LISSOM_TESTS_SUPPORT_GUARANTEED_DELETES_H_

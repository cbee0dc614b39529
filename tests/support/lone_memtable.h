// Memtables for tests and benchmarks that have no database.
#ifndef LISSOM_TESTS_SUPPORT_LONE_MEMTABLE_H_
#define LISSOM_TESTS_SUPPORT_LONE_MEMTABLE_H_

#include <cstddef>
#include <cstdint>
#include <memory>

#include "db/memtable/memtable.h"
#include "db/memtable/memtable_memory.h"

namespace lissom {

// Creates a memtable that is counted alone. `keep_bytes` says how much of its
// memory is kept for a successor.
inline Ref<Memtable> NewLoneMemtable(const KeyOrder& order, uint64_t log_number,
                                     size_t keep_bytes = 0,
                                     MemtableRep rep = MemtableRep::kTree) {
  return Memtable::Create(
      order, log_number,
      std::make_shared<MemtableMemory>(
          MemtableMemory::Sizes{.kept = keep_bytes}, nullptr),
      rep);
}

}  // namespace lissom

#endif  // LISSOM_TESTS_SUPPORT_LONE_MEMTABLE_H_

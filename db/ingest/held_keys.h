// HeldKeys says which writes must wait for an ingestion: those that change a
// key between the ends of one of its tables.
//
// Threads: thread-safe, except for Add.
#ifndef LISSOM_DB_INGEST_HELD_KEYS_H_
#define LISSOM_DB_INGEST_HELD_KEYS_H_

#include <cstdint>
#include <map>
#include <span>

#include "db/data_files/table_file.h"
#include "db/ingest/span_union.h"
#include "db/write/write_request.h"

namespace lissom {

class HeldKeys {
 public:
  // `order` and `tables` outlive this object.
  void Add(uint32_t family, const KeyOrder& order,
           std::span<const TableMetadata> tables);

  // Throws what a comparator throws.
  bool IsChangedBy(const WriteRequest& request) const;

 private:
  bool Overlaps(uint32_t family, const KeySpan& span) const;

  std::map<uint32_t, SpanUnion> by_family_;
};

}  // namespace lissom

#endif  // LISSOM_DB_INGEST_HELD_KEYS_H_

// ScanLog has the ranges of keys that the iterators of a transaction have
// passed. A key that is added to one of them later would have changed what the
// transaction saw.
//
// Each seek begins a range at its target. Each move extends that range to the
// key that it finds, or to the iterator's bound if it finds none.
//
// Threads: thread-compatible. The transaction and its iterators share it.
#ifndef LISSOM_DB_TRANSACTION_SCAN_LOG_H_
#define LISSOM_DB_TRANSACTION_SCAN_LOG_H_

#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "db/transaction/change_finder.h"
#include "lissom/iterator.h"
#include "lissom/options.h"
#include "table/format/internal_key.h"

namespace lissom {

struct ScanLog {
  struct Range {
    uint32_t family = 0;
    bool end_exclusive = false;
    std::optional<std::string> begin = std::nullopt;
    std::optional<std::string> end = std::nullopt;

    KeyInterval keys() const { return {begin, end, end_exclusive}; }
  };

  std::vector<Range> ranges;
  size_t key_bytes = 0;
  // Why a move could not be noted. The transaction must not commit then.
  absl::Status failure;
  // Set when the transaction has ended. Iterators do not use the rest then.
  bool ended = false;

  size_t memory_bytes() const {
    return ranges.capacity() * sizeof(Range) + key_bytes;
  }
};

// Returns an iterator that notes the moves of `inner` in `log`. `inner` reads
// this family, and was made with these options.
std::unique_ptr<Iterator> NewLoggingIterator(std::unique_ptr<Iterator> inner,
                                             const ReadOptions& options,
                                             uint32_t family, KeyOrder order,
                                             std::shared_ptr<ScanLog> log);

}  // namespace lissom

#endif  // LISSOM_DB_TRANSACTION_SCAN_LOG_H_

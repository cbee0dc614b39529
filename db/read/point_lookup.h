// PointLookup answers Get. It searches the memtables, newest first, then the
// tables of level 0, newest first, then one table of each deeper level. The
// first of them that has an entry of the key, or a range delete over it,
// decides. Range deletes are looked at before filters, which know only entries.
#ifndef LISSOM_DB_READ_POINT_LOOKUP_H_
#define LISSOM_DB_READ_POINT_LOOKUP_H_

#include <cstdint>
#include <span>
#include <string_view>

#include "absl/status/status.h"
#include "db/read/expiry_era.h"
#include "db/read/view.h"
#include "table/format/blob_reference.h"
#include "table/format/internal_key.h"
#include "table/table_reader.h"

namespace lissom {

// The result of a lookup. `value` lives as long as `owner`. `owner` lives
// until the ReadView in which it was found ends or leaves its epoch. To keep
// the value longer, take a Ref to `owner`.
struct LookupResult {
  std::string_view value;
  const RefCounted* owner = nullptr;
  Ref<const RefCounted> pin = nullptr;  // Set if nothing else keeps `owner`.
  // Not 0: the newest version of the key is a merge operand with this sequence,
  // and `value` is the operand. Its status is kNotFound, because this is no
  // value yet: see merged_lookup.h. Also set if `expires` or `apart` is.
  SequenceNumber operand_sequence = 0;

  // How the lookup went, for the metrics. Also set if no value was found.
  static constexpr int kMemtables = -1;
  static constexpr int kNowhere = -2;
  int found_in = kNowhere;  // The level that answered, or one of these.
  uint32_t ruled_out = 0;   // Tables ruled out by their filters.
  uint32_t in_vain = 0;     // Tables searched that did not have the key.

  // The newest version is a put with expiry, and `value` ends with its time.
  // Its status is kNotFound until TakeUnlessExpired has looked at it.
  bool expires = false;
  // The newest version is a put whose value is in a blob file, and `value` is
  // the reference, with the time if it expires. See BlobReader::Resolve.
  bool apart = false;

  // Keeps `owner` alive when the ReadView leaves its epoch. The View keeps its
  // memtables itself.
  void Pin() {
    if (!pin && found_in != kMemtables) pin = Ref<const RefCounted>(owner);
  }
};

// Returns OK and sets *result; kNotFound, without a message, if the key does
// not exist, is deleted, or if result->operand_sequence is set; or the error of
// a table that could not be read. To open or read a table, it leaves the
// epoch of `view`. It allocates nothing if the blocks are cached.
absl::Status PointLookup(ReadView& view, const LookupKey& key,
                         const TableReadOptions& options, LookupResult* result);
// The same for ReadOptions::ignore_range_deletes.
absl::Status PointLookupWithoutRangeDeletes(ReadView& view,
                                            const LookupKey& key,
                                            const TableReadOptions& options,
                                            LookupResult* result);
// Does one of the two.
[[gnu::always_inline]] inline absl::Status PointLookup(
    ReadView& view, const LookupKey& key, const TableReadOptions& options,
    LookupResult* result, bool ignore_range_deletes) {
  if (ignore_range_deletes) [[unlikely]] {
    return PointLookupWithoutRangeDeletes(view, key, options, result);
  }
  return PointLookup(view, key, options, result);
}

// Continues the lookup that has found a merge operand in *result. The sequence
// of `key` is the one before that of the operand. It begins at the table with
// the operand, and does not read the block in result->pin again.
absl::Status LookupOlder(ReadView& view, const LookupKey& key,
                         const TableReadOptions& options, LookupResult* result,
                         bool ignore_range_deletes);

// Ends a lookup that has set result->expires, for a reader at `time`. Returns
// kNotFound, or OK; then result->value is the user's value, unless `apart` is
// set.
absl::Status TakeUnlessExpired(const ReadTime& time, LookupResult* result);
// Returns when the value of a lookup that has ended with OK expires. Requires:
// if it is in a blob file, it was not resolved.
ExpiryTime ExpiryOfResult(const LookupResult& result);
// The same for a lookup that has set result.expires, and has not ended yet.
ExpiryTime PendingExpiry(const LookupResult& result);
// Requires: result.apart.
BlobReference ReferenceOfResult(const LookupResult& result);

// One of several lookups that are made together.
struct LookupRequest {
  LookupKey key;
  LookupResult result = {};
  absl::Status status = {};  // As returned by PointLookup.
};

// Does a PointLookup for each request, all in one View. This is much faster
// than one lookup after the other, because the waits for memory and for the
// disk overlap. The results of all requests stay valid if it leaves the epoch.
// If `older` has any requests, it does a LookupOlder for these instead.
// Requires: at most TableReader::kMaxRequests requests.
void PointLookups(ReadView& view, std::span<LookupRequest> requests,
                  const TableReadOptions& options,
                  bool ignore_range_deletes = false,
                  TableReader::Requests older = 0);

}  // namespace lissom

#endif  // LISSOM_DB_READ_POINT_LOOKUP_H_

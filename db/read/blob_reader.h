// How reads get the values in blob files (db/data_files). BlobReader reads them
// for one call, and ShownBlob is the one at which an iterator is.
//
// Lifetime: the caller holds the View in which it found a reference, because
//   only that keeps the blob file. A value that was read needs nothing.
// Threads: thread-compatible.
#ifndef LISSOM_DB_READ_BLOB_READER_H_
#define LISSOM_DB_READ_BLOB_READER_H_

#include <memory>
#include <span>
#include <string_view>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "db/data_files/blob_set.h"
#include "db/metrics/metrics_recorder.h"
#include "db/read/blob_readahead.h"
#include "db/read/point_lookup.h"
#include "db/read/view.h"
#include "table/format/blob_reference.h"
#include "table/internal_iterator.h"
#include "table/table_reader.h"
#include "util/threads/ref_counted.h"

namespace lissom {

// Borrows its arguments. Errors: those of BlobSet::Read.
class BlobReader {
 public:
  // `metrics` may be null.
  BlobReader(const View& view, const TableReadOptions& options,
             MetricsRecorder* metrics)
      : files_(view.version().blobs()),
        order_(view.version().order()),
        options_(options),
        metrics_(metrics) {}

  // Requires for these two: the caller is in no epoch.
  void Read(std::span<BlobRead> reads) const;
  // Returns the value onto which merge operands are folded, if the version
  // before them is the reference `stored`. Null: it has an expiry, and so is a
  // tombstone for them (visibility.h).
  absl::StatusOr<Ref<const BlobValue>> ReadBase(std::string_view stored) const;

  // Ends a lookup in `view` that has set result->apart: puts the value in place
  // of the reference. Leaves the epoch unless the value is in the cache.
  absl::Status Resolve(ReadView& view, LookupResult* result) const;
  // Does that for each request in `which` that has set result.apart, and sets
  // its status. Their reads overlap. Requires: the caller is in no epoch, and
  // the results are pinned.
  void Resolve(std::span<LookupRequest> requests,
               TableReader::Requests which) const;

 private:
  friend class ShownBlob;

  void Count(const BlobRead& read) const;

  const BlobSet& files_;
  const KeyOrder& order_;
  const TableReadOptions& options_;
  MetricsRecorder* const metrics_;
};

class ShownBlob {
 public:
  // Releases the value before. False: `stored` is malformed.
  bool MoveTo(std::string_view stored) {
    Release();
    return reference_.Decode(stored);
  }
  void Release() {
    value_ = {};
    owner_.reset();
  }
  ExpiryTime expiry() const {
    return reference_.expiry == 0 ? kNeverExpires : reference_.expiry;
  }
  uint64_t file() const { return reference_.file; }
  bool is_loaded() const { return !value_.empty(); }
  // If `scan` is not null, the values that come next in it are requested, from
  // the second value on that is not in the cache. Requires: `forward` is the
  // direction of its last move.
  absl::Status Load(const BlobReader& reader, EntryCursor* scan, bool forward);
  // Will the next Load be a sample for ChargeBlobStep?
  bool IsSample() const;
  // Call this at a seek, after which the iterator may read only one value.
  void EndScan() {
    scanning_ = has_hit_ = false;
    scanned_bytes_ = 0;
    windows_.EndScan();
  }
  // Empty until it is loaded.
  std::string_view value() const { return value_; }

 private:
  // Is this a step of a scan that would be much quicker in a table?
  bool is_slow_step() const { return scanning_ && reference_.size < 16 << 10; }
  bool LoadFromWindows(const BlobReader& reader);

  BlobReference reference_;
  std::string_view value_;  // In owner_, or else in windows_.
  Ref<const BlobValue> owner_ = nullptr;
  uint64_t scanned_bytes_ = 0;  // Since EndScan.
  bool scanning_ = false;       // A value came from a file since EndScan.
  bool forward_ = true;         // The direction at that value.
  // A value came from the cache since EndScan. A scan of small values caches
  // only its first one, so this shows that they are read a second time.
  bool has_hit_ = false;
  BlobWindows windows_;
  std::unique_ptr<BlobReadahead> ahead_;  // Null until a scan needs it.
};

}  // namespace lissom

#endif  // LISSOM_DB_READ_BLOB_READER_H_

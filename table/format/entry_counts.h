// EntryCounts are what the manifest says about the entries of a table, and the
// properties of the table do not. The builder and the verifier count them.
#ifndef LISSOM_TABLE_FORMAT_ENTRY_COUNTS_H_
#define LISSOM_TABLE_FORMAT_ENTRY_COUNTS_H_

#include <algorithm>
#include <cstdint>
#include <string_view>

#include "table/format/blob_reference.h"
#include "table/format/internal_key.h"

namespace lissom {

class EntryCounts {
 public:
  // Requires: a put with expiry has a time.
  void Add(EntryKind kind, std::string_view value) {
    if (kind == EntryKind::kPut) {
      last_ = kNeverExpires;
    } else if (kind == EntryKind::kMerge) {
      last_ = kNeverExpires;
      ++merge_operands_;
    } else if (kind == EntryKind::kPutWithExpiry) {
      AddExpiry(ExpiryOf(value));
    } else if (kind == EntryKind::kBlobReference) {
      AddReference(value);
    }
  }

  uint64_t merge_operands() const { return merge_operands_; }
  // When the first and the last value expires. Both are 0 if there is no put
  // with expiry. The last one is kNeverExpires if there are other values, too.
  ExpiryTime first_expiry() const { return first_; }
  ExpiryTime last_expiry() const { return first_ == 0 ? 0 : last_; }

 private:
  void AddExpiry(ExpiryTime time) {
    first_ = first_ == 0 ? time : std::min(first_, time);
    last_ = std::max(last_, time);
  }
  [[gnu::noinline]] void AddReference(std::string_view value) {
    BlobReference reference;
    if (reference.Decode(value) && reference.expiry != 0) {
      AddExpiry(reference.expiry);
    } else {
      last_ = kNeverExpires;
    }
  }

  uint64_t merge_operands_ = 0;
  ExpiryTime first_ = 0;
  ExpiryTime last_ = 0;
};

}  // namespace lissom

#endif  // LISSOM_TABLE_FORMAT_ENTRY_COUNTS_H_

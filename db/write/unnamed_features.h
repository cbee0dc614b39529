// UnnamedFeatures knows which features the manifest does not name yet. A write
// that needs one of them must lead its group, and have it named first.
//
// Threads: only the leader of the write queue uses it.
#ifndef LISSOM_DB_WRITE_UNNAMED_FEATURES_H_
#define LISSOM_DB_WRITE_UNNAMED_FEATURES_H_

#include "db/version/feature.h"
#include "db/write/write_request.h"

namespace lissom {

class UnnamedFeatures {
 public:
  explicit UnnamedFeatures(Features named)
      : bits_(~named | WriteRequest::kCheckBit) {}

  // Returns those that the request needs.
  Features Of(const WriteRequest& request) const {
    return request.features & bits_ & ~WriteRequest::kCheckBit;
  }
  // Does the request need one of them, or has it a check? Every write asks.
  bool NeedsNamingOrCheck(const WriteRequest& request) const {
    return (request.features & bits_) != 0;
  }
  // The manifest now names what the request needs. Other column families may
  // still have a new merge operator.
  void NoteNamed(const WriteRequest& request) {
    bits_ &= ~request.features | kNewMergeOperator | WriteRequest::kCheckBit;
  }

 private:
  Features bits_;
};

}  // namespace lissom

#endif  // LISSOM_DB_WRITE_UNNAMED_FEATURES_H_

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
  explicit UnnamedFeatures(Features named) : bits_(~named) {}

  // Returns those that the request needs.
  Features Of(const WriteRequest& request) const {
    return request.features & bits_;
  }
  // The manifest now names what the request needs. Other column families may
  // still have a new merge operator.
  void NoteNamed(const WriteRequest& request) {
    bits_ &= ~request.features | kNewMergeOperator;
  }

 private:
  Features bits_;
};

}  // namespace lissom

#endif  // LISSOM_DB_WRITE_UNNAMED_FEATURES_H_

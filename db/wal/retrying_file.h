// A file that finds space for an append that has met a full disk. Every write
// appends to the log, so LogWriter goes through this layer only after a
// failure. size() does not count the appends that have passed it by.
#ifndef LISSOM_DB_WAL_RETRYING_FILE_H_
#define LISSOM_DB_WAL_RETRYING_FILE_H_

#include "lissom/file_system.h"
#include "lissom/forwarding_file_system.h"

namespace lissom {

class RetryingFile : public ForwardingWritableFile {
 public:
  using ForwardingWritableFile::ForwardingWritableFile;

  // The file below if its appends may be repeated, and otherwise this one.
  virtual WritableFile* ForFirstAttempt() = 0;
};

}  // namespace lissom

#endif  // LISSOM_DB_WAL_RETRYING_FILE_H_

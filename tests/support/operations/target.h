// The functions of this folder are the operations that the model, crash, fault,
// kill and stress tests share. They do not use gtest. They return the error of
// the first call that fails, and WrongAnswer if the database is wrong.
#ifndef LISSOM_TESTS_SUPPORT_OPERATIONS_TARGET_H_
#define LISSOM_TESTS_SUPPORT_OPERATIONS_TARGET_H_

#include <memory>
#include <string>

#include "absl/status/status.h"
#include "lissom/db.h"
#include "tests/support/operations/operation_counts.h"

namespace lissom {

// What an operation works on.
struct Target {
  DB& db;
  const Options& options;  // For opening a copy of `db`. With its file system.
  // The names of temporary files begin with this. Each thread needs its own.
  std::string scratch;
  OperationCounts& counts;  // Operations that have succeeded.
};

// The library never returns this code, so no test excuses it.
inline absl::Status WrongAnswer(const std::string& what) {
  return absl::UnknownError("wrong answer: " + what);
}

inline std::shared_ptr<FileSystem> FilesOf(const Options& options) {
  return options.file_system != nullptr ? options.file_system
                                        : FileSystem::Posix();
}

}  // namespace lissom

#endif  // LISSOM_TESTS_SUPPORT_OPERATIONS_TARGET_H_

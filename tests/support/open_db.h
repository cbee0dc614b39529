// OpenDb opens a database, and the test fails if that is not possible.
#ifndef LISSOM_TESTS_SUPPORT_OPEN_DB_H_
#define LISSOM_TESTS_SUPPORT_OPEN_DB_H_

#include <memory>
#include <utility>

#include "gtest/gtest.h"
#include "lissom/db.h"
#include "tests/support/expect_ok.h"

namespace lissom {

// Opens the database in the directory /db. Returns null after a failure.
inline std::unique_ptr<DB> OpenDb(const Options& options) {
  absl::StatusOr<std::unique_ptr<DB>> db = DB::Open(options, "/db");
  EXPECT_OK(db);
  return db.ok() ? *std::move(db) : nullptr;
}

}  // namespace lissom

#endif  // LISSOM_TESTS_SUPPORT_OPEN_DB_H_

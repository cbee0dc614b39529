// An iterator that has only an error, and what happens if that is never read.
#include "db/read/error_iterator.h"

#include <memory>

#include "absl/status/status.h"
#include "gmock/gmock.h"
#include "gtest/gtest.h"
#include "tests/db/read/db_iterator_world.h"
#include "util/check.h"

namespace lissom::error_iterator_test {
namespace {

using ::testing::ElementsAre;
using ::testing::HasSubstr;
using ::testing::IsEmpty;

TEST(ErrorIterator, KeepsItsErrorWhateverIsCalled) {
  const absl::Status error = absl::DataLossError("a damaged block");
  const std::unique_ptr<Iterator> it = NewErrorIterator(error);
  it->SeekToFirst();
  EXPECT_FALSE(it->Valid());
  it->SeekToLast();
  EXPECT_FALSE(it->Valid());
  it->Seek("a");
  EXPECT_FALSE(it->Valid());
  it->SeekForPrev("a");
  EXPECT_FALSE(it->Valid());
  EXPECT_EQ(it->status(), error);
  EXPECT_EQ(it->PrepareValue(), error);
  EXPECT_EQ(it->Refresh(), error);
}

TEST_F(DbIteratorTest, AnErrorIteratorReportsAnErrorThatWasNeverRead) {
  EXPECT_EQ(
      NewErrorIterator(absl::DataLossError("read"), core_)->status().code(),
      absl::StatusCode::kDataLoss);
  // A database may be closed at any time, so that is no mistake of the caller.
  NewErrorIterator(absl::CancelledError("closed"), core_).reset();
  EXPECT_THAT(log_->lines, IsEmpty());
  if constexpr (kChecksOn) {
    // The test forks for it, and what a child inherits is left alone.
    const auto drop_in_child = [&] {
      NewErrorIterator(absl::DataLossError("dropped"), NewCore()).reset();
    };
    EXPECT_DEATH(drop_in_child(), "unread error: .*dropped");
  } else {
    NewErrorIterator(absl::DataLossError("dropped"), core_).reset();
    EXPECT_THAT(log_->lines, ElementsAre(HasSubstr("dropped")));
  }
}

}  // namespace
}  // namespace lissom::error_iterator_test

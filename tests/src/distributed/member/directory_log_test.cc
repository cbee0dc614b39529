#include "src/distributed/member/directory_log.h"

#include <memory>
#include <string>

#include "absl/status/status.h"
#include "gmock/gmock.h"
#include "gtest/gtest.h"
#include "lissom/testing/memory_file_system.h"
#include "tests/support/expect_ok.h"

namespace lissom::directory_log_test {
namespace {

using ::testing::AllOf;
using ::testing::HasSubstr;
using ::testing::Not;

TEST(DirectoryLog, CreatesTheFileWithTheFirstLine) {
  const auto files = std::make_shared<MemoryFileSystem>();
  const auto open = [&] {
    return std::make_unique<DirectoryLog>("/db", files, Clock::System());
  };
  open()->Log(LogLevel::kInfo, "dropped: there is no directory");
  ASSERT_OK(files->CreateDirectory("/db"));
  const auto running = open();
  running->Log(LogLevel::kInfo, "one");
  const auto refused = open();  // Another server that could not start.
  running->Log(LogLevel::kError, "two");
  EXPECT_THAT(files->GetBytes("/db/LOG").value(),
              AllOf(HasSubstr(" I one\n"), HasSubstr(" E two\n"),
                    Not(HasSubstr("dropped"))));
  EXPECT_EQ(files->GetBytes("/db/LOG.old").status().code(),
            absl::StatusCode::kDataLoss);
}

TEST(DirectoryLog, IsBounded) {
  const auto files = std::make_shared<MemoryFileSystem>();
  ASSERT_OK(files->CreateDirectory("/db"));
  DirectoryLog log("/db", files, Clock::System(), {.file_bytes = 1000});
  log.Log(LogLevel::kInfo, "opened");
  for (int i = 0; i < 100; ++i) log.Log(LogLevel::kInfo, "more");
  EXPECT_LT(files->GetBytes("/db/LOG")->size(), 1100u);
  EXPECT_THAT(files->GetBytes("/db/LOG").value(), HasSubstr(" I opened\n"));
}

}  // namespace
}  // namespace lissom::directory_log_test

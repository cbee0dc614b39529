#include "src/tools/child_process.h"

#include <signal.h>
#include <unistd.h>

#include <filesystem>
#include <fstream>
#include <optional>
#include <string>

#include "absl/strings/str_cat.h"
#include "gtest/gtest.h"
#include "tests/support/expect_ok.h"

namespace lissom::tools::child_process_test {
namespace {

TEST(ChildProcess, SaysHowItEnded) {
  absl::StatusOr<ChildProcess> failing =
      ChildProcess::Start({.command = {"sh", "-c", "exit 3"}});
  ASSERT_OK(failing);
  EXPECT_EQ(failing->Await(), 3);
  EXPECT_EQ(failing->ExitCode(), 3);

  absl::StatusOr<ChildProcess> endless =
      ChildProcess::Start({.command = {"sleep", "1000"}});
  ASSERT_OK(endless);
  EXPECT_EQ(endless->ExitCode(), std::nullopt);
  endless->Signal(SIGKILL);
  EXPECT_EQ(endless->Await(), 128 + SIGKILL);

  absl::StatusOr<ChildProcess> missing =
      ChildProcess::Start({.command = {"/no/such/program"}});
  ASSERT_OK(missing);
  EXPECT_EQ(missing->Await(), 127);
}

TEST(ChildProcess, ReadsAndWritesFiles) {
  const std::string file =
      absl::StrCat(testing::TempDir(), "/child_process_test_", getpid());
  std::ofstream(file) << "earlier\n";
  absl::StatusOr<ChildProcess> child =
      ChildProcess::Start({.command = {"sh", "-c", "cat; echo wrong >&2"},
                           .input = "/dev/null",
                           .output = file});
  ASSERT_OK(child);
  EXPECT_EQ(child->Await(), 0);
  EXPECT_EQ(child->Output(), "wrong\n");
  std::filesystem::remove(file);
}

TEST(ChildProcess, WritesErrorsToAFileOfTheirOwn) {
  const std::string file =
      absl::StrCat(testing::TempDir(), "/child_process_errors_", getpid());
  absl::StatusOr<ChildProcess> child = ChildProcess::Start(
      {.command = {"sh", "-c", "echo right; echo wrong >&2"},
       .output = file + ".out",
       .errors = file});
  ASSERT_OK(child);
  EXPECT_EQ(child->Await(), 0);
  EXPECT_EQ(child->Output(), "right\n");
  std::string line;
  std::getline(std::ifstream(file), line);
  EXPECT_EQ(line, "wrong");
  std::filesystem::remove(file);
  std::filesystem::remove(file + ".out");
}

TEST(ChildProcess, GetsDescriptorsAndWritesToAPipe) {
  absl::StatusOr<ChildProcess> first = ChildProcess::Start(
      {.command = {"sh", "-c", "echo word >&2"}, .piped = {STDERR_FILENO}});
  ASSERT_OK(first);
  absl::StatusOr<ChildProcess> second = ChildProcess::Start(
      {.command = {"tr", "a-z", "A-Z"},
       .descriptors = {{.ours = first->pipe(), .its = STDIN_FILENO}},
       .piped = {STDOUT_FILENO}});
  ASSERT_OK(second);
  std::string text;
  while (second->Read(&text)) {
  }
  EXPECT_EQ(text, "WORD\n");
  EXPECT_EQ(second->Await(), 0);
  EXPECT_GT(second->cpu_seconds(), 0);
}

TEST(RunProgram, ReturnsAllOutputAndTheExitCode) {
  const absl::StatusOr<ProgramResult> result =
      RunProgram({"sh", "-c", "head -c 200000 /dev/zero; exit 3"});
  ASSERT_OK(result);
  EXPECT_EQ(result->exit_code, 3);
  EXPECT_EQ(result->output, std::string(200000, '\0'));
}

}  // namespace
}  // namespace lissom::tools::child_process_test

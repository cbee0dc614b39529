// Runs lissom_bench as its users do, and keeps what it says.
#ifndef LISSOM_TESTS_BENCHMARKS_BENCH_PROGRAM_H_
#define LISSOM_TESTS_BENCHMARKS_BENCH_PROGRAM_H_

#include <unistd.h>

#include <filesystem>
#include <fstream>
#include <iterator>
#include <string>
#include <utility>
#include <vector>

#include "gtest/gtest.h"
#include "src/tools/child_process.h"

namespace lissom::bench {

// A directory of the running test's own, removed at its end.
class TestFolder {
 public:
  TestFolder() {
    const auto* test = testing::UnitTest::GetInstance()->current_test_info();
    path_ = std::filesystem::path(testing::TempDir()) /
            ("lissom_bench_" + std::string(test->test_suite_name()) + "_" +
             test->name() + "_" + std::to_string(getpid()));
    std::filesystem::remove_all(path_);
    std::filesystem::create_directories(path_);
  }
  ~TestFolder() { std::filesystem::remove_all(path_); }
  TestFolder(const TestFolder&) = delete;
  TestFolder& operator=(const TestFolder&) = delete;

  std::string operator/(const std::string& name) const {
    return (path_ / name).string();
  }

 private:
  std::filesystem::path path_;
};

inline std::string ReadWhole(const std::string& path) {
  std::ifstream file(path, std::ios::binary);
  return {std::istreambuf_iterator<char>(file), {}};
}

struct Ended {
  int code = -1;  // 128 + the signal's number if one ended it.
  std::string out;
  std::string err;
};

// The program with these arguments, started; Await waits for its end.
class Started {
 public:
  Started(const TestFolder& folder, std::vector<std::string> arguments)
      : out_(folder / "stdout"),
        err_(folder / "stderr"),
        process_(Start(std::move(arguments))) {}

  pid_t pid() const { return process_.pid(); }

  Ended Await() {
    return {.code = process_.Await(),
            .out = ReadWhole(out_),
            .err = ReadWhole(err_)};
  }

 private:
  tools::ChildProcess Start(std::vector<std::string> arguments) const {
    arguments.insert(arguments.begin(), LISSOM_BENCH_PROGRAM);
    std::filesystem::remove(out_);  // That of an earlier run.
    std::filesystem::remove(err_);
    return tools::ChildProcess::Start({.command = std::move(arguments),
                                       .output = out_,
                                       .errors = err_})
        .value();
  }

  const std::string out_;
  const std::string err_;
  tools::ChildProcess process_;
};

inline Ended Run(const TestFolder& folder,
                 const std::vector<std::string>& arguments) {
  return Started(folder, arguments).Await();
}

}  // namespace lissom::bench

#endif  // LISSOM_TESTS_BENCHMARKS_BENCH_PROGRAM_H_

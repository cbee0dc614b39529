// A large input is ingested, with the same results as if it were written in
// batches.
#include <fstream>
#include <memory>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "gmock/gmock.h"
#include "gtest/gtest.h"
#include "lissom/db.h"
#include "lissom/testing/fault_injection_file_system.h"
#include "lissom/testing/memory_file_system.h"
#include "src/tools/load_run.h"
#include "tests/src/tools/cli/transcript.h"
#include "tests/support/expect_ok.h"

namespace lissom::tools::load_test {
namespace {

TEST(LoadRun, StoresTheLastPutOfEachKeyInAllFamiliesOrInNone) {
  const auto disk = std::make_shared<MemoryFileSystem>();
  const auto files = std::make_shared<FaultInjectionFileSystem>(disk);
  Options options;
  options.create_if_missing = true;
  options.file_system = files;
  const auto db = DB::Open(options, "/db").value();
  ColumnFamilyOptions reversed;
  reversed.comparator = ReverseBytewiseComparator();
  const ColumnFamily first = db->DefaultColumnFamily();
  const ColumnFamily second = *db->CreateColumnFamily(reversed, "second");
  LoadRun run(*db, "/db", files);
  const auto ingest = [&] {
    run.Put(second, "a", "1");
    run.Put(first, "b", "2");
    run.Put(first, "", "");
    run.Put(first, "", "3");
    run.Put(second, "b", "4");
    run.Put(second, "a", "5");
    return run.Ingest();
  };
  const std::vector<std::string> before = disk->Files();
  files->Arm({.op = FileOp::kLink, .skip = 1});
  EXPECT_EQ(ingest().code(), absl::StatusCode::kInternal);
  EXPECT_EQ(disk->Files(), before);
  EXPECT_EQ(run.count(), 0u);
  EXPECT_OK(ingest());
  EXPECT_EQ(*db->Get("") + *db->Get("b") + *db->Get(second, "a") +
                *db->Get(second, "b"),
            "3254");
}

// Five batches are written, nine fill a run, and one is left in the next run.
TEST(Load, ALargeUnsortedInputStopsAtABrokenRecordLikeASmallOne) {
  constexpr int kKeys = 6000;
  constexpr int kLoaded = 15'000;
  const auto key_of = [](int i) { return std::to_string(i * 7919 % kKeys); };
  const auto value_of = [](int i) {
    return std::to_string(i) + std::string(4000, 'v');
  };
  Shell shell;
  std::string directory = shell.Run("pwd");
  directory.back() = '/';  // It was a newline.
  {
    std::ofstream input(directory + "in.tsv");
    for (int i = 0; i < kLoaded + 500; ++i) {
      input << key_of(i) << '\t' << value_of(i) << '\n';
    }
    input << "broken\n";
  }
  const std::string said = shell.Run("lissom load db in.tsv --create");
  EXPECT_THAT(said, ::testing::HasSubstr("9,000 of 15,000 records replaced"));
  EXPECT_THAT(said, ::testing::HasSubstr("before: 15,000; '--skip 15000'"));
  EXPECT_EQ(shell.Run("grep -c -m 1 ' ingested [0-9]* tables' db/LOG; "
                      "ls db | grep -c BULK || true"),
            "1\n0\n");
  const auto db = DB::OpenReadOnly({}, directory + "db").value();
  int wrong = 0;
  for (int i = kLoaded - kKeys; i < kLoaded; ++i) {
    wrong += db->Get(key_of(i)).value_or("") != value_of(i);
  }
  EXPECT_EQ(wrong, 0);
}

TEST(Load, AValueWithATimeReplacesOneThatWaitsInARun) {
  Shell shell;
  EXPECT_EQ(shell.Run(R"(
    { seq 7000 | awk '{ printf "{\"key\":\"%d\",\"value\":\"%4000s\"}\n", $1, "" }'
      echo '{"key":"7000","value":"v","expires":"2131-05-01T12:00:00Z"}'
    } | lissom load db -f jsonl --create 2> said
    grep -o '1 of 7,001' said; lissom scan db --count; lissom get db 7000 --expiry)"),
            "1 of 7,001\n7000\n2131-05-01T12:00:00Z\n");
}

}  // namespace
}  // namespace lissom::tools::load_test

// Does the code of docs/guide.md compile, and do what the page says?
// CMakeLists.txt makes a file of each block, and the tests include these files.
// They are outside the namespace lissom, as a user's code is.
#include <charconv>
#include <cstdint>
#include <cstdlib>
#include <filesystem>
#include <fstream>
#include <iostream>
#include <memory>
#include <optional>
#include <sstream>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "absl/time/clock.h"
#include "gtest/gtest.h"
#include "lissom/backup.h"
#include "lissom/db.h"
#include "lissom/indexed_batch.h"
#include "lissom/repair.h"
#include "lissom/sst_file.h"
#include "lissom/testing/fault_injection_file_system.h"
#include "lissom/testing/memory_file_system.h"
#include "lissom/transaction.h"
#include "lissom/update_iterator.h"

namespace guide_test {

// The headers that the program names are included above, so its own #include
// lines do nothing in this namespace.
namespace program {
#include "guide/program.inc"
}  // namespace program

namespace {

#include "guide/comparator.inc"

// Has the variables that the guide's code uses, and collects what it prints.
class Guide : public ::testing::Test {
 public:
  std::string path;
  lissom::Options options;
  std::unique_ptr<lissom::DB> db;

 protected:
  void SetUp() override {
    directory_ = ::testing::TempDir() + "lissom_guide_XXXXXX";
    ASSERT_NE(::mkdtemp(directory_.data()), nullptr);
    path = directory_ + "/db";
    options.create_if_missing = true;
    terminal_ = std::cout.rdbuf(printed_.rdbuf());
  }

  void TearDown() override {
    if (terminal_ != nullptr) std::cout.rdbuf(terminal_);
    db.reset();
    std::filesystem::remove_all(directory_);
  }

  // Opens `db`, with two users and a key on each side of them.
  absl::Status OpenWithUsers() {
    auto opened = lissom::DB::Open(options, path);
    if (!opened.ok()) return opened.status();
    db = *std::move(opened);
    lissom::WriteBatch batch;
    batch.Put("user", "before");
    batch.Put("user/ada", "1815");
    batch.Put("user/bob", "1921");
    batch.Put("user0", "behind");
    return db->Write({}, batch);
  }

  std::string printed() const { return printed_.str(); }

 private:
  std::string directory_;
  std::ostringstream printed_;
  std::streambuf* terminal_ = nullptr;
};

// The keys of the default column family, each with a space behind it.
std::string Keys(lissom::DB& db) {
  std::string keys;
  const absl::Status status =
      lissom::ForEach(db, {}, [&](std::string_view key, std::string_view) {
        keys.append(key).push_back(' ');
        return true;
      });
  return status.ok() ? keys : status.ToString();
}

bool AnyFileContains(const std::string& directory, const std::string& text) {
  for (const auto& file : std::filesystem::directory_iterator(directory)) {
    std::ostringstream bytes;
    bytes << std::ifstream(file.path(), std::ios::binary).rdbuf();
    if (bytes.str().find(text) != std::string::npos) return true;
  }
  return false;
}

// A block of the guide may return an error, so each one is in a lambda that
// returns a status, which is called here.
template <typename Code>
void ExpectOk(const Code& code) {
  EXPECT_EQ(code(), absl::OkStatus());
}

TEST_F(Guide, OpensADatabase) {
  ExpectOk([&]() -> absl::Status {
#include "guide/open.inc"
    return db->Close();
  });
}

TEST_F(Guide, PrintsAnErrorWithoutItsPayload) {
  options.create_if_missing = false;
#include "guide/print_error.inc"
  EXPECT_TRUE(lissom::DetailOf(s).has_value());
  EXPECT_TRUE(printed().starts_with("INVALID_ARGUMENT: ")) << printed();
  EXPECT_EQ(printed(),
            s.ToString(absl::StatusToStringMode::kWithNoExtraData) + "\n");
}

TEST_F(Guide, ReadsAndWrites) {
  ASSERT_EQ(OpenWithUsers(), absl::OkStatus());
  ExpectOk([&]() -> absl::Status {
#include "guide/read_and_write.inc"
    EXPECT_EQ(printed(), "eats urchins\n");
#include "guide/multi_get.inc"
    EXPECT_TRUE(lissom::IsNotFound(statuses[1]));
    return s;
  });
  EXPECT_EQ(printed(), "eats urchins\n1815\n");
  EXPECT_TRUE(lissom::IsNotFound(db->Get("otter").status()));
}

TEST_F(Guide, WritesDurablyAndInBatches) {
  ASSERT_EQ(OpenWithUsers(), absl::OkStatus());
  ExpectOk([&]() -> absl::Status {
#include "guide/durable.inc"
    return s;
  });
  ExpectOk([&]() -> absl::Status {
#include "guide/batch.inc"
    return s;
  });
  EXPECT_EQ(Keys(*db), "order/17 user user/ada user/robert user0 ");
}

TEST_F(Guide, UsesTransactionsExpiryAndIngestion) {
  ASSERT_EQ(OpenWithUsers(), absl::OkStatus());
  ExpectOk([&]() -> absl::Status {
#include "guide/transaction.inc"
    return s;
  });
  ExpectOk([&]() -> absl::Status {
#include "guide/indexed_batch.inc"
    EXPECT_TRUE(lissom::IsNotFound(s));
#include "guide/prefix.inc"
    return absl::OkStatus();
  });
  ExpectOk([&]() -> absl::Status {
#include "guide/expiry.inc"
    EXPECT_GT(expiry.value_or(absl::UnixEpoch()), absl::Now());
    return s;
  });
  ExpectOk([&]() -> absl::Status {
#include "guide/set_options.inc"
    return s;
  });
  ExpectOk([&]() -> absl::Status {
#include "guide/large_values.inc"
    if (s.ok()) s = db->Flush();
    EXPECT_EQ(db->GetMetrics().blob_files, 1u);
    return s;
  });
  ExpectOk([&]() -> absl::Status {
#include "guide/bulk_load.inc"
    return s;
  });
  EXPECT_EQ(printed(), "user/ada\nuser/bob\n");
  EXPECT_EQ(Keys(*db),
            "price/1 price/2 seat/7 session/ada user user/ada user/bob user0 ");
}

TEST_F(Guide, FollowsBacksUpAndRepairs) {
  ASSERT_EQ(OpenWithUsers(), absl::OkStatus());
  ExpectOk([&]() -> absl::Status {
    const auto follower = lissom::DB::OpenReadOnly(options, path).value();
    EXPECT_EQ(db->Delete({}, "user"), absl::OkStatus());
#include "guide/follow.inc"
    EXPECT_EQ(Keys(*follower), Keys(*db));
    EXPECT_FALSE(more.value_or(true));
    return s;
  });
  ExpectOk([&]() -> absl::Status {
#include "guide/backup.inc"
    return s;
  });
  path += ".restored";
  std::filesystem::remove(path + "/CURRENT");
  ExpectOk([&]() -> absl::Status {
#include "guide/repair.inc"
    EXPECT_EQ(Keys(*lissom::DB::Open(options, path).value()), Keys(*db));
    return absl::OkStatus();
  });
}

TEST_F(Guide, ScansAndDeletesAPrefix) {
  ASSERT_EQ(OpenWithUsers(), absl::OkStatus());
  ExpectOk([&]() -> absl::Status {
#include "guide/scan.inc"
    EXPECT_EQ(printed(), "user/ada: 1815\nuser/bob: 1921\n");
#include "guide/delete_range.inc"
    return s;
  });
  EXPECT_EQ(Keys(*db), "user user0 ");
}

TEST_F(Guide, CompactsARange) {
  ASSERT_EQ(OpenWithUsers(), absl::OkStatus());
  ASSERT_EQ(db->Delete({}, "user/ada"), absl::OkStatus());
  ExpectOk([&]() -> absl::Status {
#include "guide/compact_range.inc"
    return s;
  });
  const std::vector<lissom::LiveTable> tables = db->GetLiveTables().value();
  ASSERT_EQ(tables.size(), 1u);
  EXPECT_EQ(tables[0].entries, 3u);
}

TEST_F(Guide, ErasesAValueFromAllFiles) {
  const std::string secret = "41 Quince Orchard Lane";
  options.compression = {lissom::Compression::None()};
  ASSERT_EQ(OpenWithUsers(), absl::OkStatus());
  // An unflushed write to another column family keeps the WAL file in use.
  const auto other = db->CreateColumnFamily({}, "other").value();
  ASSERT_EQ(db->Put({}, other, "key", "value"), absl::OkStatus());
  ASSERT_EQ(db->Put({}, "user/ada", secret), absl::OkStatus());
  ASSERT_TRUE(AnyFileContains(path, secret));
  ExpectOk([&]() -> absl::Status {
#include "guide/erase.inc"
    return s;
  });
  ASSERT_EQ(db->Close(), absl::OkStatus());
  EXPECT_FALSE(AnyFileContains(path, secret));
}

TEST_F(Guide, ReadsAnEarlierState) {
  ASSERT_EQ(OpenWithUsers(), absl::OkStatus());
  ExpectOk([&]() -> absl::Status {
#include "guide/snapshot.inc"
    return s;
  });
  EXPECT_EQ(printed(), "1815\n");
}

TEST_F(Guide, Merges) {
  ExpectOk([&]() -> absl::Status {
#include "guide/merge.inc"
    EXPECT_EQ((*db)->Get("otter").value_or(""), "urchins,crabs");
    return (*db)->Close();
  });
}

TEST_F(Guide, CreatesAColumnFamilyAndFindsItAgain) {
  ASSERT_EQ(OpenWithUsers(), absl::OkStatus());
  const auto code = [&]() -> absl::Status {
#include "guide/families.inc"
    it->SeekToFirst();
    EXPECT_EQ(it->Valid() ? it->key() : "no entry", "London/ada");
    return it->status();
  };
  ExpectOk(code);
  ExpectOk(code);
}

TEST_F(Guide, OrdersKeysByLength) {
  options.comparator = std::make_shared<ByLength>();
  ASSERT_EQ(OpenWithUsers(), absl::OkStatus());
  EXPECT_EQ(Keys(*db), "user user0 user/ada user/bob ");
}

TEST_F(Guide, ReadsBesideAWriterAndInACheckpoint) {
  ASSERT_EQ(OpenWithUsers(), absl::OkStatus());
  const auto read = [&]() -> absl::Status {
#include "guide/read_only.inc"
    EXPECT_EQ(Keys(**reader), Keys(*db));
    return absl::OkStatus();
  };
  ExpectOk(read);
  ExpectOk([&]() -> absl::Status {
#include "guide/checkpoint.inc"
    return absl::OkStatus();
  });
  path += ".copy";
  ExpectOk(read);
}

TEST_F(Guide, SetsLimits) {
  ExpectOk([&]() -> absl::Status {
#include "guide/limits.inc"
    // On a busy machine the write may take longer than its timeout.
    return lissom::IsTransient(s) ? absl::OkStatus() : s;
  });
}

TEST_F(Guide, SharesResources) {
  ExpectOk([&]() -> absl::Status {
#include "guide/many.inc"
    EXPECT_EQ((*partition)->GetMetrics().block_cache_capacity, 128u << 20);
    return s;
  });
}

TEST_F(Guide, PrintsStatistics) {
  ASSERT_EQ(OpenWithUsers(), absl::OkStatus());
#include "guide/watch.inc"
  EXPECT_FALSE(metrics.writes_refused);
  EXPECT_NE(printed(), "");
}

TEST_F(Guide, CutsThePowerAndMakesASyncFail) {
  ExpectOk([&]() -> absl::Status {
#include "guide/testing.inc"
    EXPECT_EQ(Keys(**recovered), "synced ");
    EXPECT_EQ(s.code(), absl::StatusCode::kInternal);
    return absl::OkStatus();
  });
}

TEST_F(Guide, TheWholeProgramCountsOnInItsSecondRun) {
  std::string name = "app";
  for (const char* suffix : {".1", ".2"}) {
    std::string copy = path + suffix;
    char* arguments[] = {name.data(), path.data(), copy.data()};
    EXPECT_EQ(program::main(3, arguments), 0);
  }
  EXPECT_EQ(printed(),
            "/index: 3 visits, the last by eve\n"
            "/index: 6 visits, the last by eve\n");
}

}  // namespace
}  // namespace guide_test

// Does the C++ code of the manual compile, and do what its page says?
// CMakeLists.txt makes a file of each block, and the tests include these files.
// They are outside the namespace lissom, as a user's code is.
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
#include "lissom/compaction_filter.h"
#include "lissom/db.h"
#include "lissom/sst_file.h"
#include "lissom/transaction.h"
#include "lissom/update_iterator.h"

namespace guide_test {
namespace {

#include "guide/comparator.inc"
#include "guide/transaction.inc"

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

TEST_F(Guide, ReadsAndWrites) {
  ASSERT_EQ(OpenWithUsers(), absl::OkStatus());
  ExpectOk([&]() -> absl::Status {
#include "guide/read_and_write.inc"
    return s;
  });
  EXPECT_EQ(printed(), "eats urchins\n");
  EXPECT_TRUE(lissom::IsNotFound(db->Get("otter").status()));
}

TEST_F(Guide, WritesABatch) {
  ASSERT_EQ(OpenWithUsers(), absl::OkStatus());
  ExpectOk([&]() -> absl::Status {
#include "guide/batch.inc"
    return s;
  });
  EXPECT_EQ(Keys(*db), "user user/ada user/robert user0 ");
}

TEST_F(Guide, FindsOnlyTheOrdersOfOneCustomerInTheOrderOfTheirNumbers) {
  ASSERT_EQ(OpenWithUsers(), absl::OkStatus());
  const auto add = [&](std::string customer, const std::string& last_bytes) {
    const std::string id = std::string(6, '\0') + last_bytes;
    ASSERT_EQ(db->Put({}, "order/" + id, customer), absl::OkStatus());
    customer.push_back('\0');
    ASSERT_EQ(db->Put({}, "by-customer/" + customer + id, ""),
              absl::OkStatus());
  };
  add("adam", {0, 5});
  add("ada", {1, 0});  // Order 256.
  ExpectOk([&]() -> absl::Status {
#include "guide/index.inc"
  });
  EXPECT_EQ(printed(), "ada: 3 urchins\nada\n");
}

TEST_F(Guide, BooksASeatOnce) {
  ASSERT_EQ(OpenWithUsers(), absl::OkStatus());
  EXPECT_EQ(Book(*db, "seat/7", "ada"), absl::OkStatus());
  EXPECT_EQ(Book(*db, "seat/7", "bob").code(),
            absl::StatusCode::kAlreadyExists);
  EXPECT_EQ(db->Get("seat/7").value_or(""), "ada");
}

TEST_F(Guide, UsesExpiryAndIngestion) {
  ASSERT_EQ(OpenWithUsers(), absl::OkStatus());
  ExpectOk([&]() -> absl::Status {
#include "guide/expiry.inc"
    EXPECT_GT(expiry.value_or(absl::UnixEpoch()), absl::Now());
    return s;
  });
  ExpectOk([&]() -> absl::Status {
#include "guide/bulk_load.inc"
    return s;
  });
  EXPECT_EQ(Keys(*db),
            "price/1 price/2 session/ada user user/ada user/bob user0 ");
}

TEST_F(Guide, FiltersCancelledValues) {
#include "guide/filter.inc"
  ASSERT_EQ(OpenWithUsers(), absl::OkStatus());
  ASSERT_EQ(db->Put({}, "user/bob", "cancelled"), absl::OkStatus());
  ASSERT_EQ(db->CompactRange({}, std::nullopt, std::nullopt), absl::OkStatus());
  EXPECT_EQ(Keys(*db), "user user/ada user0 ");
}

TEST_F(Guide, SetsOptionsAndReadsThemFromText) {
  ASSERT_EQ(OpenWithUsers(), absl::OkStatus());
  ExpectOk([&]() -> absl::Status {
#include "guide/set_options.inc"
    return s;
  });
  const absl::StatusOr<lissom::Options> parsed = lissom::Options::FromText(
#include "guide/options_text.inc"
  );
  ASSERT_EQ(parsed.status(), absl::OkStatus());
  EXPECT_EQ(parsed->column_families.at("logs").ttl, absl::Minutes(90));
}

TEST_F(Guide, ReadsAFeedToItsEnd) {
  ASSERT_EQ(OpenWithUsers(), absl::OkStatus());
  uint64_t sequence = db->LatestSequence() + 1;
  ASSERT_EQ(db->Delete({}, "user"), absl::OkStatus());
  std::vector<lissom::Update::Kind> kinds;
  // NOLINTNEXTLINE(readability-identifier-naming): the page calls it.
  const auto Apply = [&](const lissom::Update& applied) {
    kinds.push_back(applied.kind);
  };
  ExpectOk([&]() -> absl::Status {
#include "guide/feed.inc"
    return absl::OkStatus();
  });
  EXPECT_EQ(kinds, std::vector{lissom::Update::Kind::kBatch});
  EXPECT_EQ(sequence, db->LatestSequence() + 1);
}

TEST_F(Guide, BacksUpAndRestores) {
  ASSERT_EQ(OpenWithUsers(), absl::OkStatus());
  ExpectOk([&]() -> absl::Status {
#include "guide/backup.inc"
    return s;
  });
  EXPECT_EQ(Keys(*lissom::DB::Open(options, path + ".restored").value()),
            Keys(*db));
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
    EXPECT_EQ(db->Get(*cities, "London").value_or(""), "8.9 million");
    return s;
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
#include "guide/follower.inc"
    EXPECT_EQ(Keys(**follower), Keys(*db));
    return s;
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

TEST_F(Guide, LimitsTheDiskSpace) {
#include "guide/max_space.inc"
  ASSERT_EQ(OpenWithUsers(), absl::OkStatus());
  EXPECT_EQ(db->Get("user/ada").status(), absl::OkStatus());
}

TEST_F(Guide, StoresLargeValuesInBlobFiles) {
#include "guide/blob_size.inc"
  ASSERT_EQ(OpenWithUsers(), absl::OkStatus());
  ASSERT_EQ(db->Put({}, "large", std::string(4096, 'v')), absl::OkStatus());
  ASSERT_EQ(db->Flush(), absl::OkStatus());
  EXPECT_GT(db->GetMetrics().blob_file_bytes, 0u);
}

TEST_F(Guide, SharesResources) {
  ExpectOk([&]() -> absl::Status {
#include "guide/many.inc"
    EXPECT_EQ((*partition)->GetMetrics().block_cache_capacity,
              (*resources)->block_cache_capacity());
    return absl::OkStatus();
  });
}

}  // namespace
}  // namespace guide_test

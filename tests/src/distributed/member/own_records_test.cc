#include "src/distributed/member/own_records.h"

#include <memory>
#include <string>
#include <string_view>

#include "absl/status/status.h"
#include "absl/time/time.h"
#include "gtest/gtest.h"
#include "lissom/compaction_filter.h"
#include "lissom/testing/fault_injection_file_system.h"
#include "tests/src/distributed/member/reserved_port.h"
#include "tests/src/distributed/member/test_member.h"
#include "tests/support/expect_ok.h"

namespace lissom::own_records_test {
namespace {

struct RemoveAll : CompactionFilter, CompactionFilterFactory {
  Decision Filter(std::string_view, std::string_view, std::string*) override {
    return Decision::kRemove;
  }
  std::unique_ptr<CompactionFilter> Create(const Context&) override {
    return std::make_unique<RemoveAll>();
  }
};

// A stopped server that has one key.
struct Server : Directory {
  Server() : Directory("") {
    options.address = port.address();
    options.partitions = 64;
    cluster::Call set = Set("otter", "urchins");
    set.expiry_ms = 9'000'000'000'000;  // So the index has an entry, too.
    EXPECT_OK(Submit(*Member::Open(options).value(), set));
  }
  void ExpectKey() const {
    const std::unique_ptr<Member> member = Open();
    ASSERT_NE(member, nullptr);
    EXPECT_EQ(Submit(*member, Get("otter")).value().value, "urchins");
  }

  ReservedPort port{"127.0.0.1"};
};

TEST(OwnRecords, NoCompactionFilterSeesThem) {
  for (const bool is_saved : {false, true}) {
    Server server;
    Options& options = server.options.db;
    options.compaction_filter_factory = std::make_shared<RemoveAll>();
    options.use_saved_options = is_saved;
    options.disable_auto_compactions = true;
    ASSERT_OK(DB::Open(options, "/db"));  // It saves that there is a filter.
    ASSERT_OK(DB::Open(CheckOptions(server.options).value().db, "/db")
                  .value()
                  ->CompactRange({}, {}, {}));
    server.ExpectKey();
  }
}

TEST(OwnRecords, GetNoExpiryFromTheOptions) {
  for (const bool is_saved : {false, true}) {
    Directory server("127.0.0.1:0");
    server.options.partitions = 64;
    Options& options = server.options.db;
    options.create_if_missing = true;
    options.expire_after = absl::Hours(1);
    options.use_saved_options = is_saved;
    if (is_saved) {
      ASSERT_OK(DB::Open(options, "/db"));
      options.expire_after = absl::ZeroDuration();
    }
    ASSERT_NE(server.Open(), nullptr);
    const std::unique_ptr<DB> db = DB::OpenReadOnly(options, "/db").value();
    EXPECT_EQ(db->GetExpiry({}, "sdirectory").value(), absl::InfiniteFuture());
  }
}

// Writes all records as release 0.4.0 did.
void WriteWithExpiry(Server& server) {
  server.options.db.expire_after = absl::Hours(1);
  const auto db = DB::Open(server.options.db, "/db").value();
  const std::unique_ptr<Iterator> it = db->NewIterator();
  for (it->SeekToFirst(); it->Valid(); it->Next()) {
    ASSERT_OK(db->Put({}, it->key(), it->value()));
  }
}

void ExpectStartToRemoveExpiry(const Server& server) {
  server.ExpectKey();
  const std::unique_ptr<DB> db = DB::Open(server.options.db, "/db").value();
  const std::unique_ptr<Iterator> it = db->NewIterator();
  for (it->SeekToFirst(); it->Valid(); it->Next()) {
    EXPECT_EQ(db->GetExpiry({}, it->key()).value(), absl::InfiniteFuture())
        << it->key();
  }
  EXPECT_EQ(db->Get("sexpiring").status().code(), absl::StatusCode::kNotFound);
}

TEST(OwnRecords, AStartRemovesTheirExpiry) {
  Server server;
  WriteWithExpiry(server);
  ExpectStartToRemoveExpiry(server);
}

// It makes all writes fail once the rewrite is announced.
struct DiskBreaker final : Logger {
  void Log(LogLevel, std::string_view) override {
    files->Arm({.op = FileOp::kAppend, .sticky = true});
  }
  std::shared_ptr<FaultInjectionFileSystem> files;
};

TEST(OwnRecords, TheNextStartFinishesARewriteThatHasFailed) {
  Server server;
  WriteWithExpiry(server);
  {
    Options options = CheckOptions(server.options).value().db;
    DiskBreaker log;
    log.files = std::make_shared<FaultInjectionFileSystem>(options.file_system);
    options.file_system = log.files;
    const std::unique_ptr<DB> db = DB::Open(options, "/db").value();
    RemoveExpiryOfRecords(*db, log);
    EXPECT_EQ(db->GetExpiry({}, "smap").value(), absl::InfiniteFuture());
  }
  ExpectStartToRemoveExpiry(server);
}

TEST(OwnRecords, TheDatabaseOfAnotherProgramKeepsItsExpiry) {
  Options options = Directory("").options.db;
  options.create_if_missing = true;
  const std::unique_ptr<DB> db = DB::Open(options, "/db").value();
  const absl::Time expiry = absl::FromUnixSeconds(9'000'000'000);
  ASSERT_OK(db->PutWithExpiry({}, "session", "ada", expiry));
  RemoveExpiryOfRecords(*db, *options.info_log);
  EXPECT_EQ(db->GetExpiry({}, "session").value(), expiry);
}

}  // namespace
}  // namespace lissom::own_records_test

#include "src/member/own_records.h"

#include <memory>
#include <string>
#include <string_view>

#include "absl/time/time.h"
#include "gtest/gtest.h"
#include "lissom/compaction_filter.h"
#include "tests/src/member/reserved_port.h"
#include "tests/src/member/test_member.h"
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

TEST(OwnRecords, AStartRemovesTheirExpiry) {
  Server server;
  server.options.db.expire_after = absl::Hours(1);
  {  // Write all records as release 0.4.0 did.
    const std::unique_ptr<DB> db = DB::Open(server.options.db, "/db").value();
    const std::unique_ptr<Iterator> it = db->NewIterator();
    for (it->SeekToFirst(); it->Valid(); it->Next()) {
      ASSERT_OK(db->Put({}, it->key(), it->value()));
    }
  }
  server.ExpectKey();
  const std::unique_ptr<DB> db = DB::Open(server.options.db, "/db").value();
  const std::unique_ptr<Iterator> it = db->NewIterator();
  for (it->SeekToFirst(); it->Valid(); it->Next()) {
    EXPECT_EQ(db->GetExpiry({}, it->key()).value(), absl::InfiniteFuture())
        << it->key();
  }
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

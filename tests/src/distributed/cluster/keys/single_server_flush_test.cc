#include "src/distributed/cluster/keys/single_server_flush.h"

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "gtest/gtest.h"
#include "src/distributed/cluster/store/stored_keys.h"
#include "src/distributed/cluster/worker/worker.h"
#include "tests/src/distributed/cluster/store/map_store.h"
#include "tests/support/expect_ok.h"

namespace lissom::cluster::single_server_flush_test {
namespace {

using Kind = Call::Kind;

constexpr Database kOther{5};

class SingleServerFlushTest : public testing::Test {
 protected:
  // All of them in one turn. Returns the reply of the last.
  Reply Submit(const std::vector<Call>& calls) {
    std::vector<Event> events;
    events.reserve(calls.size());
    for (const Call& call : calls) {
      events.push_back(
          {.message = {.partition = map_->PartitionOf(call.slot()),
                       .call = {0, ++calls_},
                       .body = ClientCall{call, absl::Seconds(2)}}});
    }
    Output output;
    worker_.Step(absl::Seconds(1), events, {}, &output);
    EXPECT_OK(store_.Commit());
    return std::get<ClientAnswer>(output.answers.back().message.body)
        .reply.value();
  }
  static Call Set(std::string key, Database database = Database::kStrong) {
    return {.kind = Kind::kSet,
            .key = std::move(key),
            .value = "v",
            .database = database,
            .expiry_ms = uint64_t{1} << 50};
  }
  // Returns a write that needs the key untouched from now on.
  Call WatchAndSet(const std::string& key) {
    Call watch = {.kind = Kind::kFetch, .key = key, .value = ""};
    watch.watches = true;
    Call write = Set(key);
    write.condition = Call::Condition::kIfUntouched;
    write.expected = Submit({watch}).context;
    return write;
  }
  // Of the partition of "k".
  Call Flush(Database database = Database::kStrong) const {
    const PartitionNumber partition = map_->PartitionOf(HashSlotOf("k"));
    Call flush = Set("", database);
    flush.kind = Kind::kList;
    flush.page = {
        .first_slot = static_cast<HashSlot>(map_->FirstSlotOf(partition)),
        .last_slot =
            static_cast<HashSlot>(map_->FirstSlotOf(partition + 1) - 1),
        .records = 10,
        .deletes = true};
    return flush;
  }
  // The stored keys of records begin with d, and those of the index with x.
  std::ptrdiff_t Count(char letter) const {
    return std::count_if(disk_.begin(), disk_.end(), [&](const auto& entry) {
      return entry.first[0] == letter;
    });
  }

  std::shared_ptr<Map> map_ =
      std::make_shared<Map>(*FixedMap({.addresses = {"a"}, .partitions = 64}));
  MapStore::Disk disk_;
  MapStore store_{disk_};
  Worker worker_{store_, {.self = 1, .map = map_, .start = 5}, 1};
  uint64_t calls_ = 0;
};

TEST_F(SingleServerFlushTest, DeletesOneDatabaseOfOnePartition) {
  std::ptrdiff_t inside = 0;
  for (int i = 0; i < 2000; ++i) {
    const std::string key = std::to_string(i);
    Submit({Set(key), Set(key, kOther)});
    if (map_->PartitionOf(HashSlotOf(key)) ==
        map_->PartitionOf(Flush().slot())) {
      ++inside;
    }
  }
  const Reply reply = Submit({Flush()});
  EXPECT_TRUE(reply.page->keys.empty());
  EXPECT_TRUE(reply.page->has_other_databases);
  EXPECT_EQ(Count('d'), 4000 - inside);
  EXPECT_EQ(Count('x'), 4000) << "the other database needs its index";
  EXPECT_FALSE(Submit({Flush(kOther)}).page->has_other_databases);
  EXPECT_EQ(Count('d'), 4000 - 2 * inside);
  EXPECT_EQ(Count('x'), 4000 - 2 * inside);
}

TEST_F(SingleServerFlushTest, TouchesAWatchedKeyThatExists) {
  Submit({Set("k")});
  const Call write = WatchAndSet("k");
  EXPECT_EQ(Submit({Flush()}).page->deleted, 1U);
  EXPECT_EQ(Submit({write}).number, 0);
}

TEST_F(SingleServerFlushTest, OnlyListsWhereAnAbsentKeyIsWatched) {
  const Call write = WatchAndSet("k");
  Submit({Set("k")});
  EXPECT_EQ(Submit({Flush()}).page->keys.size(), 1U);
  Submit({{.kind = Kind::kDelete, .key = "k", .value = ""}});
  Submit({Flush()});
  EXPECT_EQ(Submit({write}).number, 0);
}

TEST_F(SingleServerFlushTest, DoesNotTouchAnAbsentKeyOfAnotherDatabase) {
  const Call write = WatchAndSet("k");
  Submit({Set("k", kOther)});
  EXPECT_EQ(Submit({Flush(kOther)}).page->deleted, 1U);
  EXPECT_EQ(Submit({write}).number, 1);
}

TEST_F(SingleServerFlushTest, KeepsAWriteThatFollowsInItsTurn) {
  Submit({Set("k")});
  Submit({Flush(), Set("k")});
  EXPECT_EQ(Count('d'), 1);
  EXPECT_EQ(Count('x'), 1);
}

TEST_F(SingleServerFlushTest, OnlyListsAfterAWriteOfItsTurnOrDuringABackup) {
  Submit({Set("k")});
  EXPECT_EQ(Submit({Set("k"), Flush()}).page->keys.size(), 1U);
  map_->backup = "daily";
  EXPECT_EQ(Submit({Flush()}).page->keys.size(), 1U);
  EXPECT_EQ(Count('d'), 1);
}

TEST_F(SingleServerFlushTest, OnlyListsWhileAServerJoins) {
  Submit({Set("k")});
  map_->servers.push_back({.number = 2, .address = "b"});
  EXPECT_EQ(Submit({Flush()}).page->keys.size(), 1U);
}

TEST_F(SingleServerFlushTest, KeepsTheHashesRight) {
  store_.KeepHashes(1, [](HashSlot) { return true; });
  ASSERT_OK(store_.HashMore(1000));
  Submit({Set("k"), Set("{k}2")});
  Submit({Flush(), Set("k")});
  uint64_t hash = 0;
  ASSERT_OK(store_.Visit(HashSlotOf("k"), "", [&](const Store::Entry& entry) {
    hash ^= entry.hash.hash;
    return true;
  }));
  EXPECT_EQ(Count('d'), 1);
  EXPECT_EQ(store_.hashes().Of(HashSlotOf("k")), hash);
  Submit({Set("k", kOther)});
  EXPECT_EQ(Submit({Flush()}).page->keys.size(), 1U);
}

}  // namespace
}  // namespace lissom::cluster::single_server_flush_test

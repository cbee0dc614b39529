#include "src/cluster/keyspace/lone_flush.h"

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "gtest/gtest.h"
#include "src/cluster/store/stored_keys.h"
#include "src/cluster/worker/worker.h"
#include "tests/cluster/store/map_store.h"

namespace lissom::cluster::lone_flush_test {
namespace {

using Kind = Command::Kind;

constexpr Database kOther{5};

class LoneFlushTest : public testing::Test {
 protected:
  LoneFlushTest() { map_->level = kSecondLevel; }

  // All of them in one turn. Returns the reply of the last.
  Reply Call(const std::vector<Command>& commands) {
    std::vector<Event> events;
    events.reserve(commands.size());
    for (const Command& command : commands) {
      events.push_back(
          {.message = {.partition = map_->PartitionOf(command.slot()),
                       .call = {0, ++calls_},
                       .body = ClientCall{command, absl::Seconds(2)}}});
    }
    Output output;
    worker_.Step(absl::Seconds(1), events, {}, &output);
    EXPECT_TRUE(store_.Commit().ok());
    return std::get<ClientAnswer>(output.answers.back().message.body)
        .reply.value();
  }
  static Command Set(std::string key, Database database = Database::kStrong) {
    return {.kind = Kind::kSet,
            .key = std::move(key),
            .value = "v",
            .database = database,
            .expiry_ms = uint64_t{1} << 50};
  }
  // Returns a write that needs the key untouched from now on.
  Command WatchAndSet(const std::string& key) {
    Command watch = {.kind = Kind::kFetch, .key = key, .value = ""};
    watch.watches = true;
    Command write = Set(key);
    write.condition = Command::Condition::kIfUntouched;
    write.expected = Call({watch}).context;
    return write;
  }
  // Of the partition of "k".
  Command Flush(Database database = Database::kStrong) const {
    const PartitionNumber partition = map_->PartitionOf(HashSlotOf("k"));
    Command flush = Set("", database);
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

TEST_F(LoneFlushTest, DeletesOneDatabaseOfOnePartition) {
  std::ptrdiff_t inside = 0;
  for (int i = 0; i < 2000; ++i) {
    const std::string key = std::to_string(i);
    Call({Set(key), Set(key, kOther)});
    if (map_->PartitionOf(HashSlotOf(key)) ==
        map_->PartitionOf(Flush().slot())) {
      ++inside;
    }
  }
  const Reply reply = Call({Flush()});
  EXPECT_TRUE(reply.page->keys.empty());
  EXPECT_TRUE(reply.page->has_other_databases);
  EXPECT_EQ(Count('d'), 4000 - inside);
  EXPECT_EQ(Count('x'), 4000) << "the other database needs its index";
  EXPECT_FALSE(Call({Flush(kOther)}).page->has_other_databases);
  EXPECT_EQ(Count('d'), 4000 - 2 * inside);
  EXPECT_EQ(Count('x'), 4000 - 2 * inside);
}

TEST_F(LoneFlushTest, TouchesAWatchedKeyThatExists) {
  Call({Set("k")});
  const Command write = WatchAndSet("k");
  EXPECT_EQ(Call({Flush()}).page->deleted, 1U);
  EXPECT_EQ(Call({write}).number, 0);
}

TEST_F(LoneFlushTest, OnlyListsWhereAnAbsentKeyIsWatched) {
  const Command write = WatchAndSet("k");
  Call({Set("k")});
  EXPECT_EQ(Call({Flush()}).page->keys.size(), 1U);
  Call({{.kind = Kind::kDelete, .key = "k", .value = ""}});
  Call({Flush()});
  EXPECT_EQ(Call({write}).number, 0);
}

TEST_F(LoneFlushTest, DoesNotTouchAnAbsentKeyOfAnotherDatabase) {
  const Command write = WatchAndSet("k");
  Call({Set("k", kOther)});
  EXPECT_EQ(Call({Flush(kOther)}).page->deleted, 1U);
  EXPECT_EQ(Call({write}).number, 1);
}

TEST_F(LoneFlushTest, KeepsAWriteThatFollowsInItsTurn) {
  Call({Set("k")});
  Call({Flush(), Set("k")});
  EXPECT_EQ(Count('d'), 1);
  EXPECT_EQ(Count('x'), 1);
}

TEST_F(LoneFlushTest, OnlyListsAfterAWriteOfItsTurnOrDuringABackup) {
  Call({Set("k")});
  EXPECT_EQ(Call({Set("k"), Flush()}).page->keys.size(), 1U);
  map_->backup = "daily";
  EXPECT_EQ(Call({Flush()}).page->keys.size(), 1U);
  EXPECT_EQ(Count('d'), 1);
}

TEST_F(LoneFlushTest, OnlyListsWhileAServerJoins) {
  Call({Set("k")});
  map_->servers.push_back({.number = 2, .address = "b"});
  EXPECT_EQ(Call({Flush()}).page->keys.size(), 1U);
}

TEST_F(LoneFlushTest, KeepsTheHashesRight) {
  store_.KeepHashes(1, [](HashSlot) { return true; });
  ASSERT_TRUE(store_.HashMore(1000).ok());
  Call({Set("k"), Set("{k}2")});
  Call({Flush(), Set("k")});
  uint64_t hash = 0;
  ASSERT_TRUE(store_
                  .Visit(HashSlotOf("k"), "",
                         [&](const Store::Entry& entry) {
                           hash ^= entry.hash.hash;
                           return true;
                         })
                  .ok());
  EXPECT_EQ(Count('d'), 1);
  EXPECT_EQ(store_.hashes().Of(HashSlotOf("k")), hash);
  Call({Set("k", kOther)});
  EXPECT_EQ(Call({Flush()}).page->keys.size(), 1U);
}

}  // namespace
}  // namespace lissom::cluster::lone_flush_test

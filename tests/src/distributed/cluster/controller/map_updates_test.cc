#include "src/distributed/cluster/controller/map_updates.h"

#include <functional>
#include <memory>
#include <string>
#include <utility>
#include <variant>
#include <vector>

#include "gtest/gtest.h"
#include "lissom/testing/memory_file_system.h"
#include "tests/src/distributed/cluster/map/created_map.h"
#include "tests/support/allocation_counter.h"
#include "tests/support/expect_ok.h"
#include "tests/support/manual_clock.h"
#include "tests/support/test_env.h"
#include "util/guarded.h"

namespace lissom::cluster::map_updates_test {
namespace {

class LossyTransport final : public Transport {
 public:
  bool Send(ServerNumber, std::vector<Message> messages) override {
    for (const Message& message : messages) on_message(message);
    return true;
  }
  void Reconnect() override {}
  void SetServers(std::vector<Server>) override {}

  std::function<void(const Message&)> on_message = [](const Message&) {};
};

std::unique_ptr<DB> OpenDatabase(std::shared_ptr<MemoryFileSystem> files) {
  Options options;
  options.create_if_missing = true;
  options.file_system = std::move(files);
  options.info_log = std::make_shared<NullLogger>();
  return DB::Open(options, "/db").value();
}

// Server 4 leaves, and belongs to no partition any more.
std::shared_ptr<const Map> MapWithoutCopies() {
  const Map four = WithPartitions(CreatedMap(4), "1 2 3");
  return std::make_shared<const Map>(*Apply(four, Leaving(4)));
}

// The others may remove the only other copies as soon as they know of it.
TEST(MapUpdates, APowerCutDoesNotTakeWhatWasReported) {
  const auto files = std::make_shared<MemoryFileSystem>();
  const std::unique_ptr<DB> db = OpenDatabase(files);
  ManualClock clock;
  MapUpdates updates({.db = *db,
                      .workers_sync = false,
                      .clock = clock,
                      .adopt = [](const auto&) {},
                      .wake = [] {}});
  LossyTransport transport;
  std::shared_ptr<MemoryFileSystem> after_cut;
  transport.on_message = [&](const Message& message) {
    if (std::holds_alternative<CaughtUp>(message.body)) {
      after_cut = files->CrashImageNow(CrashPolicy::SyncedOnly());
    }
  };
  ASSERT_OK(updates.Begin({.self = 4, .start = 1, .seed = 1},
                          MapWithoutCopies(), {}, transport));
  for (const std::string key : {"first", "second"}) {
    after_cut = nullptr;
    ASSERT_OK(db->Put({.sync = false}, key, "written before"));
    updates.NoteOwnCaughtUp({.is_empty = true});
    ASSERT_OK(updates.Run(std::vector<ServerNumber>()));
    if (key == "second") {  // The last sync was a moment ago.
      EXPECT_EQ(after_cut, nullptr);
      clock.Advance(updates.NextTimer() - clock.Monotonic());
      ASSERT_OK(updates.Run(std::vector<ServerNumber>()));
    }
    ASSERT_NE(after_cut, nullptr);
    std::string value;
    EXPECT_OK(OpenDatabase(after_cut)->Get(ReadOptions(), key, &value));
  }
}

// Each allocation fails in turn. The server leaves, so it has messages for the
// voters in the same step in which it has an answer: no other server can leave.
TEST(MapUpdates, WithoutMemoryEachChangeEndsOnce) {
  constexpr absl::Duration kTimeout = absl::Seconds(2);
  const std::vector<ServerNumber> nobody;
  const std::unique_ptr<DB> db =
      OpenDatabase(std::make_shared<MemoryFileSystem>());
  const std::shared_ptr<const Map> map = MapWithoutCopies();
  LossyTransport transport;
  std::vector<absl::Status> results;
  bool has_failed = true;
  for (long n = 0; has_failed; ++n) {
    ManualClock clock;
    MapUpdates updates({.db = *db,
                        .clock = clock,
                        .adopt = [](const auto&) {},
                        .wake = [] {}});
    ASSERT_OK(
        updates.Begin({.self = 4, .start = 1, .seed = 1}, map, {}, transport));
    ASSERT_OK(updates.Run(nobody));
    results.clear();
    results.reserve(2);
    has_failed = WithFailingAllocation(n, [&] {
      Quietly([&] { updates.NoteOwnCaughtUp({.is_empty = true}); });
      updates.Change(Leaving(1), kTimeout, [&](absl::Status result) {
        results.push_back(std::move(result));
      });
      Quietly([&] { updates.Run(nobody).IgnoreError(); });
    });
    ASSERT_OK(updates.Run(nobody));
    ASSERT_EQ(results.size(), 1u) << n;
    clock.Advance(kTimeout);
    updates.EndOverdue();
    ASSERT_EQ(results.size(), 1u) << n;
  }
  EXPECT_TRUE(absl::IsFailedPrecondition(results[0])) << results[0];
}

}  // namespace
}  // namespace lissom::cluster::map_updates_test

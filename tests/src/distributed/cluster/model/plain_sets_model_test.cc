// Does a SET without a context replace what was there, and nothing else? A
// random search over the real MakePlainVersion.
//
// There are one key and three owners. A SET goes through any of them and is
// acknowledged when two have stored it. Messages are lost, and some arrive
// late. First a few SETs follow each other: after each one, any two owners must
// know its version and no other. Then two SETs run at once: what remains must
// be one of them, or both.
//
// Each rule can be left out, and then other versions must turn up.
#include <algorithm>
#include <array>
#include <cstdint>
#include <utility>
#include <vector>

#include "gtest/gtest.h"
#include "src/distributed/cluster/record/new_version.h"
#include "tests/src/distributed/cluster/model/find_wrong_seed.h"
#include "tests/src/distributed/cluster/model/routine.h"
#include "tests/support/test_env.h"
#include "util/random.h"

namespace lissom::cluster::plain_sets_model_test {
namespace {

enum class Rule {
  kNone,
  kOwnCopy,    // A SET replaces what the server's own copy has.
  kReadFirst,  // It also replaces what another owner has.
};

class Model {
 public:
  Model(uint64_t seed, Rule left_out) : random_(seed), left_out_(left_out) {}

  // Whether each SET did the right thing in one history.
  bool Run() {
    for (uint64_t sets = 2 + random_.Uniform(7); sets > 0; --sets) {
      Thread<bool> set(Set(random_.Uniform(3), ++last_set_));
      while (set.Resume()) {
      }
      if (random_.OneIn(2)) DeliverLate();
      if (acknowledged_ != last_set_) return true;  // Its fate is open.
      if (!HasOnly(Read(random_.Uniform(3)), 1, last_set_)) return false;
    }
    return RunTwoAtOnce();
  }

 private:
  struct Message {
    size_t to;
    VersionedRecord record;
  };

  static uint32_t NumberOf(size_t server) {
    return static_cast<uint32_t>(server) + 1;
  }

  // Makes the version of a SET, whose time is the number of the SET.
  VersionedRecord Write(size_t server, uint64_t set) {
    StoredVersions& copy = copies_[server];
    const Actors actors = {.server = NumberOf(server),
                           .start = 0,
                           .next = [this] { return ++last_actor_; }};
    const Version version = {.time_ms = set};
    absl::StatusOr<NewVersion> made =
        left_out_ == Rule::kOwnCopy ? MakeVersion(copy, {}, version, actors)
                                    : MakePlainVersion(copy, version, actors);
    if (made.ok()) copy = std::move(made->copy);
    return copy.record;
  }

  Routine<bool> Set(size_t self, uint64_t set) {
    if (left_out_ != Rule::kReadFirst) {
      const VersionedRecord read =
          copies_[(self + 1 + random_.Uniform(2)) % 3].record;
      co_await Pause();
      Receive(&copies_[self], read, NumberOf(self));
    }
    const VersionedRecord record = Write(self, set);
    int stored = 1;
    const size_t first = (self + 1 + random_.Uniform(2)) % 3;
    const std::array<size_t, 2> others = {first, 3 - self - first};
    for (const size_t owner : others) {
      co_await Pause();
      if (random_.Uniform(100) < 35) {
        if (random_.OneIn(2)) late_.push_back({owner, record});
        continue;
      }
      ++stored;
      Receive(&copies_[owner], record, NumberOf(owner));
    }
    if (stored < 2) co_return false;
    acknowledged_ = std::max(acknowledged_, set);
    co_return true;
  }

  void DeliverLate() {
    if (late_.empty()) return;
    std::swap(late_[random_.Uniform(late_.size())], late_.back());
    const Message message = std::move(late_.back());
    late_.pop_back();
    Receive(&copies_[message.to], message.record, NumberOf(message.to));
  }

  // What all servers but one know. `except` may be none of them.
  VersionedRecord Read(size_t except) const {
    VersionedRecord record;
    for (size_t server = 0; server < copies_.size(); ++server) {
      if (server != except) Merge(&record, copies_[server].record);
    }
    return record;
  }

  // Whether there are versions, at most `max_count`, and none older than that
  // of `first_set`.
  static bool HasOnly(const VersionedRecord& record, size_t max_count,
                      uint64_t first_set) {
    return !record.versions.empty() && record.versions.size() <= max_count &&
           std::all_of(record.versions.begin(), record.versions.end(),
                       [first_set](const Version& version) {
                         return version.time_ms >= first_set;
                       });
  }

  bool RunTwoAtOnce() {
    const uint64_t first_set = last_set_ + 1;
    std::vector<Thread<bool>> running;
    running.emplace_back(Set(0, first_set));
    running.emplace_back(Set(1 + random_.Uniform(2), first_set + 1));
    while (!running.empty()) {
      const size_t next = random_.Uniform(running.size());
      if (running[next].Resume()) continue;
      running.erase(running.begin() + static_cast<std::ptrdiff_t>(next));
    }
    while (!late_.empty()) DeliverLate();
    // If neither was acknowledged, older versions may still be there.
    const bool one_is_done = acknowledged_ >= first_set;
    return HasOnly(Read(copies_.size()), 2, one_is_done ? first_set : 0);
  }

  Random random_;
  const Rule left_out_;
  std::array<StoredVersions, 3> copies_;
  std::vector<Message> late_;
  uint64_t last_actor_ = 0;
  uint64_t last_set_ = 0;
  uint64_t acknowledged_ = 0;  // The newest SET that was.
};

TEST(PlainSetsModel, EachSetReplacesWhatWasThere) {
  const auto wrong =
      FindWrongSeed<Model>(TestSeed(), Scaled(50'000), Rule::kNone);
  EXPECT_FALSE(wrong.has_value())
      << "Replay it with LISSOM_SEED=" << wrong.value_or(0);
}

TEST(PlainSetsModel, WithoutARuleOldVersionsStay) {
  for (const Rule rule : {Rule::kOwnCopy, Rule::kReadFirst}) {
    EXPECT_TRUE(FindWrongSeed<Model>(1, 1'000, rule).has_value());
  }
}

}  // namespace
}  // namespace lissom::cluster::plain_sets_model_test

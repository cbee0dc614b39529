// Commands that run together on a large collection, through RunRequest.
#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "gmock/gmock.h"
#include "gtest/gtest.h"
#include "src/distributed/types/collection.h"
#include "src/distributed/types/request.h"
#include "tests/support/test_env.h"
#include "util/random.h"
#include "util/threads/sync_point.h"

namespace lissom::commands::excerpt_test {
namespace {

using Words = std::vector<std::string>;
using cluster::StrongRecord;

constexpr Key::Context kContext = {.now_ms = 1000};

std::string RequestOf(const std::vector<Words>& commands,
                      bool is_transaction = false) {
  std::string request = NewRequest(resp::Protocol::kResp2, is_transaction);
  for (const Words& words : commands) {
    AppendCommand(std::vector<std::string_view>(words.begin(), words.end()),
                  &request);
  }
  return request;
}

std::string Reply(const std::string& request, Key& key) {
  std::string reply;
  RunRequest(request, key, &reply);
  return reply;
}

// `command` is hset, sadd or zadd.
StrongRecord Filled(const std::string& command, size_t count,
                    const std::string& prefix = "") {
  Words words = {command, "k"};
  for (size_t i = 0; i < count; ++i) {
    if (command == "zadd") words.push_back(absl::StrCat(i % 7));
    words.push_back(absl::StrCat(prefix, i));
    if (command == "hset") words.push_back(absl::StrCat(i));
  }
  Key key({}, kContext);
  Reply(RequestOf({words, {"pexpire", "k", "50"}}), key);
  return std::move(key).ToRecord();
}

// In the shapes, n stands for a name and 1 for a number.
void ExpectSameAsOneByOne(const std::string& fill, std::vector<Words> shapes) {
  shapes.push_back({"pexpire", "k", "1"});
  Random random(TestSeed());
  for (int round = 0; round < 300; ++round) {
    // With long names, the commands name all entries of a large collection.
    const size_t count = random.OneIn(3) ? 4 : 1000;
    const std::string prefix(count == 4 ? 1500 : 0, 'n');
    const StrongRecord before = Filled(fill, count, prefix);
    Key alone(ViewOf(before), kContext);
    std::vector<std::string> requests;
    std::vector<std::string> expected;
    for (uint64_t left = 1 + random.Uniform(30); left > 0; --left) {
      Words words = shapes[random.Uniform(shapes.size())];
      for (std::string& word : words) {
        const uint64_t name =
            random.Uniform(5) + (count - 4) * random.Uniform(2);
        if (word == "1") word = absl::StrCat(random.Uniform(9));
        if (word == "n") word = absl::StrCat(prefix, name);
      }
      if (random.OneIn(40)) words = {"type", "k"};
      requests.push_back(RequestOf({words}, random.OneIn(40)));
      expected.push_back(Reply(requests.back(), alone));
    }
    Key together(ViewOf(before), kContext);
    std::vector<std::string> replies(requests.size());
    ASSERT_EQ(RunRequest(std::vector<std::string_view>(requests.begin(),
                                                       requests.end()),
                         together, replies),
              requests.size());
    ASSERT_EQ(replies, expected);
    ASSERT_EQ(together.changed(), alone.changed());
    ASSERT_TRUE(std::move(together).ToRecord() == std::move(alone).ToRecord());
  }
}

TEST(Excerpt, ChangesAHashAsSingleCommandsDo) {
  ExpectSameAsOneByOne("hset", {{"hset", "k", "n", "1", "n", "x"},
                                {"hmset", "k", "n", "1", "n"},
                                {"hsetnx", "k", "n", "1"},
                                {"hdel", "k", "n", "n"},
                                {"hincrby", "k", "n", "1"},
                                {"hincrbyfloat", "k", "n", "0.5"},
                                {"hget", "k", "n"},
                                {"hmget", "k", "n", "n"},
                                {"hstrlen", "k", "n"},
                                {"hexists", "k", "n"}});
}

TEST(Excerpt, ChangesASetAsSingleCommandsDo) {
  ExpectSameAsOneByOne("sadd", {{"sadd", "k", "n", "n", "-3"},
                                {"srem", "k", "n", "n"},
                                {"sismember", "k", "n"},
                                {"smismember", "k", "n", "n"}});
}

TEST(Excerpt, ChangesASortedSetAsSingleCommandsDo) {
  ExpectSameAsOneByOne("zadd", {{"zadd", "k", "1", "n", "1", "n"},
                                {"zadd", "k", "gt", "ch", "1", "n"},
                                {"zincrby", "k", "1", "n"},
                                {"zrem", "k", "n", "n"},
                                {"zscore", "k", "n"},
                                {"zmscore", "k", "n", "n"}});
}

#ifdef LISSOM_CHECKS
TEST(Excerpt, ManyCommandsCostAFewPasses) {
  constexpr size_t kFields = 200'000;
  const StrongRecord before = Filled("hset", kFields);
  std::vector<Words> commands;
  commands.reserve(500);
  for (int i = 0; i < 500; ++i) {
    commands.push_back({"hset", "k", absl::StrCat("new", i), "v"});
  }
  for (const bool is_transaction : {false, true}) {
    size_t steps = 0;
    SyncPoints::Set("Collection:Step", [&steps] { ++steps; });
    Key key(ViewOf(before), kContext);
    Reply(RequestOf(commands, is_transaction), key);
    SyncPoints::ClearAll();
    EXPECT_LT(steps, 3 * kFields);
    EXPECT_EQ(Reply(RequestOf({{"hlen", "k"}}), key), ":200500\r\n");
  }
}
#endif

TEST(Excerpt, KeepsTheLimitOfAValue) {
  const std::string half(cluster::kMaxValueBytes / 2, 'v');
  Key key({}, kContext);
  Reply(RequestOf({{"hset", "k", "a", half, "b", "1"}}), key);
  EXPECT_THAT(Reply(RequestOf({{"hset", "k", "c", "1"},
                               {"hset", "k", "d", "1"},
                               {"hset", "k", "e", "1"},
                               {"hset", "k", "f", half},
                               {"hlen", "k"}},
                              /*is_transaction=*/true),
                    key),
              testing::MatchesRegex(".*:1..-ERR the value would have.*:5.."));
}

TEST(Excerpt, LeavesADamagedValueAlone) {
  StrongRecord before = Filled("hset", 1000);
  before.value = before.value.value_or("") + "rest";
  Key key(ViewOf(before), kContext);
  const std::string error =
      absl::StrCat("-", std::string(kDamagedValue), "\r\n");
  EXPECT_EQ(
      Reply(RequestOf(std::vector<Words>(3, {"hset", "k", "new", "v"})), key),
      error + error + error);
  EXPECT_FALSE(key.changed());
}

}  // namespace
}  // namespace lissom::commands::excerpt_test

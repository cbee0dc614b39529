// The bytes of collections, their limits and their cost. like_redis_test checks
// the replies of the commands.
#include "src/distributed/types/collection.h"

#include <cstddef>
#include <cstdint>
#include <map>
#include <string>
#include <string_view>
#include <vector>

#include "absl/strings/escaping.h"
#include "gtest/gtest.h"
#include "src/distributed/types/replies.h"
#include "tests/src/distributed/types/command_shapes.h"
#include "tests/src/distributed/types/local_keys.h"
#include "tests/support/test_env.h"
#include "util/threads/sync_point.h"

namespace lissom::commands::collection_test {
namespace {

std::string ErrorReply(std::string_view text) {
  return "-" + std::string(text) + "\r\n";
}

// Appends `count` times `each`, in which # stands for a counter.
Words Repeated(std::string_view start, std::string_view each, size_t count,
               size_t first = 0) {
  Words words = WordsOf(start);
  const Words parts = WordsOf(each);
  for (size_t i = first; i < first + count; ++i) {
    for (const std::string& part : parts) {
      words.push_back(part == "#" ? std::to_string(i * 7919 % 1000003) : part);
    }
  }
  return words;
}

TEST(Collection, HasTheBytesOfItsFormat) {
  const std::string long_name(200, 'x');
  const std::string cases[][2] = {
      {"rpush k ab ", "0102000000026162030001"},
      {"sadd k 10 9 -1", "0103000000022d310301390202313003"},
      {"hset k b 1 a ", "0102000000016201310401610003"},
      {"zadd k 1.5 a -0 b", "0102000000016200030161023ff805"},
      {"rpush k " + long_name,
       "0101000000c801" + absl::BytesToHexString(long_name) + "01ca"},
  };
  for (const auto& [command, bytes] : cases) {
    LocalKeys keys;
    keys.Ask(WordsOf(command));
    EXPECT_EQ(absl::BytesToHexString(keys.records["k"].value.value_or("")),
              bytes);
  }
}

TEST(Collection, DamageThatACommandMeetsIsAnErrorAndChangesNothing) {
  const char* const cases[][2] = {
      {"", "llen k"},
      {"0201000000016102", "llen k"},  // A later format.
      {"0100000000016102", "rpush k a"},
      {"01ffffffff016102", "lpush k a"},
      {"0102000000016102ff", "lrange k 0 -1"},
      {"01020000000261620305", "lrem k 0 ab"},
      {"0101000000016102016202", "lrange k 0 -1"},  // The count is too low.
      {"0101000000016102016202", "lpop k"},
      {"0102000000016102016209", "rpop k"},
      {"0101000000ffffffffffffffffffff01", "sort k alpha"},
  };
  for (const auto& [bytes, command] : cases) {
    LocalKeys keys;
    keys.records["k"] = {.stamp = {},
                         .value = absl::HexStringToBytes(bytes),
                         .type = ValueType::kList};
    EXPECT_EQ(keys.Ask(WordsOf(command)), ErrorReply(kDamagedValue)) << bytes;
    EXPECT_FALSE(keys.changed) << bytes;
  }
}

TEST(Collection, AnyBytesGetOneWellFormedReply) {
  CommandMaker maker(TestSeed());
  Random& random = maker.random();
  size_t noticed = 0;
  for (uint64_t i = Scaled(5000, 1000); i > 0; --i) {
    const Shape& shape = maker.NextShape();
    const std::string key = maker.KeyFor(shape);
    LocalKeys keys;
    keys.Ask(maker.Make(kFillers[kAllKinds.find(key[0])], key));
    cluster::StrongRecord& record = keys.records[key];
    if (record.type == ValueType::kString) continue;
    std::string& bytes = *record.value;
    do {
      const size_t at = random.OneIn(4) ? 1 : random.Uniform(bytes.size());
      bytes[at] = static_cast<char>(random.Uniform(random.OneIn(2) ? 8 : 256));
    } while (random.OneIn(2));
    if (random.OneIn(8)) bytes.resize(random.Uniform(bytes.size()));
    if (random.OneIn(8))
      record.type = static_cast<ValueType>(1 + random.Uniform(4));
    bytes.shrink_to_fit();  // So that a sanitizer sees a read behind it.
    for (int n = 0; n < 3; ++n) {
      const std::string reply = keys.Ask(maker.Make(shape, key));
      ASSERT_EQ(resp::FirstReplySize(reply), reply.size()) << shape.words;
      ASSERT_FALSE(reply.starts_with('-') && keys.changed) << shape.words;
      noticed += reply == ErrorReply(kDamagedValue) ? 1 : 0;
    }
  }
  EXPECT_GT(noticed, 100u);
}

TEST(Collection, AWriteBeyondTheLimitChangesNothing) {
  const std::string half(cluster::kMaxValueBytes / 2, 'x');
  for (const char* start : {"rpush k", "sadd k", "zadd k 1", "hset k field"}) {
    LocalKeys keys;
    Words words = WordsOf(start);
    words.push_back(half);
    EXPECT_EQ(keys.Ask(words), ":1\r\n");
    words[2].push_back('0');
    words.back().push_back('0');
    EXPECT_TRUE(keys.Ask(words).starts_with("-ERR the value would")) << start;
    EXPECT_FALSE(keys.changed) << start;
  }
}

TEST(Collection, HugeCountsAndOtherKeysGetErrors) {
  LocalKeys keys;
  keys.Ask(Repeated("zadd z", "1 #", 2000));
  keys.Ask(Repeated("sadd s", "#", 10'000));
  keys.Ask({"hset", "h", "f", std::string(size_t{13} << 20, 'x')});
  keys.Ask({"sadd", "long", std::string(100'000, 'a')});
  const struct {
    Words words;
    std::string_view error;
  } cases[] = {
      {WordsOf("srandmember s -9223372036854775807"), "at least -1000000"},
      {WordsOf("zrandmember z -1000001 withscores"), "at least -1000000"},
      {WordsOf("hrandfield h -1000000 withvalues"), kReplyTooLarge},
      {Repeated("hmget h", "f", 1000), kReplyTooLarge},
      {Repeated("sort s", "get a", 5000), kReplyTooLarge},
      {Repeated("zunion 1000", "z", 1000), "named again"},
      {{"sscan", "long", "0", "match", "*" + std::string(1000, 'a') + "b"},
       "too long"},
      {WordsOf("sort s store d"), "cannot STORE"},
      {WordsOf("sort s by w*"), "cannot read other keys"},
      {WordsOf("sort_ro s get w*"), "cannot read other keys"},
  };
  for (const auto& [words, error] : cases) {
    const std::string reply = keys.Ask(words);
    EXPECT_TRUE(reply.starts_with("-ERR"))
        << words[0] << ": " << reply.substr(0, 100);
    EXPECT_NE(reply.find(error), reply.npos)
        << words[0] << ": " << reply.substr(0, 100);
  }
}

TEST(Collection, EachMemberIsChosenAboutEquallyOften) {
  for (const char* command :
       {"srandmember k", "srandmember k 2", "srandmember k -2", "spop k"}) {
    LocalKeys keys;
    std::map<char, int> counts;
    for (int i = 0; i < 400; ++i) {
      keys.Ask(WordsOf("sadd k a b c d"));
      for (const char c : keys.Ask(WordsOf(command))) ++counts[c];
    }
    const int all = counts['a'] + counts['b'] + counts['c'] + counts['d'];
    for (const char c : {'a', 'b', 'c', 'd'}) {
      EXPECT_NEAR(counts[c], all / 4.0, all / 12.0) << command;
    }
  }
}

TEST(Collection, OneFieldChangesInPlace) {
  LocalKeys keys;
  keys.Ask(Repeated("hset k", "# value", 1000));
  Key key = keys.StateOf("k");
  const char* const bytes = key.Edit(ValueType::kHash).data();
  std::string reply;
  Writer out(&reply);
  const std::string_view args[] = {"hset", "k", "7919", "other"};
  commands::Run(*Find(args), key, args, out);
  EXPECT_EQ(reply, ":0\r\n");
  EXPECT_TRUE(key.bytes().data() == bytes);
}

#ifdef LISSOM_CHECKS
struct CostCase {
  std::string_view fill;  // With n times "#" after it, or "# #".
  std::string_view start;
  std::string_view each = {};  // It comes n times. Empty: the cost is constant.
};

// Counts the entries that a command reads and the names that it compares.
size_t StepsOf(const CostCase& test, size_t n) {
  const bool has_pairs = test.fill[0] == 'h' || test.fill[0] == 'z';
  LocalKeys keys;
  keys.Ask(Repeated(test.fill, has_pairs ? "# #" : "#", n));
  const Words words =
      Repeated(test.start, test.each, test.each.empty() ? 0 : n, n / 2);
  size_t steps = 0;
  SyncPoints::Set("Collection:Step", [&steps] { ++steps; });
  const std::string reply = keys.Ask(words);
  SyncPoints::ClearAll();
  EXPECT_FALSE(reply.empty()) << test.start;
  EXPECT_FALSE(reply.starts_with('-')) << test.start;
  return steps;
}

TEST(Collection, TenTimesTheEntriesAndArgumentsCostAboutTenTimesAsMuch) {
  constexpr CostCase kCases[] = {
      {"hset k", "hset k", "# v"},   {"hset k", "hmget k", "#"},
      {"hset k", "hdel k", "#"},     {"sadd k", "sadd k", "#"},
      {"sadd k", "srem k", "#"},     {"sadd k", "smismember k", "#"},
      {"sadd k", "sinter", "k"},     {"sadd k", "sunionstore k", "k"},
      {"zadd k", "zadd k", "1 #"},   {"zadd k", "zmscore k", "#"},
      {"zadd k", "zrem k", "#"},     {"rpush k", "lpush k", "#"},
      {"hset k", "hlen k"},          {"sadd k", "scard k"},
      {"rpush k", "rpop k"},         {"rpush k", "lpop k 5"},
      {"rpush k", "rpoplpush k k"},  {"rpush k", "lrange k -5 -1"},
      {"rpush k", "ltrim k 1 -2"},   {"zadd k", "zpopmax k"},
      {"zadd k", "zrevrange k 0 9"},
  };
  for (const CostCase& test : kCases) {
    // Sorting takes up to twice as many steps for each name.
    const size_t factor = test.each.empty() ? 1 : 20;
    EXPECT_LE(StepsOf(test, 2000), factor * StepsOf(test, 200)) << test.start;
  }
}
#endif

}  // namespace
}  // namespace lissom::commands::collection_test

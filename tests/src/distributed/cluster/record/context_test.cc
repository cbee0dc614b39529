#include "src/distributed/cluster/record/context.h"

#include <cctype>

#include "gtest/gtest.h"
#include "tests/support/expect_ok.h"
#include "tests/support/test_env.h"
#include "util/random.h"

namespace lissom::cluster::context_test {
namespace {

constexpr ContextScope kScope = {.key = "otter", .secret = 7};

Context RandomContext(Random& random) {
  const auto event = [&random] {
    const uint64_t number = random.Next() >> random.Uniform(64);
    return EventId{{1 + static_cast<uint32_t>(random.Uniform(5)), number},
                   1 + random.Uniform(300)};
  };
  Context context;
  for (uint64_t n = random.Uniform(5); n > 0; --n) {
    context.clock.Join(VectorClock(event()));
  }
  if (random.OneIn(2)) context.own = event();
  return context;
}

TEST(Context, ReadsBackFromLettersAndDigits) {
  Random random(TestSeed());
  for (uint64_t i = 0; i < Scaled(20'000); ++i) {
    const Context context = RandomContext(random);
    const std::string text = EncodeContext(context, kScope);
    for (const char letter : text) ASSERT_TRUE(std::isalnum(letter)) << text;
    const absl::StatusOr<Context> back = DecodeContext(text, kScope);
    ASSERT_OK(back) << text;
    ASSERT_EQ(*back, context);
  }
}

TEST(Context, IsRefusedIfAnyLetterIsWrong) {
  const Context context = {
      .clock = VectorClock(EventId{{1, 1'766'000'000'000'000}, 3})};
  const std::string text = EncodeContext(context, kScope);
  EXPECT_EQ(text, "nYGNzCexL500c3netXRtRCgYw41");
  const auto is_refused = [](const std::string& changed) {
    return absl::IsInvalidArgument(DecodeContext(changed, kScope).status());
  };
  for (size_t i = 0; i < text.size(); ++i) {
    EXPECT_TRUE(is_refused(text.substr(0, i)));
    for (int letter = 0; letter < 256; ++letter) {
      std::string changed = text;
      changed[i] = static_cast<char>(letter);
      EXPECT_EQ(is_refused(changed), changed != text) << changed;
    }
  }
  EXPECT_TRUE(is_refused(text + "0"));
}

TEST(Context, IsRefusedForAnotherKeyOrCluster) {
  const std::string text = EncodeContext({}, kScope);
  EXPECT_OK(DecodeContext(text, kScope));
  EXPECT_TRUE(absl::IsInvalidArgument(
      DecodeContext(text, {.key = "heron", .secret = 7}).status()));
  EXPECT_TRUE(absl::IsInvalidArgument(
      DecodeContext(text, {.key = "otter", .secret = 8}).status()));
}

}  // namespace
}  // namespace lissom::cluster::context_test

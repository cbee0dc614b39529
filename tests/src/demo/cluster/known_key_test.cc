#include "src/demo/cluster/known_key.h"

#include <optional>
#include <string>

#include "absl/status/status.h"
#include "gmock/gmock.h"
#include "gtest/gtest.h"

namespace lissom::tools::known_key_test {
namespace {

using ::testing::ElementsAre;
using Value = KnownKey::Value;

const absl::Status kUnknown = absl::UnknownError("");
const absl::Status kRefused = absl::UnavailableError("");

TEST(KnownKey, HasWhatWasAcknowledgedLast) {
  KnownKey key = {.name = "k"};
  EXPECT_TRUE(key.TakeRead(std::nullopt));
  key.TakeWrite("1", absl::OkStatus());
  key.TakeWrite("2", absl::OkStatus());
  key.TakeWrite("3", kRefused);
  EXPECT_TRUE(key.TakeRead("2"));
  for (const Value& wrong : {Value(), Value("1"), Value("3")}) {
    EXPECT_FALSE(key.TakeRead(wrong));
  }
}

TEST(KnownKey, WithAnUnknownFateItMayHaveEitherValueButNotGoBack) {
  KnownKey key = {.name = "k"};
  key.TakeWrite("1", absl::OkStatus());
  key.TakeWrite("2", kUnknown);
  EXPECT_THAT(key.values, ElementsAre("1", "2"));
  EXPECT_TRUE(key.TakeRead("1"));
  EXPECT_TRUE(key.TakeRead("2"));
  EXPECT_FALSE(key.TakeRead("1"));
}

}  // namespace
}  // namespace lissom::tools::known_key_test

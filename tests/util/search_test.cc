#include "util/search.h"

#include <algorithm>
#include <string>
#include <vector>

#include "gtest/gtest.h"
#include "tests/support/test_env.h"
#include "util/random.h"

namespace lissom::search_test {
namespace {

TEST(Search, CountLessAgreesWithTheStandardLibrary) {
  const uint64_t seed = TestSeed();
  SCOPED_TRACE("LISSOM_SEED=" + std::to_string(seed));
  Random random(seed);
  for (int round = 0; round < 2000; ++round) {
    std::vector<uint64_t> numbers(random.Uniform(70));
    const uint64_t range = 1 + random.Uniform(100);
    for (uint64_t& n : numbers) {
      // Also the largest number, which fills up groups of heads.
      n = random.OneIn(10) ? ~uint64_t{0} : random.Uniform(range);
    }
    std::sort(numbers.begin(), numbers.end());
    for (uint64_t wanted : {random.Uniform(range), range, ~uint64_t{0}}) {
      const auto expected =
          std::lower_bound(numbers.begin(), numbers.end(), wanted);
      ASSERT_EQ(CountLess(numbers.data(), numbers.size(), wanted),
                static_cast<size_t>(expected - numbers.begin()));
    }
  }
}

TEST(Search, CountLessStaysInUnsortedNumbers) {
  Random random(1);
  for (int round = 0; round < 2000; ++round) {
    std::vector<uint64_t> numbers(random.Uniform(70));
    for (uint64_t& n : numbers) n = random.Uniform(100);
    const size_t real = numbers.size();
    numbers.resize(real + random.Uniform(30), ~uint64_t{0});
    ASSERT_LE(
        CountLess(numbers.data(), numbers.size(), random.Uniform(100) * 2),
        real);
  }
}

TEST(Search, SameBytesFindsEveryDifference) {
  for (size_t size = 0; size <= 40; ++size) {
    const std::string a(size, 'a');
    std::string b = a;
    EXPECT_TRUE(SameBytes(a, b));
    EXPECT_TRUE(HasPrefix(a + "b", b));
    EXPECT_FALSE(SameBytes(a + "b", b));
    EXPECT_FALSE(HasPrefix(b, a + "b"));
    for (char& byte : b) {
      byte = 'b';
      EXPECT_FALSE(SameBytes(a, b));
      EXPECT_FALSE(HasPrefix(a, b));
      byte = 'a';
    }
  }
}

}  // namespace
}  // namespace lissom::search_test

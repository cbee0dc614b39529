#include "table/block/filter_places.h"

#include <cstring>
#include <string>
#include <thread>

#include "tests/table/table_testing.h"

namespace lissom::filter_places_test {
namespace {

// A filter that all keys pass, in memory that begins at a cache line.
struct FullFilter {
  static constexpr size_t kLines = 7;

  FullFilter() {
    std::memset(bytes, 0xff, sizeof bytes);
    bytes[kLines * kBloomLineSize] = 6;  // The probes.
    const size_t size = kLines * kBloomLineSize + 1;
    EXPECT_EQ(view.Parse({bytes, size}), nullptr);
  }

  alignas(kBloomLineSize) char bytes[(kLines + 1) * kBloomLineSize];
  BloomFilterView view;
};

TEST(FilterPlaces, NamesTheLineThatTheFilterReads) {
  Random random(TestSeed());
  FullFilter filter;
  FilterPlaces places(3);
  places.Note(1, filter.view);
  for (int i = 0; i < 100; ++i) {
    const uint64_t hash = random.Next();
    const void* const line = places.LineOf(1, hash);
    const auto at = static_cast<size_t>(static_cast<const char*>(line) -
                                        static_cast<const char*>(filter.bytes));
    ASSERT_LT(at, FullFilter::kLines * kBloomLineSize);
    EXPECT_TRUE(filter.view.MayContain(hash));
    std::memset(filter.bytes + at, 0, kBloomLineSize);
    EXPECT_FALSE(filter.view.MayContain(hash));
    std::memset(filter.bytes + at, 0xff, kBloomLineSize);
  }
}

TEST(FilterPlaces, KnowsOnlyWhatWasNotedLast) {
  const FullFilter first;
  const FullFilter second;
  FilterPlaces places(2);
  EXPECT_EQ(places.LineOf(0, 0), nullptr);
  places.Note(0, first.view);
  EXPECT_EQ(places.LineOf(0, 0), first.bytes);
  EXPECT_EQ(places.LineOf(1, 0), nullptr);
  places.Note(0, second.view);
  EXPECT_EQ(places.LineOf(0, 0), second.bytes);
  places.Note(0, BloomFilterView());  // The partition has no filter.
  EXPECT_EQ(places.LineOf(0, 0), nullptr);
}

TEST(FilterPlaces, ThreadsMayNoteDifferentPlaces) {
  const FullFilter filters[2];
  FilterPlaces places(1);
  const auto use = [&](const FullFilter& filter) {
    for (int i = 0; i < 10'000; ++i) {
      places.Note(0, filter.view);
      const void* const line = places.LineOf(0, 0);
      ASSERT_TRUE(line == filters[0].bytes || line == filters[1].bytes);
    }
  };
  std::thread other([&] { use(filters[1]); });
  use(filters[0]);
  other.join();
}

}  // namespace
}  // namespace lissom::filter_places_test

#include "src/distributed/net/links/send_queue.h"

#include <optional>
#include <variant>

#include "gmock/gmock.h"
#include "gtest/gtest.h"
#include "src/distributed/cluster/wire/frames.h"
#include "tests/src/distributed/net/links/recording_receiver.h"

namespace lissom::links::send_queue_test {
namespace {

using ::testing::ElementsAre;

struct Counted {
  int wakes = 0;
  SendQueue queue{size_t{10} << 20, [this] { ++wakes; }};
};

std::vector<uint64_t> NumbersOf(const std::string& frames) {
  cluster::FrameReader reader;
  reader.Add(frames);
  std::vector<uint64_t> numbers;
  while (const std::optional<cluster::Frame> frame = reader.Next().value()) {
    for (const auto& message :
         std::get<std::vector<cluster::Message>>(*frame)) {
      numbers.push_back(message.call.number);
    }
  }
  return numbers;
}

TEST(SendQueue, JoinsSmallFrames) {
  Counted counted;
  counted.queue.Open();
  for (uint64_t number = 1; number <= 100; ++number) {
    counted.queue.Add({Numbered(number)});
  }
  EXPECT_EQ(NumbersOf(counted.queue.Take()).size(), 100u);
  EXPECT_EQ(counted.queue.Take(), "");
  counted.queue.Add({Numbered(1, size_t{1} << 20)});
  counted.queue.Add({Numbered(2)});
  EXPECT_THAT(NumbersOf(counted.queue.Take()), ElementsAre(1));
  EXPECT_THAT(NumbersOf(counted.queue.Take()), ElementsAre(2));
}

TEST(SendQueue, WakesOnlyWhoHasFoundNothing) {
  Counted counted;
  counted.queue.Open();
  counted.queue.Add({Numbered(1)});
  counted.queue.Add({Numbered(2)});
  EXPECT_EQ(counted.wakes, 1);
  EXPECT_NE(counted.queue.Take(), "");
  counted.queue.Add({Numbered(3)});
  EXPECT_EQ(counted.wakes, 1);
  EXPECT_NE(counted.queue.Take(), "");
  EXPECT_EQ(counted.queue.Take(), "");
  counted.queue.Add({Numbered(4)});
  EXPECT_EQ(counted.wakes, 2);
}

TEST(SendQueue, KeepsNothingForTheNextLink) {
  Counted counted;
  EXPECT_FALSE(counted.queue.Add({Numbered(1)}));
  EXPECT_EQ(counted.wakes, 0);
  counted.queue.Open();
  EXPECT_TRUE(counted.queue.Add({Numbered(2)}));
  counted.queue.Close();
  counted.queue.Add({Numbered(3)});
  counted.queue.Open();
  counted.queue.Add({Numbered(4)});
  EXPECT_EQ(counted.wakes, 2);
  EXPECT_THAT(NumbersOf(counted.queue.Take()), ElementsAre(4));
  EXPECT_EQ(counted.queue.Take(), "");
}

TEST(SendQueue, DropsWhatFindsItFull) {
  Counted counted;
  counted.queue.Open();
  for (uint64_t number = 1; number <= 12; ++number) {
    EXPECT_EQ(counted.queue.Add({Numbered(number, size_t{1} << 20)}),
              number < 10);
  }
  EXPECT_TRUE(counted.queue.Add({Numbered(13)}));  // A small one has room.
  EXPECT_THAT(NumbersOf(counted.queue.Take()), ElementsAre(1));
  counted.queue.Add({Numbered(14, size_t{1} << 20)});
  std::vector<uint64_t> rest;
  for (std::string frames = counted.queue.Take(); !frames.empty();
       frames = counted.queue.Take()) {
    for (const uint64_t number : NumbersOf(frames)) rest.push_back(number);
  }
  EXPECT_THAT(rest, ElementsAre(2, 3, 4, 5, 6, 7, 8, 9, 13, 14));
}

// Otherwise its sender would try again for ever.
TEST(SendQueue, TakesOneFrameThatIsLargerThanAllOfIt) {
  Counted counted;
  counted.queue.Open();
  EXPECT_TRUE(counted.queue.Add({Numbered(1, size_t{11} << 20)}));
  EXPECT_FALSE(counted.queue.Add({Numbered(2)}));
  EXPECT_THAT(NumbersOf(counted.queue.Take()), ElementsAre(1));
  EXPECT_TRUE(counted.queue.Add({Numbered(3)}));
}

}  // namespace
}  // namespace lissom::links::send_queue_test

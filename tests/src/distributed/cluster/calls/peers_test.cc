#include "src/distributed/cluster/calls/peers.h"

#include "gtest/gtest.h"

namespace lissom::cluster::peers_test {
namespace {

constexpr Time At(int64_t milliseconds) {
  return absl::Milliseconds(milliseconds);
}

TEST(Peers, AServerIsSilentWhenItDoesNotAnswer) {
  Peers peers;
  EXPECT_FALSE(peers.IsSilent(2, At(1000)));  // Nobody has asked it.
  peers.Asked(2, At(1000));
  peers.Asked(2, At(1200));  // The first question counts.
  EXPECT_FALSE(peers.IsSilent(2, At(1250)));
  EXPECT_TRUE(peers.IsSilent(2, At(1251)));
  peers.Heard(2, At(1300));
  EXPECT_FALSE(peers.IsSilent(2, At(9000)));
}

TEST(Peers, AServerWithABrokenLinkIsSilentUntilTheLinkOpens) {
  Peers peers;
  peers.Heard(2, At(1000));
  peers.Asked(2, At(1000));
  peers.Lost(2);
  EXPECT_TRUE(peers.IsSilent(2, At(1000)));
  // Its own link works, so it is alive. That does not help to reach it.
  peers.Heard(2, At(3000));
  peers.Lost(2);  // One more attempt has failed.
  EXPECT_TRUE(peers.IsSilent(2, At(3000)));
  peers.Linked(2);
  EXPECT_FALSE(peers.IsSilent(2, At(3000)));
  // It did not answer late: the timeout has not grown.
  peers.Asked(2, At(3000));
  EXPECT_TRUE(peers.IsSilent(2, At(3251)));
}

TEST(Peers, AServerWhoseFirstLinkIsAwaitedIsNotSilent) {
  Peers peers;
  EXPECT_TRUE(peers.HasLink(2));
  peers.Await(2);
  EXPECT_FALSE(peers.HasLink(2));
  EXPECT_FALSE(peers.IsSilent(2, At(1000)));
  peers.Linked(2);
  peers.Await(2);
  EXPECT_TRUE(peers.HasLink(2));
  peers.Lost(2);
  EXPECT_FALSE(peers.HasLink(2));
}

TEST(Peers, AServerThatDoesNothingIsSilentUntilItIsHeard) {
  Peers peers;
  peers.Heard(2, At(1000));
  peers.DoesNothing(2);
  EXPECT_TRUE(peers.IsSilent(2, At(1000)));
  peers.Asked(2, At(1000));
  EXPECT_TRUE(peers.IsSilent(2, At(1000)));
  peers.Heard(2, At(1001));
  EXPECT_FALSE(peers.IsSilent(2, At(9000)));
}

TEST(Peers, AnAnswerBehindALargeRequestIsNotLate) {
  Peers peers;
  peers.Asked(2, At(1000), size_t{16} << 20);
  peers.Asked(2, At(1000));
  EXPECT_EQ(peers.Arrival(2, At(1000)), At(2000));
  EXPECT_FALSE(peers.IsSilent(2, At(2250)));
  EXPECT_TRUE(peers.IsSilent(2, At(2251)));
  // What takes too long is not waited for.
  peers.Asked(2, At(3000), size_t{1} << 30);
  EXPECT_EQ(peers.Arrival(2, At(3000)), At(3000) + Peers::kMaxTimeout);
  peers.Linked(2);
  EXPECT_EQ(peers.Arrival(2, At(3000)), At(3000));
}

TEST(Peers, ANewLinkOwesNoAnswers) {
  Peers peers;
  peers.Asked(2, At(1000));
  peers.Lost(2);
  peers.Linked(2);
  EXPECT_FALSE(peers.IsSilent(2, At(9000)));
}

TEST(Peers, ASilentServerIsTriedNowAndThen) {
  Peers peers;
  peers.Asked(2, At(1000));
  EXPECT_FALSE(peers.ShouldTry(2, At(1250)));
  EXPECT_TRUE(peers.ShouldTry(2, At(1251)));
  peers.Asked(2, At(1251));
  EXPECT_FALSE(peers.ShouldTry(2, At(1252)));
}

TEST(Peers, TimeoutGrowsWithMistakesAndShrinksInGoodTimes) {
  Peers peers;
  peers.Asked(2, At(0));
  peers.Heard(2, At(300));  // It was only slow.
  peers.Asked(2, At(300));
  EXPECT_FALSE(peers.IsSilent(2, At(700)));
  EXPECT_TRUE(peers.IsSilent(2, At(801)));
  peers.Heard(2, At(310));
  peers.Heard(2, At(10'500));
  peers.Asked(2, At(10'500));
  EXPECT_TRUE(peers.IsSilent(2, At(10'751)));
}

TEST(Peers, LongPausesDoNotRaiseTheTimeout) {
  Peers peers;
  for (int64_t begin = 0; begin < 30'000; begin += 5500) {
    peers.Asked(2, At(begin));
    EXPECT_TRUE(peers.IsSilent(2, At(begin + 251)));
    peers.Heard(2, At(begin + 4000));
    for (int i = 0; i < 20; ++i) peers.Answered(2, absl::Seconds(4));
    peers.Answered(2, absl::Milliseconds(1));
  }
}

TEST(Peers, OneWorkerOfAServerMayHang) {
  Peers peers;
  peers.AskedAbout(2, /*partition=*/7, At(0));
  peers.Heard(2, At(300));
  peers.HeardAbout(2, 8, At(300));
  EXPECT_TRUE(peers.IsSilent(2, 7, At(300)));
  EXPECT_FALSE(peers.IsSilent(2, 8, At(300)));
  peers.HeardAbout(2, 7, At(400));
  EXPECT_FALSE(peers.IsSilent(2, 7, At(400)));
}

TEST(Peers, SlowLinksGetFourRoundTrips) {
  Peers peers;
  peers.Answered(2, absl::Milliseconds(400));
  peers.Asked(2, At(1000));
  EXPECT_FALSE(peers.IsSilent(2, At(2600)));
  EXPECT_TRUE(peers.IsSilent(2, At(2601)));
  for (int i = 0; i < 30; ++i) peers.Answered(2, absl::Milliseconds(10));
  EXPECT_TRUE(peers.IsSilent(2, At(1251)));
}

TEST(Peers, AnAnswerIsDueAfterTwoUsualRoundTrips) {
  Peers peers;
  EXPECT_EQ(peers.DueAt(2, At(1000)), At(1010));
  peers.Answered(2, absl::Milliseconds(40));
  EXPECT_EQ(peers.DueAt(2, At(1000)), At(1090));
  peers.Asked(2, At(1000), size_t{16} << 20);
  EXPECT_EQ(peers.DueAt(2, At(1000)), At(2090));
}

}  // namespace
}  // namespace lissom::cluster::peers_test

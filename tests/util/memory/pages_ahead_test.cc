#include "util/memory/pages_ahead.h"

#include <sys/mman.h>
#include <sys/wait.h>
#include <unistd.h>

#include <cstdint>
#include <semaphore>
#include <set>
#include <utility>

#include "gtest/gtest.h"
#include "tests/support/scheduling.h"
#include "util/memory/mapping.h"
#include "util/memory/memory_limit.h"
#include "util/threads/sync_point.h"

namespace lissom::pages_ahead_test {
namespace {

constexpr size_t kPieces = kHugePageBytes / PagesAhead::kPieceBytes;

// Stops the thread whenever it has made a huge page ready.
class PagesAheadTest : public testing::Test {
 protected:
  void SetUp() override {
#ifndef LISSOM_CHECKS
    GTEST_SKIP() << "built without sync points";
#else
    if (SystemHugePageBytes(*FileSystem::Posix()) > kHugePageBytes) {
      GTEST_SKIP() << "huge pages are too large to be prepared";
    }
    SyncPoints::Set("PagesAhead:Ready", [this] {
      ready_.release();
      go_on_.acquire();
    });
#endif
  }
  void TearDown() override {
#ifdef LISSOM_CHECKS
    SyncPoints::ClearAll();
#endif
    go_on_.release();
  }

  std::counting_semaphore<> ready_{0};
  std::counting_semaphore<> go_on_{0};
  PagesAhead pages_;
};

TEST_F(PagesAheadTest, WhatIsWantedBecomesReady) {
  EXPECT_EQ(pages_.Take(1), nullptr) << "nothing was wanted before";
  ready_.acquire();
  std::set<char*> pieces;
  for (size_t i = 0; i < kPieces; ++i) {
    char* const piece = static_cast<char*>(pages_.Take(0));
    ASSERT_NE(piece, nullptr) << i;
    EXPECT_EQ(reinterpret_cast<uintptr_t>(piece) % PagesAhead::kPieceBytes, 0u);
    piece[PagesAhead::kPieceBytes - 1] = 'x';
    pieces.insert(piece);
  }
  EXPECT_EQ(pieces.size(), kPieces);
  EXPECT_EQ(pages_.Take(0), nullptr) << "no more was wanted";
  for (char* const piece : pieces) munmap(piece, PagesAhead::kPieceBytes);
}

TEST_F(PagesAheadTest, ReadyMemoryGrowsWithWhatIsWanted) {
  EXPECT_EQ(pages_.Take(kHugePageBytes + 1), nullptr);
  ready_.acquire();
  go_on_.release();
  ready_.acquire();  // A second page: the first one was too little.
  void* const piece = pages_.Take(0);
  ASSERT_NE(piece, nullptr);
  munmap(piece, PagesAhead::kPieceBytes);
}

#if defined(__linux__) && defined(LISSOM_CHECKS)
TEST_F(PagesAheadTest, TheThreadInheritsFromTheCreatorAndNotFromAReader) {
  const std::pair<int, int> of_creator = PriorityAndCpus();
  std::pair<int, int> of_thread;
  SyncPoints::Set("PagesAhead:Ready", [&] {
    of_thread = PriorityAndCpus();
    ready_.release();
  });
  for (const int nice : {19, of_creator.first}) {
    RunOnOneCpu(nice, [&] { pages_.Take(1); });
  }
  ready_.acquire();
  EXPECT_EQ(of_thread, of_creator);
}
#endif

TEST_F(PagesAheadTest, AForkedChildTakesWhatIsReady) {
  EXPECT_EQ(pages_.Take(1), nullptr);
  ready_.acquire();
  const pid_t child = fork();
  if (child == 0) {
    bool right = true;
    for (size_t i = 0; i < kPieces; ++i) right &= pages_.Take(1) != nullptr;
    right &= pages_.Take(1) == nullptr;
    _exit(right ? 0 : 1);
  }
  int status = -1;
  ASSERT_EQ(waitpid(child, &status, 0), child);
  EXPECT_EQ(status, 0);
}

}  // namespace
}  // namespace lissom::pages_ahead_test

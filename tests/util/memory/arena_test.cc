#include "util/memory/arena.h"

#include <algorithm>
#include <cstdint>
#include <cstring>
#include <new>
#include <set>
#include <string_view>
#include <utility>
#include <vector>

#include "gtest/gtest.h"

namespace lissom::arena_test {
namespace {

TEST(Arena, HandsOutRoomThatDoesNotOverlap) {
  Arena arena;
  struct Piece {
    char* at;
    size_t bytes;
  };
  std::vector<Piece> pieces;
  for (size_t i = 1; i < 3000; ++i) {
    const size_t bytes = i * 37 % 5000 + 1;
    const Arena::Ref ref = arena.Allocate(bytes);
    ASSERT_NE(ref, Arena::kNull);
    char* at = arena.Resolve(ref);
    std::memset(at, static_cast<int>(i & 0x7f), bytes);
    pieces.push_back({at, bytes});
  }
  for (size_t i = 0; i < pieces.size(); ++i) {
    const char want = static_cast<char>((i + 1) & 0x7f);
    ASSERT_TRUE(std::all_of(pieces[i].at, pieces[i].at + pieces[i].bytes,
                            [want](char c) { return c == want; }));
  }
}

TEST(Arena, ASmallOneCountsItsMemoryAndKeepsItsContentWhenItGrows) {
  for (const size_t bytes : {8u, 100u, 1000u, 20'000u, 5'000'000u}) {
    SCOPED_TRACE(bytes);
    Arena arena(Arena::Start::kSmall);
    EXPECT_EQ(arena.reserved_bytes(), 0u);
    std::vector<Arena::Ref> refs;
    for (size_t total = bytes; total < 200'000 + 2 * bytes; total += bytes) {
      const size_t alignment = refs.size() % 50 == 0 ? 64 : 8;
      refs.push_back(arena.Allocate(bytes, alignment));
      ASSERT_NE(refs.back(), Arena::kNull);
      char* const at = arena.Resolve(refs.back());
      ASSERT_EQ(reinterpret_cast<uintptr_t>(at) % alignment, 0u);
      at[0] = at[bytes - 1] = static_cast<char>(refs.size());
      ASSERT_GE(arena.used_bytes(), total);
      if (total > 10'000) continue;
      ASSERT_LE(arena.reserved_bytes(), arena.used_bytes() * 3 / 2 + 1200);
      ASSERT_LE(arena.used_bytes(), total * 3 / 2 + 100);
    }
    for (size_t i = 0; i < refs.size(); ++i) {
      const char* const at = arena.Resolve(refs[i]);
      ASSERT_EQ(at[0], static_cast<char>(i + 1));
      ASSERT_EQ(at[bytes - 1], at[0]);
    }
  }
}

TEST(Arena, Aligns) {
  Arena arena;
  for (size_t alignment = 8; alignment <= 4096; alignment *= 2) {
    arena.Allocate(1);
    const auto at = reinterpret_cast<uintptr_t>(
        arena.Resolve(arena.Allocate(24, alignment)));
    EXPECT_EQ(at % alignment, 0u);
  }
}

// Where pages have 64 KiB the system unmaps at their multiples only.
TEST(Arena, LargeChunksEndWhereAnyPageMayEnd) {
  Arena arena;
  arena.Allocate(1);
  for (const size_t bytes : {size_t{5} << 20, (size_t{9} << 20) + 4097}) {
    const size_t before = arena.reserved_bytes();
    arena.Allocate(bytes);
    EXPECT_EQ((arena.reserved_bytes() - before) % (size_t{64} << 10), 0u);
    EXPECT_GE(arena.reserved_bytes() - before, bytes);
  }
}

TEST(Arena, StaysSmallForLittleAndGrowsInProportion) {
  Arena arena;
  EXPECT_LE(arena.used_bytes(), 8u << 10);
  size_t total = 0;
  while (total < (size_t{64} << 20)) {
    arena.Allocate(136);
    total += 136;
    ASSERT_LE(arena.reserved_bytes(), 2 * total + (size_t{64} << 10));
    ASSERT_GE(arena.used_bytes(), total);
    ASSERT_LE(arena.used_bytes(), total + total / 100 + (size_t{9} << 10));
  }
}

TEST(Arena, GivesLargePiecesTheirOwnChunk) {
  Arena arena;
  // Also as the first of all: it must not get the null position.
  const Arena::Ref large = arena.Allocate(size_t{100} << 20);
  ASSERT_NE(large, Arena::kNull);
  const Arena::Ref small = arena.Allocate(8);
  arena.Allocate(size_t{5} << 20);
  // The chunk of the small ones goes on where it was.
  EXPECT_EQ(arena.Resolve(arena.Allocate(8)), arena.Resolve(small) + 8);
  arena.Resolve(large)[(size_t{100} << 20) - 1] = 'x';
}

TEST(Arena, HoldsABatchOfTheLargestSizeWhateverItsPieces) {
  for (const size_t piece : {(size_t{1} << 20) + 1, Arena::kLargeBytes,
                             Arena::kLargeBytes + 1, size_t{7} << 20}) {
    SCOPED_TRACE(piece);
    Arena arena;  // Address space only: nothing is touched.
    for (size_t total = 0; total < (size_t{4} << 30); total += piece) {
      ASSERT_NO_THROW(arena.Allocate(piece)) << total;
    }
  }
}

TEST(Arena, AFailedAllocationChangesNothing) {
  Arena arena;
  const Arena::Ref first = arena.Allocate(8);
  const size_t used = arena.used_bytes();
  const size_t reserved = arena.reserved_bytes();
  EXPECT_THROW(arena.Allocate(size_t{1} << 60), std::bad_alloc);
  EXPECT_THROW(arena.Allocate(SIZE_MAX), std::bad_alloc);
  EXPECT_EQ(arena.used_bytes(), used);
  EXPECT_EQ(arena.reserved_bytes(), reserved);
  EXPECT_EQ(arena.Resolve(arena.Allocate(8)), arena.Resolve(first) + 8);
}

// Where pieces of 1,000 bytes that fill so much lie.
std::set<const char*> Fill(Arena& arena, size_t total) {
  std::set<const char*> places;
  for (size_t i = 0; i < total / 1000; ++i) {
    char* at = arena.Resolve(arena.Allocate(1000));
    std::memset(at, 'x', 1000);
    places.insert(at);
  }
  return places;
}

TEST(Arena, UsesItsMemoryAgainOnceCleared) {
  constexpr size_t kBytes = size_t{32} << 20;
  Arena arena;
  const std::set<const char*> before = Fill(arena, kBytes);
  const size_t reserved = arena.reserved_bytes();
  arena.Clear(/*keep_bytes=*/2 * kBytes);
  EXPECT_EQ(arena.used_bytes(), Arena().used_bytes());
  EXPECT_EQ(arena.reserved_bytes(), reserved);
  EXPECT_EQ(Fill(arena, kBytes), before);
  EXPECT_EQ(arena.reserved_bytes(), reserved);
}

TEST(Arena, KeepsNoMoreThanItWasToldTo) {
  constexpr size_t kKept = size_t{16} << 20;
  Arena arena;
  Fill(arena, size_t{64} << 20);
  arena.Allocate(size_t{100} << 20);
  arena.Clear(kKept);
  EXPECT_LE(arena.reserved_bytes(), kKept + (size_t{8} << 20));
  EXPECT_GE(arena.reserved_bytes(), kKept);
  arena.Clear(0);
  EXPECT_EQ(arena.reserved_bytes(), Arena().reserved_bytes());
  EXPECT_NE(arena.Allocate(8), Arena::kNull);
}

TEST(Arena, DoesNotKeepWhatOneLargePieceTook) {
  constexpr size_t kLarge = size_t{5} << 20;
  Arena arena;
  size_t reserved = 0;
  for (int round = 0; round < 3; ++round) {
    for (int i = 0; i < 10; ++i) arena.Allocate(kLarge);
    if (round == 0) reserved = arena.reserved_bytes();
    EXPECT_EQ(arena.reserved_bytes(), reserved);
    arena.Clear(/*keep_bytes=*/size_t{64} << 20);
    EXPECT_LT(arena.reserved_bytes(), kLarge);
  }
}

TEST(Arena, HoldsPiecesOfAnySizeAfterItWasCleared) {
  Arena arena;
  for (int round = 0; round < 4; ++round) {
    std::vector<std::pair<Arena::Ref, size_t>> pieces;
    // The first kept chunks are too small for most of them.
    for (size_t bytes = 5 << 20; bytes > 8; bytes = bytes * 2 / 3) {
      const Arena::Ref ref = arena.Allocate(bytes);
      ASSERT_NE(ref, Arena::kNull);
      std::memset(arena.Resolve(ref), static_cast<int>(pieces.size()), bytes);
      pieces.emplace_back(ref, bytes);
    }
    for (size_t i = 0; i < pieces.size(); ++i) {
      const char* at = arena.Resolve(pieces[i].first);
      ASSERT_TRUE(std::all_of(at, at + pieces[i].second, [i](char c) {
        return c == static_cast<char>(i);
      }));
    }
    arena.Clear(size_t{64} << 20);
  }
}

TEST(Arena, ReserveMakesRoomInOnePlace) {
  Arena arena;
  for (int i = 0; i < 200; ++i) {
    arena.Allocate(1000);
    arena.Reserve(5000);
    const size_t reserved = arena.reserved_bytes();
    for (int k = 0; k < 5; ++k) arena.Allocate(1000);
    ASSERT_EQ(arena.reserved_bytes(), reserved);
  }
}

}  // namespace
}  // namespace lissom::arena_test

#include "util/memory/arena.h"

#include <algorithm>
#include <cstdint>
#include <cstring>
#include <deque>
#include <new>
#include <string_view>
#include <utility>
#include <vector>

#include "gtest/gtest.h"
#include "util/memory/chunk_pool.h"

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
  for (size_t alignment = 8; alignment <= 64; alignment *= 2) {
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

void Fill(Arena& arena, size_t total) {
  for (size_t i = 0; i < total / 1000; ++i) {
    std::memset(arena.Resolve(arena.Allocate(1000)), 'x', 1000);
  }
}

constexpr size_t kMiB = size_t{1} << 20;

void FillOne(ChunkPool& pool, size_t total) {
  Arena arena(Arena::Start::kMapped, &pool);
  Fill(arena, total);
}

TEST(Arena, UsesTheMemoryOfOneThatHasGone) {
  ChunkPool pool(64 * kMiB);
  FillOne(pool, 32 * kMiB);
  const size_t kept = pool.kept_bytes();
  EXPECT_GE(kept, 32 * kMiB);
  {
    Arena arena(Arena::Start::kMapped, &pool);
    Fill(arena, 32 * kMiB);
    EXPECT_EQ(pool.kept_bytes(), 0u);
    // Fresh memory would have zeros.
    EXPECT_NE(*arena.Resolve(arena.Allocate(8)), 0);
  }
  EXPECT_EQ(pool.kept_bytes(), kept);
}

TEST(Arena, APoolKeepsNoMoreThanItWasToldTo) {
  ChunkPool pool(16 * kMiB);
  FillOne(pool, 64 * kMiB);
  EXPECT_LE(pool.kept_bytes(), 16 * kMiB);
  EXPECT_GE(pool.kept_bytes(), 14 * kMiB);
  pool.SetMaxKept(0);
  EXPECT_EQ(pool.kept_bytes(), 0u);
}

TEST(Arena, APoolMakesRoomForLargePiecesAndDoesNotKeepThem) {
  ChunkPool pool(256 * kMiB);
  FillOne(pool, 16 * kMiB);
  {
    Arena arena(Arena::Start::kMapped, &pool);
    for (int i = 0; i < 10; ++i) arena.Allocate(5 * kMiB);
    EXPECT_EQ(pool.kept_bytes(), 2 * kMiB) << "only the last huge page stays";
  }
  EXPECT_LT(pool.kept_bytes(), 3 * kMiB);
}

TEST(Arena, APreparedHugePageStaysUntilAnArenaNeedsOne) {
  ChunkPool pool(64 * kMiB);
  ASSERT_TRUE(pool.LacksHugePage());
  pool.PrepareHugePage();
  pool.PrepareHugePage();
  EXPECT_EQ(pool.kept_bytes(), 2 * kMiB);
  Arena arena(Arena::Start::kMapped, &pool);
  Fill(arena, kMiB);
  EXPECT_FALSE(pool.LacksHugePage());
  Fill(arena, 2 * kMiB);
  EXPECT_EQ(pool.kept_bytes(), 0u);
  pool.SetMaxKept(kMiB);
  EXPECT_FALSE(pool.LacksHugePage()) << "there is no room for it";
}

TEST(Arena, APoolKeepsWhatIsSoonNeeded) {
  ChunkPool pool(64 * kMiB);
  FillOne(pool, 32 * kMiB);
  pool.ReleaseIdle();
  EXPECT_GE(pool.kept_bytes(), 32 * kMiB);
  Arena slow(Arena::Start::kMapped, &pool);
  Fill(slow, kMiB / 2);
  pool.ReleaseIdle();
  EXPECT_GE(pool.kept_bytes(), 6 * kMiB);
  EXPECT_LE(pool.kept_bytes(), 10 * kMiB);
  pool.ReleaseIdle();
  EXPECT_EQ(pool.kept_bytes(), 0u);
}

TEST(Arena, ManyOfOnePoolHaveLittleUnusedMemory) {
  ChunkPool pool;
  std::deque<Arena> arenas;
  size_t unused = 0;
  for (int i = 0; i < 100; ++i) {
    Arena& arena = arenas.emplace_back(Arena::Start::kMapped, &pool);
    while (arena.used_bytes() < 2400 << 10) arena.Allocate(1000);
    unused += arena.reserved_bytes() - arena.used_bytes();
  }
  EXPECT_LT(unused, 35 * kMiB);
}

TEST(Arena, HoldsPiecesOfAnySizeInKeptChunks) {
  ChunkPool pool(64 * kMiB);
  for (int round = 0; round < 4; ++round) {
    Arena arena(Arena::Start::kMapped, &pool);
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

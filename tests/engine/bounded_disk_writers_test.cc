// Writers that compete for a bounded space neither fill it nor starve.
#include <thread>
#include <vector>

#include "tests/engine/bounded_disk.h"

namespace lissom::bounded_disk {
namespace {

class BoundedDiskWriters : public BoundedDisk {};

TEST_P(BoundedDiskWriters, WithSmallAndLargeBatchesAllGoOn) {
  Open(/*has_threads=*/true);
  ASSERT_EQ(Resize(70), absl::OkStatus());
  std::vector<std::jthread> writers;
  writers.reserve(12);
  for (uint64_t writer = 0; writer < 12; ++writer) {
    writers.emplace_back([this, writer] {
      Random random(seed_ + writer);
      const uint64_t size = writer < 2 ? 1 : Count(2);
      for (uint64_t done = 0; done < Count(Scaled(6)); done += size) {
        WriteBatch batch;
        for (uint64_t i = 0; i < size; ++i) {
          const Row& row = rows_[random.Uniform(rows_.size())];
          batch.Put(Key(row.id), Value(row.offset));
        }
        ASSERT_EQ(db_->Write({}, batch), absl::OkStatus());
      }
    });
  }
  writers.clear();
  CheckRows();
}

INSTANTIATE_TEST_SUITE_P(, BoundedDiskWriters,
                         ::testing::Combine(::testing::Bool(),
                                            ::testing::Bool()),
                         NameOf);

}  // namespace
}  // namespace lissom::bounded_disk

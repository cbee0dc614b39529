// Which blob files a collection empties.
#include <array>
#include <cstdint>
#include <memory>
#include <optional>
#include <set>
#include <string_view>
#include <utility>
#include <vector>

#include "gtest/gtest.h"
#include "lissom/comparator.h"
#include "tests/db/compaction/rule_world.h"
#include "tests/support/shape.h"

namespace lissom::blob_picker_test {
namespace {

// Table 1 has a tenth of blob file 11, and table 2 half of file 12.
std::shared_ptr<const Version> TwoTablesWithDeadValues() {
  const auto source = std::make_shared<const TableSource>(
      TableSource{.file_system = nullptr,
                  .directory = "/db",
                  .order = KeyOrder(BytewiseComparator()),
                  .cache = nullptr});
  const auto table = [&](std::string_view text, uint64_t live) {
    TableMetadata meta = testing::ParseTable(text);
    meta.blob_files = {
        {.file = {.number = meta.number + 10, .size = 100'000}, .bytes = live}};
    meta.blob_bytes = live;
    return std::make_shared<const TableFile>(source, std::move(meta));
  };
  std::array<Version::Level, Version::kLevels> levels;
  levels.back() = {table("1[a-b]@1-2:8K", 10'000),
                   table("2[c-d]@3-4:1K", 50'000)};
  const std::array<const TableMetadata*, 2> added = {&levels.back()[0]->meta(),
                                                     &levels.back()[1]->meta()};
  return std::make_shared<const Version>(source->order, levels,
                                         *BlobSet().With(source, {}, added));
}

TEST(BlobPicker, AFileOfADamagedTableDoesNotHoldUpTheOthers) {
  const auto emptied = [](const std::set<uint64_t>& quarantined) {
    RuleWorld world;
    world.state.quarantined = quarantined;
    world.conditions.space = {.target_budget = 0, .shortage = 1};
    const MaybePlan plan =
        world.Ask(CollectBlobGarbage, TwoTablesWithDeadValues());
    return plan.has_value() ? plan->emptied_blob_files
                            : std::vector<uint64_t>();
  };
  EXPECT_EQ(emptied({}), std::vector<uint64_t>{11});
  EXPECT_EQ(emptied({1}), std::vector<uint64_t>{12});
}

}  // namespace
}  // namespace lissom::blob_picker_test

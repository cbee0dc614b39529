// Which files an edit retires, and when they may be deleted.
#include "db/version/retired_files.h"

#include <cstdint>
#include <memory>
#include <set>
#include <string_view>
#include <utility>
#include <vector>

#include "db/version/version_builder.h"
#include "db/version/version_edit.h"
#include "gtest/gtest.h"
#include "lissom/comparator.h"
#include "tests/support/shape.h"

namespace lissom::retired_files_test {
namespace {

using Numbers = std::vector<uint64_t>;

// `blob` is the number of its blob file; 0: it has none.
VersionEdit::NewTable TableIn(int level, std::string_view text,
                              uint64_t blob = 0) {
  TableMetadata table = testing::ParseTable(text);
  if (blob != 0) {
    table.blob_files = {{.file = {.number = blob, .size = 500}, .bytes = 100}};
    table.blob_bytes = 100;
  }
  return {.level = level, .table = std::move(table)};
}

class RetiredFilesTest : public ::testing::Test {
 protected:
  // Tables 1 and 2 share the blob file 9.
  RetiredFilesTest() {
    sources_[0] = std::make_shared<const TableSource>(
        TableSource{nullptr, "/db", KeyOrder(BytewiseComparator()), nullptr});
    VersionEdit edit;
    edit.added = {TableIn(5, "1[a-b]:10B", 9), TableIn(5, "2[c-d]:20B", 9),
                  TableIn(5, "3[e-f]:40B")};
    Install(edit);
  }
  void Install(const VersionEdit& edit) {
    FamilyVersions next = versions_;
    EXPECT_EQ(
        ApplyToEach(sources_, ChangesByFamily(edit.removed, edit.added), &next),
        absl::OkStatus());
    for (const uint32_t family : edit.dropped_families) next.erase(family);
    retired_.Add(RetiredFiles::RemovedBy(edit, versions_, next, sources_));
    versions_ = std::move(next);
  }
  void Remove(uint64_t number) {
    VersionEdit edit;
    edit.removed = {{.level = 5, .number = number}};
    Install(edit);
  }
  Numbers TakeTables() { return retired_.TakeUnused(/*blobs=*/false, nullptr); }
  Numbers TakeBlobs() { return retired_.TakeUnused(/*blobs=*/true, nullptr); }

  FamilySources sources_;
  FamilyVersions versions_;
  RetiredFiles retired_;
};

TEST_F(RetiredFilesTest, ATableIsTakenOnceAndOnlyWhenNothingHoldsIt) {
  auto held = versions_[0]->level(5)[2];
  Remove(3);
  Numbers in_use;
  for (const auto& table : retired_.TablesInUseAbove(0, Version::kLevels)) {
    in_use.push_back(table->meta().number);
  }
  EXPECT_EQ(in_use, Numbers{3});
  EXPECT_EQ(TakeTables(), Numbers{});
  EXPECT_EQ(retired_.bytes(), 40u);
  EXPECT_EQ(retired_.families(), std::set<uint32_t>{0});
  held.reset();
  EXPECT_EQ(TakeTables(), Numbers{3});
  EXPECT_EQ(TakeTables(), Numbers{});
  EXPECT_EQ(retired_.bytes(), 0u);
}

TEST_F(RetiredFilesTest, ABlobFileIsRetiredWithItsLastTable) {
  Remove(1);
  EXPECT_EQ(retired_.bytes(), 10u);
  Remove(2);
  EXPECT_EQ(TakeTables(), (Numbers{1, 2}));
  EXPECT_EQ(TakeBlobs(), Numbers{9});
}

TEST_F(RetiredFilesTest, ADroppedFamilyRetiresAllItsFiles) {
  VersionEdit edit;
  edit.dropped_families = {0};
  Install(edit);
  EXPECT_EQ(TakeBlobs(), Numbers{9});
  EXPECT_EQ(TakeTables(), (Numbers{1, 2, 3}));
}

TEST_F(RetiredFilesTest, AMovedTableIsNeitherRetiredNorAnOrphan) {
  VersionEdit edit;
  edit.removed = {{.level = 5, .number = 1}};
  edit.added = {TableIn(6, "1[a-b]:10B", 9), TableIn(6, "11[x-x]", 9),
                TableIn(6, "12[y-y]", 13)};
  retired_.AddOrphans(edit, sources_);
  EXPECT_EQ(TakeTables(), (Numbers{11, 12}));
  EXPECT_EQ(TakeBlobs(), Numbers{13});
  Install(edit);
  EXPECT_EQ(retired_.bytes(), 0u);
}

}  // namespace
}  // namespace lissom::retired_files_test

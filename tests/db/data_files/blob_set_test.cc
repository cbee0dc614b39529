#include "db/data_files/blob_set.h"

#include <cstddef>
#include <cstdint>
#include <string>
#include <vector>

#include "absl/strings/str_cat.h"
#include "gtest/gtest.h"
#include "tests/db/data_files/blob_disk.h"

namespace lissom::blob_set_test {
namespace {

using blob_disk::TableWith;
using blob_disk::WrittenBlobs;

// Of a file with 100 bytes of records.
BlobUse Use(uint64_t number, uint64_t bytes) {
  return {{.number = number, .size = kBlobHeaderBytes + 100}, bytes};
}

// "number:live/dead" of each file, and then the sums.
std::string Text(const BlobSet& set) {
  std::string text;
  for (const BlobSet::Entry& entry : set.files()) {
    absl::StrAppend(&text, entry.number, ":", entry.live_bytes, "/",
                    entry.dead_bytes(), " ");
  }
  return absl::StrCat(text, "= ", set.live_bytes(), "/", set.dead_bytes(),
                      " of ", set.file_bytes());
}

class BlobSetTest : public blob_disk::BlobDiskTest {
 protected:
  BlobSet With(const BlobSet& set,
               const std::vector<const TableMetadata*>& removed,
               const std::vector<const TableMetadata*>& added) const {
    return set.With(source_, removed, added).value();
  }
};

TEST_F(BlobSetTest, AFileStaysAsLongAsATableRefersToIt) {
  const TableMetadata a = TableWith({Use(3, 60), Use(7, 100)});
  const TableMetadata b = TableWith({Use(3, 40), Use(5, 10)});
  const TableMetadata c = TableWith({Use(2, 100), Use(7, 30), Use(9, 100)});
  const BlobSet first = With({}, {}, {&a, &b});
  const BlobSet second = With(first, {&a}, {&c});
  EXPECT_EQ(Text(first), "3:100/0 5:10/90 7:100/0 = 210/90 of 420");
  EXPECT_EQ(Text(second),
            "2:100/0 3:40/60 5:10/90 7:30/70 9:100/0 = 280/220 of 700");
  EXPECT_EQ(Text(With(second, {&c}, {})), "3:40/60 5:10/90 = 50/150 of 280");
  EXPECT_EQ(Text(With(second, {&c, &b}, {})), "= 0/0 of 0");
  EXPECT_EQ(first.Find(4), nullptr);
  // Whether a file may be deleted depends on this one object.
  EXPECT_EQ(second.Find(7)->file, first.Find(7)->file);
  EXPECT_EQ(With(first, {&a}, {&a}).Find(7)->file, first.Find(7)->file);
}

TEST_F(BlobSetTest, RecordsCountTwiceBetweenTheStepsOfACompaction) {
  const TableMetadata input = TableWith({Use(3, 80)});
  const TableMetadata output = TableWith({Use(3, 50)});
  const BlobSet between = With({}, {}, {&input, &output});
  EXPECT_EQ(Text(between), "3:130/0 = 130/0 of 140");
  EXPECT_EQ(Text(With(between, {&input}, {})), "3:50/50 = 50/50 of 140");
}

TEST_F(BlobSetTest, TablesMustAgreeOnTheSizeAndTheIdOfAFile) {
  const TableMetadata first = TableWith({Use(3, 10)});
  const BlobSet set = With({}, {}, {&first});
  for (const bool by_id : {false, true}) {
    TableMetadata other = first;
    BlobFileInfo& file = other.blob_files[0].file;
    ++(by_id ? file.id.low : file.size);
    const TableMetadata* const added[] = {&other};
    EXPECT_TRUE(absl::IsInternal(set.With(source_, {}, added).status()));
  }
}

TEST_F(BlobSetTest, EachReadHasItsOwnResultInWhateverOrderTheyCome) {
  std::vector<std::string> values(2 * BlobFile::kMaxBatch + 1);
  for (size_t i = 0; i < values.size(); ++i) values[i] = absl::StrCat("v", i);
  const WrittenBlobs a = Write(3, values);
  const WrittenBlobs b = Write(5, values);
  const TableMetadata table = TableWith({a.use(), b.use()});
  const BlobSet set = With({}, {}, {&table});
  Damage(b.references[1]);
  // An unknown file, the header, the end of the file, and the damaged value.
  std::vector<BlobRead> reads = {{.reference = {4, 40, 2, 2}},
                                 {.reference = {3, 39, 2, 2}},
                                 {.reference = {3, a.info.size - 17, 2, 2}},
                                 {.reference = b.references[1]}};
  const size_t bad = reads.size();
  std::vector<std::string> expected(bad);
  for (size_t i = values.size(); i-- > 2;) {
    for (const WrittenBlobs* const file : {&b, &a, &b}) {
      reads.push_back({.reference = file->references[i]});
      expected.push_back(values[i]);
    }
  }
  for (const bool is_cached : {false, true}) {
    set.Read(reads, {});
    for (size_t i = 0; i < reads.size(); ++i) {
      SCOPED_TRACE(i);
      const BlobRead& read = reads[i];
      ASSERT_EQ(read.status.code(),
                i < bad ? absl::StatusCode::kDataLoss : absl::StatusCode::kOk);
      EXPECT_EQ(read.value ? read.value->value() : "", expected[i]);
      EXPECT_EQ(read.from_file, i >= bad && !is_cached);
    }
  }
  EXPECT_EQ(faulty_->count(FileOp::kOpen), 2u);
}

}  // namespace
}  // namespace lissom::blob_set_test

#include "db/output/blob_output.h"

#include <cstdint>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "absl/strings/str_cat.h"
#include "db/data_files/table_file.h"
#include "db/history/visibility.h"
#include "gtest/gtest.h"
#include "tests/db/data_files/blob_disk.h"
#include "tests/support/expect_ok.h"
#include "util/coding.h"

namespace lissom::blob_output_test {
namespace {

using blob_disk::Encoded;
using blob_disk::WrittenBlobs;

std::string Expiring(std::string value, ExpiryTime expiry) {
  AppendFixed64(&value, expiry);
  return value;
}

// Files 1 to 3 exist, and each has a compressed value and a plain one. New
// files get the numbers from 10 on.
class BlobOutputTest : public blob_disk::BlobDiskTest {
 protected:
  BlobOutputTest() {
    std::vector<BlobUse> uses;
    uses.reserve(old_.size());
    for (const WrittenBlobs& file : old_) uses.push_back(file.use());
    files_ = SetOf(uses);
  }

  BlobSet SetOf(const std::vector<BlobUse>& uses) const {
    const TableMetadata table = blob_disk::TableWith(uses);
    const TableMetadata* const tables[] = {&table};
    return BlobSet().With(source_, {}, tables).value();
  }
  void Start(BlobOutputOptions options) {
    options.files = &files_;
    output_ = std::make_unique<BlobOutput>(
        source_->order, options, [this] { return NewWriter(next_number_++); });
  }
  absl::Status Add(EntryKind kind, std::string_view value) {
    return output_->Add(kind, value, [&](EntryKind its, std::string_view got) {
      entries_.push_back({its, std::string(got)});
      return absl::OkStatus();
    });
  }
  absl::Status AddOld(uint64_t file, size_t index, ExpiryTime expiry = 0) {
    BlobReference reference = old_[file - 1].references[index];
    reference.expiry = expiry;
    return Add(EntryKind::kBlobReference, Encoded(reference));
  }

  // Returns the entries of the table, with "value@expiry in file" for those
  // that are apart. Checks that its list of files covers exactly these.
  std::vector<std::string> FinishTable() {
    const uint64_t bytes = output_->table_bytes();
    const std::vector<BlobUse> uses = output_->FinishTable().value();
    EXPECT_EQ(bytes, BlobBytesOf(uses));
    const BlobSet set = SetOf(uses);
    BlobUseCheck check(uses);
    std::vector<std::string> texts;
    texts.reserve(entries_.size());
    for (const auto& [kind, value] : entries_) {
      EXPECT_TRUE(!IsApart(kind) || check.Add(value));
      texts.push_back(IsApart(kind) ? TextOf(set, value)
                      : Expires(kind)
                          ? absl::StrCat(std::string(WithoutExpiry(value)), "@",
                                         ExpiryOf(value))
                          : value);
    }
    EXPECT_TRUE(check.IsComplete());
    entries_.clear();
    return texts;
  }

  using Texts = std::vector<std::string>;
  const std::string long_ = std::string(99, 'a');
  const std::string short_ = "sixteen bytes...";
  const std::vector<WrittenBlobs> old_ = {
      Write(1, {long_, short_}, Compression::Zstd(1)),
      Write(2, {long_, short_}, Compression::Zstd(1)),
      Write(3, {long_, short_}, Compression::Zstd(1))};
  BlobSet files_;
  std::unique_ptr<BlobOutput> output_;

 private:
  struct Entry {
    EntryKind kind;
    std::string value;
  };

  static std::string TextOf(const BlobSet& set, std::string_view encoded) {
    BlobRead read;
    EXPECT_TRUE(read.reference.Decode(encoded));
    set.Read({&read, 1}, {});
    return absl::StrCat(
        read.value ? std::string(read.value->value()) : "damaged", "@",
        read.reference.expiry, " in ", read.reference.file);
  }

  std::vector<Entry> entries_;
  uint64_t next_number_ = 10;
};

TEST_F(BlobOutputTest, OnlyPutsFromTheMinSizeOnGoToTheFileOfTheirTable) {
  Start({.min_size = short_.size()});
  const std::string shorter = short_.substr(1);
  EXPECT_OK(Add(EntryKind::kPut, shorter));
  EXPECT_OK(Add(EntryKind::kPutWithExpiry, Expiring(shorter, 5)));
  EXPECT_OK(Add(EntryKind::kMerge, long_));
  EXPECT_EQ(FinishTable(), (Texts{shorter, shorter + "@5", long_}));
  EXPECT_OK(Add(EntryKind::kPut, short_));
  EXPECT_EQ(FinishTable(), Texts{short_ + "@0 in 10"});
  EXPECT_OK(Add(EntryKind::kPutWithExpiry, Expiring(short_, 5)));
  EXPECT_EQ(FinishTable(), Texts{short_ + "@5 in 11"});
}

TEST_F(BlobOutputTest, OnlyValuesOfEmptiedFilesAreReadAndTheyKeepTheirExpiry) {
  const uint64_t emptied[] = {2};
  for (const size_t min_size : {0, 16, 17}) {
    Start({.min_size = min_size, .emptied = emptied});
    EXPECT_OK(AddOld(3, 0, 4));
    EXPECT_OK(AddOld(1, 1));
    EXPECT_EQ(output_->bytes_read(), 0u);
    EXPECT_OK(AddOld(2, 0, 5));
    EXPECT_OK(AddOld(2, 1, 6));
    EXPECT_EQ(output_->bytes_read(), old_[1].use().bytes);
    const char* const in = min_size == 0    ? ""
                           : min_size == 16 ? " in 10"
                                            : " in 11";
    EXPECT_EQ(FinishTable(),
              (Texts{long_ + "@4 in 3", short_ + "@0 in 1", long_ + "@5" + in,
                     short_ + "@6" + (min_size == 16 ? in : "")}));
  }
}

TEST_F(BlobOutputTest, InputsThatAreDroppedOrMovedAreRemains) {
  const uint64_t second[] = {2};
  Start({.min_size = 16, .emptied = second});
  const auto note = [this](std::string_view key, uint64_t file, size_t index) {
    output_->NoteInput({key, PackTrailer(1, EntryKind::kBlobReference)},
                       Encoded(old_[file - 1].references[index]));
  };
  note("kept", 1, 0);
  EXPECT_OK(AddOld(1, 0));
  note("lost", 1, 1);
  note("moved", 2, 0);
  EXPECT_OK(AddOld(2, 0));
  note("the last", 3, 0);
  EXPECT_TRUE(output_->TakeRemains() ==
              (RemainsByFile{{1, {.ranges = {{"lost", "lost"}}}},
                             {2, {.ranges = {{"moved", "moved"}}}},
                             {3, {.ranges = {{"the last", "the last"}}}}}));
}

TEST_F(BlobOutputTest, ADamagedValueNeverGetsANewChecksum) {
  const uint64_t second[] = {2};
  const BlobReference& reference = old_[1].references[1];
  Damage(reference);
  for (const size_t min_size : {0, 16}) {
    Start({.min_size = min_size, .emptied = second});
    EXPECT_EQ(blob_disk::DetailIn(AddOld(2, 1)).file, old_[1].path);
    EXPECT_TRUE(absl::IsDataLoss(output_->Load(reference).status()));
  }
  Start({.emptied = second, .damaged = second});
  EXPECT_OK(AddOld(2, 1));
  EXPECT_FALSE(output_->Load(old_[1].references[0]).value());
  EXPECT_EQ(output_->Load(old_[0].references[0]).value()->value(), long_);
  EXPECT_EQ(FinishTable(), Texts{"damaged@0 in 2"});
}

TEST_F(BlobOutputTest, AReferenceThatLeadsNowhereIsNotCopied) {
  for (const std::string& bytes :
       {std::string("x"), Encoded({4, 40, 16, 16}), Encoded({1, 40, 99, 99})}) {
    Start({});
    EXPECT_TRUE(absl::IsDataLoss(Add(EntryKind::kBlobReference, bytes)));
  }
}

}  // namespace
}  // namespace lissom::blob_output_test

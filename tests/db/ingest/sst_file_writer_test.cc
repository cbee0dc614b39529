// What SstFileWriter refuses, and what it leaves after errors and power cuts.
#include <memory>
#include <stdexcept>
#include <string>
#include <string_view>

#include "db/ingest/external_file.h"
#include "gtest/gtest.h"
#include "lissom/sst_file.h"
#include "lissom/testing/fault_injection_file_system.h"
#include "lissom/testing/memory_file_system.h"
#include "lissom/write_batch.h"
#include "tests/support/expect_ok.h"
#include "tests/support/in_child.h"
#include "util/status_macros.h"

namespace lissom::sst_file_writer_test {
namespace {

class SstFileWriterTest : public ::testing::Test {
 protected:
  SstFileWriterTest() { options_.file_system = faulty_; }

  absl::StatusOr<TableMetadata> Check(FileSystem& files) const {
    return CheckExternalFile(files, "/part", KeyOrder(options_.comparator),
                             [] { return absl::OkStatus(); });
  }
  // The large value is written before Finish.
  absl::Status WriteFile() const {
    LISSOM_ASSIGN_OR_RETURN(const auto writer,
                            SstFileWriter::Create(options_, "/part"));
    LISSOM_RETURN_IF_ERROR(writer->Put("a", std::string(1 << 20, 'v')));
    LISSOM_RETURN_IF_ERROR(writer->DeleteRange("b", "c"));
    return writer->Finish();
  }

  const std::shared_ptr<MemoryFileSystem> memory_ =
      std::make_shared<MemoryFileSystem>();
  const std::shared_ptr<FaultInjectionFileSystem> faulty_ =
      std::make_shared<FaultInjectionFileSystem>(memory_);
  Options options_;
};

TEST_F(SstFileWriterTest, GoesOnAfterBadInput) {
  const auto writer = *SstFileWriter::Create(options_, "/part");
  const std::string too_long(WriteBatch::kMaxKeyBytes + 1, 'z');
  Options wrong = options_;
  wrong.compression.clear();
  EXPECT_OK(writer->DeleteRange("a", "a"));
  EXPECT_TRUE(absl::IsInvalidArgument(writer->Finish()));  // It is empty.
  ASSERT_OK(writer->Put("m", "1"));
  for (const absl::Status& status :
       {writer->Put("m", "2"), writer->Delete("m"), writer->Put("a", "2"),
        writer->Put(too_long, ""), writer->DeleteRange("z", "a"),
        writer->DeleteRange("a", too_long),
        SstFileWriter::Create(wrong, "/other").status(),
        SstFileWriter::Create(options_, "").status(),
        SstFileWriter::Create(options_, "/absent/part").status()}) {
    EXPECT_TRUE(absl::IsInvalidArgument(status)) << status;
  }
  EXPECT_TRUE(
      absl::IsAlreadyExists(SstFileWriter::Create(options_, "/part").status()));
  ASSERT_OK(writer->Delete("n"));
  ASSERT_OK(writer->Finish());
  EXPECT_TRUE(absl::IsFailedPrecondition(writer->Put("z", "")));
  const absl::StatusOr<TableMetadata> table = Check(*memory_);
  ASSERT_OK(table);
  EXPECT_EQ(table->entries, 2);
  EXPECT_EQ(table->tombstones, 1);
  EXPECT_EQ(table->range_deletes, 0);
  EXPECT_EQ(table->size, writer->FileSize());
  EXPECT_EQ(memory_->Files().size(), 1);
}

TEST_F(SstFileWriterTest, LeavesNoFileAfterAnErrorAtAnyStep) {
  for (uint64_t skip = 0;; ++skip) {
    const uint64_t fault = faulty_->Arm({.skip = skip, .error_number = ENOSPC});
    const absl::Status status = WriteFile();
    if (faulty_->hits(fault) == 0) {
      EXPECT_OK(status) << status << " at " << skip;
      EXPECT_GE(skip, 6) << status << " at " << skip;
      break;
    }
    ASSERT_TRUE(absl::IsResourceExhausted(status)) << status << " at " << skip;
    ASSERT_TRUE(memory_->Files().empty()) << status << " at " << skip;
  }
}

TEST_F(SstFileWriterTest, LeavesNoFileWithoutFinishOrAfterAnException) {
  struct Throwing final : Comparator {
    int Compare(std::string_view a, std::string_view b) const override {
      if (b == "throw") throw std::runtime_error("no order");
      return a.compare(b);
    }
    std::string_view Name() const override { return "test.Throwing"; }
  };
  options_.comparator = std::make_shared<Throwing>();
  EXPECT_OK((*SstFileWriter::Create(options_, "/part"))->Put("a", ""));
  const auto writer = *SstFileWriter::Create(options_, "/part");
  EXPECT_OK(writer->Put("a", ""));
  EXPECT_TRUE(absl::IsInternal(writer->Put("throw", "")));
  EXPECT_TRUE(absl::IsInternal(writer->Finish()));
  EXPECT_TRUE(memory_->Files().empty());
}

TEST_F(SstFileWriterTest, AForkedChildLeavesTheFileAlone) {
  auto writer = *SstFileWriter::Create(options_, "/part");
  const auto child = [&] {
    const absl::Status status = writer->Put("a", "");
    writer.reset();
    return absl::IsFailedPrecondition(status) && memory_->Files().size() == 1
               ? 0
               : 1;
  };
  EXPECT_EQ(InChild(child), 0);
}

TEST_F(SstFileWriterTest, AFileIsWholeOrRefusedAfterAPowerCut) {
  ASSERT_OK(WriteFile());
  const TableMetadata whole = *Check(*memory_);
  const size_t end = memory_->operation_count();
  for (size_t n = 0; n <= end; ++n) {
    for (const CrashPolicy& policy :
         {CrashPolicy::SyncedOnly(), CrashPolicy::Torn(n)}) {
      const auto table = Check(*memory_->CrashImage(n, policy));
      EXPECT_TRUE(table.ok() ? *table == whole : n < end) << n;
    }
  }
}

TEST_F(SstFileWriterTest, FilesHaveTheirOwnIdsAndWholeEnds) {
  options_.random_seed = 1;
  const std::string key(5000, 'k');
  FileId last;
  for (int i = 0; i < 2; ++i) {
    const auto writer = *SstFileWriter::Create(options_, "/part");
    ASSERT_OK(writer->Put(key + "2", ""));
    ASSERT_OK(writer->DeleteRange(key + "1", key + "3"));
    ASSERT_OK(writer->Finish());
    const TableMetadata table = *Check(*memory_);
    EXPECT_NE(table.id, last);
    EXPECT_EQ(table.smallest.user_key, key + "1");
    EXPECT_EQ(table.largest.user_key, key + "3");
    EXPECT_TRUE(table.largest_exclusive);
    last = table.id;
    ASSERT_OK(memory_->RemoveFile("/part", {}));
  }
}

}  // namespace
}  // namespace lissom::sst_file_writer_test

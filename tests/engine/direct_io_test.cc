// Options::use_direct_io_for_flush_and_compaction, on the machine's file
// system.
#include <atomic>
#include <memory>
#include <string>
#include <utility>

#include "gtest/gtest.h"
#include "lissom/db.h"
#include "lissom/forwarding_file_system.h"
#include "tests/support/expect_ok.h"
#include "tests/support/temporary_directory.h"
#include "util/status_macros.h"

namespace lissom::direct_io_test {
namespace {

// Counts the files that are created, and those that get the hint.
class CountingFiles final : public ForwardingFileSystem {
 public:
  CountingFiles() : ForwardingFileSystem(FileSystem::Posix()) {}

  absl::StatusOr<std::unique_ptr<WritableFile>> Create(
      const std::string& path, const IoContext& context) override {
    LISSOM_ASSIGN_OR_RETURN(std::unique_ptr<WritableFile> file,
                            base().Create(path, context));
    const bool is_table = context.kind == IoContext::Kind::kTable;
    if (is_table) ++tables;
    return std::make_unique<File>(std::move(file),
                                  is_table ? direct_tables : direct_others);
  }

  std::atomic<int> tables{0};  // With blob files.
  std::atomic<int> direct_tables{0};
  std::atomic<int> direct_others{0};

 private:
  class File final : public ForwardingWritableFile {
   public:
    File(std::unique_ptr<WritableFile> base, std::atomic<int>& hints)
        : ForwardingWritableFile(std::move(base)), hints_(hints) {}
    void AllowDirectIo() override {
      ++hints_;
      ForwardingWritableFile::AllowDirectIo();
    }

   private:
    std::atomic<int>& hints_;
  };
};

constexpr int kKeys = 1500;

// Some values go into blob files, and the others stay in the tables.
std::string ValueOf(int key) {
  return std::to_string(key) + std::string(key * 37 % 3000, 'v');
}

void WriteAndCompact(const Options& options, const std::string& path) {
  const auto db = *DB::Open(options, path);
  for (const int first : {0, 1}) {
    for (int key = first; key < kKeys; key += 2) {
      ASSERT_OK(db->Put({}, std::to_string(key), ValueOf(key)));
    }
    ASSERT_OK(db->Flush());
  }
  ASSERT_OK(db->CompactRange({}, {}, {}));
  ASSERT_OK(db->Close());
}

void ExpectHintsAndIntactData(Options options) {
  const TemporaryDirectory directory("direct_io");
  const std::string path = directory.path() + "/db";
  const auto files = std::make_shared<CountingFiles>();
  options.create_if_missing = true;
  options.file_system = files;
  options.compression = {Compression::None()};
  options.min_blob_size = 2000;
  WriteAndCompact(options, path);
  // Each flush writes a table and a blob file, and the compaction a table.
  EXPECT_GE(files->tables, 5);
  EXPECT_EQ(files->direct_tables, options.use_direct_io_for_flush_and_compaction
                                      ? files->tables.load()
                                      : 0);
  EXPECT_EQ(files->direct_others, 0);

  const auto db = DB::Open(Options(), path);
  ASSERT_OK(db);
  EXPECT_OK((*db)->VerifyChecksums());
  for (int key = 0; key < kKeys; ++key) {
    ASSERT_EQ((*db)->Get(std::to_string(key)).value_or(""), ValueOf(key));
  }
}

TEST(DirectIo, IsOffByDefault) {
  ASSERT_FALSE(Options().use_direct_io_for_flush_and_compaction);
  ExpectHintsAndIntactData(Options());
}

TEST(DirectIo, IsForTheTablesAndBlobFilesOfFlushesAndCompactions) {
  const absl::StatusOr<Options> options = Options::FromText(
      "use_direct_io_for_flush_and_compaction = true", Options());
  ASSERT_OK(options);
  ASSERT_TRUE(options->use_direct_io_for_flush_and_compaction);
  ExpectHintsAndIntactData(*options);
}

}  // namespace
}  // namespace lissom::direct_io_test

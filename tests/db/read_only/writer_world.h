// A writable database in memory, whose files can fail, and whose background
// work runs only while a call waits.
#ifndef LISSOM_TESTS_DB_READ_ONLY_WRITER_WORLD_H_
#define LISSOM_TESTS_DB_READ_ONLY_WRITER_WORLD_H_

#include <memory>
#include <string>
#include <vector>

#include "gtest/gtest.h"
#include "lissom/db.h"
#include "lissom/merge_operator.h"
#include "lissom/sst_file.h"
#include "lissom/testing/fault_injection_file_system.h"
#include "lissom/testing/memory_file_system.h"
#include "tests/support/expect_ok.h"
#include "tests/support/manual_clock.h"
#include "tests/support/open_db.h"
#include "tests/support/simulated_executor.h"
#include "tests/support/test_env.h"
#include "util/threads/sync_point.h"

namespace lissom {

class WriterWorld : public testing::Test {
 protected:
  WriterWorld() {
    options_.create_if_missing = true;
    options_.file_system = files_;
    options_.clock = clock_;
    options_.executor = std::make_shared<SimulatedExecutor>(1, clock_);
    options_.info_log = std::make_shared<NullLogger>();
    options_.memory_budget = size_t{32} << 20;
    options_.merge_operator = MergeOperator::StringAppend('+');
  }
  ~WriterWorld() override { SyncPoints::ClearAll(); }

  static void Ok(const absl::Status& status) { EXPECT_OK(status); }
  void Reopen() {
    writer_.reset();
    writer_ = OpenDb(options_);
  }
  void Put(const std::string& key, const std::string& value = "1") {
    Ok(writer_->Put({}, key, value));
  }
  void Compact() { Ok(writer_->CompactRange({}, std::nullopt, std::nullopt)); }
  void Ingest(const std::string& key, const std::string& value) {
    const std::vector<std::string> paths = {"/" + key + value};
    const std::unique_ptr<SstFileWriter> file =
        *SstFileWriter::Create(options_, paths[0]);
    Ok(file->Put(key, value));
    Ok(file->Finish());
    Ok(writer_->IngestExternalFiles({}, paths));
  }
  // The record is in the log, but the write is not acknowledged.
  void FailAWrite() {
    files_->Arm({.op = FileOp::kSync, .kind = IoContext::Kind::kWal});
    EXPECT_EQ(writer_->Put({.sync = true}, "failed", "1").code(),
              absl::StatusCode::kInternal);
  }
  // The paths of the files with this suffix.
  std::vector<std::string> Files(const std::string& suffix) {
    std::vector<std::string> paths = *memory_->ListDirectory("/db");
    std::erase_if(paths, [&](const auto& it) { return !it.ends_with(suffix); });
    for (std::string& path : paths) path.insert(0, "/db/");
    return paths;
  }
  // Replaces each log by a copy in which the first byte of `text` is wrong.
  void Damage(const std::string& text) {
    for (const std::string& path : Files(".log")) {
      std::string bytes(memory_->GetFileInfo(path)->size, '\0');
      Ok((*memory_->OpenForRead(path, {}))
             ->Read(0, bytes.size(), bytes.data(), {})
             .status());
      if (bytes.find(text) != std::string::npos) bytes[bytes.find(text)] ^= 1;
      Ok(memory_->RemoveFile(path, {}));
      const std::string_view piece = bytes;
      Ok((*memory_->Create(path, {}))->Append({&piece, 1}, {}));
    }
  }

  const std::shared_ptr<MemoryFileSystem> memory_ =
      std::make_shared<MemoryFileSystem>();
  const std::shared_ptr<FaultInjectionFileSystem> files_ =
      std::make_shared<FaultInjectionFileSystem>(memory_);
  const std::shared_ptr<ManualClock> clock_ = std::make_shared<ManualClock>();
  Options options_;
  std::unique_ptr<DB> writer_;
};

}  // namespace lissom

#endif  // LISSOM_TESTS_DB_READ_ONLY_WRITER_WORLD_H_

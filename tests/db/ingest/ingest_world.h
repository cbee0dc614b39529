// IngestWorld is a database in memory that runs in one thread, with a second
// column family, and a directory for files to ingest. Changes are written as
// text: "a=1 -b c..e" puts a, deletes b, and deletes the range from c to e.
#ifndef LISSOM_TESTS_DB_INGEST_INGEST_WORLD_H_
#define LISSOM_TESTS_DB_INGEST_INGEST_WORLD_H_

#include <algorithm>
#include <memory>
#include <sstream>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "gtest/gtest.h"
#include "lissom/db.h"
#include "lissom/sst_file.h"
#include "lissom/testing/fault_injection_file_system.h"
#include "lissom/testing/memory_file_system.h"
#include "tests/support/expect_ok.h"
#include "tests/support/manual_clock.h"
#include "tests/support/simulated_executor.h"
#include "tests/support/test_env.h"

namespace lissom {

struct IngestWorld {
  using Files = std::vector<std::pair<ColumnFamily, std::string>>;

  explicit IngestWorld(
      std::shared_ptr<FileSystem> disk = std::make_shared<MemoryFileSystem>())
      : faults(std::make_shared<FaultInjectionFileSystem>(std::move(disk))) {
    options.create_if_missing = true;
    options.file_system = faults;
    options.clock = clock;
    options.executor = executor;
    options.info_log = std::make_shared<NullLogger>();
    options.merge_operator = MergeOperator::StringAppend('+');
    options.compression = {Compression::None()};
    options.write_buffer_size = 1 << 20;
    faults->CreateDirectory("/in").IgnoreError();  // An image has it already.
    Reopen();
  }

  void Reopen() {
    db.reset();
    Options all = options;
    all.column_families.try_emplace("second", options);
    db = DB::Open(all, "/db").value();
    first = db->DefaultColumnFamily();
    const absl::StatusOr<ColumnFamily> found = db->GetColumnFamily("second");
    second =
        found.ok() ? *found : db->CreateColumnFamily(options, "second").value();
  }

  // Returns the path of a new file.
  std::string File(const std::string& changes) {
    std::string path = absl::StrCat("/in/", ++files);
    const auto writer = SstFileWriter::Create(options, path).value();
    absl::Status status;
    std::istringstream words(changes);
    for (std::string word; words >> word;) {
      const size_t at = word.find_first_of("=.");
      const std::string key = word.substr(0, at);
      status.Update(word[0] == '-' ? writer->Delete(word.substr(1))
                    : word[at] == '='
                        ? writer->Put(key, word.substr(at + 1))
                        : writer->DeleteRange(key, word.substr(at + 2)));
    }
    status.Update(writer->Finish());
    Must(status);
    return path;
  }

  absl::Status Ingest(const Files& given, const IngestOptions& how = {}) {
    return db->IngestExternalFiles(how, given);
  }
  void Add(const std::string& changes) {
    Must(Ingest({{first, File(changes)}}));
  }
  void Put(const std::string& key, const std::string& value) {
    Must(db->Put({}, key, value));
  }
  static void Must(const absl::Status& status) { EXPECT_OK(status); }

  // "a=1 b=2 | c=3": the entries of both families.
  static std::string StateOf(DB& of, const ReadOptions& how = {}) {
    std::string text;
    for (const char* name : {"default", "second"}) {
      if (name[0] == 's') text += "|";
      const auto it = of.NewIterator(how, of.GetColumnFamily(name).value());
      for (it->SeekToFirst(); it->Valid(); it->Next()) {
        text.append(it->key()).append("=").append(it->value()).append(" ");
      }
      Must(it->status());
    }
    return text;
  }
  std::string State() { return StateOf(*db); }

  // "0:a-c 6:a-z": the tables, by level and key.
  std::string Shape() {
    std::vector<std::string> tables;
    const std::vector<LiveTable> live = db->GetLiveTables().value();
    tables.reserve(live.size());
    for (const LiveTable& table : live) {
      tables.push_back(absl::StrCat(table.level, ":", table.smallest_key, "-",
                                    table.largest_key));
    }
    std::sort(tables.begin(), tables.end());
    std::string text;
    for (const std::string& table : tables) text += " " + table;
    return text.erase(0, 1);
  }

  // The number of files in `directory` whose names contain `part`.
  size_t Count(const std::string& directory, const std::string& part = "") {
    const auto names = faults->base().ListDirectory(directory).value();
    size_t count = 0;
    for (const std::string& name : names) count += name.find(part) != name.npos;
    return count;
  }

  const std::shared_ptr<ManualClock> clock = std::make_shared<ManualClock>();
  const std::shared_ptr<SimulatedExecutor> executor =
      std::make_shared<SimulatedExecutor>(1, clock);
  const std::shared_ptr<FaultInjectionFileSystem> faults;
  Options options;
  std::unique_ptr<DB> db;
  ColumnFamily first;
  ColumnFamily second;
  int files = 0;
};

}  // namespace lissom

#endif  // LISSOM_TESTS_DB_INGEST_INGEST_WORLD_H_

// Does an import give exactly the entries of its source, or else an error and
// nothing? RocksDB and LevelDB write the sources themselves (make_source.cc).
#include "src/tools/import/import.h"

#include <fcntl.h>
#include <unistd.h>

#include <algorithm>
#include <bit>
#include <cstdlib>
#include <filesystem>
#include <fstream>
#include <functional>
#include <iterator>
#include <map>
#include <memory>
#include <sstream>
#include <string>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "absl/strings/str_cat.h"
#include "absl/time/clock.h"
#include "gmock/gmock.h"
#include "gtest/gtest.h"
#include "lissom/db.h"
#include "lissom/rate_limiter.h"
#include "src/tools/child_process.h"
#include "src/tools/import/merge_rule.h"
#include "src/tools/import/recorded_options.h"
#include "src/tools/import/source_files.h"
#include "src/tools/import/source_logs.h"
#include "src/tools/import/wide_columns.h"
#include "tests/support/allocated_bytes.h"
#include "tests/support/expect_ok.h"
#include "tests/support/simulated_executor.h"
#include "util/coding.h"
#include "util/strings.h"

namespace lissom::tools::import_test {
namespace {

namespace fs = std::filesystem;
using ::testing::AllOf;
using ::testing::ElementsAre;
using ::testing::HasSubstr;
using ::testing::IsEmpty;
using Code = absl::StatusCode;

std::string BytesOf(const fs::path& file) {
  std::ostringstream bytes;
  bytes << std::ifstream(file).rdbuf();
  return bytes.str();
}

void SetBytes(const fs::path& file, const std::string& bytes) {
  fs::remove(file);  // Some file systems sync a file that is truncated.
  std::ofstream(file) << bytes;
}

// The checksum of RocksDB and LevelDB: a masked CRC-32C.
std::string ChecksumOf(const std::string& bytes) {
  uint32_t crc = ~uint32_t{0};
  for (const char byte : bytes) {
    crc ^= static_cast<uint8_t>(byte);
    for (int bit = 0; bit < 8; ++bit) crc = (crc >> 1) ^ (crc & 1) * 0x82F63B78;
  }
  std::string checksum(4, '\0');
  EncodeFixed32(checksum.data(), std::rotr(~crc, 15) + 0xA282EAD8);
  return checksum;
}

// A record of a WAL or a manifest. Requires: it has fewer than 256 bytes.
std::string LogRecord(char type, const std::string& bytes) {
  return ChecksumOf(type + bytes) + static_cast<char>(bytes.size()) + '\0' +
         type + bytes;
}

// Calls a function whenever a flush or a compaction writes.
class WriteObserver final : public RateLimiter {
 public:
  explicit WriteObserver(std::function<void()> call) : call_(std::move(call)) {}

  uint64_t MostBytes() const override { return uint64_t{1} << 30; }
  bool Request(uint64_t, IoContext::Priority, Waiter&) override {
    call_();
    return true;
  }

 private:
  const std::function<void()> call_;
};

class ImportTest : public ::testing::Test {
 protected:
  ImportTest() {
    root_ = fs::temp_directory_path() / "lissom-import-XXXXXX";
    EXPECT_NE(::mkdtemp(root_.data()), nullptr);
    request_.source = root_ + "/source";
    request_.target = root_ + "/target";
    request_.options.memory_budget = 4 << 20;
    request_.note = [this](const std::string& note) { notes_ += note + "\n"; };
  }
  ~ImportTest() override { fs::remove_all(root_); }

  void MakeSource(std::vector<std::string> steps) {
    fs::remove_all(request_.source);
    steps.insert(steps.begin(), {LISSOM_MAKE_SOURCE, request_.source});
    ASSERT_EQ(RunProgram(steps).value().exit_code, 0);
  }

  // The last file of the source whose name contains `part`.
  fs::path SourceFile(const std::string& part) const {
    fs::path last;
    for (const auto& file : fs::directory_iterator(request_.source)) {
      if (file.path().filename().string().find(part) != std::string::npos) {
        last = std::max(last, file.path());
      }
    }
    return last;
  }

  void RemoveOptionsFiles() const {
    while (!SourceFile("OPTIONS").empty()) fs::remove(SourceFile("OPTIONS"));
  }

  std::map<fs::path, std::string> SourceBytes() const {
    std::map<fs::path, std::string> files;
    for (const auto& file : fs::directory_iterator(request_.source)) {
      files[file.path()] = BytesOf(file.path());
    }
    return files;
  }

  absl::StatusOr<std::vector<ImportedFamily>> ImportAnew() {
    fs::remove_all(request_.target);
    notes_.clear();
    return Import(request_);
  }

  // "family(merge operator): key=value ...", a line for each family.
  std::string Imported() {
    const auto before = SourceBytes();
    const auto families = ImportAnew();
    EXPECT_TRUE(SourceBytes() == before);
    if (!families.ok()) return families.status().ToString();
    Options options;
    for (const ImportedFamily& family : *families) {
      if (!family.reversed) continue;
      options.column_families[family.name].comparator =
          ReverseBytewiseComparator();
    }
    const auto db = DB::OpenReadOnly(options, request_.target).value();
    std::string text;
    for (const ImportedFamily& family : *families) {
      absl::StrAppend(&text, family.name, "(", family.merge_operator, "):");
      const auto it = db->NewIterator({}, *db->GetColumnFamily(family.name));
      uint64_t count = 0;
      for (it->SeekToFirst(); it->Valid(); it->Next(), ++count) {
        absl::StrAppend(&text, " ", Escape(it->key()), "=",
                        Escape(it->value()));
      }
      EXPECT_EQ(family.source_keys, count);
      EXPECT_EQ(family.target_keys, count);
      text += "\n";
    }
    return text;
  }

  // The message of an import that must fail and leave nothing.
  std::string Refused(Code code = Code::kFailedPrecondition) {
    const absl::Status status = ImportAnew().status();
    EXPECT_EQ(status.code(), code) << status;
    EXPECT_FALSE(fs::exists(request_.target));
    return std::string(status.message());
  }

  struct Cost {
    size_t heap_bytes = 0;
    long descriptors = 0;
    size_t heap_bytes_in_flush = 0;
  };
  // The most that the import of such a source adds at any time. Flushes run on
  // this thread, or timing would decide whether `heap_bytes` has their buffers.
  Cost CostOf(const std::vector<std::string>& steps) {
    const auto now = [] {
      return Cost{AllocatedBytes(),
                  std::distance(fs::directory_iterator("/proc/self/fd"), {})};
    };
    MakeSource(steps);
    const Cost before = now();
    Cost peak = before;
    size_t in_flush = before.heap_bytes;
    request_.options.executor = std::make_shared<SimulatedExecutor>(/*seed=*/1);
    request_.options.rate_limiter = std::make_shared<WriteObserver>(
        [&] { in_flush = std::max(in_flush, AllocatedBytes()); });
    request_.step = [&, calls = 0]() mutable {
      if (calls++ % 16 == 0) {
        const Cost cost = now();
        peak.heap_bytes = std::max(peak.heap_bytes, cost.heap_bytes);
        peak.descriptors = std::max(peak.descriptors, cost.descriptors);
      }
      return absl::OkStatus();
    };
    EXPECT_EQ(ImportAnew().status(), absl::OkStatus());
    return {peak.heap_bytes - before.heap_bytes,
            peak.descriptors - before.descriptors,
            in_flush - before.heap_bytes};
  }

  std::string root_;
  ImportRequest request_;
  std::string notes_;
};

TEST_F(ImportTest, AllFamiliesArriveWithTheirOrdersAndMergedValues) {
  MakeSource({"rocksdb",
              "put a 1",
              "put gone 1",
              "flush",
              "delete gone",
              "put b",
              "family empty merge_operator=max",
              "family back comparator=rocksdb.ReverseBytewiseComparator",
              "put a 1",
              "put b 2",
              "flush",
              "put c 3",
              "family sums merge_operator=uint64add",
              "put n #60",
              "flush",
              "merge n #5",
              "family lists merge_operator={id=stringappend;delimiter={;}}",
              "merge l x",
              "merge l y",
              "put m",
              "merge m z",
              "family long merge_operator={id=stringappend;delimiter=--}",
              "merge l x",
              "merge l y",
              "family xor merge_operator=bytesxor",
              "merge x a",
              "merge x @b"});
  EXPECT_EQ(Imported(),
            "default(): a=1 b=\n"
            "empty(lissom.Max):\n"
            "back(): c=3 b=2 a=1\n"
            "sums(lissom.UInt64Add): n=A\\x00\\x00\\x00\\x00\\x00\\x00\\x00\n"
            "lists(lissom.StringAppend:3b): l=x;y m=;z\n"
            "long(): l=x--y\n"
            "xor(): x=!b\n");
  EXPECT_THAT(notes_, HasSubstr("lists: 2 keys were merged with "
                                "'stringappend:;', as the OPTIONS file says"));
}

TEST_F(ImportTest, TheResultOpensWithTheSavedOperatorOrTheProgramsOwn) {
  class Own final : public MergeOperator {
    bool FullMerge(const Input& input, std::string* result) const override {
      *result = std::string(input.existing.value_or("")) + " and more";
      return true;
    }
    std::string_view Name() const override { return "MaxOperator"; }
  };
  MakeSource({"rocksdb merge_operator=max", "put a 1", "merge a 2"});
  const auto merged_with = [&](const Options& options) {
    EXPECT_OK(ImportAnew());
    const std::unique_ptr<DB> db = DB::Open(options, request_.target).value();
    EXPECT_OK(db->Merge({}, "a", "3"));
    return db->Get("a").value();
  };
  Options own;
  own.merge_operator = std::make_shared<Own>();
  EXPECT_EQ(merged_with(own), "2 and more");
  Options saved;
  saved.use_saved_options = true;
  EXPECT_EQ(merged_with(saved), "3");
}

TEST_F(ImportTest, ASourceMayHaveManyLevels) {
  MakeSource(
      {"rocksdb num_levels=20;level_compaction_dynamic_level_bytes=true;"
       "merge_operator=max",
       "put a 1", "compact", "merge a 2"});
  EXPECT_EQ(Imported(), "default(lissom.Max): a=2\n");
}

// The import itself reads all entries back and compares them.
TEST_F(ImportTest, ALargeFamilyIsIngested) {
  MakeSource({"rocksdb merge_operator=max", "fill 200 100000", "merge z 1"});
  const auto families = ImportAnew();
  ASSERT_OK(families);
  EXPECT_EQ(families->at(0).target_keys, 201u);
  EXPECT_EQ(families->at(0).merge_operator, "lissom.Max");
  EXPECT_THAT(BytesOf(fs::path(request_.target) / "LOG"),
              HasSubstr("ingested"));
}

TEST_F(ImportTest, AnOrderIsKnownWithoutAnOptionsFile) {
  MakeSource({"rocksdb", "family odd own_order", "put a 1"});
  RemoveOptionsFiles();
  EXPECT_THAT(Refused(), AllOf(HasSubstr("odd"), HasSubstr("'test.Own'")));
}

TEST_F(ImportTest, WideColumnsAreRefusedUnlessNoneWouldBeLost) {
  const auto names_them = HasSubstr("'k' has wide columns, such as 'age'");
  MakeSource({"rocksdb", "put a 1", "entity k age"});
  EXPECT_THAT(Refused(), names_them);
  MakeSource({"rocksdb", "put a 1", "entity k age", "flush"});
  EXPECT_THAT(Refused(), names_them);
  request_.drop_columns = true;
  EXPECT_EQ(Imported(), "default(): a=1 k=d\n");
  request_.drop_columns = false;
  MakeSource({"rocksdb", "entity a", "entity k age", "flush", "put k 2"});
  EXPECT_EQ(Imported(), "default(): a=d k=2\n");
  EXPECT_THAT(notes_, IsEmpty());
}

TEST(WideColumnReader, CallsNothingInALayoutThatItDoesNotKnow) {
  const auto knows = [](const std::string& pattern) {
    const char addresses[3] = {};
    std::vector<const void*> functions(2);  // The destructors.
    for (const char c : pattern) functions.push_back(&addresses[c != 'p']);
    functions.push_back(&addresses[2]);
    return WideColumnReader::For(functions.data(), &addresses[2]).has_value();
  };
  EXPECT_TRUE(knows("ppppppp---ppp-"));
  EXPECT_TRUE(knows("ppppppppp-p--"));
  EXPECT_TRUE(knows("ppppppp--ppp-"));
  EXPECT_FALSE(knows("ppppppp---ppp--"));  // It has one more function.
  EXPECT_FALSE(knows("pppppppppp-"));      // It has no columns.
}

// ldb records this operator in each family that it writes to.
TEST_F(ImportTest, AnOperatorThatIsNotReportedIsNotSaved) {
  MakeSource(
      {"rocksdb merge_operator={id=stringappend;delimiter=:}", "put a 1"});
  EXPECT_EQ(ImportAnew().value().at(0).merge_operator, "");
  Options options;
  options.use_saved_options = true;
  const std::unique_ptr<DB> db = DB::Open(options, request_.target).value();
  EXPECT_EQ(db->Merge({}, "a", "2").code(), absl::StatusCode::kInvalidArgument);
}

TEST_F(ImportTest, TheOperatorThatLdbRecordsIsNotTrusted) {
  MakeSource({"rocksdb merge_operator={id=stringappend;delimiter=:}",
              "merge a 1", "merge a 2"});
  EXPECT_THAT(Refused(), AllOf(HasSubstr("ldb"), HasSubstr("--operator")));
  request_.other_operator = FindSourceOperator("stringappend::");
  EXPECT_EQ(Imported(), "default(lissom.StringAppend:3a): a=1:2\n");
}

TEST_F(ImportTest, OperandsAreMergedOnlyWithAKnownOperator) {
  MakeSource({"rocksdb own_operator", "merge k 1", "merge k 2"});
  EXPECT_THAT(Refused(),
              AllOf(HasSubstr("'k'"), HasSubstr("'test.Own'"),
                    HasSubstr("bottommost_level_compaction = kForce")));

  // Another program has opened it since.
  SetBytes(request_.source + "/OPTIONS-000099",
           "[CFOptions \"default\"]\n  merge_operator=MaxOperator\n");
  EXPECT_THAT(Refused(), HasSubstr("both 'MaxOperator' and 'test.Own'"));

  RemoveOptionsFiles();
  EXPECT_THAT(Refused(), HasSubstr("no OPTIONS file"));
  request_.other_operator = FindSourceOperator("uint64add");
  EXPECT_THAT(Refused(), HasSubstr("malformed"));
  request_.operators["default"] = FindSourceOperator("put");
  EXPECT_EQ(Imported(), "default(): k=2\n");
}

TEST_F(ImportTest, TimestampsAreStrippedOrKeptOnlyOnRequest) {
  MakeSource({"ttl merge_operator=stringappend", "put a 1", "put l x", "flush",
              "merge l y", "merge l z"});
  EXPECT_THAT(Refused(), HasSubstr("--strip-ttl"));
  request_.ttl = TtlChoice::kStrip;
  EXPECT_THAT(Refused(), HasSubstr("--ttl"));
  request_.other_ttl = absl::InfiniteDuration();
  EXPECT_EQ(Imported(), "default(lissom.StringAppend:2c): a=1 l=x,y,z\n");

  MakeSource({"ttl", "put a 1"});
  request_.ttl = TtlChoice::kUnset;
  EXPECT_THAT(Refused(), HasSubstr("--strip-ttl"));
  RemoveOptionsFiles();
  EXPECT_THAT(Refused(), HasSubstr("--no-ttl"));
  request_.ttl = TtlChoice::kNone;
  EXPECT_OK(ImportAnew());
}

TEST_F(ImportTest, ValuesExpireAtTheirWriteTimePlusTheTtlOfTheirFamily) {
  // The last four bytes of these values are times in 2021 and in 2026.
  constexpr int64_t kOld = 0x60606060;
  constexpr int64_t kNew = 0x6A6A6A6A;
  MakeSource({"rocksdb merge_operator=max", "put new 1jjjj", "put old 2````",
              "family kept", "put old 3````"});
  request_.ttl = TtlChoice::kStrip;
  const absl::Duration ttl =
      absl::Seconds(absl::ToUnixSeconds(absl::Now()) - kOld - 1);
  request_.ttls["default"] = ttl;
  EXPECT_THAT(Refused(), AllOf(HasSubstr("family kept"), HasSubstr("--ttl")));
  request_.other_ttl = absl::InfiniteDuration();
  const auto families = ImportAnew();
  ASSERT_OK(families);
  EXPECT_EQ(families->at(0).source_keys, 2u);
  EXPECT_EQ(families->at(0).target_keys, 1u);
  const auto db = DB::OpenReadOnly({}, request_.target).value();
  EXPECT_EQ(db->Get("old").status().code(), Code::kNotFound);
  EXPECT_EQ(db->Get("new").value(), "1");
  EXPECT_EQ(db->GetExpiry({}, "new").value(),
            absl::FromUnixSeconds(kNew + 1) + ttl);
  EXPECT_EQ(db->GetExpiry({}, *db->GetColumnFamily("kept"), "old").value(),
            absl::InfiniteFuture());
}

TEST_F(ImportTest, APreparedTransactionIsDroppedOnlyOnRequest) {
  MakeSource({"transactions", "prepare a", "commit", "prepare b", "rollback"});
  EXPECT_EQ(Imported(), "default(): a=1\n");
  MakeSource({"transactions", "prepare open", "prepare a", "commit"});
  EXPECT_THAT(Refused(),
              AllOf(HasSubstr("'open'"), HasSubstr("--drop-prepared")));
  MakeSource({"transactions wal_compression=kZSTD", "prepare open", "prepare a",
              "commit"});
  EXPECT_THAT(Refused(), HasSubstr("--drop-prepared"));
  request_.drop_prepared = true;
  EXPECT_EQ(Imported(), "default(): a=1\n");
}

TEST_F(ImportTest, ALibraryThatIsOlderThanTheSourceIsRejected) {
  MakeSource({"rocksdb", "put a 1"});
  SetBytes(request_.source + "/OPTIONS-000001",
           "[Version]\n  rocksdb_version=99.1.0\n");
  EXPECT_THAT(Refused(),
              AllOf(HasSubstr("needs RocksDB 99.1"), HasSubstr("--library")));
}

// RocksDB 7.8 takes this record for the end of the WAL.
TEST_F(ImportTest, AWalShowsItsVersionWithoutAnOptionsFile) {
  MakeSource({"rocksdb", "put a 1"});
  RemoveOptionsFiles();
  const fs::path wal = SourceFile(".log");
  SetBytes(wal, LogRecord(/*type=*/10, "") + BytesOf(wal));
  EXPECT_EQ(SourceFiles::Read(request_.source, std::nullopt, request_.note)
                .value()
                .needed_version(),
            RocksDbVersion(8, 4));
}

TEST_F(ImportTest, TimestampsNeedTheHighestCutoffAndAKnownVersion) {
  const std::string order = "leveldb.BytewiseComparator.u64ts";
  const auto number = [](uint64_t value) {
    std::string bytes(8, '\0');
    EncodeFixed64(bytes.data(), value);
    return bytes;
  };
  std::string manifest =
      LogRecord(1, "\1" + (static_cast<char>(order.size()) + order));
  for (const uint64_t cutoff : {7, 256, 255}) {
    manifest += LogRecord(1, "\x86\x40\x08" + number(cutoff));
  }
  MakeSource({"rocksdb"});
  RemoveOptionsFiles();
  SetBytes(SourceFile("MANIFEST"), manifest);
  const SourceFiles files =
      SourceFiles::Read(request_.source, std::nullopt, request_.note).value();
  EXPECT_EQ(files.manifest().cutoffs.at("default"), number(256));
  EXPECT_EQ(files.needed_version(), RocksDbVersion(8, 5));
}

TEST_F(ImportTest, TheFormatsOfPebbleAndOfForksAreNotCalledCorrupt) {
  MakeSource({"leveldb", "put a 1", "flush"});
  // The first block ends with its compression and a checksum that covers both.
  const fs::path table = SourceFile(".ldb");
  std::string bytes = BytesOf(table);
  size_t end = 1;
  while (bytes.substr(end, 4) != ChecksumOf(bytes.substr(0, end))) {
    ASSERT_LT(++end, bytes.size());
  }
  bytes[end - 1] = 4;  // Minecraft's number for zlib.
  bytes.replace(end, 4, ChecksumOf(bytes.substr(0, end)));
  SetBytes(table, bytes);
  EXPECT_THAT(Refused(), AllOf(HasSubstr("unsupported"), HasSubstr("Bedrock")));

  SetBytes(request_.source + "/OPTIONS-000003",
           "[Version]\n  pebble_version=0.1\n");
  EXPECT_THAT(Refused(), AllOf(HasSubstr("unsupported"), HasSubstr("Pebble")));
  fs::remove(SourceFile("CURRENT"));  // Later formats of Pebble have none.
  EXPECT_THAT(Refused(), HasSubstr("Pebble"));
}

TEST_F(ImportTest, TheUserChoosesIfThereIsNoWalOrMoreThanOne) {
  MakeSource(
      {"rocksdb wal_dir=" + root_ + "/wal", "put a 1", "flush", "put b 2"});
  SetBytes(request_.source + "/000001.log", "");
  EXPECT_THAT(Refused(), HasSubstr("choose with --wal-dir"));
  MakeSource({"rocksdb", "put a 1", "flush", "put b 2"});
  while (!SourceFile(".log").empty()) fs::remove(SourceFile(".log"));
  EXPECT_THAT(Refused(), AllOf(HasSubstr("no WAL"), HasSubstr("--wal-dir")));
  request_.wal_directory = request_.source;
  EXPECT_EQ(Imported(), "default(): a=1\n");
  request_.wal_directory.reset();
  fs::remove(SourceFile("LOCK"));  // Now it is like a checkpoint.
  EXPECT_EQ(Imported(), "default(): a=1\n");
}

TEST_F(ImportTest, AWalInAnotherDirectoryIsFoundOrMissed) {
  MakeSource({"rocksdb wal_dir=" + root_ + "/wal", "put a 1"});
  EXPECT_EQ(Imported(), "default(): a=1\n");
  fs::rename(root_ + "/wal", root_ + "/moved");
  EXPECT_THAT(Refused(), HasSubstr("--wal-dir"));
  request_.wal_directory = root_ + "/moved";
  EXPECT_EQ(Imported(), "default(): a=1\n");
  EXPECT_THAT(notes_, IsEmpty());
}

TEST_F(ImportTest, LevelDbDoesNotWriteToItsSource) {
  MakeSource({"leveldb", "put a 1", "put b 1", "flush", "delete b", "put c 3"});
  // A crash has left tables whose numbers LevelDB would use again.
  for (const char* name : {"06", "07", "08", "09", "10"}) {
    const std::string table =
        absl::StrCat(request_.source, "/0000", name, ".ldb");
    if (!fs::exists(table)) SetBytes(table, "unfinished");
  }
  EXPECT_EQ(Imported(), "default(): a=1 c=3\n");
}

TEST_F(ImportTest, DamageInTheSourceIsAnError) {
  for (const std::string store : {"rocksdb", "leveldb"}) {
    MakeSource({store, "put a 1", "flush", "put b 2", "put c 3"});
    const char* const table = store == "rocksdb" ? ".sst" : ".ldb";
    for (const char* const part : {table, ".log", "MANIFEST", "CURRENT"}) {
      const fs::path file = SourceFile(part);
      SCOPED_TRACE(file);
      const std::string whole = BytesOf(file);
      std::string damaged = whole;
      damaged[5] ^= 0x40;  // In a log, this is the length of the first record.
      SetBytes(file, damaged);
      Refused(Code::kDataLoss);
      if (part == table) {
        fs::remove(file);
        Refused(Code::kDataLoss);
      }
      SetBytes(file, whole);
    }
    const fs::path wal = SourceFile(".log");
    fs::resize_file(wal, fs::file_size(wal) - 1);
    EXPECT_EQ(Imported(), "default(): a=1 b=2\n");
    EXPECT_THAT(notes_, HasSubstr("incomplete record"));
  }
}

TEST_F(ImportTest, NoChangedByteOfAWalLooksLikeItsEnd) {
  MakeSource({"rocksdb", "put a 1", "put b 2", "put c 3"});
  const fs::path wal = SourceFile(".log");
  const std::string whole = BytesOf(wal);
  SourceWals wals;
  for (size_t i = 0; i < whole.size(); ++i) {
    std::string damaged = whole;
    damaged[i] ^= 0x40;
    SetBytes(wal, damaged);
    EXPECT_EQ(CheckSourceWal(wal, 0, &wals).status().code(), Code::kDataLoss)
        << i;
    SetBytes(wal, whole.substr(0, i));
    EXPECT_EQ(CheckSourceWal(wal, 0, &wals).value(),
              i % (whole.size() / 3) == 0 ? LogEnd::kClean : LogEnd::kTorn);
  }
}

TEST_F(ImportTest, ASourceThatIsInUseIsRefused) {
  MakeSource({"rocksdb", "put a 1"});
  const int fd = ::open(SourceFile("LOCK").c_str(), O_RDWR | O_CLOEXEC);
  struct flock lock = {};
  lock.l_type = F_WRLCK;
  ASSERT_EQ(::fcntl(fd, F_OFD_SETLK, &lock), 0);
  EXPECT_THAT(Refused(), HasSubstr("has it open"));
  ::close(fd);

  request_.step = [this] {
    std::ofstream(SourceFile(".log"), std::ios::app) << "a write";
    return absl::OkStatus();
  };
  EXPECT_THAT(Refused(), HasSubstr("changed during the import"));
}

TEST_F(ImportTest, TheTargetIsNoDatabaseUntilTheEnd) {
  MakeSource({"rocksdb", "put a 1"});
  int steps = 0;
  request_.step = [&] {
    // This is what a crash would leave.
    Options options;
    options.create_if_missing = true;
    EXPECT_EQ(DB::Open(options, request_.target).status().code(),
              absl::StatusCode::kInvalidArgument);
    EXPECT_THAT(Import(request_).status().ToString(),
                HasSubstr("unfinished import"));
    // The second step reads the copy back.
    return ++steps == 2 ? absl::CancelledError() : absl::OkStatus();
  };
  Refused(Code::kCancelled);
}

TEST_F(ImportTest, MemoryAndDescriptorsDoNotGrowWithTheData) {
  const auto cost = [this](int keys) {
    // Ten keys fill a table. The last put keeps the compaction from only moving
    // the first table.
    return CostOf({"rocksdb target_file_size_base=50000",
                   "fill " + std::to_string(keys) + " 5000", "flush", "put 5",
                   "compact"});
  };
  const Cost small = cost(150);
  const Cost large = cost(1500);
  EXPECT_LE(large.heap_bytes, small.heap_bytes + (1 << 20));  // Of 7 MB more.
  EXPECT_LE(large.descriptors, 110);                          // Of 150 tables.
  EXPECT_LE(large.heap_bytes_in_flush, small.heap_bytes_in_flush + (1 << 20));
}

TEST_F(ImportTest, AFamilyCostsLittleMemoryAndAtMostOneDescriptor) {
  const auto cost = [this](int families) {
    std::vector<std::string> steps = {"rocksdb"};
    for (int i = 0; i < families; ++i) {
      steps.insert(steps.end(), {"family f" + std::to_string(i), "fill 16 1"});
    }
    return CostOf(steps);
  };
  const Cost few = cost(2);
  const Cost many = cost(20);
  EXPECT_LE(many.heap_bytes, few.heap_bytes + 18 * (size_t{128} << 10));
  EXPECT_LE(many.descriptors, few.descriptors + 18 + 6);  // And logs.
}

TEST(RecordedOptions, UnderstandEscapesWrappersAndOlderVersions) {
  RecordedOptions options;
  options.Add(R"([CFOptions "a\:b"]
  merge_operator={id=StringAppendOperator;delimiter=\n;}
[CFOptions "old"]
  merge_operator=StringAppendOperator
  compaction_filter_factory=TtlCompactionFilterFactory
[CFOptions "cut"]
  merge_operator=MaxOperator)");
  EXPECT_THAT(options.merge_operators["a:b"], ElementsAre("stringappend:\n"));
  EXPECT_THAT(options.merge_operators["cut"], IsEmpty());
  EXPECT_TRUE(options.ttl);
  // Its delimiter is not guessed.
  EXPECT_EQ(FindSourceOperator(options.merge_operators["old"][0]), nullptr);
}

}  // namespace
}  // namespace lissom::tools::import_test

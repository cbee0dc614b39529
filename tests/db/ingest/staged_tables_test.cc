// What happens to the files of an ingestion: wrong ones, moved ones, and all of
// them after errors and power cuts.
#include <cerrno>
#include <cstdint>
#include <memory>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "gtest/gtest.h"
#include "lissom/forwarding_file_system.h"
#include "tests/db/ingest/ingest_world.h"
#include "tests/support/small_disk.h"

namespace lissom::staged_tables_test {
namespace {

using Code = absl::StatusCode;

TEST(StagedTables, BadInputChangesNothing) {
  const auto disk = std::make_shared<MemoryFileSystem>();
  IngestWorld world(disk);
  IngestWorld other;
  world.Add("a=1");
  const std::string own = "/db/" + world.db->GetLiveTables()->at(0).file_name;
  other.Put("b", "2");
  world.Must(other.db->Flush());
  const auto& other_disk = static_cast<MemoryFileSystem&>(other.faults->base());
  world.Must(disk->SetBytes(
      "/in/table", *other_disk.GetBytes(
                       "/db/" + other.db->GetLiveTables()->at(0).file_name)));
  world.Must(disk->SetBytes("/in/text", std::string(200, 'x')));
  const std::string good = world.File("c=3");
  const std::string damaged = world.File("d=4");
  world.Must(disk->FlipBit(damaged, 17));
  world.options.comparator = ReverseBytewiseComparator();
  const std::string reversed = world.File("f=1 e=1");
  const ColumnFamily dropped = *world.db->CreateColumnFamily({}, "dropped");
  world.Must(world.db->DropColumnFamily(dropped));

  struct Case {
    ColumnFamily family;
    std::string path;
    Code code = Code::kInvalidArgument;
    KeyRange replace = {"a", "b"};
    size_t times = 1;
  };
  const ColumnFamily& first = world.first;
  const Case cases[] = {{first, "/in/none"},
                        {first, "/in"},
                        {first, ""},
                        {first, "/in/text"},
                        {first, "/in/table"},
                        {first, reversed},
                        {first, own},
                        {first, damaged, Code::kDataLoss},
                        {other.first, good},
                        {dropped, good, Code::kFailedPrecondition},
                        {first, good, Code::kInvalidArgument, {"b", "a"}},
                        {first, good, Code::kInvalidArgument, {"a", "b"}, 66}};
  const std::vector<std::string> before = disk->Files();
  const uint64_t sequence = world.db->LatestSequence();
  for (const Case& each : cases) {
    IngestWorld::Files files(each.times, {each.family, each.path});
    files.insert(files.begin(), {world.second, good});
    const absl::Status status = world.Ingest(
        files, {.move_files = true, .replace = {{first, each.replace}}});
    EXPECT_EQ(status.code(), each.code) << each.path << ": " << status;
    EXPECT_TRUE(!IsDataLoss(status) || DetailOf(status)->file == damaged);
    EXPECT_EQ(disk->Files(), before) << each.path;
  }
  EXPECT_EQ(world.State(), "a=1 |");
  EXPECT_EQ(world.db->LatestSequence(), sequence);
}

TEST(StagedTables, ASourceMayChangeAfterItWasCopied) {
  const auto disk = std::make_shared<MemoryFileSystem>();
  IngestWorld world(disk);
  world.Add("a=1");
  world.Must(disk->SetBytes("/in/1", "other bytes"));
  world.Must(world.db->VerifyChecksums());
  EXPECT_EQ(world.State(), "a=1 |");
}

// A file system that was written before there was SyncFile.
class OlderFileSystem final : public ForwardingFileSystem {
 public:
  using ForwardingFileSystem::ForwardingFileSystem;
  absl::Status SyncFile(const std::string&, const IoContext&) override {
    return absl::UnimplementedError("");
  }
};

TEST(StagedTables, AMovedFileIsDurableEvenIfItsSourceWasNot) {
  for (const bool can_sync : {true, false}) {
    const auto disk = std::make_shared<MemoryFileSystem>();
    std::shared_ptr<FileSystem> files = disk;
    if (!can_sync) files = std::make_shared<OlderFileSystem>(disk);
    IngestWorld world(files);
    const std::string bytes = *disk->GetBytes(world.File("a=1"));
    const std::string_view piece = bytes;
    world.Must(disk->Create("/in/copy", {}).value()->Append({&piece, 1}, {}));
    world.faults->ResetCounters();
    world.Must(world.Ingest({{world.first, "/in/copy"}}, {.move_files = true}));
    EXPECT_EQ(world.faults->bytes_appended(IoContext::Kind::kTable),
              can_sync ? 0 : bytes.size());
    IngestWorld after(disk->CrashImageNow(CrashPolicy::SyncedOnly()));
    EXPECT_EQ(after.State(), "a=1 |");
    EXPECT_EQ(world.Count("/in", "copy"), 0u);
  }
}

// The default family must be flushed for it. The other one keeps its memtable.
struct TwoFamilies {
  static constexpr char kBefore[] = "a=0 b=0 |z=0 ";
  static constexpr char kAfter[] = "b=1 |c=1 z=0 ";

  explicit TwoFamilies(bool move) {
    files = {{world.first, world.File("b=1")},
             {world.second, world.File("c=1")}};
    how = {.move_files = move, .replace = {{world.first, {"a", "c"}}}};
    world.Must(disk->SyncDirectory("/"));
    WriteBatch batch;
    batch.Put("a", "0");
    batch.Put("b", "0");
    batch.Put(world.second, "z", "0");
    world.Must(world.db->Write({}, batch));
  }

  const std::shared_ptr<MemoryFileSystem> disk =
      std::make_shared<MemoryFileSystem>();
  IngestWorld world{disk};
  IngestWorld::Files files;
  IngestOptions how;
};

TEST(StagedTables, APowerCutLeavesAllFilesAndEarlierWritesOrNoFile) {
  const uint64_t seed = TestSeed();
  for (const bool move : {false, true}) {
    TwoFamilies two(move);
    const size_t begin = two.disk->operation_count();
    IngestWorld::Must(two.world.Ingest(two.files, two.how));
    const size_t end = two.disk->operation_count();
    CrashReplayer replayer(*two.disk);
    for (size_t n = begin; n <= end; ++n) {
      replayer.AdvanceTo(n);
      for (const CrashPolicy& policy :
           {CrashPolicy::SyncedOnly(), CrashPolicy::Everything(),
            CrashPolicy::Torn(seed + n)}) {
        IngestWorld after(replayer.Image(policy));
        const std::string state = after.State();
        EXPECT_TRUE(state == two.kAfter ||
                    (n < end && (state == two.kBefore || state == "|") &&
                     after.Count("/in") == 2))
            << state << " at " << n << ", " << ToString(policy);
        EXPECT_EQ(after.Count("/db", ".sst"),
                  after.db->GetLiveTables()->size());
      }
    }
  }
}

TEST(StagedTables, AfterAnErrorAtAnyStepNothingIsAddedAndTheNextCallSucceeds) {
  for (const bool move : {false, true}) {
    for (uint64_t skip = 0;; ++skip) {
      SCOPED_TRACE(skip);
      TwoFamilies two(move);
      IngestWorld& world = two.world;
      std::string hit;
      world.faults->Arm(
          {.skip = skip,
           .error_number = move ? EIO : ENOSPC,
           .effect = move ? Fault::Effect::kDone : Fault::Effect::kHalf,
           .on_hit = [&hit](const std::string& path) { hit = path; }});
      const absl::Status status = world.Ingest(two.files, two.how);
      world.faults->DisarmAll();
      if (hit.empty()) break;
      world.Must(world.db->Resume());
      if (!status.ok()) {
        EXPECT_EQ(world.State(), two.kBefore) << status;
        world.Must(world.Ingest(two.files, two.how));
      }
      world.Must(world.db->WaitForIdle());
      // If a flush has created its file in spite of an error, the empty file
      // stays until the next Open.
      const bool stays = absl::IsFailedPrecondition(status) &&
                         hit.ends_with(".sst") &&
                         two.disk->GetBytes(hit).value_or("gone").empty();
      EXPECT_EQ(world.Count("/db", ".sst"),
                world.db->GetLiveTables()->size() + (stays ? 1 : 0))
          << hit << ": " << status;
      world.Reopen();
      EXPECT_EQ(world.State(), two.kAfter);
    }
  }
}

// Under its limit of 70 MiB, a file with 8 MB of values is huge.
struct HugeFileWorld : IngestWorld {
  static constexpr int kKeys = 400;

  explicit HugeFileWorld(
      std::shared_ptr<FileSystem> disk = std::make_shared<MemoryFileSystem>())
      : IngestWorld(std::move(disk)) {
    options.max_space_bytes = 70 << 20;
    options.disable_auto_compactions = true;
    Reopen();
  }
  static std::string Key(int i) { return absl::StrCat("k", 1000 + i); }
  // The even keys get a value. Most odd ones are deleted by a range.
  std::string HugeFile() {
    const auto writer = SstFileWriter::Create(options, "/in/huge").value();
    for (int i = 0; i < kKeys; i += 2) Must(writer->Put(Key(i), value));
    Must(writer->DeleteRange("a", Key(250)));
    Must(writer->DeleteRange(Key(300), "z"));
    Must(writer->Finish());
    return "/in/huge";
  }

  const std::string value = std::string(40'000, 'v');
};

TEST(StagedTables, ThePiecesOfAHugeFileMeanTheSameAsTheFile) {
  HugeFileWorld world;
  for (int i = 0; i < world.kKeys; ++i) world.Put(world.Key(i), "old");
  // With their pieces, more than 64 files overlap the first one.
  IngestWorld::Files files(63, {world.first, world.File("b=1 k1299=1")});
  files.emplace_back(world.first, world.HugeFile());
  files.emplace_back(world.first, world.File("k1100=last"));
  ASSERT_OK(world.Ingest(files));
  const std::vector<LiveTable> tables = world.db->GetLiveTables().value();
  for (const LiveTable& table : tables) EXPECT_LT(table.bytes, 3'000'000u);
  for (const bool compacts : {false, true}) {
    world.Reopen();
    if (compacts) world.Must(world.db->CompactRange({}, {}, {}));
    for (int i = 0; i < world.kKeys; ++i) {
      const std::string expected = i == 100             ? "last"
                                   : i == 299           ? "1"
                                   : i % 2 == 0         ? world.value
                                   : i > 250 && i < 300 ? "old"
                                                        : "-";
      EXPECT_TRUE(world.db->Get(world.Key(i)).value_or("-") == expected) << i;
    }
    EXPECT_TRUE(absl::IsNotFound(world.db->Get("b").status()));
  }
}

TEST(StagedTables, PiecesReplaceAndExpireTogetherAfterEveryPowerCut) {
  const auto disk = std::make_shared<MemoryFileSystem>();
  HugeFileWorld world(disk);
  world.options.merge_operator = nullptr;
  world.options.expire_after = absl::Hours(1);
  world.options.min_blob_size = 1000;
  world.Reopen();
  for (int i = 0; i < world.kKeys; ++i) {
    ASSERT_OK(world.db->PutWithExpiry({}, world.Key(i), std::string(1000, 'o'),
                                      world.clock->Now() + absl::Hours(9)));
  }
  ASSERT_OK(world.db->Flush());
  const std::string file = world.HugeFile();
  const size_t begin = disk->operation_count();
  ASSERT_OK(world.Ingest(
      {{world.first, file}},
      {.replace = {{world.first, {world.Key(200), world.Key(290)}}},
       .apply_expire_after = true}));
  EXPECT_GT(world.db->GetMetrics().ingested_tables, 3u);
  const size_t end = disk->operation_count();
  const auto count = [](DB& db) {
    int keys = 0;
    const auto it = db.NewIterator({});
    for (it->SeekToFirst(); it->Valid(); it->Next()) ++keys;
    EXPECT_OK(it->status());
    return keys;
  };
  constexpr int kOldKeysLeft = 5;  // The odd ones from 291 to 299.
  constexpr int kAfter = HugeFileWorld::kKeys / 2 + kOldKeysLeft;
  int keys = world.kKeys;
  for (size_t cut = begin; cut <= end; ++cut) {
    Options options = world.options;
    options.file_system = disk->CrashImage(cut, CrashPolicy::SyncedOnly());
    const int found = count(*DB::Open(options, "/db").value());
    if (found == kAfter) keys = kAfter;
    ASSERT_EQ(found, keys) << cut;
  }
  EXPECT_EQ(keys, kAfter);
  world.clock->Advance(absl::Minutes(61));
  EXPECT_EQ(count(*world.db), kOldKeysLeft);
}

TEST(StagedTables, AnErrorInALaterPieceLeavesNone) {
  HugeFileWorld world;
  const std::string file = world.HugeFile();
  world.faults->Arm(
      {.op = FileOp::kCreate, .path_contains = ".sst", .skip = 2});
  EXPECT_EQ(world.Ingest({{world.first, file}}).code(),
            absl::StatusCode::kInternal);
  EXPECT_EQ(world.Count("/db", ".sst"), 0u);
}

TEST(StagedTables, AHugeFileIsCopiedWholeIfItsPiecesDoNotFit) {
  HugeFileWorld world;
  const std::string file = world.HugeFile();
  world.faults->Arm({.op = FileOp::kSync,
                     .path_contains = ".sst",
                     .skip = 2,
                     .error_number = ENOSPC});
  ASSERT_OK(world.Ingest({{world.first, file}}));
  EXPECT_EQ(world.Count("/db", ".sst"), 1u);
  EXPECT_TRUE(world.db->Get(world.Key(398)).value_or("-") == world.value);
}

TEST(StagedTables, AMovedHugeFileIsSplitIfThereIsRoomOrTheLogSaysSo) {
  struct Warnings final : Logger {
    void Log(LogLevel level, std::string_view message) override {
      if (level == LogLevel::kWarning) text += message;
    }
    std::string text;
  };
  for (const bool has_room : {true, false}) {
    HugeFileWorld world(
        std::make_shared<SmallDisk>(has_room ? 20'000'000 : 14'500'000));
    const auto log = std::make_shared<Warnings>();
    world.options.info_log = log;
    world.options.target_file_size_base = 1 << 20;
    world.Reopen();
    // With holes, the file would be trimmed.
    world.faults->Arm(
        {.op = FileOp::kTrim, .path_contains = ".sst", .error_number = EPERM});
    ASSERT_OK(
        world.Ingest({{world.first, world.HugeFile()}}, {.move_files = true}));
    EXPECT_EQ(world.Count("/in"), 0u);
    EXPECT_EQ(world.Count("/db", ".sst") > 1, has_room);
    EXPECT_EQ(log->text.find("has a table of") == std::string::npos, has_room);
    EXPECT_TRUE(world.db->Get(world.Key(398)).value_or("-") == world.value);
  }
}

TEST(StagedTables, AHugeFileIsCopiedWholeIfOnlyItsPiecesExceedTheLimit) {
  IngestWorld world;
  const auto writer = SstFileWriter::Create(world.options, "/in/huge").value();
  const std::string value(1000, 'v');
  for (int i = 10'000; i < 26'000; ++i) {
    ASSERT_OK(writer->Put(std::to_string(i), value));
  }
  ASSERT_OK(writer->Finish());
  world.options.block_size = 512;  // The pieces need a larger index.
  world.options.max_space_bytes = writer->FileSize() + 20'000;
  world.Reopen();
  ASSERT_OK(world.Ingest({{world.first, "/in/huge"}}));
  EXPECT_EQ(world.db->Get("25999").value_or("-"), value);
}

TEST(StagedTables, WithoutSpaceFilesAreRefusedButDeletesAreNot) {
  const std::string value(600 << 10, 'v');
  for (const bool has_limit : {true, false}) {
    const auto disk = std::make_shared<SmallDisk>(uint64_t{64} << 20);
    IngestWorld world(disk);
    if (has_limit) world.options.max_space_bytes = 1 << 20;
    world.Reopen();
    world.Add("a=" + value);
    world.Put("0", "0");  // The reserve grows.
    const std::string more = world.File("b=" + value);
    if (!has_limit) disk->set_capacity(disk->used() + (300 << 10));
    const absl::Status status = world.Ingest({{world.first, more}});
    EXPECT_TRUE(absl::IsResourceExhausted(status)) << status;
    EXPECT_EQ(world.Count("/db", ".sst"), world.db->GetLiveTables()->size());
    if (!has_limit) disk->set_capacity(disk->used());
    world.Must(world.Ingest({}, {.replace = {{world.first, {"a", "b"}}}}));
    world.Must(world.db->WaitForIdle());
    if (!has_limit) disk->set_capacity(disk->used() + (900 << 10));
    world.Must(world.Ingest({{world.first, more}}));
    EXPECT_TRUE(world.State() == "0=0 b=" + value + " |");
  }
}

}  // namespace
}  // namespace lissom::staged_tables_test

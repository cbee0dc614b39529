// What a database returns for bad input: families of another database and
// dropped ones, names that are taken, ranges that end before they begin, and
// paths and disks on which no checkpoint can be made. merge_refusals_test has
// merges. Each row of the table is one call. It must return the code that
// lissom/status.h names, with a message that names the cause. Nothing may have
// changed, and good calls must succeed afterwards.
#include <cerrno>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <string>
#include <string_view>
#include <vector>

#include "absl/strings/str_cat.h"
#include "gtest/gtest.h"
#include "lissom/db.h"
#include "tests/engine/refusals_world.h"
#include "util/error.h"

namespace lissom::refusals_test {
namespace {

using absl::StatusCode;

// --- Column families ---------------------------------------------------------

struct FamilyCall {
  const char* name;
  std::function<absl::Status(DB&, const ColumnFamily&)> call;
};

std::vector<FamilyCall> FamilyReads() {
  return {
      {"Get",
       [](DB& db, const ColumnFamily& family) {
         std::string value;
         return db.Get({}, family, "a", &value);
       }},
      {"Get of a PinnedValue",
       [](DB& db, const ColumnFamily& family) {
         PinnedValue value;
         return db.Get({}, family, "a", &value);
       }},
      {"Get without options",
       [](DB& db, const ColumnFamily& family) {
         return db.Get(family, "a").status();
       }},
      {"MultiGet",
       [](DB& db, const ColumnFamily& family) {
         const std::string_view keys[] = {"a", "b"};
         PinnedValue values[2];
         absl::Status statuses[2];
         db.MultiGet({}, family, keys, values, statuses);
         EXPECT_EQ(statuses[0], statuses[1]);
         return statuses[0];
       }},
      {"MultiGet of several families",
       [](DB& db, const ColumnFamily& family) {
         const std::vector<ColumnFamily> families = {db.DefaultColumnFamily(),
                                                     family};
         const std::string_view keys[] = {"a", "a"};
         PinnedValue values[2];
         absl::Status statuses[2];
         db.MultiGet({}, families, keys, values, statuses);
         EXPECT_EQ(values[0].view(), "1") << "the other key has its value";
         return statuses[1];
       }},
      {"NewIterator",
       [](DB& db, const ColumnFamily& family) {
         return db.NewIterator({}, family)->status();
       }},
      {"NewIterators",
       [](DB& db, const ColumnFamily& family) {
         const std::vector<ColumnFamily> families = {db.DefaultColumnFamily(),
                                                     family};
         return db.NewIterators({}, families).status();
       }},
      {"ApproximateSizes",
       [](DB& db, const ColumnFamily& family) {
         const KeyRange ranges[] = {{"a", "a"}};
         return db.ApproximateSizes(family, ranges).status();
       }},
      {"GetMetrics",
       [](DB& db, const ColumnFamily& family) {
         return db.GetMetrics(family).status();
       }},
      {"GetProperty",
       [](DB& db, const ColumnFamily& family) {
         return db.GetProperty(family, "lissom.stats").status();
       }},
      {"GetIntProperty",
       [](DB& db, const ColumnFamily& family) {
         return db.GetIntProperty(family, "lissom.base-level").status();
       }},
  };
}

std::vector<FamilyCall> FamilyWrites() {
  return {
      {"Put",
       [](DB& db, const ColumnFamily& family) {
         return db.Put({}, family, "b", "2");
       }},
      {"Put of a large value",  // It is not copied into a batch.
       [](DB& db, const ColumnFamily& family) {
         return db.Put({}, family, "b", std::string(300 << 10, 'v'));
       }},
      {"Delete",
       [](DB& db, const ColumnFamily& family) {
         return db.Delete({}, family, "a");
       }},
      {"DeleteRange",
       [](DB& db, const ColumnFamily& family) {
         return db.DeleteRange({}, family, "a", "b");
       }},
      {"DeleteRange of an empty range",  // It adds nothing to a batch.
       [](DB& db, const ColumnFamily& family) {
         return db.DeleteRange({}, family, "a", "a");
       }},
      {"Merge",
       [](DB& db, const ColumnFamily& family) {
         return db.Merge({}, family, "a", "2");
       }},
      {"Write, beside the default family",
       [](DB& db, const ColumnFamily& family) {
         WriteBatch batch;
         batch.Put("b", "2");
         batch.Put(family, "b", "2");
         return db.Write({}, batch);
       }},
      {"Write, beside another family",
       [](DB& db, const ColumnFamily& family) {
         WriteBatch batch;
         batch.Put(FamilyOf(db, "two"), "b", "2");
         batch.Put(family, "b", "2");
         return db.Write({}, batch);
       }},
      {"Write of an appended batch",
       [](DB& db, const ColumnFamily& family) {
         WriteBatch end;
         end.Delete(family, "a");
         WriteBatch batch;
         batch.Delete("a");
         batch.Append(end);
         return db.Write({}, batch);
       }},
      {"Flush",
       [](DB& db, const ColumnFamily& family) { return db.Flush({}, family); }},
      {"CompactRange",
       [](DB& db, const ColumnFamily& family) {
         return db.CompactRange({}, family, {}, {});
       }},
      {"DropColumnFamily",
       [](DB& db, const ColumnFamily& family) {
         return db.DropColumnFamily(family);
       }},
      {"CreateCheckpoint",
       [](DB& db, const ColumnFamily& family) {
         return db
             .CreateCheckpoint({.families = {db.DefaultColumnFamily(), family}},
                               kCopy)
             .status();
       }},
  };
}

// Each of these calls with each handle that it must refuse.
Rows WrongFamilyRows() {
  constexpr char kForeign[] = "another database|same open database";
  const struct {
    const char* name;
    ColumnFamily World::*handle;
    StatusCode code;
    const char* message;
  } handles[] = {
      {"no family", &World::none, StatusCode::kInvalidArgument, kForeign},
      {"a family of another database", &World::foreign,
       StatusCode::kInvalidArgument, kForeign},
      {"the default family of another database", &World::foreign_default,
       StatusCode::kInvalidArgument, kForeign},
      {"a handle from before a reopen", &World::stale,
       StatusCode::kInvalidArgument, kForeign},
      {"a dropped family", &World::gone, StatusCode::kFailedPrecondition,
       "was dropped"},
  };
  Rows rows;
  for (const auto& wrong : handles) {
    for (const auto& calls : {FamilyReads(), FamilyWrites()}) {
      for (const FamilyCall& each : calls) {
        rows.push_back(
            {.name = absl::StrCat(wrong.name, ": ", each.name),
             .call = [handle = wrong.handle, call = each.call](
                         World& w) { return call(*w.db, w.*handle); },
             .code = wrong.code,
             .message = wrong.message});
      }
    }
  }
  return rows;
}

absl::Status CreateNew(World& w, const ColumnFamilyOptions& options) {
  return w.db->CreateColumnFamily(options, "new").status();
}

Rows NameRows() {
  return {
      {"CreateColumnFamily: the family exists",
       [](World& w) { return w.db->CreateColumnFamily({}, "two").status(); },
       StatusCode::kAlreadyExists, "two already exists"},
      {"CreateColumnFamily: the default family",
       [](World& w) {
         return w.db->CreateColumnFamily({}, "default").status();
       },
       StatusCode::kAlreadyExists, "default already exists"},
      {"CreateColumnFamily: no name",
       [](World& w) { return w.db->CreateColumnFamily({}, "").status(); },
       StatusCode::kInvalidArgument, "name .* must have 1 to 1024 bytes"},
      {"CreateColumnFamily: a long name",
       [](World& w) {
         return w.db->CreateColumnFamily({}, std::string(1025, 'n')).status();
       },
       StatusCode::kInvalidArgument, "name .* must have 1 to 1024 bytes"},
      {"CreateColumnFamily: a wrong option",
       [](World& w) {
         ColumnFamilyOptions wrong;
         wrong.block_size = 1;
         return CreateNew(w, wrong);
       },
       StatusCode::kInvalidArgument, "new: options: block_size"},
      {"CreateColumnFamily: a cache of its own",
       [](World& w) {
         ColumnFamilyOptions wrong;
         wrong.block_cache_size = size_t{1} << 20;
         return CreateNew(w, wrong);
       },
       StatusCode::kInvalidArgument, "new: options: block_cache_size"},
      {"GetColumnFamily: no such family",
       [](World& w) { return w.db->GetColumnFamily("new").status(); },
       StatusCode::kFailedPrecondition, "no column family new"},
      {"GetColumnFamily: it was dropped",
       [](World& w) { return w.db->GetColumnFamily("gone").status(); },
       StatusCode::kFailedPrecondition, "no column family gone"},
      {"DropColumnFamily: the default family",
       [](World& w) {
         return w.db->DropColumnFamily(w.db->DefaultColumnFamily());
       },
       StatusCode::kInvalidArgument, "default column family cannot be dropped"},
      {"Write: the bytes of a batch for a dropped family",
       [](World& w) {
         WriteBatch batch;
         batch.Put("b", "2");
         batch.Put(w.gone, "b", "2");
         return w.db->Write({}, *WriteBatch::FromData(batch.data()));
       },
       StatusCode::kFailedPrecondition, "was dropped"},
      {"Refresh: the family was dropped",
       [](World& w) {
         absl::Status status = w.iterator->Refresh();
         w.iterator->SeekToFirst();
         EXPECT_TRUE(w.iterator->Valid()) << "it continues as before";
         return status;
       },
       StatusCode::kFailedPrecondition, "was dropped",
       [](World& w) {
         const ColumnFamily brief = w.Create(*w.db, "brief");
         ExpectOk(w.db->Put({}, brief, "a", "1"));
         w.iterator = w.db->NewIterator({}, brief);
         ExpectOk(w.db->DropColumnFamily(brief));
       }},
  };
}

// --- Ranges ------------------------------------------------------------------

Rows RangeRows() {
  constexpr StatusCode kCode = StatusCode::kInvalidArgument;
  constexpr char kInverted[] = "ends before it begins";
  return {
      {"an inverted range: DeleteRange",
       [](World& w) { return w.db->DeleteRange({}, "c", "a"); }, kCode,
       "c, a. ends before it begins"},
      {"an inverted range: DeleteRange up to the empty key",
       [](World& w) { return w.db->DeleteRange({}, "a", ""); }, kCode,
       kInverted},
      {"an inverted range: DeleteRange in descending order",
       [](World& w) {
         return w.db->DeleteRange({}, FamilyOf(*w.db, "down"), "a", "c");
       },
       kCode, "a, c. ends before it begins"},
      {"an inverted range: Write of several families",
       [](World& w) {
         WriteBatch batch;
         batch.Put("b", "2");
         batch.DeleteRange(FamilyOf(*w.db, "two"), "a", "c");
         batch.DeleteRange(FamilyOf(*w.db, "down"), "a", "c");
         return w.db->Write({}, batch);
       },
       kCode, kInverted},
      {"an inverted range: Write of the bytes of a batch",
       [](World& w) {
         WriteBatch batch;
         batch.DeleteRange("a", "b");
         batch.DeleteRange("c", "a");
         return w.db->Write({}, *WriteBatch::FromData(batch.data()));
       },
       kCode, kInverted},
      {"an inverted range: CompactRange",
       [](World& w) { return w.db->CompactRange({}, "c", "a"); }, kCode,
       kInverted},
      {"an inverted range: CompactRange in descending order",
       [](World& w) {
         return w.db->CompactRange({}, FamilyOf(*w.db, "down"), "a", "c");
       },
       kCode, kInverted},
      {"an inverted range: ApproximateSizes names the first one",
       [](World& w) {
         const KeyRange ranges[] = {{"a", "b"}, {"d", "c"}, {"c", "a"}};
         return w.db->ApproximateSizes(ranges).status();
       },
       kCode, "d, c. ends before it begins"},
      {"an inverted range: ApproximateSizes in descending order",
       [](World& w) {
         const KeyRange ranges[] = {{"a", "c"}};
         return w.db->ApproximateSizes(FamilyOf(*w.db, "down"), ranges)
             .status();
       },
       kCode, "a, c. ends before it begins"},
  };
}

// --- Checkpoints -------------------------------------------------------------

Rows PathRows() {
  const struct {
    const char* name;
    std::string path;
    StatusCode code;
    const char* message;
    std::function<void(World&)> prepare = nullptr;
  } paths[] = {
      {"a file", "/backups/file", StatusCode::kAlreadyExists,
       "is not a directory"},
      {"a directory with a file", "/backups/letter", StatusCode::kAlreadyExists,
       "not empty"},
      {"a directory with a directory", "/backups/nested",
       StatusCode::kAlreadyExists, "not empty"},
      {"the database itself", "/db", StatusCode::kAlreadyExists, "not empty"},
      {"another database", "/other", StatusCode::kAlreadyExists, "not empty"},
      {"an unfinished checkpoint", "/backups/cut", StatusCode::kAlreadyExists,
       "unfinished checkpoint"},
      // The call flushes before it tries to lock the directory.
      {"a locked directory", "/backups/locked", StatusCode::kFailedPrecondition,
       "already locked", FlushAll},
      {"no parent directory", "/nowhere/copy", StatusCode::kInvalidArgument,
       "does not exist"},
      {"a file as the parent directory", "/backups/file/copy",
       StatusCode::kInvalidArgument, "does not exist"},
      {"the name of a database's file", "/backups/LOCK",
       StatusCode::kInvalidArgument, "name of a database's file"},
      {"no path", "", StatusCode::kInvalidArgument, "path is empty"},
      {"a path with a NUL byte", std::string("/a\0b", 4),
       StatusCode::kInvalidArgument, "NUL"},
  };
  Rows rows;
  for (const auto& [name, path, code, message, prepare] : paths) {
    rows.push_back({absl::StrCat("CreateCheckpoint: ", name),
                    [path = path](World& w) {
                      return w.db->CreateCheckpoint({}, path).status();
                    },
                    code, message, prepare});
  }
  return rows;
}

constexpr uint64_t kLastTable = UINT64_MAX;

struct DiskStep {
  const char* name;
  Fault fault;          // The first call that finds the disk full.
  bool copies = false;  // Tables cannot be linked.
};

// The steps of a checkpoint behind the flush, in order.
std::vector<DiskStep> CheckpointSteps() {
  using Kind = IoContext::Kind;
  return {
      {"the directory", {.op = FileOp::kMakeDirectory}},
      {"LOCK", {.op = FileOp::kLock}},
      {"the mark as unfinished",
       {.op = FileOp::kCreate, .kind = Kind::kCurrent}},
      {"the sync of its name", {.op = FileOp::kSyncDirectory}},
      {"the sync of the parent", {.op = FileOp::kSyncDirectory, .skip = 1}},
      {"the link of the first table", {.op = FileOp::kLink}},
      {"the link of the last table", {.op = FileOp::kLink, .skip = kLastTable}},
      {"the copy of the first table",
       {.op = FileOp::kCreate, .kind = Kind::kTable},
       /*copies=*/true},
      {"the bytes of the last copy",
       {.op = FileOp::kAppend, .kind = Kind::kTable, .skip = kLastTable},
       /*copies=*/true},
      {"the sync of the last copy",
       {.op = FileOp::kSync, .kind = Kind::kTable, .skip = kLastTable},
       /*copies=*/true},
      {"the copy of OPTIONS", {.op = FileOp::kRename}, /*copies=*/true},
      {"the manifest", {.op = FileOp::kCreate, .kind = Kind::kManifest}},
      {"the manifest's header",
       {.op = FileOp::kAppend, .kind = Kind::kManifest}},
      {"the manifest's edit",
       {.op = FileOp::kAppend, .kind = Kind::kManifest, .skip = 1}},
      {"the sync of the manifest",
       {.op = FileOp::kSync, .kind = Kind::kManifest}},
      {"the end of the manifest",
       {.op = FileOp::kClose, .kind = Kind::kManifest}},
      {"CURRENT", {.op = FileOp::kCreate, .kind = Kind::kCurrent, .skip = 1}},
      {"the sync of all names", {.op = FileOp::kSyncDirectory, .skip = 2}},
      {"the bytes of CURRENT", {.op = FileOp::kAppend, .kind = Kind::kCurrent}},
      {"the sync of CURRENT", {.op = FileOp::kSync, .kind = Kind::kCurrent}},
      {"the end of CURRENT",
       {.op = FileOp::kClose, .kind = Kind::kCurrent, .skip = 1}},
      {"the removal of the mark",
       {.op = FileOp::kRemove, .kind = Kind::kCurrent}},
  };
}

absl::Status CheckpointOnFullDisk(World& w, const std::string& directory,
                                  DiskStep step) {
  if (step.copies) {
    w.files->Arm({.op = FileOp::kLink, .sticky = true, .error_number = EXDEV});
  }
  if (step.fault.skip == kLastTable) {
    step.fault.skip = w.db->GetMetrics().tables - 1;
  }
  step.fault.path_contains = directory;
  step.fault.error_number = ENOSPC;
  const uint64_t fault = w.files->Arm(step.fault);
  absl::Status status = w.db->CreateCheckpoint({}, kCopy).status();
  EXPECT_GT(w.files->hits(fault), 0u) << "there is no such step";
  w.files->DisarmAll();
  ExpectOk(w.db->Resume());
  return status;
}

Rows FullDiskRows() {
  constexpr char kFull[] = "No space left on device";
  Rows rows;
  for (const DiskStep& step : CheckpointSteps()) {
    rows.push_back(
        {absl::StrCat("CreateCheckpoint on a full disk: ", step.name),
         [step](World& w) { return CheckpointOnFullDisk(w, "/backups", step); },
         StatusCode::kResourceExhausted, kFull, FlushAll});
  }
  // The flush comes first. When it fails, writes are refused until Resume. The
  // background job has met the full disk, unless it was the new log that found
  // no space.
  const struct {
    DiskStep step;
    StatusCode code;
  } flush[] = {
      {{"the next log",
        {.op = FileOp::kCreate, .kind = IoContext::Kind::kWal, .sticky = true}},
       StatusCode::kResourceExhausted},
      {{"the manifest's edit for the log",
        {.op = FileOp::kAppend, .kind = IoContext::Kind::kManifest}},
       StatusCode::kResourceExhausted},
      {{"the table of a memtable",  // A flush tries twice.
        {.op = FileOp::kCreate,
         .kind = IoContext::Kind::kTable,
         .sticky = true}},
       StatusCode::kFailedPrecondition},
      {{"the manifest's edit for the tables",
        {.op = FileOp::kAppend, .kind = IoContext::Kind::kManifest, .skip = 1}},
       StatusCode::kFailedPrecondition},
  };
  for (const auto& [step, code] : flush) {
    rows.push_back(
        {absl::StrCat("CreateCheckpoint on a full disk: ", step.name),
         [step = step](World& w) {
           return CheckpointOnFullDisk(w, "/db/", step);
         },
         code, kFull, nullptr, /*changes_files=*/true});
  }
  return rows;
}

// --- The table ---------------------------------------------------------------

TEST(RefusalsTest, BadInputGetsItsStatusAndChangesNothing) {
  for (const Rows& rows : {WrongFamilyRows(), NameRows(), RangeRows(),
                           PathRows(), FullDiskRows()}) {
    for (const Row& row : rows) Check(row);
  }
}

TEST(RefusalsTest, EveryCallOnADroppedFamilyHasThatKind) {
  World w;
  for (const auto& calls : {FamilyReads(), FamilyWrites()}) {
    for (const FamilyCall& each : calls) {
      EXPECT_EQ(KindOf(each.call(*w.db, w.gone)), ErrorKind::kDroppedFamily)
          << each.name;
    }
  }
}

TEST(RefusalsTest, TheDetailNamesTheFamilyThatExists) {
  World w;
  const absl::Status status = w.db->CreateColumnFamily({}, "two").status();
  ASSERT_EQ(KindOf(status), ErrorKind::kFamilyExists);
  EXPECT_EQ(DetailOf(status)->family, "two");
}

}  // namespace
}  // namespace lissom::refusals_test

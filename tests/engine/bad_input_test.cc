// What transactions, expiry, filters, ingestion, backups, options, followers
// and repair return for bad input and on a full disk. Each row of the table is
// one call. It must return its code, with a message that names the cause.
// Nothing may have changed, and good calls must succeed afterwards
// (refusals_world.h).
#include <cerrno>
#include <cstdint>
#include <memory>
#include <stdexcept>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/time/time.h"
#include "gtest/gtest.h"
#include "lissom/backup.h"
#include "lissom/compaction_filter.h"
#include "lissom/db.h"
#include "lissom/repair.h"
#include "lissom/sst_file.h"
#include "lissom/transaction.h"
#include "lissom/update_iterator.h"
#include "tests/engine/refusals_world.h"
#include "util/status_macros.h"

namespace lissom::bad_input_test {
namespace {

using absl::Status;
using enum absl::StatusCode;

constexpr char kFile[] = "/backups/part.table";
constexpr char kStore[] = "/backups/store";
constexpr char kRestored[] = "/backups/restored";
constexpr char kBroken[] = "/backups/broken";

// --- Transactions, expiry and filters

// Makes a change, calls `end`, and returns the status of another change.
Status UseAfter(World& w, void (*end)(World&, Transaction&)) {
  const std::unique_ptr<Transaction> t = w.db->BeginTransaction();
  ExpectOk(t->Put("a", "never"));
  end(w, *t);
  Status status = t->Put("z", "never");
  std::string value;
  EXPECT_EQ(t->Get({}, "a", &value).code(), status.code());
  EXPECT_EQ(t->NewIterator()->status().code(), status.code());
  EXPECT_EQ(t->Commit().code(), status.code());
  return status;
}

// The executor runs the second request while the first one waits.
Status Deadlock(World& w) {
  const TransactionOptions options{.lock_timeout = absl::Minutes(1)};
  const auto first = w.db->BeginTransaction(options);
  const auto second = w.db->BeginTransaction(options);
  ExpectOk(first->Put("a", "never"));
  ExpectOk(second->Put("z", "never"));
  Status status;
  w.executor->Schedule({}, [&] { status = second->Put("a", "never"); });
  ExpectOk(first->Put("z", "never"));
  while (w.executor->RunOne()) {
  }
  return status;
}

// In a CompactRange it removes the first value, and throws at the second.
class ThrowingFilter final : public CompactionFilter,
                             public CompactionFilterFactory {
 public:
  std::unique_ptr<CompactionFilter> Create(const Context& context) override {
    return context.manual ? std::make_unique<ThrowingFilter>() : nullptr;
  }
  Decision Filter(std::string_view, std::string_view, std::string*) override {
    if (++calls_ > 1) throw std::runtime_error("my filter");
    return Decision::kRemove;
  }

 private:
  int calls_ = 0;
};

Rows ChangeRows() {
  return {
      {"a transaction after its rollback",
       [](World& w) {
         return UseAfter(
             w, [](World&, Transaction& t) { ExpectOk(t.Rollback()); });
       },
       kFailedPrecondition, "transaction"},
      {"a transaction after its commit",
       [](World& w) {
         const auto t = w.db->BeginTransaction();
         ExpectOk(t->Commit());
         return t->Put("a", "never");
       },
       kFailedPrecondition, "transaction"},
      {"a transaction after Close",
       [](World& w) {
         return UseAfter(
             w, [](World& in, Transaction&) { ExpectOk(in.Open(in.options)); });
       },
       kCancelled, "closed", nullptr, /*changes_files=*/true},
      {"a deadlock", Deadlock, kAborted, "deadlock"},
      {"a lock that another transaction has",
       [](World& w) {
         const auto first = w.db->BeginTransaction();
         ExpectOk(first->DeleteRange("a", "z"));
         return w.db->BeginTransaction({.lock_timeout = absl::ZeroDuration()})
             ->Delete("m");
       },
       kDeadlineExceeded, "lock"},
      {"a filter that throws",
       [](World& w) { return w.db->CompactRange({}, {}, {}); }, kInternal,
       "my filter",
       [](World& w) {
         w.options.compaction_filter_factory =
             std::make_shared<ThrowingFilter>();
         ExpectOk(w.Open(w.options));
       },
       /*changes_files=*/true},
      {"a put with expiry in a family with a merge operator",
       [](World& w) {
         return w.db->PutWithExpiry({}, "a", "never", absl::FromUnixSeconds(1));
       },
       kInvalidArgument, "merge.operator"},
      {"the same in a transaction",
       [](World& w) {
         return w.db->BeginTransaction()->PutWithExpiry(
             "a", "never", absl::FromUnixSeconds(1));
       },
       kInvalidArgument, "merge.operator"},
      {"expire_after together with a merge operator",
       [](World& w) {
         ColumnFamilyOptions options = w.options.column_families["fresh"];
         options.expire_after = absl::Hours(1);
         return w.db->CreateColumnFamily(options, "fresh").status();
       },
       kInvalidArgument, "expire_after"},
      {"a family whose min_blob_size is below the size of a reference",
       [](World& w) {
         ColumnFamilyOptions options;
         options.min_blob_size = 1;
         return w.db->CreateColumnFamily(options, "fresh").status();
       },
       kInvalidArgument, "min_blob_size"},
      {"a min_blob_size above the largest value",
       [](World& w) {
         return w.db->SetOptions({{"min_blob_size", "2 GiB"}});
       },
       kInvalidArgument, "min_blob_size"}};
}

// --- Files to ingest

Status WriteFile(const Options& options, const std::vector<std::string>& keys) {
  LISSOM_ASSIGN_OR_RETURN(const auto writer,
                          SstFileWriter::Create(options, kFile));
  for (const std::string& key : keys)
    LISSOM_RETURN_IF_ERROR(writer->Put(key, "new"));
  return writer->Finish();
}
void MakeFile(World& w) { ExpectOk(WriteFile(w.options, {"a", "b"})); }

// The family would be emptied, too.
Status Ingest(World& w) {
  return w.db->IngestExternalFiles(
      {.replace = {{w.db->DefaultColumnFamily(), {"a", "zz"}}}},
      std::vector<std::string>{kFile});
}

Rows IngestRows() {
  return {
      {"unsorted keys for a file",
       [](World& w) {
         return WriteFile(w.options, {"b", "a"});
       },
       kInvalidArgument, "key"},
      {"a file in another order", Ingest, kInvalidArgument, "is ordered by",
       [](World& w) {
         Options options = w.options;
         options.comparator = ReverseBytewiseComparator();
         ExpectOk(WriteFile(options, {"b", "a"}));
       }},
      {"a damaged file to ingest", Ingest, kDataLoss, "part.table",
       [](World& w) {
         MakeFile(w);
         ExpectOk(w.memory->FlipBit(kFile, 40));
       }},
      {"a file to ingest that is no table", Ingest, kInvalidArgument,
       "part.table",
       [](World& w) {
         ExpectOk(w.memory->SetBytes(kFile, std::string(5000, 'x')));
       }},
      {"a table of another database", Ingest, kInvalidArgument, "SstFileWriter",
       [](World& w) {
         ExpectOk(w.other->Flush());
         const std::string name = w.other->GetLiveTables()->front().file_name;
         ExpectOk(w.memory->LinkFile("/other/" + name, kFile, {}));
       }},
      {"a missing file to ingest", Ingest, kInvalidArgument, "part.table"}};
}

// --- Backups, options, followers and repair

std::unique_ptr<BackupEngine> Backups(World& w) {
  return BackupEngine::Open({.file_system = w.files}, kStore).value();
}
Status BackUp(World& w) { return Backups(w)->CreateBackup(*w.db).status(); }
void MakeBackup(World& w) { ExpectOk(BackUp(w)); }
Status Restore(World& w) { return Backups(w)->RestoreBackup(1, kRestored); }

void MakeDamagedBackup(World& w) {
  MakeBackup(w);
  std::string last;
  for (const std::string& path : w.memory->Files()) {
    if (path.starts_with(kStore) && path.ends_with(".sst")) last = path;
  }
  ExpectOk(w.memory->FlipBit(last, 40));
}

// The writer replaces each new table before the follower can open it.
Status CatchUpTooSlowly(World& w) {
  const auto files = std::make_shared<FaultInjectionFileSystem>(w.memory);
  Options options = w.options;
  options.file_system = files;
  const auto follower = DB::OpenReadOnly(options, "/db").value();
  FlushAll(w);
  files->Arm({.op = FileOp::kOpen,
              .kind = IoContext::Kind::kTable,
              .sticky = true,
              .error_number = ENOENT,
              .on_hit = [&w](const std::string&) {
                for (const char* name : {"default", "two"}) {
                  ExpectOk(w.db->CompactRange({.rewrite_last_level = true},
                                              FamilyOf(*w.db, name), {}, {}));
                }
              }});
  Status status = follower->CatchUp();
  files->DisarmAll();
  EXPECT_EQ(follower->Get("m").value_or("?"), "1,2,3");
  ExpectOk(follower->CatchUp());
  return status;
}

Rows UpkeepRows() {
  return {
      {"a restore into a directory with a file",
       [](World& w) { return Backups(w)->RestoreBackup(1, "/backups/letter"); },
       kAlreadyExists, "/backups/letter", MakeBackup},
      {"a restore into a database",
       [](World& w) { return Backups(w)->RestoreBackup(1, "/other"); },
       kAlreadyExists, "/other", MakeBackup},
      {"a restore of a damaged backup", Restore, kDataLoss, "\\.sst",
       MakeDamagedBackup},
      {"a check of a damaged backup",
       [](World& w) { return Backups(w)->VerifyBackup(1); }, kDataLoss,
       "\\.sst", MakeDamagedBackup},
      {"an unknown option",
       [](World& w) {
         Status status = w.db->SetOptions(
             {{"block_size", "512"}, {"write_bufer_size", "65536"}});
         EXPECT_EQ(w.db->GetOptions()->block_size, w.options.block_size);
         return status;
       },
       kInvalidArgument, "write_bufer_size.*write_buffer_size"},
      {"an unknown option in a text",
       [](World&) {
         return Options::FromText("ttl = 1h\ncolour = red\n").status();
       },
       kInvalidArgument, "line 2"},
      {"a follower that fell behind", CatchUpTooSlowly, kUnavailable, "faster",
       nullptr, /*changes_files=*/true},
      {"a feed that fell behind",
       [](World& w) { return w.db->GetUpdatesSince(1).status(); }, kUnavailable,
       "keep_wal_bytes", FlushAll},
      {"a repair of an open database",
       [](World& w) { return DB::Repair(w.options, "/db").status(); },
       kFailedPrecondition, "LOCK|open"}};
}

// --- A full disk

Status Commit(World& w) {
  const auto t = w.db->BeginTransaction();
  ExpectOk(t->Put("a", "never"));
  ExpectOk(t->Put(FamilyOf(*w.db, "two"), "a", "never"));
  return t->Commit();
}

void MakeBrokenCopy(World& w) {
  ExpectOk(w.db->CreateCheckpoint({}, kBroken).status());
  ExpectOk(w.memory->RemoveFile(absl::StrCat(kBroken, "/CURRENT"), {}));
}

// If it fails, it can be repeated when there is room again.
Status Repair(World& w) {
  Status status = DB::Repair(w.options, kBroken).status();
  if (status.ok()) return status;
  w.files->DisarmAll();
  ExpectOk(DB::Repair(w.options, kBroken).status());
  EXPECT_EQ(
      DB::OpenReadOnly(w.options, kBroken).value()->Get("m").value_or("?"),
      "1,2,3");
  return status;
}

// One row for each file that the call creates, and for each of its appends but
// the last `late_appends`, which come when the call has taken effect.
void AddFullDiskRows(const Row& good, Rows* rows, uint64_t late_appends = 0) {
  World counted;
  good.prepare(counted);
  StateOf(counted, /*with_files=*/false);
  counted.files->ResetCounters();
  ExpectOk(good.call(counted));
  for (const FileOp op : {FileOp::kCreate, FileOp::kAppend}) {
    const uint64_t steps =
        counted.files->count(op) - (op == FileOp::kAppend ? late_appends : 0);
    for (uint64_t step = 0; step < steps; ++step) {
      const auto call = [good, op, step](World& w) {
        w.files->Arm(
            {.op = op, .skip = step, .sticky = true, .error_number = ENOSPC});
        Status status = good.call(w);
        w.files->DisarmAll();
        ExpectOk(w.db->Resume());
        return status;
      };
      rows->push_back(
          {absl::StrCat(good.name, " on a full disk: ", ToString(op), " ",
                        step),
           call, kResourceExhausted, "No space left", good.prepare,
           good.changes_files, /*spends_sequences=*/good.changes_files});
    }
  }
}

Rows FullDiskRows() {
  const auto flush_and_make_file = [](World& w) {
    FlushAll(w);
    MakeFile(w);
  };
  const auto back_up_and_change = [](World& w) {
    MakeBackup(w);
    ExpectOk(w.db->Put({}, "later", "1"));
    FlushAll(w);
  };
  const auto write_file = [](World& w) {
    return WriteFile(w.options, {"a", "b"});
  };
  Rows rows;
  for (const Row& good :
       Rows{{"a commit", Commit, kOk, "", FlushAll, true},
            {"a file to ingest", write_file, kOk, "", FlushAll},
            {"a backup", BackUp, kOk, "", back_up_and_change},
            {"a restore", Restore, kOk, "", MakeBackup},
            {"a repair", Repair, kOk, "", MakeBrokenCopy, true}}) {
    AddFullDiskRows(good, &rows);
  }
  // For its last append, see Ingester.SucceedsIfOnlyItsLastRecordFails.
  AddFullDiskRows({"an ingestion", Ingest, kOk, "", flush_and_make_file, true},
                  &rows, /*late_appends=*/1);
  return rows;
}

TEST(BadInputTest, GetsItsStatusAndChangesNothing) {
  for (const Rows& rows :
       {ChangeRows(), IngestRows(), UpkeepRows(), FullDiskRows()}) {
    for (const Row& row : rows) Check(row);
  }
}

}  // namespace
}  // namespace lissom::bad_input_test

// What a database returns for merges without the right operator, and when an
// operator fails. Each row of the table is one call, as in refusals_test.
#include <functional>
#include <memory>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "absl/functional/function_ref.h"
#include "absl/strings/str_cat.h"
#include "gmock/gmock.h"
#include "gtest/gtest.h"
#include "lissom/db.h"
#include "tests/engine/refusals_world.h"

namespace lissom::merge_refusals_test {
namespace {

using absl::StatusCode;
using ::testing::IsEmpty;
using Mode = FragileAppend::Mode;

// --- Merges without the right operator ---------------------------------------

// Opens the database with another merge operator for one of its families.
absl::Status OpenWith(World& w, const std::string& family,
                      std::shared_ptr<const MergeOperator> merge_operator) {
  Options wrong = w.options;
  ColumnFamilyOptions& its =
      family == "default" ? wrong : wrong.column_families[family];
  its.merge_operator = std::move(merge_operator);
  w.Close();
  State before;
  AddFiles(*w.memory, "/db", before);
  absl::Status status = w.Open(wrong);
  State after;
  AddFiles(*w.memory, "/db", after);
  EXPECT_THAT(Differences(before, after), IsEmpty());
  ExpectOk(w.Open(w.options));
  return status;
}

Rows MergeRows() {
  constexpr StatusCode kCode = StatusCode::kInvalidArgument;
  constexpr char kNone[] = "column family down have none";
  Rows rows = {
      {"no merge operator: Merge",
       [](World& w) { return w.other->Merge({}, "a", "2"); }, kCode,
       "needs Options::merge_operator"},
      {"no merge operator: Merge into a family",
       [](World& w) {
         return w.db->Merge({}, FamilyOf(*w.db, "down"), "a", "2");
       },
       kCode, kNone},
      {"no merge operator: Write of the bytes of a batch",
       [](World& w) {
         WriteBatch batch;
         batch.Put("b", "2");
         batch.Merge(FamilyOf(*w.db, "down"), "a", "2");
         return w.db->Write({}, *WriteBatch::FromData(batch.data()));
       },
       kCode, kNone},
      // The manifest must not name the operator of "idle" afterwards.
      {"no merge operator: Write that also merges into another family",
       [](World& w) {
         WriteBatch batch;
         batch.Merge(FamilyOf(*w.db, "idle"), "a", "2");
         batch.Merge(FamilyOf(*w.db, "down"), "a", "2");
         return w.db->Write({}, batch);
       },
       kCode, kNone},
      {"a dropped family: Write that also merges into another family",
       [](World& w) {
         WriteBatch batch;
         batch.Merge(FamilyOf(*w.db, "idle"), "a", "2");
         batch.Put(w.gone, "a", "2");
         return w.db->Write({}, batch);
       },
       StatusCode::kFailedPrecondition, "was dropped"},
  };
  for (const std::string family : {"default", "two"}) {
    const std::string start = family == "default" ? "/db: " : "family two ";
    rows.push_back({absl::StrCat("no merge operator: Open, for ", family),
                    [=](World& w) { return OpenWith(w, family, nullptr); },
                    kCode, start + "has data of .* test.Append.* without",
                    nullptr, /*changes_files=*/true});
    rows.push_back(
        {absl::StrCat("another merge operator: Open, for ", family),
         [=](World& w) { return OpenWith(w, family, MergeOperator::Max()); },
         kCode, start + "has data of .* test.Append.* with lissom.Max", nullptr,
         /*changes_files=*/true});
  }
  return rows;
}

// --- Operators that fail -----------------------------------------------------

// Reads that come to "m" or "n", which have merge operands.
struct MergedRead {
  const char* name;
  std::function<absl::Status(DB&)> read;
};

std::vector<MergedRead> MergedGets() {
  return {
      {"Get",
       [](DB& db) {
         std::string value;
         return db.Get({}, "m", &value);
       }},
      {"Get of a PinnedValue",
       [](DB& db) {
         PinnedValue value;
         return db.Get({}, "m", &value);
       }},
      {"Get in a column family",
       [](DB& db) { return db.Get(FamilyOf(db, "two"), "m").status(); }},
      {"MultiGet",
       [](DB& db) {
         const std::string_view keys[] = {"a", "m", "z"};
         PinnedValue values[3];
         absl::Status statuses[3];
         db.MultiGet({}, keys, values, statuses);
         EXPECT_EQ(values[0].view(), "1") << "the other keys have their values";
         EXPECT_EQ(values[2].view(), "1");
         return statuses[1];
       }},
  };
}

std::vector<MergedRead> MergedScans() {
  return {
      {"an iterator forwards",
       [](DB& db) {
         const auto it = db.NewIterator();
         it->SeekToFirst();
         if (it->Valid()) it->Next();
         EXPECT_FALSE(it->Valid());
         return it->status();
       }},
      {"an iterator backwards",
       [](DB& db) {
         const auto it = db.NewIterator();
         it->SeekToLast();
         if (it->Valid()) it->Prev();
         EXPECT_FALSE(it->Valid());
         return it->status();
       }},
      {"Seek",
       [](DB& db) {
         const auto it = db.NewIterator({}, FamilyOf(db, "two"));
         it->Seek("b");
         EXPECT_FALSE(it->Valid());
         return it->status();
       }},
      {"SeekForPrev",
       [](DB& db) {
         const auto it = db.NewIterator({}, FamilyOf(db, "two"));
         it->SeekForPrev("y");
         EXPECT_FALSE(it->Valid());
         return it->status();
       }},
      {"ForEach",
       [](DB& db) {
         return ForEach(db, {}, [](std::string_view key, std::string_view) {
           EXPECT_EQ(key, "a");
           return true;
         });
       }},
  };
}

// Reads from a read-only database that was opened with this operator.
absl::Status ReadWith(World& w, std::shared_ptr<const MergeOperator> given,
                      const std::function<absl::Status(DB&)>& read) {
  Options options = w.options;
  options.merge_operator = given;
  options.column_families["two"].merge_operator = std::move(given);
  const auto reader = DB::OpenReadOnly(options, "/db");
  return reader.ok() ? read(**reader) : reader.status();
}

// Returns the result of `call`, during which the merge operator fails.
absl::Status WhileMergesFail(World& w, Mode mode,
                             absl::FunctionRef<absl::Status()> call) {
  w.append->set_mode(mode);
  absl::Status status = call();
  w.append->set_mode(Mode::kWorks);
  EXPECT_GT(w.append->failures(), 0) << "the operator was not called";
  return status;
}

Rows MergedReadRows() {
  constexpr char kWrong[] = "key '[mn]': .* without its merge operator";
  Rows rows;
  for (const auto& reads : {MergedGets(), MergedScans()}) {
    for (const auto& [name, read] : reads) {
      const auto fails = [read = read](Mode mode) {
        return [read, mode](World& w) {
          return WhileMergesFail(w, mode, [&] { return read(*w.db); });
        };
      };
      rows.push_back({absl::StrCat("an operator returns false: ", name),
                      fails(Mode::kReturnsFalse), StatusCode::kInternal,
                      "key '[mn]': .* malformed for test.Append"});
      rows.push_back({absl::StrCat("an operator throws: ", name),
                      fails(Mode::kThrows), StatusCode::kInternal,
                      "key '[mn]': a callback threw: mine"});
      rows.push_back({absl::StrCat("an operator has no memory: ", name),
                      fails(Mode::kHasNoMemory), StatusCode::kResourceExhausted,
                      "out of memory"});
      rows.push_back(
          {absl::StrCat("no merge operator, read-only: ", name),
           [read = read](World& w) { return ReadWith(w, nullptr, read); },
           StatusCode::kInvalidArgument, kWrong});
      rows.push_back({absl::StrCat("another merge operator, read-only: ", name),
                      [read = read](World& w) {
                        return ReadWith(w, MergeOperator::Max(), read);
                      },
                      StatusCode::kInvalidArgument, kWrong});
    }
  }
  return rows;
}

// An operator that fails stops no flush and no compaction: the operands stay as
// they are.
Rows MergingJobRows() {
  const struct {
    const char* name;
    std::function<absl::Status(World&)> call;
    std::function<void(World&)> prepare;
  } jobs[] = {
      {"Flush", [](World& w) { return w.db->Flush(); }, nullptr},
      {"Flush of a column family",
       [](World& w) { return w.db->Flush({}, FamilyOf(*w.db, "two")); },
       nullptr},
      {"CompactRange",
       [](World& w) {
         return w.db->CompactRange({.rewrite_last_level = true}, {}, {});
       },
       FlushAll},
      {"CreateCheckpoint",
       [](World& w) {
         absl::Status made = w.db->CreateCheckpoint({}, kCopy).status();
         ExpectOk(DB::Destroy(w.options, kCopy));
         return made;
       },
       nullptr},
      {"Open", [](World& w) { return w.Open(w.options); }, nullptr},
  };
  Rows rows;
  for (const auto& job : jobs) {
    for (const auto& [mode, what] :
         {std::pair(Mode::kReturnsFalse, "returns false"),
          std::pair(Mode::kThrows, "throws")}) {
      rows.push_back({absl::StrCat("an operator ", what, ": ", job.name),
                      [mode = mode, call = job.call](World& w) {
                        return WhileMergesFail(w, mode,
                                               [&] { return call(w); });
                      },
                      StatusCode::kOk, "", job.prepare,
                      /*changes_files=*/true});
    }
  }
  return rows;
}

// --- The table ---------------------------------------------------------------

TEST(MergeRefusalsTest, BadInputGetsItsStatusAndChangesNothing) {
  for (const Rows& rows : {MergeRows(), MergedReadRows(), MergingJobRows()}) {
    for (const Row& row : rows) Check(row);
  }
}

}  // namespace
}  // namespace lissom::merge_refusals_test

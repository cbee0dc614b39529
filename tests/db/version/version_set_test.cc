#include "db/version/version_set.h"

#include <algorithm>
#include <cstdint>
#include <new>
#include <optional>
#include <string>
#include <thread>
#include <vector>

#include "absl/status/status.h"
#include "absl/strings/escaping.h"
#include "absl/strings/str_cat.h"
#include "db/filename.h"
#include "db/version/manifest.h"
#include "gmock/gmock.h"
#include "gtest/gtest.h"
#include "lissom/status.h"
#include "lissom/testing/memory_file_system.h"
#include "tests/db/version/table_looks.h"
#include "tests/db/version/version_set_testing.h"
#include "tests/support/allocation_counter.h"
#include "tests/support/expect_ok.h"
#include "tests/support/shape.h"

namespace lissom::version_set_test {
namespace {

using ::testing::ElementsAre;
using ::testing::IsEmpty;

// --- One thing at a time ----------------------------------------------------

// The numbers of the default family's tables that are in use: those of the
// current Version, and removed ones that a Version or an iterator still holds.
std::vector<uint64_t> LiveTables(const VersionSet& set) {
  std::vector<uint64_t> live;
  const auto add = [&live](const Version::Level& tables) {
    for (const auto& table : tables) live.push_back(table->meta().number);
  };
  const std::shared_ptr<const Version> current = set.current();
  for (int n = 0; n < Version::kLevels; ++n) add(current->level(n));
  add(set.RetiredTablesAbove(0, Version::kLevels));
  std::ranges::sort(live);
  return live;
}

TEST(VersionSet, ANewDatabaseIsEmptyAndReadable) {
  const auto file_system = NewFileSystem();
  const auto set = CreateNew(file_system);
  EXPECT_EQ(Text(*set), "");
  EXPECT_EQ(set->manifest_number(), 1u);
  EXPECT_EQ(set->NewFileNumber(), 2u);
  EXPECT_EQ(set->NewFileNumber(), 3u);
  EXPECT_NE(set->NewFileId(), set->NewFileId());
  EXPECT_THAT(file_system->Files(),
              ElementsAre("/db/CURRENT", "/db/MANIFEST-000001"));
  const auto state = ReadManifest(*file_system, kDirectory);
  ASSERT_OK(state);
  EXPECT_EQ(state->comparator, BytewiseComparator()->Name());
  EXPECT_EQ(state->database_id, (FileId{.high = 1, .low = 2}));
  EXPECT_EQ(state->next_file_number, 2u);
}

// The dump in db/FORMAT.md. Always change both.
TEST(VersionSet, TheSmallestManifestIsAsTheFormatPageShowsIt) {
  const auto file_system = NewFileSystem();
  VersionEdit birth = Birth();
  birth.database_id =
      FileId{.high = 0x1122334455667788u, .low = 0x99aabbccddeeff00u};
  ASSERT_OK(VersionSet::Create(DepsOn(file_system), ManifestState(), birth));
  EXPECT_EQ(
      absl::BytesToHexString(*file_system->GetBytes("/db/MANIFEST-000001")),
      "6c6973736f6d6d660000000038000000"
      "0100000000000000c510c70f6daff2b3"
      "16b85b5801f3832c0000000000000000"
      "c4f19ad73b011f768ec4db0c59000000"
      "b6dab1418257018b1b74686520666f72"
      "6d6174206f662072656c656173652030"
      "2e392e3081196c6973736f6d2e427974"
      "6577697365436f6d70617261746f7282"
      "10887766554433221100ffeeddccbbaa"
      "99830100840102850100860100");
}

TEST(VersionSet, EditsRenewTheReservedSequencesAndCloseReleasesThem) {
  const auto file_system = NewFileSystem();
  VersionSet::Deps deps = DepsOn(file_system);
  deps.reserves_sequences = true;
  deps.manifest_roll_bytes = 1;
  const auto set = *VersionSet::Create(deps, ManifestState(), Birth());
  const auto reserved = [&] {
    return ReadManifest(*file_system, kDirectory)->reserved_sequence;
  };
  EXPECT_EQ(reserved(), std::nullopt);
  // The first write, one beyond the limit, and a huge batch.
  SequenceNumber limit = 0;
  for (const SequenceNumber count :
       {uint64_t{1}, uint64_t{1}, uint64_t{1} << 31}) {
    const SequenceNumber needed = limit + count;
    limit = set->ReserveSequences(needed).value_or(0);
    EXPECT_GE(limit, needed);
    for (int i = 0; i < 20; ++i) ASSERT_OK(set->Apply({}));
    EXPECT_EQ(reserved(), needed + kSequenceBlock);
    EXPECT_LT(limit, reserved());
  }
  set->RaiseLastSequence(limit);
  ASSERT_OK(set->Apply({}));
  const size_t operations = file_system->operation_count();
  EXPECT_GT(set->ReserveSequences(limit + 1).value_or(0), limit);
  EXPECT_EQ(file_system->operation_count(), operations);
  VersionEdit close;
  close.logs_closed.push_back({.number = set->NewFileNumber()});
  ASSERT_OK(set->Apply(close));
  ASSERT_OK(set->Close());
  EXPECT_EQ(reserved(), 0u);
}

TEST(VersionSet, EveryManifestHasTheTimeOfExpiryAndNamesTheFeature) {
  const auto file_system = NewFileSystem();
  auto set = CreateNew(file_system, /*roll_bytes=*/1);
  ExpiryTime now = 0;
  set->RecordExpiredTimesOf([&now] { return ExpiredTimes{.oldest = now}; });
  const auto says = [&](ExpiryTime time, Features features) {
    const ManifestState state = *ReadManifest(*file_system, kDirectory);
    return state.expired_time == time &&
           state.features == (kCurrentFormat | features);
  };
  EXPECT_OK(set->Apply({}));
  EXPECT_TRUE(says(0, 0));
  now = 50;
  EXPECT_EQ(SnapshotOf(set->PinState().state).needs, kCurrentFormat | kExpiry);
  EXPECT_OK(set->Apply({}));
  EXPECT_TRUE(says(50, kExpiry));
  now = 40;
  for (const uint64_t old = set->manifest_number();
       set->manifest_number() == old;) {
    ASSERT_OK(set->Apply({}));
    ASSERT_TRUE(says(50, kExpiry));
  }
  now = 60;
  EXPECT_OK(set->Resume({}));
  EXPECT_TRUE(says(60, kExpiry));
  now = 70;
  EXPECT_OK(set->Close());
  EXPECT_TRUE(says(70, kExpiry));
  set = *VersionSet::Create(DepsOn(file_system),
                            *ReadManifest(*file_system, kDirectory), {});
  EXPECT_EQ(set->expired_times().oldest, 70);
  EXPECT_TRUE(says(70, kExpiry));
}

TEST(VersionSet, AnIngestedTableHasItsLargestSequenceNumberAsTheGlobalOne) {
  const auto set = CreateNew(NewFileSystem());
  VersionEdit edit = Adding(1, "7[a-c]@19-20");
  edit.added[0].table.global_sequence = 20;
  edit.added[0].table.range_deletes = 1;
  ASSERT_OK(set->Apply(edit));
  edit = Adding(1, "8[d-e]@29-30");
  edit.added[0].table.global_sequence = 29;  // Not its largest one.
  EXPECT_EQ(set->Apply(edit).code(), absl::StatusCode::kInternal);
}

TEST(VersionSet, AnEditIsSeenAndDurable) {
  const auto file_system = NewFileSystem();
  const auto set = CreateNew(file_system);
  const auto before = set->current();
  VersionEdit edit = Adding(0, "7[a-c]@10-20");
  edit.min_log_number = 5;
  edit.flushed_sequence = 20;
  ASSERT_OK(set->Apply(edit));
  EXPECT_EQ(Text(*set), "L0: 7[a-c]");
  EXPECT_EQ(testing::ToString(*before), "");
  EXPECT_EQ(set->min_log_number(), 5u);
  EXPECT_EQ(set->NewFileNumber(), 8u);
  const auto crashed = file_system->CrashImageNow(CrashPolicy::SyncedOnly());
  const auto state = ReadManifest(*crashed, kDirectory);
  ASSERT_OK(state);
  ASSERT_EQ(state->tables.size(), 1u);
  EXPECT_EQ(state->tables[0].table, edit.added[0].table);
  EXPECT_EQ(state->min_log_number, 5u);
  EXPECT_EQ(state->flushed_sequence, 20u);
  EXPECT_EQ(state->last_sequence, 20u);
  EXPECT_EQ(state->next_file_number, 8u);
}

TEST(VersionSet, EveryEditCarriesTheCounters) {
  const auto file_system = NewFileSystem();
  const auto set = CreateNew(file_system);
  for (int i = 0; i < 10; ++i) set->NewFileNumber();
  set->RaiseLastSequence(1000);
  set->RaiseLastSequence(900);
  ASSERT_OK(set->Apply(VersionEdit()));
  const auto state = ReadManifest(*file_system, kDirectory);
  ASSERT_OK(state);
  EXPECT_EQ(state->next_file_number, 12u);
  EXPECT_EQ(state->last_sequence, 1000u);
}

TEST(VersionSet, LivesOnFromWhatWasRead) {
  const auto file_system = NewFileSystem();
  VersionEdit log;
  log.logs_created.push_back({.number = 8, .id = {.high = 3, .low = 4}});
  {
    const auto set = CreateNew(file_system);
    ASSERT_OK(set->Apply(Adding(1, "7[a-c]")));
    ASSERT_OK(set->Apply(Adding(0, "9[b-d]")));
    ASSERT_OK(set->Apply(log));
    ASSERT_OK(set->Close());
  }
  const auto state = ReadManifest(*file_system, kDirectory);
  ASSERT_OK(state);
  EXPECT_EQ(state->logs, log.logs_created);
  auto set = VersionSet::Create(DepsOn(file_system), *state, Removing(1, 7));
  ASSERT_OK(set);
  EXPECT_EQ(Text(**set), "L0: 9[b-d]");
  EXPECT_THAT((*set)->TakeObsoleteTables(), ElementsAre(7u));
  EXPECT_EQ((*set)->manifest_number(), 10u);
  const auto again = ReadManifest(*file_system, kDirectory);
  ASSERT_OK(again);
  EXPECT_EQ(again->manifest_number, 10u);
  EXPECT_EQ(again->next_file_number, 11u);
  EXPECT_EQ(again->logs, log.logs_created);
  // The old manifest is the caller's to remove.
  EXPECT_OK(file_system->GetBytes("/db/MANIFEST-000001"));
}

TEST(VersionSet, AnEditOfAFamilyKeepsTheFieldsThatItDoesNotHave) {
  const auto file_system = NewFileSystem();
  const auto set = CreateNew(file_system);
  const auto apply = [&](const VersionEdit::Family& family) {
    VersionEdit edit;
    edit.families = {family};
    EXPECT_OK(set->Apply(edit));
    return ReadManifest(*file_system, kDirectory).value().families.at(0);
  };
  apply({.settings = "ttl = 1h\n"});
  EXPECT_EQ(apply({.merge_operator = "max"}).settings, "ttl = 1h\n");
  EXPECT_EQ(apply({.settings = ""}),
            (VersionEdit::Family{.merge_operator = "max", .settings = ""}));
}

TEST(VersionSet, TheManifestNamesFeaturesFromTheirEditOn) {
  const auto file_system = NewFileSystem();
  const auto set = CreateNew(file_system, /*roll_bytes=*/0);
  EXPECT_EQ(set->features(), kCurrentFormat);
  VersionEdit edit;
  edit.needs = kMergeOperators;
  ASSERT_OK(set->Apply(edit));
  EXPECT_EQ(set->features(), kCurrentFormat | kMergeOperators);
  edit = {};
  edit.families = {{.id = 0, .merge_operator = "first"}};
  ASSERT_OK(set->Apply(edit));
  edit = {};
  edit.families = {{.id = 0, .merge_operator = "second"}};
  ASSERT_OK(set->Apply(edit));
  // New manifests follow, which contain the whole state.
  for (int i = 0; i < 20; ++i) ASSERT_OK(set->Apply(VersionEdit()));
  EXPECT_GT(set->manifest_number(), 1u);
  const auto state = ReadManifest(*file_system, kDirectory);
  ASSERT_OK(state);
  EXPECT_EQ(state->features, kCurrentFormat | kMergeOperators);
  EXPECT_EQ(MergeOperatorOf(*state), "second") << "it replaces the first";
  EXPECT_EQ(state->families.size(), 1u);
  const auto next =
      VersionSet::Create(DepsOn(file_system), *state, VersionEdit());
  ASSERT_OK(next);
  EXPECT_EQ((*next)->features(), kCurrentFormat | kMergeOperators);
}

// The last change before the flush may be one of another family.
TEST(VersionSet, AFamilyMayBeFlushedBeyondItsTables) {
  const auto file_system = NewFileSystem();
  const auto set = CreateNew(file_system, /*roll_bytes=*/0);
  VersionEdit edit;
  edit.flushed_families = {{.id = 0, .sequence = 1234}};
  ASSERT_EQ(set->Apply(edit), absl::OkStatus());
  const auto state = ReadManifest(*file_system, kDirectory);
  ASSERT_OK(state);
  EXPECT_EQ(state->last_sequence, 1234u);
}

TEST(VersionSet, RefusesAStateThatCannotBe) {
  const auto file_system = NewFileSystem();
  ManifestState state;
  state.comparator = BytewiseComparator()->Name();
  state.manifest_number = 3;
  state.next_file_number = 50;
  state.last_sequence = 1000;
  const auto code = [&](const ManifestState& s) {
    return VersionSet::Create(DepsOn(file_system), s, VersionEdit())
        .status()
        .code();
  };
  ManifestState bad = state;  // Overlap in level 1.
  bad.tables = {{.level = 1, .table = testing::ParseTable("5[a-e]")},
                {.level = 1, .table = testing::ParseTable("6[d-z]")}};
  EXPECT_EQ(code(bad), absl::StatusCode::kDataLoss);
  bad = state;
  bad.tables = {{.level = 1, .table = testing::ParseTable("51[a-e]@1-2")}};
  EXPECT_EQ(code(bad), absl::StatusCode::kDataLoss);
  bad = state;
  bad.next_file_number = kMaxFileNumber;
  EXPECT_EQ(code(bad), absl::StatusCode::kDataLoss);
  bad = state;
  bad.comparator = "another";
  EXPECT_EQ(code(bad), absl::StatusCode::kInvalidArgument);
  // Nothing was written.
  EXPECT_THAT(file_system->Files(), IsEmpty());
  // An edit that does not fit is our own mistake.
  EXPECT_EQ(VersionSet::Create(DepsOn(file_system), state, Removing(1, 5))
                .status()
                .code(),
            absl::StatusCode::kInternal);
  EXPECT_EQ(
      VersionSet::Create(DepsOn(file_system), ManifestState(), VersionEdit())
          .status()
          .code(),
      absl::StatusCode::kInternal);
  EXPECT_THAT(file_system->Files(), IsEmpty());
  EXPECT_EQ(code(state), absl::StatusCode::kOk);
}

TEST(VersionSet, ABadEditIsNotWrittenAndLatches) {
  const std::vector<VersionEdit> bad_edits = {
      Removing(1, 99),       // Not there.
      Adding(1, "12[c-e]"),  // Overlaps 7.
      Adding(0, "7[x-z]"),   // The number is taken.
      Adding(0, "13[z-a]"),  // Ends the wrong way round.
      [] {
        VersionEdit edit;
        edit.min_log_number = 3;  // Goes back.
        return edit;
      }(),
      [] {
        VersionEdit edit = Adding(0, "14[a-b]");
        edit.added[0].table.tail_size = uint64_t{1} << 40;
        return edit;
      }(),
      [] {
        VersionEdit edit;
        edit.last_sequence = kMaxSequence + 1;
        return edit;
      }(),
  };
  for (const VersionEdit& bad : bad_edits) {
    const auto file_system = NewFileSystem();
    const auto set = CreateNew(file_system);
    VersionEdit edit = Adding(1, "7[a-c]");
    edit.min_log_number = 4;
    ASSERT_OK(set->Apply(edit));
    const auto bytes = *file_system->GetBytes("/db/MANIFEST-000001");
    EXPECT_EQ(set->Apply(bad).code(), absl::StatusCode::kInternal);
    EXPECT_EQ(*file_system->GetBytes("/db/MANIFEST-000001"), bytes);
    EXPECT_EQ(Text(*set), "L1: 7[a-c]");
    const absl::Status latched = set->Apply(Adding(0, "15[a-b]"));
    EXPECT_EQ(latched.code(), absl::StatusCode::kFailedPrecondition);
    EXPECT_EQ(DetailOf(latched)->severity, Severity::kWrites);
  }
}

TEST(VersionSet, AMovedTableStaysTheSameTable) {
  const auto set = CreateNew(NewFileSystem());
  ASSERT_OK(set->Apply(Adding(1, "7[a-c]")));
  const auto table = set->current()->level(1)[0];
  VersionEdit move = Adding(2, "7[a-c]");
  move.removed.push_back({.level = 1, .number = 7});
  ASSERT_OK(set->Apply(move));
  EXPECT_EQ(Text(*set), "L2: 7[a-c]");
  EXPECT_EQ(set->current()->level(2)[0], table);
  EXPECT_THAT(LiveTables(*set), ElementsAre(7u));
  EXPECT_THAT(set->TakeObsoleteTables(), IsEmpty());
}

TEST(VersionSet, ATableIsObsoleteWhenNobodyHoldsItAnyMore) {
  const auto set = CreateNew(NewFileSystem());
  ASSERT_OK(set->Apply(Adding(1, "7[a-c]")));
  auto old = set->current();
  auto level = old->level(1);  // As an iterator holds it, without the Version.
  VersionEdit edit = Adding(2, "8[a-c]");
  edit.removed.push_back({.level = 1, .number = 7});
  ASSERT_OK(set->Apply(edit));
  EXPECT_THAT(LiveTables(*set), ElementsAre(7u, 8u));
  EXPECT_THAT(set->TakeObsoleteTables(), IsEmpty());
  old.reset();
  EXPECT_THAT(LiveTables(*set), ElementsAre(7u, 8u));
  EXPECT_THAT(set->TakeObsoleteTables(), IsEmpty());
  level.clear();
  EXPECT_THAT(LiveTables(*set), ElementsAre(8u));
  EXPECT_THAT(set->TakeObsoleteTables(), ElementsAre(7u));
  EXPECT_THAT(set->TakeObsoleteTables(), IsEmpty());
}

TEST(VersionSet, APinnedStateKeepsItsTables) {
  const auto file_system = NewFileSystem();
  const auto set = CreateNew(file_system);
  VersionEdit flush = Adding(0, "7[a-c]");
  flush.flushed_sequence = flush.added[0].table.largest_sequence;
  ASSERT_OK(set->Apply(flush));
  std::optional<VersionSet::Pinned> pinned = set->PinState();
  const ManifestState state = *ReadManifest(*file_system, kDirectory);
  VersionEdit edit = Adding(2, "8[a-c]");
  edit.removed.push_back({.level = 0, .number = 7});
  ASSERT_OK(set->Apply(edit));
  EXPECT_EQ(pinned->state.tables, state.tables);
  EXPECT_EQ(pinned->state.flushed_sequence, *flush.flushed_sequence);
  EXPECT_EQ(pinned->state.comparator, state.comparator);
  EXPECT_EQ(pinned->state.next_file_number, state.next_file_number);
  EXPECT_EQ(pinned->state.manifest_number, state.manifest_number);
  EXPECT_THAT(set->TakeObsoleteTables(), IsEmpty());
  pinned.reset();
  EXPECT_THAT(set->TakeObsoleteTables(), ElementsAre(7u));
}

TEST(VersionSet, ATableInUseIsNeverObsoleteEvenIfMemoryRunsOut) {
  if (!kCountsAllocations) GTEST_SKIP() << "a sanitizer owns operator new";
  const auto set = CreateNew(NewFileSystem());
  for (const char* table : {"7[a-b]", "8[c-d]", "9[e-f]"}) {
    ASSERT_OK(set->Apply(Adding(1, table)));
  }
  const auto used = set->current()->level(1)[1];
  for (const uint64_t number : {7u, 8u, 9u}) {
    ASSERT_OK(set->Apply(Removing(1, number)));
  }
  std::vector<uint64_t> obsolete;
  const auto take = [&] {
    try {
      obsolete = set->TakeObsoleteTables();
    } catch (const std::bad_alloc&) {
    }
  };
  for (long n = 0; WithFailingAllocation(n, take); ++n) {
  }
  EXPECT_THAT(obsolete, ElementsAre(7u, 9u));
  EXPECT_THAT(LiveTables(*set), ElementsAre(8u));
}

// --- Column families

std::shared_ptr<const TableSource> SourceOf(
    const std::shared_ptr<FileSystem>& file_system, uint32_t family) {
  TableSource source = *DepsOn(file_system).source;
  source.family = family;
  return std::make_shared<const TableSource>(std::move(source));
}

VersionEdit Creating(uint32_t family, std::string name) {
  VersionEdit edit;
  edit.families = {{.id = family,
                    .name = std::move(name),
                    .comparator = std::string(BytewiseComparator()->Name())}};
  return edit;
}

VersionEdit Dropping(uint32_t family) {
  VersionEdit edit;
  edit.dropped_families = {family};
  return edit;
}

VersionEdit AddingTo(uint32_t family, std::string_view table) {
  VersionEdit edit = Adding(1, table);
  edit.added[0].table.family = family;
  return edit;
}

TEST(VersionSet, OneEditChangesTheTreesOfSeveralFamilies) {
  const auto file_system = NewFileSystem();
  const auto set = CreateNew(file_system);
  set->AddFamily(SourceOf(file_system, 1));
  ASSERT_OK(set->Apply(Creating(1, "users")));
  ASSERT_NE(set->current(1), nullptr);
  EXPECT_EQ(set->current(1)->TableCount(), 0u);
  VersionEdit both = AddingTo(1, "7[a-c]");
  both.added.push_back(Adding(1, "8[a-c]").added[0]);
  both.next_file_number = 9;
  ASSERT_OK(set->Apply(both));
  EXPECT_EQ(Text(*set), "L1: 8[a-c]");
  EXPECT_EQ(testing::ToString(*set->current(1)), "L1: 7[a-c]");
  EXPECT_EQ(set->TableCount(), 2u);
  EXPECT_OK(set->VerifyManifest());

  // An edit for one tree leaves the other as it is.
  const auto tree = set->current(1);
  ASSERT_OK(set->Apply(Removing(1, 8)));
  EXPECT_EQ(set->current(1), tree);

  // The next open finds both.
  const auto state = ReadManifest(*file_system, kDirectory);
  ASSERT_OK(state);
  VersionSet::Deps deps = DepsOn(file_system);
  deps.families = {SourceOf(file_system, 1)};
  const auto next = VersionSet::Create(std::move(deps), *state, VersionEdit());
  ASSERT_OK(next);
  EXPECT_EQ(testing::ToString(*(*next)->current(1)), "L1: 7[a-c]");
}

TEST(VersionSet, TheTablesOfADroppedFamilyAreObsolete) {
  const auto file_system = NewFileSystem();
  const auto set = CreateNew(file_system);
  set->AddFamily(SourceOf(file_system, 1));
  ASSERT_OK(set->Apply(Creating(1, "users")));
  ASSERT_OK(set->Apply(AddingTo(1, "7[a-c]")));
  auto iterator = set->current(1);
  ASSERT_OK(set->Apply(Dropping(1)));
  EXPECT_EQ(set->current(1), nullptr);
  EXPECT_THAT(set->TakeObsoleteTables(), IsEmpty()) << "one is still read";
  iterator.reset();
  EXPECT_THAT(set->TakeObsoleteTables(), ElementsAre(7u));
  EXPECT_EQ(set->last_family(), 1u);

  // A flush or a compaction of the family may end later than the drop.
  VersionEdit late = AddingTo(1, "8[a-c]");
  late.removed = {{.level = 1, .number = 7, .family = 1}};
  late.added.push_back(Adding(1, "9[a-c]").added[0]);
  late.next_file_number = 10;
  ASSERT_OK(set->Apply(late));
  EXPECT_EQ(Text(*set), "L1: 9[a-c]");
  EXPECT_THAT(set->TakeObsoleteTables(), ElementsAre(8u));
}

TEST(VersionSet, SaysOfWhichFamilyAnObsoleteTableIs) {
  const auto file_system = NewFileSystem();
  const auto set = CreateNew(file_system);
  set->AddFamily(SourceOf(file_system, 1));
  ASSERT_OK(set->Apply(Creating(1, "users")));
  ASSERT_OK(set->Apply(AddingTo(1, "7[a-c]")));
  ASSERT_OK(set->Apply(Adding(1, "8[a-c]")));
  ASSERT_OK(set->Apply(Removing(1, 8)));
  ASSERT_OK(set->Apply(Dropping(1)));
  ASSERT_OK(set->Apply(AddingTo(1, "9[a-c]"))) << "it ends late";
  std::vector<std::shared_ptr<const TableSource>> sources;
  ASSERT_THAT(set->TakeObsoleteTables(&sources), ElementsAre(8u, 7u, 9u));
  ASSERT_EQ(sources.size(), 3u);
  EXPECT_EQ(sources[0]->family, 0u);
  EXPECT_EQ(sources[1]->family, 1u);
  EXPECT_EQ(sources[2]->family, 1u);

  // The next family may have the same name. Then the old one is forgotten.
  set->AddFamily(SourceOf(file_system, 2));
  ASSERT_OK(set->Apply(Creating(2, "users")));
  ASSERT_OK(set->Apply(AddingTo(1, "10[a-c]")));
  ASSERT_THAT(set->TakeObsoleteTables(&sources), ElementsAre(10u));
  EXPECT_THAT(sources, ElementsAre(::testing::IsNull()));
}

#ifdef LISSOM_CHECKS
struct Work {
  uint64_t commit = 0;
  uint64_t open = 0;
};

// Counts the looks at tables when an edit adds a table to each of so many
// families, and when the next open finds them.
Work WorkFor(uint32_t families) {
  const auto file_system = NewFileSystem();
  const auto set = CreateNew(file_system);
  VersionSet::Deps deps = DepsOn(file_system);
  VersionEdit create;
  VersionEdit flush;
  for (uint32_t id = 1; id <= families; ++id) {
    deps.families.push_back(SourceOf(file_system, id));
    set->AddFamily(deps.families.back());
    create.families.push_back(Creating(id, absl::StrCat(id)).families[0]);
    flush.added.push_back(
        AddingTo(id, absl::StrCat(100 + id, "[a-c]")).added[0]);
  }
  flush.next_file_number = 101 + families;
  EXPECT_OK(set->Apply(create));
  Work work;
  work.commit = CountTableLooks([&] { EXPECT_OK(set->Apply(flush)); });
  const auto state = ReadManifest(*file_system, kDirectory);
  EXPECT_OK(state);
  work.open = CountTableLooks([&] {
    const auto next = VersionSet::Create(deps, *state, VersionEdit());
    EXPECT_OK(next);
    EXPECT_EQ((*next)->TableCount(), families);
  });
  return work;
}

TEST(VersionSet, TwiceAsManyFamiliesAreTwiceTheWork) {
  const Work few = WorkFor(20);
  const Work many = WorkFor(40);
  EXPECT_GE(few.commit, 20u);
  EXPECT_EQ(many.commit, 2 * few.commit);
  EXPECT_GE(few.open, 20u);
  EXPECT_EQ(many.open, 2 * few.open);
}
#endif  // LISSOM_CHECKS

TEST(VersionSet, ClosedItTakesNoEdits) {
  const auto file_system = NewFileSystem();
  const auto set = CreateNew(file_system);
  ASSERT_OK(set->Apply(Adding(1, "7[a-c]")));
  ASSERT_OK(set->Close());
  ASSERT_OK(set->Close());
  EXPECT_EQ(set->Apply(Adding(1, "8[x-z]")).code(),
            absl::StatusCode::kCancelled);
  EXPECT_EQ(Text(*set), "L1: 7[a-c]");
}

// After a clean stop rot in any edit is seen: the last edit says nothing.
TEST(VersionSet, AfterCloseEveryFlippedBitOfAnEditIsSeen) {
  const auto file_system = NewFileSystem();
  const char* path = "/db/MANIFEST-000001";
  uint64_t end = 0;
  {
    const auto set = CreateNew(file_system);
    ASSERT_OK(set->Apply(Adding(1, "7[a-c]")));
    end = file_system->GetBytes(path)->size();
    ASSERT_OK(set->Close());
  }
  const uint64_t size = file_system->GetBytes(path)->size();
  ASSERT_GT(size, end);
  for (uint64_t bit = 0; bit < size * 8; ++bit) {
    ASSERT_OK(file_system->FlipBit(path, bit));
    const auto state = ReadManifest(*file_system, kDirectory);
    if (bit / 8 < end) {
      EXPECT_EQ(state.status().code(), absl::StatusCode::kDataLoss) << bit;
    } else {
      ASSERT_OK(state);
      EXPECT_EQ(state->tables.size(), 1u);
    }
    ASSERT_OK(file_system->FlipBit(path, bit));
  }
}

// --- Rolling ----------------------------------------------------------------

TEST(VersionSet, RollsAManifestThatGrewAndKeepsTheState) {
  const auto file_system = NewFileSystem();
  const auto set = CreateNew(file_system, 4096);
  std::vector<uint64_t> obsolete;
  for (int i = 0; i < 500; ++i) {
    const uint64_t number = set->NewFileNumber();
    VersionEdit edit;
    edit.added.push_back(
        {.level = 1,
         .table = testing::ParseTable(absl::StrCat(number, "[a-c]@1-2"))});
    if (i > 0) edit.removed.push_back({.level = 1, .number = number - 1});
    // A roll took a number of its own in between.
    if (i > 0) {
      edit.removed[0].number = set->current()->level(1)[0]->meta().number;
    }
    ASSERT_OK(set->Apply(edit));
    for (const uint64_t old : set->TakeObsoleteManifests()) {
      obsolete.push_back(old);
      EXPECT_NE(old, set->manifest_number());
      ASSERT_OK(file_system->RemoveFile(ManifestFileName(kDirectory, old), {}));
    }
    const auto size =
        file_system
            ->GetBytes(ManifestFileName(kDirectory, set->manifest_number()))
            ->size();
    ASSERT_LE(size, 4096u + 300);
  }
  EXPECT_GE(obsolete.size(), 5u);
  const auto state = ReadManifest(*file_system, kDirectory);
  ASSERT_OK(state);
  ASSERT_EQ(state->tables.size(), 1u);
  EXPECT_EQ(state->tables[0].table, set->current()->level(1)[0]->meta());
  EXPECT_GT(state->next_file_number, state->manifest_number);
  EXPECT_EQ(file_system->Files().size(), 2u);
}

TEST(VersionSet, AManifestMayBeTwiceItsFreshSizeWhateverTheOption) {
  const auto file_system = NewFileSystem();
  const auto set = CreateNew(file_system, 0);
  std::string keys = "aa";
  for (int i = 0; i < 100; ++i) {  // Nothing is removed: nothing to gain.
    VersionEdit edit =
        Adding(1, absl::StrCat(1000 + i, "[", 100 + i, "-", 100 + i, "]"));
    ASSERT_OK(set->Apply(edit));
  }
  EXPECT_THAT(set->TakeObsoleteManifests().size(), ::testing::Le(2u));
}

// --- Threads ----------------------------------------------------------------

TEST(VersionSet, EditsOfManyThreadsAllArrive) {
  const auto file_system = NewFileSystem();
  const auto set = CreateNew(file_system, 1024);
  constexpr int kThreads = 4;
  constexpr int kEdits = 50;
  std::vector<std::thread> threads(kThreads);
  for (int t = 0; t < kThreads; ++t) {
    threads[t] = std::thread([&set, t] {
      const std::string key(1, static_cast<char>('a' + t));
      std::optional<uint64_t> last;
      for (int i = 0; i < kEdits; ++i) {
        const uint64_t number = set->NewFileNumber();
        VersionEdit edit;
        edit.added.push_back({.level = 1,
                              .table = testing::ParseTable(absl::StrCat(
                                  number, "[", key, "-", key, "]@1-1"))});
        if (last.has_value()) {
          edit.removed.push_back({.level = 1, .number = *last});
        }
        last = number;
        set->RaiseLastSequence(number);
        EXPECT_OK(set->Apply(edit));
        EXPECT_OK(set->current()->CheckInvariants());
        set->TakeObsoleteTables();
        set->NewFileId();
      }
    });
  }
  for (std::thread& thread : threads) thread.join();
  EXPECT_EQ(set->current()->TableCount(), size_t{kThreads});
  set->TakeObsoleteTables();
  EXPECT_EQ(LiveTables(*set).size(), size_t{kThreads});
  const auto state = ReadManifest(*file_system, kDirectory);
  ASSERT_OK(state);
  EXPECT_EQ(state->tables.size(), size_t{kThreads});
}

}  // namespace
}  // namespace lissom::version_set_test

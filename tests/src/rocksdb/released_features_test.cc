// The data of the features that RocksDB's C API gained in 0.7.0 and 0.8.0 opens
// whole: user-defined timestamps, exported column families, and values with
// write times. The README of tests/testdata/released describes the samples.
#include <cstdint>
#include <filesystem>
#include <map>
#include <optional>
#include <ostream>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "absl/strings/escaping.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/time/clock.h"
#include "absl/time/time.h"
#include "gmock/gmock.h"
#include "gtest/gtest.h"
#include "src/rocksdb/open/database.h"
#include "src/rocksdb/open/write_times.h"
#include "tests/src/rocksdb/c_fixture.h"
#include "tests/src/rocksdb/c_helpers.h"
#include "tests/src/rocksdb/import_metadata.h"
#include "tests/src/rocksdb/released_fixture.h"
#include "tests/src/rocksdb/timestamp_fixture.h"
#include "tests/src/rocksdb/timestamp_store.h"
#include "tests/src/sha256.h"
#include "tests/support/expect_ok.h"
#include "util/coding.h"

namespace lissom::released_features_test {
namespace {

using c_helpers::ErrorOf;
using c_helpers::IsInvalid;
using c_helpers::Owned;
using c_helpers::StampedOrder;
using c_helpers::ValueOf;
using released::Digest;
using released::Entries;
using released::Handle;
using released::Layout;
using ::testing::HasSubstr;
using ::testing::IsEmpty;

class ReleasedFeatures : public released::ReleasedFixture {
 protected:
  explicit ReleasedFeatures(const std::string& format = "format-0.7")
      : ReleasedFixture(format) {}

  // Opens the database with the TTL that ends at `end`, in seconds since 1970,
  // and compacts it. The family "add" merges, so it gets no TTL.
  void ExpireUpTo(int64_t end, Layout layout) {
    const auto ttl = static_cast<int>(absl::ToUnixSeconds(absl::Now()) - end);
    ASSERT_GT(ttl, 0) << "the clock is behind the samples";
    for (size_t i = 0; i < layout.ttls.size(); ++i) {
      layout.ttls[i] = std::string_view(layout.families[i]) == "add" ? 0 : ttl;
    }
    ASSERT_EQ(Open(layout), "");
    for (const auto& [name, family] : families_) {
      rocksdb_compact_range_cf(db_, family, nullptr, 0, nullptr, 0);
    }
  }

  // Returns an error, or "".
  std::string Ingest(const std::string& family, const std::string& sample) {
    const std::string path = scratch_.path() + "/" + sample;
    Copy(sample, path);
    const char* const files[] = {path.c_str()};
    const auto how = Owned(rocksdb_ingestexternalfileoptions_create(),
                           &rocksdb_ingestexternalfileoptions_destroy);
    return ErrorOf(rocksdb_ingest_external_file_cf, db_, families_.at(family),
                   files, 1, how.get());
  }
};

// --- Timestamps

// The comparator of the family "by-length". Its timestamps are big-endian, so
// they compare like their bytes.
struct ShorterFirstWithTimestamps {
  static constexpr size_t kBytes = 3;

  static int Times(void*, const char* a, size_t, const char* b, size_t) {
    return std::string_view(a, kBytes).compare({b, kBytes});
  }
  static int Keys(void*, const char* a, size_t a_size, unsigned char a_has,
                  const char* b, size_t b_size, unsigned char b_has) {
    return released::ShorterFirst(nullptr, a,
                                  a_size - (a_has != 0 ? kBytes : 0), b,
                                  b_size - (b_has != 0 ? kBytes : 0));
  }
  static int Both(void*, const char* a, size_t a_size, const char* b,
                  size_t b_size) {
    const int by_key = Keys(nullptr, a, a_size, 1, b, b_size, 1);
    if (by_key != 0) return by_key;
    return Times(nullptr, b + b_size - kBytes, kBytes, a + a_size - kBytes,
                 kBytes);
  }
  static rocksdb_comparator_t* New() {
    return rocksdb_comparator_with_ts_create(
        nullptr, c_helpers::Keep, Both, Times, Keys,
        [](void*) { return "released.by-length"; }, kBytes);
  }
};

std::string StampOf(const std::string& family, uint64_t time) {
  std::string stamp = c_helpers::Stamp(time);
  if (family != "by-length") return stamp;
  return {stamp[2], stamp[1], stamp[0]};
}

constexpr uint64_t kAfterAllWrites = 99999;

Layout AllFamilies() {
  return {.families = {"default", "reverse", "by-length", "add"}};
}

class ReleasedTimestamps : public ReleasedFeatures {
 protected:
  ~ReleasedTimestamps() override {
    Close();
    for (const auto& [name, comparator] : comparators_) {
      rocksdb_comparator_destroy(comparator);
    }
  }

  rocksdb_options_t* NewOptions(std::string_view family) override {
    rocksdb_options_t* const options = ReleasedFixture::NewOptions(family);
    const auto comparator = comparators_.find(family);
    if (comparator == comparators_.end()) return options;
    rocksdb_options_set_comparator(options, comparator->second);
    // Reads consult the filters of the sample only if the options have one.
    EXPECT_EQ(c_helpers::Set(options,
                             "block_based_table_factory="
                             "{filter_policy=bloomfilter:10}"),
              "");
    return options;
  }

  std::string OpenReadOnly(const Layout& layout) {
    return OpenWith(layout, rocksdb_open_for_read_only_column_families, 0);
  }

  // Makes later reads use `time`. With `start`, scans return all versions from
  // that timestamp onward.
  void ReadAt(const std::string& family, uint64_t time,
              std::optional<uint64_t> start = std::nullopt) {
    ResetReadOptions();
    time_ = StampOf(family, time);
    rocksdb_readoptions_set_timestamp(read_, time_.data(), time_.size());
    if (!start.has_value()) return;
    start_ = StampOf(family, *start);
    rocksdb_readoptions_set_iter_start_ts(read_, start_.data(), start_.size());
  }

  // Call this before the first writable open, which saves other options.
  void ExpectSavedSettings() {
    const released::SavedOptions saved(path_);
    ASSERT_NE(saved.database, nullptr);
    EXPECT_EQ(rocksdb_options_get_use_direct_io_for_flush_and_compaction(
                  saved.database),
              1);
    EXPECT_EQ(rocksdb_options_get_wal_bytes_per_sync(saved.database), 200);
  }

  // Compares the open database with a line of expected.jsonl.
  void ExpectHistory(const std::string& expected, uint64_t cutoff) {
    EXPECT_THAT(expected,
                HasSubstr(absl::StrCat(R"("cutoff": )", cutoff, ",")));
    for (const auto& [name, family] : families_) {
      SCOPED_TRACE(name);
      if (!comparators_.contains(name)) {
        ResetReadOptions();
        const Entries entries = Scan(family);
        EXPECT_THAT(expected, HasSubstr(Digest(name, entries)));
        ExpectGetsAgree(family, entries);
        continue;
      }
      EXPECT_EQ(ValueOf(rocksdb_get_full_history_ts_low, db_, family),
                StampOf(name, cutoff));
      ReadAt(name, cutoff - 1);
      EXPECT_THAT(Get(family, "c"), IsInvalid("ts_low"));
      EXPECT_THAT(expected, HasSubstr(DigestsOfHistory(name, cutoff)));
    }
  }

  // Checks the open database as it is, after compactions, and after a reopen.
  void ExpectHistoryLasts(const std::string& expected, uint64_t cutoff,
                          const Layout& layout) {
    ExpectHistory(expected, cutoff);
    // Only the second compaction can drop the deletions below the cutoff.
    for (int compactions = 1; compactions <= 2; ++compactions) {
      SCOPED_TRACE(absl::StrCat("after compaction ", compactions));
      for (const auto& [name, family] : families_) {
        rocksdb_compact_range_cf(db_, family, nullptr, 0, nullptr, 0);
      }
      ExpectHistory(expected, cutoff);
    }
    SCOPED_TRACE("after a reopen");
    ASSERT_EQ(OpenReadOnly(layout), "");
    ExpectHistory(expected, cutoff);
  }

  void ExpectCompleteSample(const std::string& sample, uint64_t cutoff) {
    const std::string expected = ExpectedLine(sample);
    ExpectSavedSettings();
    ASSERT_EQ(OpenReadOnly(AllFamilies()), "");
    ExpectHistory(expected, cutoff);
    ASSERT_EQ(Open(AllFamilies()), "");
    ExpectHistoryLasts(expected, cutoff, AllFamilies());
  }

 private:
  void ResetReadOptions() {
    rocksdb_readoptions_destroy(
        std::exchange(read_, rocksdb_readoptions_create()));
  }

  // Returns the text that expected.jsonl has for a family with timestamps.
  std::string DigestsOfHistory(const std::string& name, uint64_t cutoff) {
    Handle* const family = families_.at(name);
    ReadAt(name, kAfterAllWrites, cutoff);
    Entries versions = Scan(family);
    // These keys end with a type and 7 bytes of a sequence number.
    for (auto& [key, value] : versions) key.resize(key.size() - 7);
    std::string text =
        absl::StrCat("\"", name, "\": {", Digest("since", versions));
    for (const uint64_t time :
         {cutoff, cutoff + 31, cutoff + 100, kAfterAllWrites}) {
      SCOPED_TRACE(absl::StrCat("at ", time));
      ReadAt(name, time);
      const Entries entries = Scan(family);
      ExpectGetsAgree(family, entries);
      absl::StrAppend(&text, ", ", Digest(absl::StrCat(time), entries));
    }
    return text + "}";
  }

  const std::map<std::string_view, rocksdb_comparator_t*> comparators_ = {
      {"default", StampedOrder<false>::New()},
      {"reverse", StampedOrder<true>::New()},
      {"by-length", ShorterFirstWithTimestamps::New()}};
  std::string time_;  // read_ points to these two.
  std::string start_;
};

TEST_F(ReleasedTimestamps, KeepTheirHistoryAndTheCutoffInTheWal) {
  Copy("timestamps-killed", path_);
  ExpectCompleteSample("timestamps-killed", 490);
}

TEST_F(ReleasedTimestamps, AreRestoredFromABackup) {
  ASSERT_EQ(Restore("timestamps-backups"), "");
  ExpectCompleteSample("timestamps-backups", 300);
}

TEST_F(ReleasedTimestamps, AreIngestedFromAFile) {
  Copy("timestamps-killed", path_);
  ASSERT_EQ(Open(AllFamilies()), "");
  ASSERT_EQ(Ingest("default", "timestamps.sst"), "");
  ExpectHistoryLasts(ExpectedLine("timestamps-killed", "timestamps.sst"), 490,
                     AllFamilies());
}

TEST_F(ReleasedTimestamps, AWritableOpenFinishesAnInterruptedTrim) {
  const Layout layout = {.families = {"default", "reverse"}};
  Copy("timestamps-trim-killed", path_);
  ExpectSavedSettings();
  EXPECT_THAT(OpenReadOnly(layout), IsInvalid("trim"));
  ASSERT_EQ(Open(layout), "");
  ExpectHistoryLasts(ExpectedLine("timestamps-trim-killed"), 300, layout);
}

class ReleasedRepairs : public ReleasedTimestamps,
                        public testing::WithParamInterface<std::string> {};

TEST_P(ReleasedRepairs, ReadsFailUntilTheCutoffIsSetAgain) {
  const Layout layout = {.families = {"default"}};
  const auto is_lost = HasSubstr("Corruption: a repair may have lost");
  Copy(GetParam(), path_);
  ExpectSavedSettings();
  EXPECT_THAT(OpenReadOnly(layout), is_lost);
  ASSERT_EQ(Open(layout), "");
  Handle* const family = families_.at("default");
  ReadAt("default", kAfterAllWrites);
  EXPECT_THAT(Get(family, "c"), is_lost);
  const std::string cutoff = StampOf("default", 300);
  ASSERT_EQ(ErrorOf(rocksdb_increase_full_history_ts_low, db_, family,
                    cutoff.data(), cutoff.size()),
            "");
  ExpectHistoryLasts(ExpectedLine(GetParam()), 300, layout);
}

INSTANTIATE_TEST_SUITE_P(, ReleasedRepairs,
                         testing::Values("timestamps-repaired",
                                         "timestamps-lost-cutoff-killed"));

// --- Exported column families

class ReleasedExports : public ReleasedFeatures {
 protected:
  // Imports both exports into the open database, and checks them after a
  // reopen.
  void ExpectImportsWhole(const std::string& sample) {
    const std::string expected = ExpectedLine(sample);
    Import("reverse", "rocksdb.ReverseBytewiseComparator", expected);
    Import("add", "leveldb.BytewiseComparator", expected);
    ASSERT_EQ(Open({.families = {"default", "reverse", "add"}}), "");
    for (const std::string name : {"reverse", "add"}) {
      const Entries entries = Scan(families_.at(name));
      EXPECT_THAT(expected, HasSubstr(Digest(name, entries)));
      ExpectGetsAgree(families_.at(name), entries);
    }
  }

 private:
  void Import(const std::string& name, const std::string& comparator,
              const std::string& expected) {
    const std::string directory = scratch_.path() + "/" + name;
    Copy("export-" + name, directory);
    const std::string file =
        "/" + std::filesystem::directory_iterator(directory)
                  ->path()
                  .filename()
                  .string();
    // The import gets exactly the metadata that the release returned.
    EXPECT_THAT(expected, HasSubstr(absl::StrCat(
                              "\"", name, R"(": {"comparator": ")", comparator,
                              R"(", "files": [")", file, "\"]}")));
    const c_helpers::Metadata metadata =
        c_helpers::Rebuilt(comparator, directory, {file});
    const auto options = Owned(NewOptions(name), &rocksdb_options_destroy);
    const auto how = Owned(rocksdb_import_column_family_options_create(),
                           &rocksdb_import_column_family_options_destroy);
    Handle* family = nullptr;
    ASSERT_EQ(ErrorOf([&](char** e) {
                family = rocksdb_create_column_family_with_import(
                    db_, options.get(), name.c_str(), how.get(), metadata.get(),
                    e);
              }),
              "");
    rocksdb_column_family_handle_destroy(family);
  }
};

TEST_F(ReleasedExports, AreImportedIntoANewDatabase) {
  ASSERT_EQ(Create({.families = {"default"}}), "");
  ExpectImportsWhole("exports");
}

TEST_F(ReleasedExports, AnInterruptedImportCanBeRepeated) {
  Copy("import-killed", path_);
  ASSERT_EQ(Open({.families = {"default", "reverse"}}), "");
  EXPECT_THAT(Scan(families_.at("reverse")), IsEmpty());
  ExpectImportsWhole("import-killed");
}

// --- A file whose values end with their write times

struct AgedFile {
  const char* format;
  uint32_t now;   // The write time of the first value.
  uint32_t step;  // Each value is so many seconds older than the one before.

  friend void PrintTo(const AgedFile& file, std::ostream* out) {
    *out << file.format;
  }
};

class ReleasedWriteTimes : public ReleasedFeatures,
                           public testing::WithParamInterface<AgedFile> {
 protected:
  ReleasedWriteTimes() : ReleasedFeatures(GetParam().format) {
    EXPECT_THAT(ExpectedLine("write-times.sst"),
                HasSubstr(absl::StrCat(R"("now": )", GetParam().now)));
  }

  static uint32_t WriteTimeOf(size_t index) {
    return GetParam().now - GetParam().step * static_cast<uint32_t>(index);
  }

  // Returns the entries of write-times.sst without their write times.
  static Entries BareEntries() {
    Entries entries = {{"", ""}, {std::string("\0\xff", 2), ""}};
    for (int n = 1803; n < 2000; ++n) {
      entries.emplace_back(absl::StrCat("key", n), "");
    }
    entries.emplace_back("n\xc3\xa4me", "");
    for (size_t i = 0; i < entries.size(); ++i) {
      const std::string word =
          absl::BytesToHexString(Sha256(absl::StrCat(i % 64)))
              .substr(0, 8 + i % 64 % 30);
      for (size_t copy = 0; copy < i % 3; ++copy) entries[i].second += word;
    }
    return entries;
  }
};

TEST_P(ReleasedWriteTimes, AreStoredInAFamilyWithATtl) {
  ASSERT_EQ(Create(released::WithTtl()), "");
  ASSERT_EQ(Ingest("long", "write-times.sst"), "");
  ASSERT_EQ(Open(released::WithTtl()), "");
  Handle* const family = families_.at("long");
  const Entries entries = BareEntries();
  EXPECT_EQ(Scan(family), entries);
  for (size_t i = 0; i < entries.size(); ++i) {
    const absl::StatusOr<absl::Time> expiry =
        db_->db->GetExpiry({}, db_->HandleOf(family), entries[i].first);
    ASSERT_OK(expiry);
    const auto stored = static_cast<uint64_t>(absl::ToUnixMicros(*expiry));
    EXPECT_EQ(lissom::WriteTimeOf(stored), WriteTimeOf(i)) << i;
  }
}

TEST_P(ReleasedWriteTimes, DecideWhatAShorterTtlRemoves) {
  ASSERT_EQ(Create(released::WithTtl()), "");
  ASSERT_EQ(Ingest("long", "write-times.sst"), "");
  ASSERT_NO_FATAL_FAILURE(
      ExpireUpTo(WriteTimeOf(100) - GetParam().step / 2, released::WithTtl()));
  Entries entries = BareEntries();
  entries.resize(101);
  EXPECT_EQ(Scan(families_.at("long")), entries);
}

TEST_P(ReleasedWriteTimes, StayPartOfTheValuesWithoutATtl) {
  ASSERT_EQ(Create({.families = {"default"}}), "");
  ASSERT_EQ(Ingest("default", "write-times.sst"), "");
  Entries entries = BareEntries();
  for (size_t i = 0; i < entries.size(); ++i) {
    AppendFixed32(&entries[i].second, WriteTimeOf(i));
  }
  EXPECT_EQ(Scan(families_.at("default")), entries);
}

INSTANTIATE_TEST_SUITE_P(
    , ReleasedWriteTimes,
    testing::Values(AgedFile{"format-0.7", 1799150417, 400},
                    AgedFile{"format-0.8", 1799520704, 400'000}));

// --- A database with a TTL that 0.6.0 began, and 0.8.0 continued

class ReleasedTtl : public ReleasedFeatures {
 protected:
  ReleasedTtl() : ReleasedFeatures("format-0.8") {}

  void ExpectTtlOfEachOpenDecides(const std::string& sample) {
    const std::string expected = ExpectedLine(sample);
    // The family "short" was written with 5 seconds, which no longer count.
    ASSERT_EQ(Open(layout_), "");
    EXPECT_THAT(expected, HasSubstr(Digests("families")));
    // These times are among the ingested values, before the puts of 0.8.0, and
    // after them. Values of 0.6.0 and merged values outlive all three.
    for (const int64_t end : {1799480503, 1799520503, 1799520707}) {
      ASSERT_NO_FATAL_FAILURE(ExpireUpTo(end, layout_));
      EXPECT_THAT(expected, HasSubstr(Digests(absl::StrCat(end))));
    }
    ASSERT_EQ(Open(layout_), "");
    for (const auto& [name, family] : families_) {
      ASSERT_EQ(
          ErrorOf(rocksdb_put_cf, db_, write_, family, "new", 3, "12345678", 8),
          "");
      EXPECT_EQ(Get(family, "new"), "12345678") << name;
    }
  }

 private:
  // Returns the text that expected.jsonl has for all families under `label`.
  std::string Digests(const std::string& label) {
    std::vector<std::string> digests;
    for (const char* const name : layout_.families) {
      const Entries entries = Scan(families_.at(name));
      ExpectGetsAgree(families_.at(name), entries);
      digests.push_back(Digest(name, entries));
    }
    return absl::StrCat("\"", label, "\": {", absl::StrJoin(digests, ", "),
                        "}");
  }

  const Layout layout_ = {
      .families = {"default", "long", "short", "add"},
      .ttls = {0, released::kSixtyYears, released::kSixtyYears, 0}};
};

TEST_F(ReleasedTtl, ThatWasKilledFollowsTheTtlOfEachOpen) {
  Copy("ttl-killed", path_);
  ExpectTtlOfEachOpenDecides("ttl-killed");
}

TEST_F(ReleasedTtl, ThatIsRestoredFollowsTheTtlOfEachOpen) {
  ASSERT_EQ(Restore("ttl-backups"), "");
  ExpectTtlOfEachOpenDecides("ttl-backups");
}

}  // namespace
}  // namespace lissom::released_features_test

// With default options, the database never loses, leaks or misreads data.
//
// Random programs (promise_program.h) compare every answer with a model. After
// each CompactRange, the release of its snapshots and a purge of backups, they
// search the files for what must have been erased (erasure_ledger.h). Other
// programs (promise_costs.h) check the limits of adaptive compaction and of
// automatic blob files. The remaining tests show that the search finds what is
// there.
//
// LISSOM_SEED replays a run; LISSOM_SCALE sets the number of programs.
#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <numeric>
#include <string>
#include <vector>

#include "absl/strings/str_cat.h"
#include "db/data_files/table_check.h"
#include "gtest/gtest.h"
#include "lissom/db.h"
#include "lissom/testing/memory_file_system.h"
#include "tests/engine/promise_costs.h"
#include "tests/engine/promise_draws.h"
#include "tests/engine/promise_program.h"
#include "tests/engine/secret_search.h"
#include "tests/support/expect_ok.h"
#include "tests/support/records.h"
#include "tests/support/simulated_executor.h"
#include "tests/support/test_env.h"
#include "util/random.h"

namespace lissom::promises_test {
namespace {

using model::CostProgram;
using model::Costs;
using model::Outcome;
using model::RandomProgram;
using model::SpaceLimit;

// Calls `test` with the plans of `count` programs, until one of them fails.
template <typename Test>
void ForEachProgram(uint64_t count, Test test) {
  const uint64_t seed = TestSeed();
  Random seeds(seed);
  for (uint64_t i = 0; i < count && !testing::Test::HasFailure(); ++i) {
    SCOPED_TRACE(absl::StrCat("LISSOM_SEED=", seed, ", program ", i));
    test(RandomProgram::Plan{.seed = seeds.Next(),
                             .has_large_loads = i % 4 == 1});
  }
}

void ExpectErasuresFromEachStorage(const StorageCounts& erasures) {
  for (size_t i = 0; i < erasures.size(); ++i) {
    // LOG has keys only after errors.
    if (static_cast<Storage>(i) == Storage::kOtherFile) continue;
    EXPECT_GT(erasures[i], 0u) << kStorageNames[i];
  }
}

TEST(Promises, HoldForRandomProgramsWithDefaultOptions) {
  const uint64_t programs = Scaled(20, 2);
  StorageCounts erasures = {};
  uint64_t late_erasures = 0;
  uint64_t purged_secrets = 0;
  ForEachProgram(programs, [&](const RandomProgram::Plan& plan) {
    const Outcome outcome = RandomProgram(plan).Run();
    for (size_t i = 0; i < erasures.size(); ++i)
      erasures[i] += outcome.erasures[i];
    late_erasures += outcome.late_erasures;
    purged_secrets += outcome.purged_secrets;
  });
  if (programs >= 20 && !HasFailure()) {
    EXPECT_GT(late_erasures, 0u);
    EXPECT_GT(purged_secrets, 0u);
  }
  // Whether fewer programs reach each kind of storage depends on the seed.
  if (programs >= 100 && !HasFailure()) ExpectErasuresFromEachStorage(erasures);
}

// A short run of random programs could miss a kind of storage, so this one is
// always the same.
TEST(Promises, ErasureIsCheckedInEachKindOfStorage) {
  const Outcome outcome =
      RandomProgram({.seed = 1, .is_tour = true}).RunTourOfStorage();
  ExpectErasuresFromEachStorage(outcome.erasures);
}

TEST(Promises, ErasureWithBoundsIsCheckedInBothKindsOfAutomaticBlobFile) {
  const Outcome outcome =
      RandomProgram({.seed = 1, .is_tour = true}).RunTourWithBounds();
  for (const Storage storage : {Storage::kCopiedFile, Storage::kAdoptedWal}) {
    EXPECT_GT(outcome.erasures[static_cast<size_t>(storage)], 0u)
        << NameOf(storage);
  }
}

TEST(Promises, AdaptiveCompactionChangesNoAnswer) {
  ForEachProgram(Scaled(2), [](RandomProgram::Plan plan) {
    plan.seed += 1;  // These are other programs than those of the test above.
    const Outcome adaptive = RandomProgram(plan).Run();
    if (HasFailure()) return;
    SCOPED_TRACE("with fixed targets");
    plan.adjust = [](Options& options) { options.adaptive_compaction = false; };
    const Outcome fixed = RandomProgram(plan).Run();
    EXPECT_EQ(adaptive.bytes_put, fixed.bytes_put);
    EXPECT_EQ(adaptive.hash_of_answers, fixed.hash_of_answers);
  });
}

TEST(Promises, PostponingAddsAtMostAQuarterOfTheLiveData) {
  ForEachProgram(Scaled(3), [](const RandomProgram::Plan& plan) {
    const auto run = [&plan](bool adapts) {
      return CostProgram(plan.seed, adapts).Overwrite(SpaceLimit::kNone);
    };
    const Costs fixed = run(false);
    EXPECT_LE(run(true).peak_disk_bytes,
              fixed.peak_disk_bytes + fixed.live_bytes / 4);
  });
}

TEST(Promises, PostponingRejectsNoWriteThatFixedTargetsAccept) {
  ForEachProgram(Scaled(1), [](const RandomProgram::Plan& plan) {
    for (const auto limit : {SpaceLimit::kDisk, SpaceLimit::kMaxSpaceBytes}) {
      const auto rejected = [&](bool adapts) {
        return CostProgram(plan.seed, adapts).Overwrite(limit).rejected_writes;
      };
      EXPECT_TRUE(rejected(true) == 0 || rejected(false) > 0);
    }
  });
}

// The files may have 15% dead bytes in addition to the garbage of the upper
// levels. A collection needs more space until it has emptied its files.
TEST(Promises, AutomaticBlobFilesNeedLittleMoreSpaceThanTables) {
  ForEachProgram(Scaled(1), [](const RandomProgram::Plan& plan) {
    const auto run = [&plan](size_t min_blob_size) {
      return CostProgram(plan.seed, true).OverwriteLargeValues(min_blob_size);
    };
    const Costs tables = run(0);
    const Costs automatic = run(Options::kAutoBlobSize);
    EXPECT_EQ(tables.automatic_blob_files, 0u);
    EXPECT_GT(automatic.automatic_blob_files, 0u);
    EXPECT_LE(automatic.idle_bytes, tables.idle_bytes * 5 / 4);
    EXPECT_LE(automatic.peak_disk_bytes,
              tables.peak_disk_bytes + tables.live_bytes / 2);
  });
}

TEST(Promises, BlobGarbageIsBoundedHoweverSlowCompactionsAre) {
  ForEachProgram(Scaled(2), [](const RandomProgram::Plan& plan) {
    const Costs costs = CostProgram(plan.seed, true).OutpaceCompactions();
    EXPECT_LE(costs.peak_disk_bytes,
              costs.live_bytes * 5 / 2 + 4 * CostProgram::kSmallTableBytes);
    EXPECT_LE(costs.idle_bytes, costs.live_bytes * 5 / 4);
  });
}

TEST(Promises, BlobFilesAreFewAndReadsMoveEachValueAtMostOnce) {
  ForEachProgram(Scaled(2), [](const RandomProgram::Plan& plan) {
    const auto moved_share = [&plan](int last_scans) {
      const Costs costs =
          CostProgram(plan.seed, true)
              .ReadOrEraseLargeValues(/*reads=*/true, last_scans);
      EXPECT_LE(costs.blob_files, 64 + 2 * costs.tables);
      return std::accumulate(costs.bytes_moved.begin(), costs.bytes_moved.end(),
                             0.0) /
             static_cast<double>(costs.live_bytes);
    };
    // Each value has 16 more bytes in its new file.
    EXPECT_LE(moved_share(8), 1.02);
    // So many scans pay for all merges. What the garbage collection has moved
    // in an upper level may move again when it reaches the last one.
    const double after_many = moved_share(32);
    EXPECT_GT(after_many, 0);
    EXPECT_LE(after_many, 1.15);
  });
}

TEST(Promises, SmallCallsOfCompactRangeAfterTheFirstOneAreLocal) {
  ForEachProgram(Scaled(2), [](const RandomProgram::Plan& plan) {
    const Costs costs =
        CostProgram(plan.seed, true).ReadOrEraseLargeValues(/*reads=*/false);
    EXPECT_LE(costs.bytes_moved[0], costs.live_bytes * 102 / 100);
    for (size_t call = 1; call < costs.bytes_moved.size(); ++call)
      EXPECT_LE(costs.bytes_moved[call], 4 * costs.table_bytes) << call;
  });
}

TEST(Promises, CompactionsForReadsWriteLittleAndLeaveFreeSpace) {
  ForEachProgram(Scaled(4), [](const RandomProgram::Plan& plan) {
    const Costs adaptive = CostProgram(plan.seed, true).MostlyRead();
    const Costs fixed = CostProgram(plan.seed, false).MostlyRead();
    // Each byte goes down once, together with at most ten old ones. It may be
    // merged within level 0 before that.
    EXPECT_LE(adaptive.bytes_compacted,
              fixed.bytes_compacted + adaptive.bytes_put * 2 * 11);
    EXPECT_GE(adaptive.free_share, std::min(fixed.free_share, 0.5));
  });
}

class SecretSearchTest : public testing::Test {
 protected:
  SecretSearchTest() {
    options_.create_if_missing = true;
    options_.file_system = files_;
    options_.executor = std::make_shared<SimulatedExecutor>(1);
    options_.random_seed = 1;
  }

  void Open() { db_ = DB::Open(options_, "/db").value(); }

  // Returns about `bytes` bytes that compress well and end with a new secret.
  // Its first part is repeated before it, so compression does not leave the
  // secret in one piece.
  std::string NewValue(size_t bytes) {
    secrets_.push_back(NewSecret(random_));
    const std::string text = RandomRecord(random_, 0, 20);
    std::string value = RandomRecord(random_, 0, bytes * 3 / 4);
    do {
      absl::StrAppend(&value, text, secrets_.back().substr(0, 7), "|");
    } while (value.size() < bytes);
    return value + text + secrets_.back();
  }

  void PutAndFlush(int count, size_t bytes, const std::string& shared = "") {
    for (int i = 0; i < count; ++i) {
      ASSERT_OK(db_->Put({}, absl::StrCat("key", 100000 + i),
                         shared + NewValue(bytes)));
    }
    ASSERT_OK(db_->Flush());
  }

  TableProperties PropertiesOfTable() {
    const std::string name = db_->GetLiveTables().value().at(0).file_name;
    return ReadTableIdentity(*files_, "/db/" + name).value().properties;
  }

  std::vector<Secret> FoundIn(Storage storage) {
    std::vector<Secret> found;
    for (const auto& [name, file] : search_.SearchAll()) {
      for (const Finding& finding : file.findings) {
        if (finding.storage == storage) found.push_back(finding.secret);
      }
    }
    std::ranges::sort(found);
    return found;
  }
  bool IsFound(const std::string& secret, Storage storage) {
    return std::ranges::binary_search(FoundIn(storage),
                                      SecretsIn(secret).at(0));
  }

  // The search finds all secrets of NewValue, although the raw bytes of the
  // files lack many of them.
  void ExpectCompressedSecretsIn(Storage storage) {
    std::string raw;
    for (const std::string& path : files_->Files()) {
      raw += files_->GetBytes(path).value();
    }
    std::vector<Secret> readable = SecretsIn(raw);
    std::ranges::sort(readable);
    const std::vector<Secret> found = FoundIn(storage);
    size_t hidden = 0;
    for (const std::string& text : secrets_) {
      const Secret secret = SecretsIn(text).at(0);
      ASSERT_TRUE(std::ranges::binary_search(found, secret)) << text;
      if (!std::ranges::binary_search(readable, secret)) ++hidden;
    }
    EXPECT_GT(hidden, secrets_.size() / 10);
  }

  Random random_{1};
  const std::shared_ptr<MemoryFileSystem> files_ =
      std::make_shared<MemoryFileSystem>(
          MemoryFileSystem::Options{.record_operations = false});
  Options options_;
  std::unique_ptr<DB> db_;
  SecretSearch search_{files_, "/db", {BytewiseComparator()}};
  std::vector<std::string> secrets_;
};

TEST_F(SecretSearchTest, FindsOnlyCompleteSecrets) {
  const std::string secret = NewSecret(random_);
  const std::vector<Secret> found =
      SecretsIn("##short|" + secret + secret.substr(0, 9));
  ASSERT_EQ(found.size(), 1u);
  EXPECT_EQ(TextOfSecret(found[0]), secret);
}

TEST_F(SecretSearchTest, FindsKeysAndValuesInTheWalUntilTheyAreFlushed) {
  Open();
  const std::string key = NewSecret(random_);
  const std::string value = NewSecret(random_);
  ASSERT_OK(db_->Put({}, key, value));
  for (const std::string& secret : {key, value}) {
    EXPECT_TRUE(IsFound(secret, Storage::kWal));
    EXPECT_FALSE(IsFound(secret, Storage::kTable));
  }
  ASSERT_OK(db_->Flush());
  for (const std::string& secret : {key, value}) {
    EXPECT_FALSE(IsFound(secret, Storage::kWal));
    EXPECT_TRUE(IsFound(secret, Storage::kTable));
  }
  EXPECT_TRUE(IsFound(key, Storage::kManifest));
  EXPECT_FALSE(IsFound(value, Storage::kManifest));
}

TEST_F(SecretSearchTest, FindsValuesInBlocksOfZstd) {
  Open();
  PutAndFlush(100, 300);
  ASSERT_EQ(PropertiesOfTable().codec, Codec::kZstd);
  ExpectCompressedSecretsIn(Storage::kTable);
}

TEST_F(SecretSearchTest, FindsValuesInFramesAndPhrasesInTheirDictionary) {
  Open();
  const std::string shared = NewSecret(random_);
  PutAndFlush(8000, 40, "{address: " + shared + " Street}");
  ASSERT_EQ(PropertiesOfTable().codec, Codec::kFrames);
  ExpectCompressedSecretsIn(Storage::kTable);
  EXPECT_TRUE(IsFound(shared, Storage::kDictionary));
}

TEST_F(SecretSearchTest, FindsPackedValuesAndPhrasesInTheirDictionary) {
  Open();
  const std::string shared = NewSecret(random_);
  PutAndFlush(1500, 600, "{address: " + shared + " Street}");
  ASSERT_FALSE(PropertiesOfTable().value_dictionaries.empty());
  ExpectCompressedSecretsIn(Storage::kTable);
  EXPECT_TRUE(IsFound(shared, Storage::kDictionary));
}

TEST_F(SecretSearchTest, FindsLargeValuesInTables) {
  Open();
  for (const size_t bytes : {20'000u, 200'000u, 1'000'000u}) {
    secrets_.clear();
    PutAndFlush(3, bytes);
    ExpectCompressedSecretsIn(Storage::kTable);
  }
}

TEST_F(SecretSearchTest, FindsValuesInBlobFiles) {
  options_.min_blob_size = 256;
  Open();
  const std::string plain = NewSecret(random_);
  ASSERT_OK(db_->Put({}, "plain", plain + IncompressibleBytes(random_, 5000)));
  PutAndFlush(20, 5000);
  ExpectCompressedSecretsIn(Storage::kBlobFile);
  EXPECT_TRUE(IsFound(plain, Storage::kBlobFile));
  EXPECT_FALSE(IsFound(plain, Storage::kTable));
}

TEST_F(SecretSearchTest, TellsBothKindsOfAutomaticBlobFileFromTables) {
  Open();
  for (const Storage storage : {Storage::kAdoptedWal, Storage::kCopiedFile}) {
    const bool is_adopted = storage == Storage::kAdoptedWal;
    const std::string key = NewSecret(random_);
    const std::string value = NewSecret(random_);
    ASSERT_OK(db_->Put({.disable_wal = !is_adopted}, key,
                       value + IncompressibleBytes(random_, 300'000)));
    ASSERT_OK(db_->Flush());
    EXPECT_TRUE(IsFound(value, storage));
    EXPECT_FALSE(IsFound(value, Storage::kTable));
    EXPECT_EQ(IsFound(key, storage), is_adopted);
  }
}

// The secrets are in the middle of the table, so its properties lack them.
TEST_F(SecretSearchTest, FindsWhatReadsNoLongerSeeInTables) {
  Open();
  const std::string deleted = NewSecret(random_);
  const std::string bound = NewSecret(random_);
  ASSERT_OK(db_->Put({}, "a", ""));
  ASSERT_OK(db_->Put({}, "key100000", NewValue(1000)));
  const auto snapshot = db_->GetSnapshot();
  ASSERT_OK(db_->Delete({}, "b" + deleted));
  ASSERT_OK(db_->DeleteRange({}, "c" + bound, "d"));
  PutAndFlush(100, 300);
  ExpectCompressedSecretsIn(Storage::kTable);
  EXPECT_TRUE(IsFound(deleted, Storage::kTable));
  EXPECT_TRUE(IsFound(bound, Storage::kTable));
}

TEST_F(SecretSearchTest, FindsTextInTheLogFile) {
  Open();
  const std::string name = NewSecret(random_);
  const ColumnFamily family = db_->CreateColumnFamily({}, name).value();
  ASSERT_OK(db_->Put({}, family, "key", "value"));
  ASSERT_OK(db_->Flush());
  ASSERT_OK(db_->Close());
  const Finding wanted = {SecretsIn(name).at(0), Storage::kOtherFile};
  EXPECT_GT(std::ranges::count(search_.SearchAll().at("LOG").findings, wanted),
            0);
}

}  // namespace
}  // namespace lissom::promises_test

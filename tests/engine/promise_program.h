// RandomProgram is one random program of promises_test. It consists of
// episodes. Each episode does a few things to the database, and then calls
// CompactRange, often while another thread writes and flushes, or while a
// snapshot is open. Some episodes end with a backup, a purge and a restore.
//
// The program's writes and reads depend only on its seed, and not on what the
// database does. Two runs with different options can therefore be compared.
// Thread-compatible. The functions report failures to gtest.
#ifndef LISSOM_TESTS_ENGINE_PROMISE_PROGRAM_H_
#define LISSOM_TESTS_ENGINE_PROMISE_PROGRAM_H_

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <deque>
#include <functional>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <tuple>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/time/time.h"
#include "gtest/gtest.h"
#include "lissom/db.h"
#include "lissom/sst_file.h"
#include "tests/engine/crossings.h"
#include "tests/engine/erasure_ledger.h"
#include "tests/engine/model.h"
#include "tests/engine/model_cursor.h"
#include "tests/engine/model_reads.h"
#include "tests/engine/model_transactions.h"
#include "tests/engine/promise_db.h"
#include "tests/engine/promise_draws.h"
#include "tests/engine/secret_search.h"
#include "tests/support/expect_ok.h"
#include "tests/support/operations/operation_counts.h"
#include "util/random.h"

namespace lissom::model {

// What a run of a program has read, written and erased.
struct Outcome {
  uint64_t hash_of_answers = 0;
  uint64_t bytes_put = 0;       // The keys and values of all changes.
  StorageCounts erasures = {};  // These three are as in PromiseDb.
  uint64_t late_erasures = 0;
  uint64_t purged_secrets = 0;
};

class RandomProgram {
 public:
  struct Plan {
    uint64_t seed = 0;
    // Whether it loads enough at once for frames, packed values and
    // dictionaries. That takes most of the time.
    bool has_large_loads = false;
    bool is_tour = false;  // It is for one of the tours.
    std::function<void(Options&)> adjust = nullptr;  // As in DbSetup.
  };

  explicit RandomProgram(Plan plan) : plan_(std::move(plan)) {}

  Outcome Run() {
    SCOPED_TRACE(setup_.ToString());
    db_.Create();
    for (size_t f = 0; f < kFamilies.size() && !Failed(); ++f) LoadCustomer(f);
    for (int episode = 0; episode < kEpisodes && !Failed(); ++episode) {
      SCOPED_TRACE(testing::Message() << "episode " << episode);
      if (plan_.has_large_loads && episode % 6 == 2) {
        EraseFromSharedDictionary(DrawFamily());
      } else if (episode % 6 == 4) {
        EraseFromAutomaticFiles(DrawFamily());
      } else {
        RunEpisode(DrawFamily());
      }
      if (!Failed() && keeps_snapshot_) EndSnapshots();
      if (!Failed() && random_.OneIn(4)) BackUp();
    }
    if (!Failed()) Reopen();
    if (!Failed()) {
      EXPECT_OK(db_->VerifyChecksums());
    }
    return {.hash_of_answers = db_.hash_of_answers(),
            .bytes_put = db_.bytes_put(),
            .erasures = db_.erasures(),
            .late_erasures = db_.late_erasures(),
            .purged_secrets = db_.purged_secrets()};
  }

  // Puts secrets into each kind of storage, and erases them. Each family gets a
  // table with a dictionary or a blob file, and more writes in the WAL.
  Outcome RunTourOfStorage() {
    constexpr size_t kBytes = 800;
    db_.Create();
    for (size_t f = 0; f < kFamilies.size() && !Failed(); ++f) {
      WriteBatch deletes;
      for (const size_t orders : {OrdersOfLargeLoad(kBytes), size_t{10}}) {
        EXPECT_OK(db_->Flush());
        const Customer customer =
            draws_.AddCustomer(f, orders, kBytes, /*compresses=*/true);
        Load(f, customer, WriteWay::kBatch);
      }
      for (const Customer& customer : draws_.customers(f)) {
        const auto [begin, end] = draws_.RangeOf(f, customer);
        db_.Add(deletes,
                {What::kRangeDelete, static_cast<uint32_t>(f), begin, end});
      }
      db_.Write({}, deletes);
      db_.CompactRange({.family = f});
    }
    if (!Failed()) TourAutomaticFiles(/*has_bounds=*/false);
    return {.erasures = db_.erasures()};
  }

  // Erases from both kinds of automatic blob file, and calls CompactRange only
  // with the bounds of a single key.
  Outcome RunTourWithBounds() {
    db_.Create();
    if (!Failed()) TourAutomaticFiles(/*has_bounds=*/true);
    return {.erasures = db_.erasures()};
  }

 private:
  using What = BatchChange::Kind;
  static constexpr int kEpisodes = 12;
  static constexpr size_t kMaxCustomers = 4;  // Of one column family.

  // What a WAL has in addition to the large values of one column family.
  struct Neighbours {
    bool small_changes = false;  // Of the same family.
    bool other_family = false;   // The flush cannot adopt such a WAL.
  };

  struct HeldIterator {
    std::unique_ptr<Iterator> iterator;
    Cursor expected;
    uint64_t sequence;
    std::set<std::string> files;
  };

  // Something that another thread does during a CompactRange.
  struct Interruption {
    uint64_t delay;  // How many opportunities it lets pass first.
    std::function<void()> action;
  };

  static bool Failed() { return testing::Test::HasFailure(); }
  Model& model() { return db_.model(); }
  size_t DrawFamily() { return random_.Uniform(kFamilies.size()); }

  DbSetup DrawSetup() {
    DbSetup setup{.adjust = plan_.adjust};
    if (plan_.is_tour) {
      setup.families.back().min_blob_size = 256;
      return setup;
    }
    if (random_.OneIn(4)) setup.memory_budget = size_t{32} << 20;
    for (size_t f = 0; f < kFamilies.size(); ++f) {
      FamilySetup& family = setup.families[f];
      family.ordering =
          f != 0 && random_.OneIn(3)
              ? setup.families[0].ordering
              : static_cast<Ordering>(random_.Uniform(AllComparators().size()));
      if (f != 0 || random_.OneIn(2)) family.merging = kFamilies[f].merging;
      if (family.merging == Merging::kNone && random_.OneIn(2)) {
        family.expire_after = absl::Seconds(3 + random_.Uniform(10));
      }
      if (random_.OneIn(5))
        family.min_blob_size = random_.OneIn(2) ? 256 : 8192;
      if (random_.OneIn(10)) family.min_blob_size = 0;
    }
    return setup;
  }

  // --- Episodes

  void RunEpisode(size_t f) {
    MaybeKeepSnapshot();
    for (uint64_t i = 1 + random_.Uniform(3); i > 0 && !Failed(); --i) Act(f);
    if (Failed()) return;
    const uint64_t kind = random_.Uniform(4);
    if (draws_.customers(f).size() > (kind == 0 ? 1 : kMaxCustomers)) {
      EraseCustomer(f, draws_.DrawCustomer(f));
    } else if (kind == 1) {
      CompactTwoLevels(f);
    } else {
      CompactRange(DrawCall(f), /*is_interrupted=*/random_.OneIn(2));
    }
    if (!Failed()) CompareFamily(f);
  }

  void Act(size_t f) {
    const uint64_t kind = random_.Uniform(16);
    if (kind < 6) {
      Mix();
    } else if (kind < 9) {
      LoadCustomer(f);
    } else if (kind < 11) {
      FlushOften(f, 1 + random_.Uniform(6));
    } else if (kind < 13) {
      Reopen(/*crashes=*/kind == 12);
    } else if (kind < 15) {
      for (uint64_t i = 1 + random_.Uniform(4); i > 0; --i) db_.PassTime();
    } else if (random_.OneIn(2)) {
      db_.RetryJobs();  // The program is idle for five minutes.
    } else {
      ASSERT_OK(db_->WaitForIdle());
    }
  }

  // Small writes and reads of all kinds.
  void Mix() {
    for (int step = 0; step < 60 && !Failed(); ++step) {
      const uint64_t kind = random_.Uniform(100);
      if (kind < 40) {
        draws_.Write();
      } else if (kind < 75) {
        reads_.GetStep();
      } else if (kind < 82) {
        reads_.WalkStep();
      } else if (kind < 84) {
        UseTransaction();
      } else if (kind < 85) {
        transactions_.UseIndexedBatch({}, model().now());
      } else if (kind < 87) {
        reads_.SnapshotStep();
        KeepVersionsForReaders();
      } else if (kind < 88) {
        HoldIterator(DrawFamily());
      } else if (kind < 90) {
        db_.PassTime();
      } else if (kind < 92) {
        ASSERT_OK(db_->Flush({.wait = false}, db_.families()[DrawFamily()]));
      } else {
        db_.RunTask();
      }
    }
  }

  void UseTransaction() {
    transaction_ = model().now();
    transactions_.UseTransaction();
    transaction_.reset();
  }

  void Reopen(bool crashes = false) {
    ReleaseReaders();
    if (crashes) {
      db_.Crash(/*is_flushing=*/!random_.OneIn(3));
    } else {
      db_.Reopen();
    }
    for (size_t f = 0; f < kFamilies.size() && !Failed(); ++f) {
      // The family must have kept its own expiry, and no other.
      const std::string key = draws_.KeyIn(f);
      db_.Write(draws_.Value(f, key, /*special=*/false));
      db_.CompareKey({}, model().now(), f, key, 0);
      CompareFamily(f);
    }
  }

  // A restore comes right after its backup, so the model stays right.
  void BackUp() {
    db_.BackUp(/*keep=*/1 + random_.Uniform(2));
    if (Failed() || random_.OneIn(2)) return;
    ReleaseReaders();
    db_.Restore();
    for (size_t f = 0; f < kFamilies.size() && !Failed(); ++f) CompareFamily(f);
  }

  // --- Loads

  // A table needs 512 KiB of entries to get a dictionary.
  static size_t OrdersOfLargeLoad(size_t value_bytes) {
    return (700 << 10) / (value_bytes * 5 / 4 + 50);
  }

  void LoadCustomer(size_t f) {
    const bool is_large = plan_.has_large_loads && random_.OneIn(4);
    // Small values go into frames, and larger ones are packed.
    const size_t bytes = size_t{100} << random_.Uniform(4);
    const size_t orders =
        is_large ? OrdersOfLargeLoad(bytes) : 40 + random_.Uniform(80);
    const Customer customer =
        draws_.AddCustomer(f, orders, bytes, /*compresses=*/!random_.OneIn(4));
    Load(f, customer,
         random_.OneIn(8) ? WriteWay::kIngestion : WriteWay::kBatch);
    if (random_.OneIn(2)) db_.FlushAheadOfCompactions(f);
  }

  void Load(size_t f, const Customer& customer, WriteWay way) {
    WriteBatch batch;
    for (size_t order = 0; order < customer.orders; ++order) {
      db_.Add(batch, draws_.UsualValue(f, customer, order));
    }
    db_.Write({}, batch, way);
  }

  // Fills a new WAL with enough large values for an automatic blob file. The
  // small changes are those of the two orders after the customer's last one: a
  // put, and the delete of a key that has never had a value.
  Customer LoadLargeValues(size_t f, Neighbours neighbours) {
    const size_t other = (f + 1) % kFamilies.size();
    const size_t bytes = size_t{1200} << random_.Uniform(3);
    const Customer customer = draws_.AddCustomer(f, (300 << 10) / bytes, bytes,
                                                 /*compresses=*/false);
    // Without a change, the flush would not begin a new WAL.
    db_.Write(draws_.UsualValue(f, customer, 0));
    EXPECT_OK(db_->Flush());
    Load(f, customer, WriteWay::kBatch);
    Customer small = customer;
    small.value_bytes = 100;
    if (neighbours.small_changes) {
      db_.Write(draws_.UsualValue(f, small, customer.orders));
      db_.Write({What::kDelete, static_cast<uint32_t>(f),
                 draws_.KeyOf(f, customer, customer.orders + 1)});
    }
    if (neighbours.other_family) {
      Load(other, draws_.AddCustomer(other, 8, 100, /*compresses=*/true),
           WriteWay::kBatch);
    }
    return customer;
  }

  void FlushOften(size_t f, uint64_t flushes) {
    for (; flushes > 0 && !Failed(); --flushes) {
      draws_.WriteTo(f);
      db_.FlushAheadOfCompactions(f);
    }
  }

  // Deletes or overwrites existing keys by ingesting one file for each. With
  // more than 64 files, they go to the level above the last one. That is the
  // only cheap way to get such a level with the default level sizes.
  void IngestManyFiles(size_t f) {
    constexpr size_t kFiles = 70;
    const Keys& keys = model().family(f)->keys;
    std::vector<std::string> chosen;
    size_t left = keys.size();
    for (const auto& [key, versions] : keys) {
      if (random_.Uniform(left--) < kFiles - chosen.size()) {
        chosen.push_back(key);
      }
    }
    Options options = db_.target().options;
    options.comparator = db_.setup(f).comparator();
    std::vector<std::pair<ColumnFamily, std::string>> files;
    for (const std::string& key : chosen) {
      files.emplace_back(db_.families()[f],
                         absl::StrCat("/bulk", files.size()));
      const auto writer = SstFileWriter::Create(options, files.back().second);
      ASSERT_OK(writer);
      BatchChange change{What::kDelete, static_cast<uint32_t>(f), key};
      if (random_.OneIn(2)) change = draws_.Value(f, key, /*special=*/false);
      ASSERT_OK(change.kind == What::kPut ? (*writer)->Put(key, change.value)
                                          : (*writer)->Delete(key));
      ASSERT_OK((*writer)->Finish());
      db_.AddTo(model(), std::move(change));
    }
    ASSERT_OK(db_->IngestExternalFiles({.move_files = true}, files));
    model().EndWrite(kIngested);
  }

  // --- Calls of CompactRange

  RangeCall DrawCall(size_t f) {
    RangeCall call{.family = f, .rewrite_last_level = random_.OneIn(3)};
    if (random_.OneIn(3)) return call;
    std::string one = draws_.KeyIn(f);
    std::tie(call.begin, call.end) =
        draws_.Ordered(f, std::move(one), draws_.KeyIn(f));
    if (random_.OneIn(3)) (random_.OneIn(2) ? call.begin : call.end).reset();
    return call;
  }

  void CompactRange(const RangeCall& call, bool is_interrupted) {
    // Readers hold much, so most calls would have little to erase otherwise.
    if (!keeps_snapshot_ && !random_.OneIn(3)) ReleaseReaders();
    std::deque<Interruption> pending;
    if (is_interrupted) pending = DrawInterruptions(call.family);
    db_.CompactRange(call, [&] {
      while (!pending.empty() && pending.front().delay-- == 0) {
        pending.front().action();
        pending.pop_front();
      }
    });
    // The program must be the same however soon the call has returned.
    for (const Interruption& late : pending) {
      if (!Failed()) late.action();
    }
  }

  // Enough flushes arrive that level 0 becomes due or urgent, in the family of
  // the call and in others.
  std::deque<Interruption> DrawInterruptions(size_t family) {
    std::deque<Interruption> all;
    const size_t first = random_.OneIn(2) ? family : DrawFamily();
    for (size_t i = 0; i < kFamilies.size(); ++i) {
      const size_t f = (first + i) % kFamilies.size();
      if (f != family && random_.OneIn(3)) continue;
      const uint64_t flushes =
          random_.OneIn(4) ? 1 + random_.Uniform(4) : 10 + random_.Uniform(8);
      all.push_back({.delay = random_.Uniform(all.empty() ? 4 : 2),
                     .action = [this, f, flushes] { FlushOften(f, flushes); }});
    }
    return all;
  }

  // The call takes several steps, because the level above the last one has old
  // tables to merge and a new table to move.
  void CompactTwoLevels(size_t f) {
    CompactRange({.family = f}, /*is_interrupted=*/false);
    if (!Failed()) IngestManyFiles(f);
    if (!Failed()) LoadCustomer(f);
    if (Failed()) return;
    CompactRange(random_.OneIn(3) ? DrawCall(f) : RangeCall{.family = f},
                 /*is_interrupted=*/true);
  }

  // One customer's address gets into a dictionary, which the table of the next
  // customer may use too. That table is outside the range that is erased.
  void EraseFromSharedDictionary(size_t f) {
    constexpr size_t kBytes = 800;
    ASSERT_OK(db_->Flush());
    std::vector<Customer> loaded;
    while (loaded.size() < 2 && !Failed()) {
      loaded.push_back(draws_.AddCustomer(f, OrdersOfLargeLoad(kBytes), kBytes,
                                          /*compresses=*/true));
      Load(f, loaded.back(), WriteWay::kBatch);
      ASSERT_OK(db_->Flush());
    }
    if (!Failed() && random_.OneIn(2)) Act(f);
    if (!Failed()) EraseCustomer(f, loaded.front());
  }

  // The erased key has a large value, or is one of the small changes. In the
  // second case, the file must go although all of its large values are live.
  void EraseFromAutomaticFiles(size_t f) {
    // This merges the files of earlier calls.
    if (random_.OneIn(2)) CompactRange({.family = f}, /*is_interrupted=*/false);
    if (Failed()) return;
    const Neighbours neighbours = {.small_changes = random_.OneIn(2),
                                   .other_family = random_.OneIn(3)};
    const Customer customer = LoadLargeValues(f, neighbours);
    if (random_.OneIn(6)) Reopen(/*crashes=*/true);
    if (Failed()) return;
    ASSERT_OK(db_->Flush());
    if (random_.OneIn(2)) Act(f);
    if (!Failed()) CompareFamily(f);
    if (neighbours.other_family && !Failed()) {
      const size_t other = (f + 1) % kFamilies.size();
      const Customer last = draws_.customers(other).back();
      EraseCustomer(other, last);
    }
    if (Failed()) return;
    MaybeKeepSnapshot();
    const size_t order = random_.OneIn(2)
                             ? random_.Uniform(customer.orders)
                             : customer.orders + random_.Uniform(2);
    const std::string key = draws_.KeyOf(f, customer, order);
    db_.Write({What::kDelete, static_cast<uint32_t>(f), key});
    CompactRange(random_.OneIn(3) ? DrawCall(f) : RangeCall{f, key, key},
                 /*is_interrupted=*/random_.OneIn(4));
    if (!Failed()) CompareFamily(f);
    if (!Failed()) EraseCustomer(f, customer);
  }

  // The first family loses a small entry of an adopted WAL, and the second one
  // loses a large value of a copied file.
  void TourAutomaticFiles(bool has_bounds) {
    for (size_t f = 0; f < 2 && !Failed(); ++f) {
      const Customer customer =
          LoadLargeValues(f, {.small_changes = true, .other_family = f == 1});
      ASSERT_OK(db_->Flush());
      const std::string key =
          draws_.KeyOf(f, customer, f == 0 ? customer.orders : 1);
      db_.Write({What::kDelete, static_cast<uint32_t>(f), key});
      db_.CompactRange(has_bounds ? RangeCall{f, key, key} : RangeCall{f});
      if (!Failed()) CompareFamily(f);
    }
  }

  // Erases all keys of a customer, either at once or with one call for each
  // part of them.
  void EraseCustomer(size_t f, const Customer& customer) {
    const auto family = static_cast<uint32_t>(f);
    MaybeKeepSnapshot();
    draws_.RemoveCustomer(f, customer.number);
    const size_t parts = random_.OneIn(2) ? 1 : 2 + random_.Uniform(3);
    for (size_t part = 0; part < parts && !Failed(); ++part) {
      const size_t first = customer.orders * part / parts;
      const size_t last = customer.orders * (part + 1) / parts - 1;
      std::string one = draws_.KeyOf(f, customer, first);
      const auto [begin, end] =
          parts == 1 ? draws_.RangeOf(f, customer)
                     : draws_.Ordered(f, std::move(one),
                                      draws_.KeyOf(f, customer, last));
      WriteBatch batch;
      if (random_.OneIn(2)) {
        db_.Add(batch, {What::kRangeDelete, family, begin, end});
        db_.Add(batch, {What::kDelete, family, end});
      } else {
        for (size_t order = first; order <= last; ++order) {
          db_.Add(batch,
                  {What::kDelete, family, draws_.KeyOf(f, customer, order)});
        }
      }
      db_.Write({}, batch);
      CompactRange({f, begin, end, /*rewrite_last_level=*/!random_.OneIn(3)},
                   /*is_interrupted=*/random_.OneIn(4));
    }
  }

  // --- Readers

  void CompareFamily(size_t f) {
    db_.CompareAll(*db_->NewIterator({}, db_.families()[f]),
                   Cursor(model(), f, model().now()), random_.OneIn(2), 0);
    reads_.CompareSnapshots(f);
    WalkHeldIterator();
  }

  void HoldIterator(size_t f) {
    WalkHeldIterator();
    held_.emplace(HeldIterator{db_->NewIterator({}, db_.families()[f]),
                               Cursor(model(), f, model().now()), model().now(),
                               db_.LiveFiles()});
  }

  void WalkHeldIterator() {
    if (held_.has_value()) draws_.Walk(*held_->iterator, held_->expected, 0);
  }

  // The snapshot stays open during the episode's calls of CompactRange.
  void MaybeKeepSnapshot() {
    if (!random_.OneIn(5)) return;
    keeps_snapshot_ = true;
    reads_.TakeSnapshot();
    KeepVersionsForReaders();
  }

  // Other work may come between the calls and the end of their snapshots, and
  // the database may stop before it has erased anything.
  void EndSnapshots() {
    keeps_snapshot_ = false;
    if (random_.OneIn(2)) Act(DrawFamily());
    const SecretSearch::Files before = db_.SearchFiles();
    ReleaseReaders();
    for (uint64_t i = random_.Uniform(3); i > 0; --i) db_.RunTask();
    if (!Failed() && random_.OneIn(3)) Reopen(/*crashes=*/random_.OneIn(2));
    if (!Failed()) db_.ExpectLateErasures(before);
  }

  void ReleaseReaders() {
    reads_.ReleaseSnapshots();
    held_.reset();
    KeepVersionsForReaders();
  }

  void KeepVersionsForReaders() {
    const uint64_t now = model().now();
    model().KeepFrom(std::min(reads_.oldest_snapshot().value_or(now),
                              held_.has_value() ? held_->sequence : now));
  }

  PromiseDb::Readers CurrentReaders() const {
    PromiseDb::Readers readers{.oldest_snapshot = reads_.oldest_snapshot()};
    if (!readers.oldest_snapshot.has_value()) {
      readers.oldest_snapshot = transaction_;
    }
    if (held_.has_value()) readers.files_of_iterators = held_->files;
    return readers;
  }

  const Plan plan_;
  Random random_{plan_.seed};
  const DbSetup setup_ = DrawSetup();
  CrossingCounts met_;
  OperationCounts counts_;
  PromiseDb db_{setup_, random_.Next(), [this] { return CurrentReaders(); },
                met_, counts_};
  OrderDraws draws_{db_, random_};
  ReadSteps reads_{db_, draws_, random_};
  TransactionSteps transactions_{db_, draws_, random_};
  std::optional<HeldIterator> held_;
  bool keeps_snapshot_ = false;
  std::optional<uint64_t>
      transaction_;  // The sequence of the one that is open.
};

}  // namespace lissom::model

#endif  // LISSOM_TESTS_ENGINE_PROMISE_PROGRAM_H_

// TimestampScript makes random calls with timestamps, and checks each answer
// against a model that keeps all versions.
#ifndef LISSOM_TESTS_SRC_ROCKSDB_TIMESTAMP_SCRIPT_H_
#define LISSOM_TESTS_SRC_ROCKSDB_TIMESTAMP_SCRIPT_H_

#include <algorithm>
#include <functional>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "gtest/gtest.h"
#include "tests/src/rocksdb/timestamp_store.h"
#include "util/random.h"

namespace lissom::c_helpers {

// The versions of each key, newest first. nullopt is a deletion.
using VersionModel =
    std::map<std::string,
             std::map<uint64_t, std::optional<std::string>, std::greater<>>>;

struct ModelEntry {
  std::string key;
  uint64_t time = 0;
  std::string value;
};

// Returns the entries of an iterator in bytewise order, without bounds.
inline std::vector<ModelEntry> EntriesOf(const VersionModel& model,
                                         const TimestampStore::Read& read) {
  std::vector<ModelEntry> entries;
  for (const auto& [key, versions] : model) {
    for (auto at = versions.lower_bound(read.time);
         at != versions.end() && at->first >= read.start.value_or(0); ++at) {
      if (at->second.has_value() || read.start.has_value()) {
        entries.push_back({key, at->first, at->second.value_or("deleted")});
      }
      if (!read.start.has_value()) break;
    }
  }
  return entries;
}

// Returns what store.Scan(read) must return.
inline std::string ScanOf(const VersionModel& model,
                          const TimestampStore& store,
                          const TimestampStore::Read& read) {
  std::string text;
  for (const auto& [key, time, value] : EntriesOf(model, read)) {
    text += key + "@" + store.Shown(time, value) + " ";
  }
  return text + "end";
}

class TimestampScript {
 public:
  struct Options {
    uint64_t seed = 0;
    bool reversed = false;  // As in the store.
    // It makes only the calls for which RocksDB defines the answer: timestamps
    // of a key only grow, and nothing is read below the cutoff.
    bool suits_rocksdb = false;
  };

  TimestampScript(TimestampStore& store, const Options& options)
      : store_(store), options_(options), random_(options.seed) {
    See("open", store_.Open(), "");
  }
  ~TimestampScript() { ReleaseSnapshots(); }

  // All calls with their answers.
  const std::vector<std::string>& seen() const { return seen_; }
  const VersionModel& model() const { return model_; }
  uint64_t cutoff() const { return cutoff_; }

  // Stops at the first wrong answer.
  void Run(uint64_t steps) {
    for (; steps > 0 && !testing::Test::HasFailure(); --steps) {
      const uint64_t choice = random_.Uniform(1000);
      if (choice < 400) {
        WriteOne();
      } else if (choice < 480) {
        WriteSeveral();
      } else if (choice < 700) {
        GetOne();
      } else if (choice < 750) {
        GetSeveral();
      } else if (choice < 950) {
        Iterate();
      } else {
        Maintain();
      }
    }
    ReleaseSnapshots();
  }

 private:
  using Read = TimestampStore::Read;

  struct Change {
    std::string key;
    uint64_t time = 0;
    std::optional<std::string> value;
  };
  struct Moment {
    const rocksdb_snapshot_t* snapshot = nullptr;
    VersionModel model;
  };

  void See(const std::string& call, const std::string& answer,
           const std::string& expected) {
    seen_.push_back(call + " -> " + answer);
    if (answer == expected) return;
    std::string before;
    for (size_t i = seen_.size() - std::min<size_t>(seen_.size(), 25);
         i < seen_.size(); ++i) {
      before += testing::PrintToString(seen_[i]) + "\n";
    }
    ADD_FAILURE() << before << "expected: " << testing::PrintToString(expected);
  }

  // Some keys begin with others, and their bytes look like parts of timestamps.
  std::string Key() {
    // The empty key fails an assertion in Debian's build of RocksDB.
    std::string key = options_.suits_rocksdb ? "k" : "";
    for (uint64_t size = random_.Uniform(4); size > 0; --size) {
      key += "\0c\xff"[random_.Uniform(3)];
    }
    return key;
  }
  bool IsBefore(const std::string& a, const std::string& b) const {
    return options_.reversed ? b < a : a < b;
  }
  uint64_t TimeSinceCutoff() {
    return cutoff_ + random_.Uniform(now_ - cutoff_ + 1);
  }

  Change NewChange() {
    Change change = {Key(), 0, std::nullopt};
    const bool is_late = !options_.suits_rocksdb && random_.OneIn(4);
    change.time = is_late ? TimeSinceCutoff() : ++now_;
    if (!random_.OneIn(4)) {
      change.value = random_.OneIn(8)
                         ? ""
                         : std::to_string(seen_.size()) +
                               std::string(random_.Uniform(1500), '.');
    }
    model_[change.key][change.time] = change.value;
    return change;
  }
  void WriteOne() {
    const auto [key, time, value] = NewChange();
    See(absl::StrCat(value ? "put " : "delete ", key, "@", time),
        store_.Write(key, time, value), "");
  }
  void WriteSeveral() {
    const auto batch = Owned(LISSOM_C(store_, writebatch_create)(),
                             LISSOM_C(store_, writebatch_destroy));
    for (uint64_t count = random_.Uniform(6); count > 0; --count) {
      const auto [key, time, value] = NewChange();
      const std::string stamp = Stamp(time);
      if (value.has_value()) {
        LISSOM_C(store_, writebatch_put_cf_with_ts)
        (batch.get(), store_.family, key.data(), key.size(), stamp.data(), 8,
         value->data(), value->size());
      } else {
        LISSOM_C(store_, writebatch_delete_cf_with_ts)
        (batch.get(), store_.family, key.data(), key.size(), stamp.data(), 8);
      }
    }
    LISSOM_C(store_, writebatch_put)(batch.get(), "plain", 5, "", 0);
    size_t size = 0;
    const char* const bytes =
        LISSOM_C(store_, writebatch_data)(batch.get(), &size);
    seen_.push_back(
        absl::StrCat("batch ", std::hash<std::string_view>()({bytes, size})));
    See("write",
        ErrorOf(LISSOM_C(store_, write), store_.db, store_.write, batch.get()),
        "");
  }

  // Draws the arguments of a read, and returns the model that it must see.
  const VersionModel& Draw(Read& read) {
    read.time = random_.OneIn(5) ? kNewest : TimeSinceCutoff();
    if (moments_.empty() || random_.OneIn(2)) return model_;
    const Moment& moment = moments_[random_.Uniform(moments_.size())];
    read.snapshot = moment.snapshot;
    return moment.model;
  }
  std::string AnswerOf(const VersionModel& model, const std::string& key,
                       const Read& read) const {
    for (const ModelEntry& entry : EntriesOf(model, read)) {
      if (entry.key == key) return store_.Shown(entry.time, entry.value);
    }
    return "absent";
  }
  void GetOne() {
    Read read;
    const VersionModel& model = Draw(read);
    const std::string key = Key();
    See(absl::StrCat("get ", key, "@", read.time), store_.Get(key, read),
        AnswerOf(model, key, read));
    if (options_.suits_rocksdb || cutoff_ == 0) return;
    read.time = cutoff_ - 1;
    See("get below the cutoff", store_.Get(key, read).substr(0, 16),
        "Invalid argument");
  }
  void GetSeveral() {
    constexpr size_t kCount = 3;
    Read read;
    const VersionModel& model = Draw(read);
    const std::string keys[kCount] = {Key(), Key(), Key()};
    const char* bytes[] = {keys[0].data(), keys[1].data(), keys[2].data()};
    const size_t sizes[] = {keys[0].size(), keys[1].size(), keys[2].size()};
    const rocksdb_column_family_handle_t* families[] = {
        store_.family, store_.family, store_.family};
    char* values[kCount];
    char* stamps[kCount];
    char* errors[kCount];
    size_t value_sizes[kCount];
    size_t stamp_sizes[kCount];
    store_.WithOptions(read, [&](const rocksdb_readoptions_t* its) {
      LISSOM_C(store_, multi_get_cf_with_ts)
      (store_.db, its, families, kCount, bytes, sizes, values, value_sizes,
       stamps, stamp_sizes, errors);
    });
    for (size_t i = 0; i < kCount; ++i) {
      std::string answer = Take(values[i], value_sizes[i]);
      const std::string stamp = Take(stamps[i], stamp_sizes[i]);
      if (stamp.size() == 8)
        answer = store_.Shown(TimeOf(stamp.data()), answer);
      if (errors[i] != nullptr) answer = Take(errors[i], strlen(errors[i]));
      See(absl::StrCat("multi_get ", keys[i], "@", read.time), answer,
          AnswerOf(model, keys[i], read));
    }
  }

  void Iterate() {
    Read read;
    const VersionModel& model = Draw(read);
    if (random_.OneIn(3)) read.start = std::min(TimeSinceCutoff(), read.time);
    if (random_.OneIn(3)) read.lower = Key();
    if (random_.OneIn(3)) read.upper = Key();
    if (read.lower && read.upper && !IsBefore(*read.lower, *read.upper)) {
      read.lower.reset();
    }
    std::vector<ModelEntry> entries = EntriesOf(model, read);
    std::erase_if(entries, [&](const ModelEntry& entry) {
      return (read.lower && IsBefore(entry.key, *read.lower)) ||
             (read.upper && !IsBefore(entry.key, *read.upper));
    });
    std::stable_sort(entries.begin(), entries.end(),
                     [this](const ModelEntry& a, const ModelEntry& b) {
                       return IsBefore(a.key, b.key);
                     });
    seen_.push_back(absl::StrCat(
        "iterator at ", read.time, " from ", read.start.value_or(kNewest), " [",
        read.lower.value_or("none"), ", ", read.upper.value_or("none"), ")"));
    store_.WithOptions(read, [&](const rocksdb_readoptions_t* its) {
      Walk(store_.NewIterator(its).get(), read, entries);
    });
  }
  void Walk(rocksdb_iterator_t* it, const Read& read,
            const std::vector<ModelEntry>& entries) {
    size_t at = entries.size();  // A larger number is no position either.
    const auto count_if = [&](auto condition) {
      return static_cast<size_t>(std::ranges::count_if(entries, condition));
    };
    for (int i = 0; i < 20 && !testing::Test::HasFailure(); ++i) {
      uint64_t move = random_.Uniform(at < entries.size() ? 20 : 4);
      // With iter_start_ts, RocksDB's backward moves can show versions that are
      // older than that, so only the model checks these moves.
      if (options_.suits_rocksdb && read.start.has_value()) move -= move % 2;
      const std::string key = Key();
      if (move == 0) {
        LISSOM_C(store_, iter_seek_to_first)(it);
        at = 0;
      } else if (move == 1) {
        LISSOM_C(store_, iter_seek_to_last)(it);
        at = entries.size() - 1;
      } else if (move == 2) {
        LISSOM_C(store_, iter_seek)(it, key.data(), key.size());
        at = count_if([&](auto& entry) { return IsBefore(entry.key, key); });
      } else if (move == 3) {
        LISSOM_C(store_, iter_seek_for_prev)(it, key.data(), key.size());
        at = count_if([&](auto& its) { return !IsBefore(key, its.key); }) - 1;
      } else if (move % 2 == 0) {
        LISSOM_C(store_, iter_next)(it);
        ++at;
      } else {
        LISSOM_C(store_, iter_prev)(it);
        --at;
      }
      See(absl::StrCat("move ", move, " ", key), store_.EntryOf(it, read),
          at >= entries.size()
              ? "end"
              : entries[at].key + "@" +
                    store_.Shown(entries[at].time, entries[at].value));
    }
    if (!options_.suits_rocksdb && random_.OneIn(4)) WriteOne();
  }

  void Maintain() {
    const uint64_t choice = random_.Uniform(50);
    if (choice < 18) {
      See("flush", store_.Flush(), "");
    } else if (choice < 26) {
      CompactSomeKeys();
    } else if (choice < 29) {
      seen_.emplace_back("compact");
      store_.Compact();
      if (options_.suits_rocksdb && cutoff_ != 0) CheckHistoryIsDropped();
    } else if (choice < 35) {
      cutoff_ = TimeSinceCutoff();
      if (options_.suits_rocksdb) store_.hidden_below = cutoff_;
      See(absl::StrCat("cutoff ", cutoff_), store_.RaiseCutoff(cutoff_), "");
    } else if (choice < 39) {
      moments_.push_back(
          {LISSOM_C(store_, create_snapshot)(store_.db), model_});
    } else if (choice < 46) {
      ReleaseSnapshots();
    } else {
      Reopen(/*trims=*/choice == 49);
    }
  }
  // Of the values below the cutoff, only those may stay that the present or a
  // snapshot reads.
  void CheckHistoryIsDropped() {
    constexpr unsigned char kForce = 2;
    const auto how = Owned(LISSOM_C(store_, compactoptions_create)(),
                           LISSOM_C(store_, compactoptions_destroy));
    LISSOM_C(store_, compactoptions_set_bottommost_level_compaction)
    (how.get(), kForce);
    LISSOM_C(store_, compact_range_cf_opt)
    (store_.db, store_.family, how.get(), nullptr, 0, nullptr, 0);
    std::set<std::pair<std::string, uint64_t>> needed;
    const auto add = [&](const VersionModel& model) {
      for (const ModelEntry& entry : EntriesOf(model, {cutoff_ - 1})) {
        needed.emplace(entry.key, entry.time);
      }
    };
    add(model_);
    for (const Moment& moment : moments_) add(moment.model);
    const std::string all = store_.AllVersions();
    size_t values = 0;
    for (size_t at = all.find("@0="); at != std::string::npos;
         at = all.find("@0=", at + 1)) {
      if (all.compare(at, 10, "@0=deleted") != 0) ++values;
    }
    See("surplus versions",
        std::to_string(values - std::min(values, needed.size())), "0");
  }
  void CompactSomeKeys() {
    const std::string a = Key();
    const std::string b = Key();
    const std::string& first = IsBefore(a, b) ? a : b;
    const std::string& last = IsBefore(a, b) ? b : a;
    seen_.push_back("compact " + first + " to " + last);
    LISSOM_C(store_, compact_range_cf)
    (store_.db, store_.family, first.data(), first.size(), last.data(),
     last.size());
  }
  void Reopen(bool trims) {
    ReleaseSnapshots();
    if (trims) {
      const uint64_t time = std::max(TimeSinceCutoff(), TimeSinceCutoff());
      See(absl::StrCat("trim ", time), store_.OpenAndTrim(time), "");
      for (auto& [key, versions] : model_) {
        versions.erase(versions.begin(), versions.lower_bound(time));
      }
    } else {
      See("reopen", store_.Open(), "");
    }
    // Debian's RocksDB fails an assertion if it is asked for a missing cutoff.
    if (cutoff_ == 0 && options_.suits_rocksdb) return;
    See("cutoff", std::to_string(store_.Cutoff()), std::to_string(cutoff_));
  }
  void ReleaseSnapshots() {
    for (const Moment& moment : std::exchange(moments_, {})) {
      LISSOM_C(store_, release_snapshot)(store_.db, moment.snapshot);
    }
  }

  TimestampStore& store_;
  const Options options_;
  Random random_;
  VersionModel model_;
  std::vector<Moment> moments_;
  uint64_t now_ = 1;  // The newest timestamp that was written.
  uint64_t cutoff_ = 0;
  std::vector<std::string> seen_;
};

}  // namespace lissom::c_helpers

#endif  // LISSOM_TESTS_SRC_ROCKSDB_TIMESTAMP_SCRIPT_H_

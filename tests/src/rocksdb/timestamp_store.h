// A database whose default column family is plain, and whose second family has
// timestamps. It makes the same C calls to lissom or to RocksDB. Calls return
// their result as a text, or their error.
#ifndef LISSOM_TESTS_SRC_ROCKSDB_TIMESTAMP_STORE_H_
#define LISSOM_TESTS_SRC_ROCKSDB_TIMESTAMP_STORE_H_

#include <dlfcn.h>

#include <cstdint>
#include <cstring>
#include <optional>
#include <string>
#include <string_view>
#include <utility>

#include "absl/strings/str_cat.h"
#include "gtest/gtest.h"
#include "tests/src/rocksdb/c_helpers.h"

// The function of this name in the library of a TimestampStore.
#define LISSOM_C(store, name) (store).Pick(&rocksdb_##name, "rocksdb_" #name)

namespace lissom::c_helpers {

inline constexpr uint64_t kNewest = UINT64_MAX;

// Timestamps are little-endian, so their bytes are not in order.
inline std::string Stamp(uint64_t time) {
  return {reinterpret_cast<const char*>(&time), sizeof time};
}
inline uint64_t TimeOf(const char* stamp) {
  uint64_t time = 0;
  std::memcpy(&time, stamp, sizeof time);
  return time;
}

// The callbacks of RocksDB's two built-in comparators with timestamps.
template <bool kReversed>
struct StampedOrder {
  static int Times(void*, const char* a, size_t, const char* b, size_t) {
    return TimeOf(a) == TimeOf(b) ? 0 : TimeOf(a) < TimeOf(b) ? -1 : 1;
  }
  static int Keys(void*, const char* a, size_t a_size, unsigned char a_has,
                  const char* b, size_t b_size, unsigned char b_has) {
    const std::string_view left(a, a_size - (a_has != 0 ? 8 : 0));
    const std::string_view right(b, b_size - (b_has != 0 ? 8 : 0));
    return kReversed ? right.compare(left) : left.compare(right);
  }
  static int Both(void*, const char* a, size_t a_size, const char* b,
                  size_t b_size) {
    const int by_key = Keys(nullptr, a, a_size, 1, b, b_size, 1);
    return by_key != 0 ? by_key
                       : Times(nullptr, b + b_size - 8, 8, a + a_size - 8, 8);
  }
  static const char* Name(void*) {
    return kReversed ? "rocksdb.ReverseBytewiseComparator.u64ts"
                     : "leveldb.BytewiseComparator.u64ts";
  }
  static rocksdb_comparator_t* New(
      decltype(&rocksdb_comparator_with_ts_create) create =
          rocksdb_comparator_with_ts_create) {
    return create(nullptr, Keep, Both, Times, Keys, Name, 8);
  }
};

class TimestampStore {
 public:
  // The arguments of a read.
  struct Read {
    uint64_t time = kNewest;
    std::optional<uint64_t> start = std::nullopt;  // For iter_start_ts.
    std::optional<std::string> lower = std::nullopt;
    std::optional<std::string> upper = std::nullopt;
    const rocksdb_snapshot_t* snapshot = nullptr;
  };

  // `library` is RocksDB's, or null for lissom. Its tables and levels are
  // small, so that the versions of a key are in many of them.
  explicit TimestampStore(std::string its_path, void* library = nullptr,
                          bool reversed = false)
      : library_(library), path(std::move(its_path)) {
    const auto create = LISSOM_C(*this, comparator_with_ts_create);
    order_ = reversed ? StampedOrder<true>::New(create)
                      : StampedOrder<false>::New(create);
    const char* const text =
        "write_buffer_size=65536;target_file_size_base=16384;"
        "max_bytes_for_level_base=32768;max_bytes_for_level_multiplier=2;"
        "level0_file_num_compaction_trigger=3;compression=kNoCompression;"
        "block_based_table_factory={block_size=512;"
        "filter_policy=bloomfilter:10}";
    EXPECT_EQ(
        ErrorOf(LISSOM_C(*this, get_options_from_string), plain, text, options),
        "");
    if (library != nullptr) {
      // With those settings RocksDB 7.8 sometimes misses a version, depending
      // on the timing of its compactions.
      LISSOM_C(*this, options_set_disable_auto_compactions)(options, 1);
      LISSOM_C(*this, options_set_target_file_size_base)(options, 1 << 26);
      LISSOM_C(*this, options_set_write_buffer_size)(options, 1 << 22);
    }
    LISSOM_C(*this, options_set_comparator)(options, order_);
    LISSOM_C(*this, options_set_create_if_missing)(plain, 1);
    LISSOM_C(*this, options_set_create_missing_column_families)(plain, 1);
  }
  ~TimestampStore() {
    Close();
    LISSOM_C(*this, writeoptions_destroy)(write);
    LISSOM_C(*this, options_destroy)(options);
    LISSOM_C(*this, options_destroy)(plain);
    LISSOM_C(*this, comparator_destroy)(order_);
  }
  TimestampStore(const TimestampStore&) = delete;
  TimestampStore& operator=(const TimestampStore&) = delete;

  template <typename Function>
  Function Pick(Function ours, const char* name) const {
    return library_ == nullptr
               ? ours
               : reinterpret_cast<Function>(dlsym(library_, name));
  }

  // `open` has the arguments of rocksdb_open_column_families, and `more` before
  // the error.
  template <typename Function, typename... More>
  std::string OpenWith(Function open, More... more) {
    Close();
    const char* names[] = {"default", "stamped"};
    const rocksdb_options_t* each[] = {plain, options};
    rocksdb_column_family_handle_t* handles[] = {nullptr, nullptr};
    std::string error = ErrorOf([&](char** its) {
      db = open(plain, path.c_str(), 2, names, each, handles, more..., its);
    });
    plain_family = handles[0];
    family = handles[1];
    return error;
  }
  std::string Open() { return OpenWith(LISSOM_C(*this, open_column_families)); }
  std::string OpenAndTrim(uint64_t time) {
    std::string stamp = Stamp(time);
    return OpenWith(LISSOM_C(*this, open_and_trim_history), stamp.data(),
                    stamp.size());
  }
  void Close() {
    if (db == nullptr) return;
    LISSOM_C(*this, column_family_handle_destroy)(plain_family);
    LISSOM_C(*this, column_family_handle_destroy)(family);
    LISSOM_C(*this, close)(std::exchange(db, nullptr));
  }

  // Without a value, this deletes the key.
  std::string Write(const std::string& key, uint64_t time,
                    const std::optional<std::string>& value) const {
    const std::string stamp = Stamp(time);
    if (!value.has_value()) {
      return ErrorOf(LISSOM_C(*this, delete_cf_with_ts), db, write, family,
                     key.data(), key.size(), stamp.data(), stamp.size());
    }
    return ErrorOf(LISSOM_C(*this, put_cf_with_ts), db, write, family,
                   key.data(), key.size(), stamp.data(), stamp.size(),
                   value->data(), value->size());
  }
  std::string Flush() const {
    const auto how = Owned(LISSOM_C(*this, flushoptions_create)(),
                           LISSOM_C(*this, flushoptions_destroy));
    return ErrorOf(LISSOM_C(*this, flush_cf), db, how.get(), family);
  }
  void Compact() const {
    LISSOM_C(*this, compact_range_cf)(db, family, nullptr, 0, nullptr, 0);
  }
  std::string RaiseCutoff(uint64_t time) const {
    return ErrorOf(LISSOM_C(*this, increase_full_history_ts_low), db, family,
                   Stamp(time).data(), 8);
  }
  uint64_t Cutoff() const {  // 0: there is none.
    const std::string stamp =
        ValueOf(LISSOM_C(*this, get_full_history_ts_low), db, family);
    return stamp.empty() ? 0 : TimeOf(stamp.data());
  }

  // Returns use(options), whose bytes are gone afterwards.
  template <typename Use>
  auto WithOptions(const Read& read, Use use) const {
    const auto owned = Owned(LISSOM_C(*this, readoptions_create)(),
                             LISSOM_C(*this, readoptions_destroy));
    rocksdb_readoptions_t* const its = owned.get();
    const std::string time = Stamp(read.time);
    const std::string start = Stamp(read.start.value_or(0));
    LISSOM_C(*this, readoptions_set_timestamp)(its, time.data(), 8);
    if (read.start.has_value()) {
      LISSOM_C(*this, readoptions_set_iter_start_ts)(its, start.data(), 8);
    }
    if (read.lower.has_value()) {
      LISSOM_C(*this, readoptions_set_iterate_lower_bound)
      (its, read.lower->data(), read.lower->size());
    }
    if (read.upper.has_value()) {
      LISSOM_C(*this, readoptions_set_iterate_upper_bound)
      (its, read.upper->data(), read.upper->size());
    }
    LISSOM_C(*this, readoptions_set_snapshot)(its, read.snapshot);
    return use(its);
  }
  auto NewIterator(const rocksdb_readoptions_t* read) const {
    return Owned(LISSOM_C(*this, create_iterator_cf)(db, read, family),
                 LISSOM_C(*this, iter_destroy));
  }

  // Returns "time=value", or "absent".
  std::string Get(const std::string& key, const Read& read) const {
    return WithOptions(read, [&](const rocksdb_readoptions_t* its) {
      char* stamp = nullptr;
      size_t stamp_size = 0;
      std::string value = ValueOf([&](size_t* size, char** error) {
        return LISSOM_C(*this, get_cf_with_ts)(db, its, family, key.data(),
                                               key.size(), size, &stamp,
                                               &stamp_size, error);
      });
      if (stamp == nullptr) return value;
      return Shown(TimeOf(Take(stamp, stamp_size).data()), value);
    });
  }
  std::string Get(const std::string& key, uint64_t time) const {
    return Get(key, Read{time});
  }

  // Returns "key@time=value", or "end" and the error. The value of a deletion
  // is "deleted".
  std::string EntryOf(const rocksdb_iterator_t* it, const Read& read) const {
    if (LISSOM_C(*this, iter_valid)(it) == 0) {
      return "end" + ErrorOf(LISSOM_C(*this, iter_get_error), it);
    }
    const auto take = [it](auto function) {
      size_t size = 0;
      const char* const bytes = function(it, &size);
      return std::string(bytes, size);
    };
    std::string key = take(LISSOM_C(*this, iter_key));
    std::string value = take(LISSOM_C(*this, iter_value));
    const std::string stamp = take(LISSOM_C(*this, iter_timestamp));
    if (read.start.has_value()) {
      const size_t size = key.size() - 16;
      if (key.substr(size, 8) != stamp) return "another timestamp in the key";
      if (key[size + 8] != 1) value = "deleted";
      key.resize(size);
    }
    return key + "@" + Shown(TimeOf(stamp.data()), value);
  }
  // Returns all entries, and then "end" and the error.
  std::string Scan(const Read& read) const {
    return WithOptions(read, [&](const rocksdb_readoptions_t* its) {
      const auto it = NewIterator(its);
      std::string text;
      for (LISSOM_C(*this, iter_seek_to_first)(it.get());
           LISSOM_C(*this, iter_valid)(it.get()) != 0;
           LISSOM_C(*this, iter_next)(it.get())) {
        text += EntryOf(it.get(), read) + " ";
      }
      return text + EntryOf(it.get(), read);
    });
  }
  std::string AllVersions() const { return Scan({.start = 0}); }

  // The padding of a value is left out.
  std::string Shown(uint64_t time, const std::string& value) const {
    return absl::StrCat(time < hidden_below ? 0 : time, "=",
                        value.substr(0, value.find('.')));
  }

 private:
  void* const library_;
  rocksdb_comparator_t* order_ = nullptr;

 public:
  const std::string path;
  // Of the database and the default family, and of the family with timestamps.
  rocksdb_options_t* const plain = LISSOM_C(*this, options_create)();
  rocksdb_options_t* const options = LISSOM_C(*this, options_create)();
  rocksdb_writeoptions_t* const write = LISSOM_C(*this, writeoptions_create)();
  rocksdb_t* db = nullptr;
  rocksdb_column_family_handle_t* plain_family = nullptr;
  rocksdb_column_family_handle_t* family = nullptr;
  // Older timestamps are shown as 0. RocksDB does that to some of the
  // timestamps below its cutoff.
  uint64_t hidden_below = 0;
};

}  // namespace lissom::c_helpers

#endif  // LISSOM_TESTS_SRC_ROCKSDB_TIMESTAMP_STORE_H_

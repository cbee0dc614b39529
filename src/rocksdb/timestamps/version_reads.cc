#include "src/rocksdb/timestamps/version_reads.h"

#include <algorithm>
#include <cstdlib>
#include <memory>
#include <new>
#include <utility>

#include "src/rocksdb/timestamps/version_iterator.h"
#include "src/rocksdb/written.h"

namespace lissom::rocksdb_c {
namespace {

const Family& FamilyOfKey(const rocksdb_t& handle, const ManyKeys& many,
                          size_t index) {
  return *handle.FamilyOf(many.families == nullptr ? many.family
                                                   : many.families[index]);
}

void CopyInto(PinnedValue& value, std::string_view bytes) {
  value.Reset();
  if (bytes.size() <= PinnedValue::kInlineBytes) return value.CopyInline(bytes);
  auto* const owner = new std::string(bytes);
  value.Pin(*owner, owner,
            [](void* its) { delete static_cast<std::string*>(its); });
}

}  // namespace

std::string_view ReadTimestampOf(const rocksdb_readoptions_t& options,
                                 const History& history) {
  if (options.timestamp().data() == nullptr) {
    Reject(
        "a read in a column family with timestamps needs "
        "rocksdb_readoptions_set_timestamp");
  }
  CheckTimestampSize(options.timestamp(), history.order().timestamp_bytes());
  return options.timestamp();
}

absl::Status GetVersion(const History& history, ReadOptions options,
                        const StampedKey& wanted, PinnedValue& value,
                        std::string* timestamp) {
  options.iterate_lower_bound = StoredKey(wanted);
  options.iterate_upper_bound = history.order().After(wanted.key);
  // These two options are only for the program's iterators.
  options.max_skipped_entries = 0;
  options.readahead_size = 0;
  const std::unique_ptr<Iterator> it =
      history.NewIteratorAt(options, wanted.timestamp);
  it->SeekToFirst();
  if (absl::Status status = it->status(); !status.ok()) return status;
  if (!it->Valid()) return absl::NotFoundError("");
  const MarkedValue marked = MarkedValueOf(it->value());
  if (marked.kind != VersionKind::kValue) return absl::NotFoundError("");
  CopyInto(value, marked.value);
  if (timestamp != nullptr) {
    *timestamp = it->key().substr(wanted.key.size(), wanted.timestamp.size());
  }
  return absl::OkStatus();
}

bool HasTimestamps(const rocksdb_t& handle, const ManyKeys& many) {
  const size_t families = many.families == nullptr ? 1 : many.count;
  for (size_t i = 0; i < families; ++i) {
    if (FamilyOfKey(handle, many, i).history != nullptr) return true;
  }
  return false;
}

void ReadManyVersions(const rocksdb_t& handle,
                      const rocksdb_readoptions_t& options,
                      const ManyKeys& many,
                      std::vector<std::string>* timestamps) {
  ReadMany(handle, many, [&](auto, auto keys, auto values, auto statuses) {
    if (timestamps != nullptr) timestamps->resize(keys.size());
    ReadOptions read = options.TranslateWithoutTimestamps();
    std::unique_ptr<const Snapshot> moment;  // All keys are read from it.
    if (read.snapshot == nullptr && keys.size() > 1) {
      moment = handle.db->GetSnapshot();
      if (moment == nullptr) throw Error("IO error: no snapshot is possible");
      read.snapshot = moment.get();
    }
    for (size_t i = 0; i < keys.size(); ++i) {
      const History& history = HistoryOf(FamilyOfKey(handle, many, i));
      statuses[i] = GetVersion(
          history, read, {keys[i], ReadTimestampOf(options, history)},
          values[i], timestamps == nullptr ? nullptr : &(*timestamps)[i]);
    }
  });
}

// In a family without timestamps, the timestamp of a value is empty.
char* GetCfWithTs(rocksdb_t* handle, const rocksdb_readoptions_t* options,
                  rocksdb_column_family_handle_t* family, std::string_view key,
                  size_t* size, char** timestamp, size_t* timestamp_size) {
  *size = 0;
  *timestamp = nullptr;
  *timestamp_size = 0;
  PinnedValue value;
  std::string found;
  if (!ReadKeySlowly(*handle, *options, family, key, value, &found)) {
    return nullptr;
  }
  size_t value_size = 0;
  std::unique_ptr<char, decltype(&std::free)> copy(
      Copy(value.view(), &value_size), &std::free);
  *timestamp = Copy(found, timestamp_size);
  *size = value_size;
  return copy.release();
}

void MultiGetCfWithTs(rocksdb_t* handle, const rocksdb_readoptions_t* options,
                      const rocksdb_column_family_handle_t* const* families,
                      size_t count, const char* const* keys,
                      const size_t* key_sizes, char** values,
                      size_t* value_sizes, char** timestamps,
                      size_t* timestamp_sizes, char** errors) {
  std::fill_n(timestamps, count, nullptr);
  std::fill_n(timestamp_sizes, count, 0);
  const ManyKeys many = {count,  families,    keys,  key_sizes,
                         values, value_sizes, errors};
  std::vector<std::string> found;
  if (HasTimestamps(*handle, many)) {
    ReadManyVersions(*handle, *options, many, &found);
  } else {
    MultiGetCf(handle, options, families, count, keys, key_sizes, values,
               value_sizes, errors);
  }
  for (size_t i = 0; i < count; ++i) {
    if (values[i] == nullptr) continue;
    try {
      timestamps[i] = Copy(found.empty() ? "" : found[i], &timestamp_sizes[i]);
    } catch (const std::bad_alloc&) {
      std::free(std::exchange(values[i], nullptr));
      value_sizes[i] = 0;
      ReportException(&errors[i]);
    }
  }
}

}  // namespace lissom::rocksdb_c

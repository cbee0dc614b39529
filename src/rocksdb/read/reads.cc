#include "src/rocksdb/read/reads.h"

#include <algorithm>
#include <utility>
#include <vector>

#include "src/rocksdb/errors.h"
#include "src/rocksdb/timestamps/version_reads.h"
#include "src/rocksdb/written.h"

namespace lissom::rocksdb_c {
namespace {

void ClearAnswers(const ManyKeys& many) {
  std::fill_n(many.errors, many.count, nullptr);
  if (many.pinned != nullptr) {
    std::fill_n(many.pinned, many.count, nullptr);
  } else {
    std::fill_n(many.values, many.count, nullptr);
    std::fill_n(many.value_sizes, many.count, 0);
  }
}

void Answer(const ManyKeys& many, size_t i, PinnedValue& value) {
  if (many.pinned != nullptr) {
    many.pinned[i] = new rocksdb_pinnableslice_t{std::move(value)};
  } else {
    many.values[i] = Copy(value.view(), &many.value_sizes[i]);
  }
}

void ReadManyOfDatabase(const rocksdb_t& handle,
                        const rocksdb_readoptions_t& options,
                        const ManyKeys& many) {
  if (HasTimestamps(handle, many)) [[unlikely]] {
    return ReadManyVersions(handle, options, many);
  }
  ReadMany(handle, many, [&](auto families, auto... rest) {
    if (many.families == nullptr) {
      handle.db->MultiGet(options.Translate(), handle.HandleOf(many.family),
                          rest...);
    } else {
      handle.db->MultiGet(options.Translate(), families, rest...);
    }
  });
}

// Reads a key of any family, as DB::Get does. With `from_memory` it reads no
// file. `timestamp` may be null.
absl::Status GetOfFamily(DB& db, const Family& family,
                         const rocksdb_readoptions_t& options, bool from_memory,
                         std::string_view key, PinnedValue& value,
                         std::string* timestamp) {
  const History* const history = family.history.get();
  ReadOptions read = history == nullptr ? options.Translate()
                                        : options.TranslateWithoutTimestamps();
  if (from_memory) read.read_tier = ReadTier::kCacheOnly;
  if (history == nullptr) return db.Get(read, family.handle, key, &value);
  return GetVersion(*history, std::move(read),
                    {key, ReadTimestampOf(options, *history)}, value,
                    timestamp);
}

}  // namespace

[[gnu::noinline]] void CheckFailedRead(const absl::Status& status) {
  if (!HasKind(status, ErrorKind::kKeyTooLong)) Throw(status);
}

[[gnu::noinline]] bool ReadKeySlowly(
    const rocksdb_t& handle, const rocksdb_readoptions_t& options,
    const rocksdb_column_family_handle_t* family, std::string_view key,
    PinnedValue& value, std::string* timestamp) {
  const absl::Status status =
      GetOfFamily(*handle.db, *handle.FamilyOf(family), options,
                  /*from_memory=*/false, key, value, timestamp);
  handle.CheckRefusal();
  return FoundInGet(handle, status, value);
}

void ReadMany(const rocksdb_t& handle, const ManyKeys& many,
              MultiGet read) try {
  ClearAnswers(many);
  std::vector<ColumnFamily> families(many.families == nullptr ? 0 : many.count);
  for (size_t i = 0; i < families.size(); ++i) {
    families[i] = handle.HandleOf(many.families[i]);
  }
  std::vector<std::string_view> keys(many.count);
  for (size_t i = 0; i < many.count; ++i) {
    keys[i] = many.slices != nullptr
                  ? std::string_view(many.slices[i].data, many.slices[i].size)
                  : std::string_view(many.keys[i], many.key_sizes[i]);
  }
  std::vector<PinnedValue> values(many.count);
  std::vector<absl::Status> statuses(many.count);
  read(families, keys, values, statuses);
  handle.CheckRefusal();
  if (handle.statistics != nullptr) {
    size_t bytes = 0;
    for (const PinnedValue& value : values) bytes += value.view().size();
    handle.statistics->reads().multiget_bytes += bytes;
  }
  for (size_t i = 0; i < many.count; ++i) {
    try {
      if (Found(statuses[i])) Answer(many, i, values[i]);
    } catch (...) {
      ReportException(&many.errors[i]);
    }
  }
} catch (...) {
  for (size_t i = 0; i < many.count; ++i) ReportException(&many.errors[i]);
}

char* GetCf(rocksdb_t* handle, const rocksdb_readoptions_t* options,
            rocksdb_column_family_handle_t* family, std::string_view key,
            size_t* size) {
  return ReadCopy(size, [&](PinnedValue& value) {
    return ReadKey(*handle, *options, family, key, value);
  });
}

rocksdb_pinnableslice_t* GetPinnedCf(rocksdb_t* handle,
                                     const rocksdb_readoptions_t* options,
                                     rocksdb_column_family_handle_t* family,
                                     std::string_view key) {
  return ReadPinned([&](PinnedValue& value) {
    return ReadKey(*handle, *options, family, key, value);
  });
}

rocksdb_pinnable_handle_t* GetPinnedCfV2(rocksdb_t* handle,
                                         const rocksdb_readoptions_t* options,
                                         rocksdb_column_family_handle_t* family,
                                         std::string_view key) {
  return ReadPinned<rocksdb_pinnable_handle_t>([&](PinnedValue& value) {
    return ReadKey(*handle, *options, family, key, value);
  });
}

const char* PinnablesliceValue(const rocksdb_pinnableslice_t* pinned,
                               size_t* size) {
  *size = pinned == nullptr ? 0 : pinned->value.view().size();
  if (pinned == nullptr) return nullptr;
  return *size == 0 ? "" : pinned->value.view().data();
}

unsigned char GetIntoBufferCf(rocksdb_t* handle,
                              const rocksdb_readoptions_t* options,
                              rocksdb_column_family_handle_t* family,
                              std::string_view key, char* buffer,
                              size_t capacity, size_t* size,
                              unsigned char* found) {
  *found = 0;
  *size = 0;
  PinnedValue value;
  if (!ReadKey(*handle, *options, family, key, value)) return 0;
  *found = 1;
  *size = value.view().size();
  if (*size > capacity) return 0;
  value.view().copy(buffer, capacity);
  return 1;
}

// Any error means that the key may exist, so a Get will follow and report it.
unsigned char KeyMayExistCf(rocksdb_t* handle,
                            const rocksdb_readoptions_t* options,
                            rocksdb_column_family_handle_t* family,
                            std::string_view key, char** bytes, size_t* size,
                            std::string_view /*timestamp*/,
                            unsigned char* has_value) try {
  if (has_value != nullptr) *has_value = 0;
  PinnedValue value;
  const absl::Status status =
      GetOfFamily(*handle->db, *handle->FamilyOf(family), *options,
                  /*from_memory=*/true, key, value, nullptr);
  handle->CheckRefusal();
  if (absl::IsUnavailable(status)) return 1;  // It is not in memory.
  const bool found = Found(status);
  // For a missing key RocksDB hands out an empty value, and grocksdb needs it.
  if (has_value != nullptr) {
    *bytes = Copy(found ? value.view() : "", size);
    *has_value = 1;
  }
  return found;
} catch (...) {
  return 1;
}

void MultiGetCf(rocksdb_t* handle, const rocksdb_readoptions_t* options,
                const rocksdb_column_family_handle_t* const* families,
                size_t count, const char* const* keys, const size_t* key_sizes,
                char** values, size_t* value_sizes, char** errors) {
  ReadManyOfDatabase(
      *handle, *options,
      {count, families, keys, key_sizes, values, value_sizes, errors});
}

void BatchedMultiGetCf(rocksdb_t* handle, const rocksdb_readoptions_t* options,
                       rocksdb_column_family_handle_t* family, size_t count,
                       const char* const* keys, const size_t* key_sizes,
                       rocksdb_pinnableslice_t** values, char** errors,
                       bool /*is_sorted*/) {
  ReadManyOfDatabase(*handle, *options,
                     {.count = count,
                      .keys = keys,
                      .key_sizes = key_sizes,
                      .errors = errors,
                      .family = family,
                      .pinned = values});
}

void BatchedMultiGetCfSlice(rocksdb_t* handle,
                            const rocksdb_readoptions_t* options,
                            rocksdb_column_family_handle_t* family,
                            size_t count, const rocksdb_slice_t* keys,
                            rocksdb_pinnableslice_t** values, char** errors,
                            bool /*is_sorted*/) {
  ReadManyOfDatabase(*handle, *options,
                     {.count = count,
                      .errors = errors,
                      .family = family,
                      .slices = keys,
                      .pinned = values});
}

}  // namespace lissom::rocksdb_c

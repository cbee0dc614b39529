#include "src/rocksdb/read/iterator.h"

#include <optional>
#include <string_view>
#include <utility>
#include <vector>

#include "src/rocksdb/read/iterator_layers.h"
#include "src/rocksdb/read/prefix_iterator.h"
#include "src/rocksdb/written.h"

rocksdb_iterator_t::~rocksdb_iterator_t() {
  // lissom takes an unread error for a mistake, and RocksDB does not.
  if (iterator != nullptr) iterator->status().IgnoreError();
}

namespace lissom::rocksdb_c {
namespace {

ReadOptions WithBounds(const rocksdb_readoptions_t& given,
                       const Family& family) {
  ReadOptions options = family.history == nullptr
                            ? given.Translate()
                            : given.TranslateWithoutTimestamps();
  if (given.bounds == nullptr) return options;
  const std::string_view lower = given.bounds->lower;
  const std::string_view upper = given.bounds->upper;
  if (lower.data() != nullptr) options.iterate_lower_bound = lower;
  if (upper.data() != nullptr) options.iterate_upper_bound = upper;
  return options;
}

// Gives the handle a new iterator, with the layers that its options ask for.
// `snapshot` owns that of the options, if they have one. Returns the iterator
// that the handle had, or null.
std::unique_ptr<Iterator> Begin(rocksdb_iterator_t& handle,
                                std::shared_ptr<const Snapshot> snapshot) {
  DB& db = *handle.database->db;
  std::unique_ptr<Iterator> iterator;
  const VersionIterator* versions = nullptr;
  if (const auto& history = handle.family->history) {
    if (handle.versions != nullptr) handle.window = handle.versions->window();
    auto made = std::make_unique<VersionIterator>(*history, handle.options,
                                                  handle.window);
    versions = made.get();
    iterator = std::move(made);
  }
  if (handle.stays_in_prefix) {
    iterator =
        WithinPrefix(db, handle.family, handle.options, std::move(snapshot),
                     handle.is_tailing, std::move(iterator));
  } else if (iterator == nullptr) {
    iterator = db.NewIterator(handle.options, handle.family->handle);
    Check(iterator->status());
    if (handle.is_tailing) {
      iterator =
          WithLaterWrites(std::move(iterator), db, *handle.family->comparator);
    }
  }
  if (const auto& statistics = handle.database->statistics) {
    iterator = WithStatistics(std::move(iterator), statistics);
  }
  if (handle.iterator != nullptr) handle.iterator->status().IgnoreError();
  handle.versions = versions;
  return std::exchange(handle.iterator, std::move(iterator));
}

// `moment` is for options without a snapshot. It may be null.
std::unique_ptr<rocksdb_iterator_t> NewIterator(
    const rocksdb_t& database, const rocksdb_readoptions_t& given,
    const rocksdb_column_family_handle_t* family,
    const std::shared_ptr<const Snapshot>& moment) {
  auto handle = std::make_unique<rocksdb_iterator_t>();
  handle->database = &database;
  handle->family = database.FamilyOf(family);
  try {
    handle->options = WithBounds(given, *handle->family);
    handle->given_bounds = given.bounds;
    handle->is_tailing = given.tailing != 0;
    std::shared_ptr<const Snapshot> snapshot;
    if (!handle->is_tailing) {
      snapshot =
          given.ready.snapshot == nullptr ? moment : given.snapshot.lock();
      if (snapshot == nullptr && given.ready.snapshot != nullptr) {
        Reject("the snapshot of the options was released");
      }
    }
    handle->options.snapshot = snapshot.get();
    if (given.bounds != nullptr) {
      handle->snapshot = snapshot;
      handle->sequence = snapshot != nullptr ? snapshot->sequence()
                                             : database.db->LatestSequence();
    }
    const rocksdb_options_t& options = handle->family->options;
    if (given.prefix_same_as_start != 0 && options.may_lack_prefix_extractor) {
      Refuse(
          "prefix_same_as_start with loaded options of a database that has "
          "saved none, unless the prefix extractor is set again");
    }
    handle->stays_in_prefix =
        given.prefix_same_as_start != 0 && options.prefix_extractor != nullptr;
    if (const auto& history = handle->family->history) {
      handle->window = WindowOf(given, *history);
      if (handle->stays_in_prefix && !handle->window.oldest.empty()) {
        Refuse("iter_start_ts together with prefix_same_as_start");
      }
    }
    if (given.pin_data != 0) {
      handle->pinned = std::make_unique<std::set<std::string, std::less<>>>();
    }
    Begin(*handle, std::move(snapshot));
  } catch (...) {
    handle->mark.SetToException();
  }
  return handle;
}

// `options` has the bounds for the keys of the batch. It may be null.
void AddBatch(rocksdb_iterator_t& handle, BatchIndex& index,
              const rocksdb_readoptions_t* options) try {
  if (handle.mark.is_set()) return;
  if (handle.versions != nullptr) RefuseWithTimestamps("a read of a batch");
  handle.has_batch = true;
  const ReadOptions bounds =
      options ? WithBounds(*options, *handle.family) : ReadOptions();
  handle.iterator->status().IgnoreError();  // In case the next line throws.
  handle.iterator =
      WithBatch(std::move(handle.iterator), handle.family, bounds, index);
} catch (...) {
  handle.mark.SetToException();
}

bool HasNewBounds(const rocksdb_iterator_t& handle) {
  const Bounds* const now = handle.given_bounds.get();
  const auto differs = [](const std::optional<std::string>& copy,
                          std::string_view bound) {
    return copy.has_value() && bound.data() != nullptr && *copy != bound;
  };
  return now != nullptr &&
         (differs(handle.options.iterate_lower_bound, now->lower) ||
          differs(handle.options.iterate_upper_bound, now->upper));
}

void TakeNewBounds(rocksdb_iterator_t& handle) {
  const auto take = [](std::optional<std::string>& copy,
                       std::string_view bound) {
    if (copy.has_value() && bound.data() != nullptr) copy = bound;
  };
  take(handle.options.iterate_lower_bound, handle.given_bounds->lower);
  take(handle.options.iterate_upper_bound, handle.given_bounds->upper);
}

// Returns a snapshot with which a new iterator shows what the handle does, or
// null. A compaction filter changes keys even under a snapshot.
std::shared_ptr<const Snapshot> SnapshotOf(const rocksdb_iterator_t& handle) {
  const rocksdb_options_t& options = handle.family->options;
  if (options.filter.has_value() || options.filter_factory != nullptr)
    return nullptr;
  if (auto snapshot = handle.snapshot.lock()) return snapshot;
  const std::shared_ptr<const Snapshot> now =
      handle.database->db->GetSnapshot();
  return now != nullptr && now->sequence() == handle.sequence ? now : nullptr;
}

// RocksDB's iterators follow later changes of their bounds, from the next seek
// on. lissom's cannot, so a new one takes over, if it can show the same moment.
// Returns the old one, because the target of the seek may be its key.
[[gnu::noinline]] std::unique_ptr<Iterator> FollowBounds(
    rocksdb_iterator_t& handle) {
  if (!handle.is_tailing) handle.kept_snapshot = SnapshotOf(handle);
  if (handle.has_batch ||
      (!handle.is_tailing && handle.kept_snapshot == nullptr)) {
    Refuse(
        "new bounds for an iterator that exists, unless it has a snapshot, no "
        "batch and no compaction filter");
  }
  handle.snapshot = handle.kept_snapshot;
  handle.options.snapshot = handle.kept_snapshot.get();
  TakeNewBounds(handle);
  return Begin(handle, handle.kept_snapshot);
}

template <typename Seek>
void SeekWith(rocksdb_iterator_t& handle, Seek seek) {
  if (handle.mark.is_set()) return;
  const std::unique_ptr<Iterator> replaced =
      HasNewBounds(handle) ? FollowBounds(handle) : nullptr;
  seek(*handle.iterator);
}

bool MayStep(const rocksdb_iterator_t& handle) {
  if (!handle.IsValid()) return false;
  if (HasNewBounds(handle)) Refuse("new bounds for an iterator without a seek");
  return true;
}

rocksdb_slice_t Show(const rocksdb_iterator_t& handle, std::string_view bytes) {
  if (handle.pinned != nullptr) bytes = *handle.pinned->emplace(bytes).first;
  return {bytes.empty() ? "" : bytes.data(), bytes.size()};
}

}  // namespace

rocksdb_iterator_t* CreateIteratorCf(rocksdb_t* database,
                                     const rocksdb_readoptions_t* options,
                                     rocksdb_column_family_handle_t* family) {
  return NewIterator(*database, *options, family, nullptr).release();
}

void CreateIterators(rocksdb_t* database, rocksdb_readoptions_t* options,
                     rocksdb_column_family_handle_t** families,
                     rocksdb_iterator_t** iterators, size_t count) {
  const std::shared_ptr<const Snapshot> moment = database->db->GetSnapshot();
  if (moment == nullptr) throw std::bad_alloc();
  std::vector<std::unique_ptr<rocksdb_iterator_t>> made(count);
  for (size_t i = 0; i < count; ++i) {
    made[i] = NewIterator(*database, *options, families[i], moment);
    made[i]->mark.Check();
  }
  for (size_t i = 0; i < count; ++i) iterators[i] = made[i].release();
}

rocksdb_iterator_t* NewIteratorWithBatch(rocksdb_t& database,
                                         const rocksdb_readoptions_t& options,
                                         rocksdb_column_family_handle_t* family,
                                         BatchIndex& index) {
  auto handle = NewIterator(database, options, family, nullptr);
  AddBatch(*handle, index, &options);
  return handle.release();
}

// The result takes the place of `base`.
rocksdb_iterator_t* WritebatchWiCreateIteratorWithBaseCfReadopts(
    rocksdb_writebatch_wi_t* batch, rocksdb_iterator_t* base,
    rocksdb_column_family_handle_t* family,
    const rocksdb_readoptions_t* options) {
  if (base->database->HandleOf(family).id() != base->family->handle.id()) {
    base->mark.SetToRefusal("a base iterator of another column family");
  }
  AddBatch(*base, *batch->index, options);
  return base;
}

void RefreshIterator(rocksdb_iterator_t& handle,
                     const std::shared_ptr<const Snapshot>& snapshot) {
  handle.mark.Check();
  if (handle.has_batch) Refuse("rocksdb_iter_refresh with a batch");
  if (handle.is_tailing && snapshot != nullptr) {
    Refuse("a snapshot for a tailing iterator");
  }
  handle.options.snapshot = snapshot.get();
  handle.snapshot = snapshot;
  handle.kept_snapshot.reset();
  handle.sequence = snapshot != nullptr ? snapshot->sequence()
                                        : handle.database->db->LatestSequence();
  if (HasNewBounds(handle)) TakeNewBounds(handle);
  Begin(handle, snapshot);
}

void IterRefresh(const rocksdb_iterator_t* handle) {
  RefreshIterator(const_cast<rocksdb_iterator_t&>(*handle), nullptr);
}

unsigned char IterValid(const rocksdb_iterator_t* handle) {
  return handle->IsValid();
}

void IterSeekToFirst(rocksdb_iterator_t* handle) {
  SeekWith(*handle, [](Iterator& its) { its.SeekToFirst(); });
}
void IterSeekToLast(rocksdb_iterator_t* handle) {
  SeekWith(*handle, [](Iterator& its) { its.SeekToLast(); });
}
void IterSeek(rocksdb_iterator_t* handle, std::string_view key) {
  SeekWith(*handle, [key](Iterator& its) { its.Seek(key); });
  handle->database->CheckRefusal();
}
void IterSeekForPrev(rocksdb_iterator_t* handle, std::string_view key) {
  SeekWith(*handle, [key](Iterator& its) { its.SeekForPrev(key); });
  handle->database->CheckRefusal();
}
void IterNext(rocksdb_iterator_t* handle) {
  if (MayStep(*handle)) handle->iterator->Next();
}
void IterPrev(rocksdb_iterator_t* handle) {
  if (MayStep(*handle)) handle->iterator->Prev();
}

rocksdb_slice_t IterKeySlice(const rocksdb_iterator_t* handle) {
  return Show(*handle, handle->IsValid() ? handle->iterator->key() : "");
}
rocksdb_slice_t IterValueSlice(const rocksdb_iterator_t* handle) {
  return Show(*handle, handle->IsValid() ? handle->iterator->value() : "");
}
rocksdb_slice_t IterTimestampSlice(const rocksdb_iterator_t* handle) {
  const bool has_one = handle->versions != nullptr && handle->IsValid();
  return Show(*handle, has_one ? handle->versions->timestamp() : "");
}

const char* IterKey(const rocksdb_iterator_t* handle, size_t* size) {
  *size = 0;
  const rocksdb_slice_t key = IterKeySlice(handle);
  *size = key.size;
  return key.data;
}
const char* IterValue(const rocksdb_iterator_t* handle, size_t* size) {
  *size = 0;
  const rocksdb_slice_t value = IterValueSlice(handle);
  *size = value.size;
  return value.data;
}
const char* IterTimestamp(const rocksdb_iterator_t* handle, size_t* size) {
  *size = 0;
  const rocksdb_slice_t timestamp = IterTimestampSlice(handle);
  *size = timestamp.size;
  return timestamp.data;
}

void IterGetError(const rocksdb_iterator_t* handle) {
  handle->mark.Check();
  Check(handle->iterator->status());
  handle->database->CheckRefusal();
}

}  // namespace lissom::rocksdb_c

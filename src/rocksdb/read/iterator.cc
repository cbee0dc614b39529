#include "src/rocksdb/read/iterator.h"

#include <algorithm>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "src/rocksdb/read/iterator_layers.h"
#include "src/rocksdb/read/prefix_iterator.h"
#include "src/rocksdb/written.h"
#include "util/binding_iterator.h"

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
// `snapshot` may be null.
void Begin(rocksdb_iterator_t& handle, const Snapshot* snapshot) {
  DB& db = *handle.database->db;
  ReadOptions& options = handle.of_database.options;
  options.snapshot = snapshot;
  std::unique_ptr<Iterator> iterator;
  const VersionIterator* versions = nullptr;
  if (const auto& history = handle.family->history) {
    if (handle.versions != nullptr) handle.window = handle.versions->window();
    auto made =
        std::make_unique<VersionIterator>(*history, options, handle.window);
    versions = made.get();
    iterator = std::move(made);
  } else {
    iterator = db.NewIterator(options, handle.family->handle);
    Check(iterator->status());
  }
  if (handle.is_tailing) {
    iterator =
        WithLaterWrites(std::move(iterator), db, *handle.family->comparator);
  }
  if (handle.stays_in_prefix) {
    iterator = WithinPrefix(std::move(iterator), handle.family, options);
  }
  if (const auto& statistics = handle.database->statistics) {
    iterator = WithStatistics(std::move(iterator), statistics);
  }
  if (handle.iterator != nullptr) handle.iterator->status().IgnoreError();
  handle.versions = versions;
  handle.iterator = std::move(iterator);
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
    handle->of_database = {WithBounds(given, *handle->family), given.bounds};
    handle->is_tailing = given.tailing != 0;
    std::shared_ptr<const Snapshot> snapshot;
    if (!handle->is_tailing) {
      snapshot =
          given.ready.snapshot == nullptr ? moment : given.snapshot.lock();
      if (snapshot == nullptr && given.ready.snapshot != nullptr) {
        Reject("the snapshot of the options was released");
      }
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
    Begin(*handle, snapshot.get());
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
  FollowedOptions& bounds = handle.of_batches.emplace_front();
  if (options != nullptr) {
    bounds = {WithBounds(*options, *handle.family), options->bounds};
  }
  handle.iterator->status().IgnoreError();  // In case the next line throws.
  handle.iterator = WithBatch(std::move(handle.iterator), handle.family,
                              bounds.options, index);
} catch (...) {
  handle.mark.SetToException();
}

bool HasNewBounds(const rocksdb_iterator_t& handle) {
  return handle.of_database.HasNewBounds() ||
         (!handle.of_batches.empty() &&
          std::ranges::any_of(handle.of_batches,
                              &FollowedOptions::HasNewBounds));
}

[[gnu::noinline]] void FollowBounds(rocksdb_iterator_t& handle) {
  for (FollowedOptions& each : handle.of_batches) each.TakeNewBounds();
  handle.of_database.TakeNewBounds();
  BindingIterator::Of(*handle.iterator).SetBounds(handle.of_database.options);
}

template <typename Seek>
void SeekWith(rocksdb_iterator_t& handle, std::string_view target, Seek seek) {
  if (handle.mark.is_set()) return;
  if (!HasNewBounds(handle)) return seek(*handle.iterator, target);
  const std::string copy(target);  // It may be the iterator's own key.
  FollowBounds(handle);
  seek(*handle.iterator, copy);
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

bool FollowedOptions::HasNewBounds() const {
  const auto differs = [](const std::optional<std::string>& copy,
                          std::string_view bound) {
    return copy.has_value() && bound.data() != nullptr && *copy != bound;
  };
  return given != nullptr &&
         (differs(options.iterate_lower_bound, given->lower) ||
          differs(options.iterate_upper_bound, given->upper));
}

void FollowedOptions::TakeNewBounds() {
  if (given == nullptr) return;
  const auto take = [](std::optional<std::string>& copy,
                       std::string_view bound) {
    if (copy.has_value() && bound.data() != nullptr) copy = bound;
  };
  take(options.iterate_lower_bound, given->lower);
  take(options.iterate_upper_bound, given->upper);
}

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
  if (!handle.of_batches.empty()) Refuse("rocksdb_iter_refresh with a batch");
  if (handle.is_tailing && snapshot != nullptr) {
    Refuse("a snapshot for a tailing iterator");
  }
  handle.of_database.TakeNewBounds();
  Begin(handle, snapshot.get());
}

void IterRefresh(const rocksdb_iterator_t* handle) {
  RefreshIterator(const_cast<rocksdb_iterator_t&>(*handle), nullptr);
}

unsigned char IterValid(const rocksdb_iterator_t* handle) {
  return handle->IsValid();
}

void IterSeekToFirst(rocksdb_iterator_t* handle) {
  SeekWith(*handle, "",
           [](Iterator& its, std::string_view) { its.SeekToFirst(); });
}
void IterSeekToLast(rocksdb_iterator_t* handle) {
  SeekWith(*handle, "",
           [](Iterator& its, std::string_view) { its.SeekToLast(); });
}
void IterSeek(rocksdb_iterator_t* handle, std::string_view key) {
  SeekWith(*handle, key,
           [](Iterator& its, std::string_view to) { its.Seek(to); });
  handle->database->CheckRefusal();
}
void IterSeekForPrev(rocksdb_iterator_t* handle, std::string_view key) {
  SeekWith(*handle, key,
           [](Iterator& its, std::string_view to) { its.SeekForPrev(to); });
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

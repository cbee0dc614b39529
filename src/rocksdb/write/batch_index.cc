#include "src/rocksdb/write/batch_index.h"

#include <algorithm>
#include <utility>

#include "src/rocksdb/read/reads.h"
#include "src/rocksdb/written.h"

namespace lissom::rocksdb_c {
namespace {

bool ReadThroughBatch(rocksdb_writebatch_wi_t& batch, const rocksdb_t& handle,
                      const rocksdb_readoptions_t& options,
                      const rocksdb_column_family_handle_t* named,
                      std::string_view key, PinnedValue& value) {
  const Family& family = *handle.FamilyOf(named);
  if (family.history != nullptr) RefuseWithTimestamps("a read of a batch");
  const KeyChanges changes =
      batch.index->ChangesOf(family.handle.id(), family.comparator, key);
  const bool found =
      !changes.replaces && ReadKey(handle, options, named, key, value);
  handle.CheckRefusal();
  if (!changes.replaces && changes.operands.empty()) return found;
  std::optional<std::string> after =
      changes.Apply(key, found ? std::optional(value.view()) : std::nullopt,
                    family.options.merge_operator.get());
  if (!after.has_value()) return false;
  auto* const owner = new std::string(*std::move(after));
  value.Reset();
  value.Pin(*owner, owner,
            [](void* its) { delete static_cast<std::string*>(its); });
  return true;
}

}  // namespace

std::optional<std::string> KeyChanges::Apply(
    std::string_view key, const std::optional<std::string_view>& before,
    const MergeOperator* merge_operator) const {
  const std::optional<std::string_view>& existing = replaces ? value : before;
  if (operands.empty()) return std::optional<std::string>(existing);
  if (merge_operator == nullptr) Reject("a merge needs a merge operator");
  std::string result;
  if (!merge_operator->FullMerge({key, existing, operands}, &result)) {
    throw Error(kFailedMerge);
  }
  return result;
}

void BatchIndex::CatchUp() {
  batch_.mark().Check();
  end_ = std::min(end_, batch_.TakeMinSize());
  while (!family_of_record_.empty() &&
         family_of_record_.back()->offsets.back() >= end_) {
    OfFamily& family = *family_of_record_.back();
    if (family.places.size() == family.offsets.size()) {
      const Keys::iterator place = family.places.back();
      place->second.pop_back();
      if (place->second.empty()) family.keys.erase(place);
      family.places.pop_back();
    }
    family.offsets.pop_back();
    family_of_record_.pop_back();
  }
  while (end_ < batch_.bytes().size()) {
    const size_t offset = end_;
    const Record record = batch_.Read(end_);
    if (record.kind == Record::Kind::kLogData) continue;
    OfFamily& family = families_[record.family];
    family.offsets.push_back(offset);
    family_of_record_.push_back(&family);
  }
}

const BatchIndex::Keys& BatchIndex::SortedKeys(
    uint32_t id, const std::shared_ptr<const Comparator>& comparator) try {
  CatchUp();
  OfFamily& family = families_[id];
  if (comparator != nullptr && comparator.get() != family.comparator) {
    family.places.clear();
    family.keys = Keys(Less{comparator});
    family.comparator = comparator.get();
  }
  while (family.places.size() < family.offsets.size()) {
    const size_t offset = family.offsets[family.places.size()];
    size_t end = offset;
    const auto place =
        family.keys.try_emplace(std::string(batch_.Read(end).key)).first;
    place->second.push_back(offset);
    family.places.push_back(place);
  }
  return family.keys;
} catch (...) {
  // A step may be half done, so the next read begins again.
  family_of_record_.clear();
  families_.clear();
  end_ = Batch::kHeaderBytes;
  throw;
}

const BatchIndex::Keys& BatchIndex::KeysOf(
    uint32_t family, const std::shared_ptr<const Comparator>& comparator) {
  MutexLock lock(mu_);
  return SortedKeys(family, comparator);
}

KeyChanges BatchIndex::ChangesAt(const std::vector<size_t>& offsets) const {
  KeyChanges changes;
  for (auto at = offsets.rbegin(); at != offsets.rend(); ++at) {
    size_t offset = *at;
    const Record record = batch_.Read(offset);
    if (record.kind != Record::Kind::kMerge) {
      changes.replaces = true;
      if (record.kind == Record::Kind::kPut) changes.value = record.value;
      break;
    }
    changes.operands.push_back(record.value);
  }
  std::reverse(changes.operands.begin(), changes.operands.end());
  return changes;
}

KeyChanges BatchIndex::ChangesOf(
    uint32_t family, const std::shared_ptr<const Comparator>& comparator,
    std::string_view key) {
  MutexLock lock(mu_);
  const Keys& keys = SortedKeys(family, comparator);
  const auto found = keys.find(key);
  return found == keys.end() ? KeyChanges() : ChangesAt(found->second);
}

// A read sees only the last change of a key, so `overwrites` makes no
// difference. The order of keys is that of the database that is read, and until
// then that of `comparator`.
rocksdb_writebatch_wi_t* WritebatchWiCreateWithParams(
    rocksdb_comparator_t* comparator, size_t /*reserved_bytes*/,
    unsigned char /*overwrites*/, size_t max_bytes, size_t /*checksum_bytes*/) {
  auto batch = std::make_unique<Batch>();
  batch->set_max_bytes(max_bytes);
  auto index = std::make_unique<BatchIndex>(*batch);
  if (comparator != nullptr) {
    batch->set_default_timestamp_bytes(comparator->order.timestamp_bytes);
    index->KeysOf(
        0, NewComparator(comparator->order, std::make_shared<Refusal>()));
  }
  // The allocation comes before the releases.
  return new rocksdb_writebatch_wi_t(*batch.release(), *index.release());
}

rocksdb_writebatch_wi_t* WritebatchWiCreate(size_t reserved_bytes,
                                            unsigned char overwrites) {
  return WritebatchWiCreateWithParams(nullptr, reserved_bytes, overwrites, 0,
                                      0);
}

rocksdb_writebatch_wi_t* WritebatchWiCreateFrom(std::string_view /*bytes*/) {
  rocksdb_writebatch_wi_t* const handle = WritebatchWiCreate(0, 0);
  handle->mark.SetToRefusal("rocksdb_writebatch_wi_create_from");
  return handle;
}

void WritebatchWiDestroy(rocksdb_writebatch_wi_t* handle) {
  if (handle == nullptr) return;
  delete handle->index;
  delete handle->batch;
  delete handle;
}

char* WritebatchWiGetFromBatchCf(rocksdb_writebatch_wi_t* handle,
                                 const rocksdb_options_t* /*options*/,
                                 rocksdb_column_family_handle_t* named,
                                 std::string_view key, size_t* size) {
  *size = 0;
  const Family* const family = named == nullptr ? nullptr : named->family.get();
  if (family == nullptr ? handle->batch->default_timestamp_bytes() != 0
                        : family->history != nullptr) {
    RefuseWithTimestamps("a read of a batch");
  }
  const KeyChanges changes =
      family == nullptr ? handle->index->ChangesOf(0, nullptr, key)
                        : handle->index->ChangesOf(family->handle.id(),
                                                   family->comparator, key);
  if (!changes.replaces && !changes.operands.empty()) {
    throw Error("Merge in progress: the value depends on the database");
  }
  const std::optional<std::string> value = changes.Apply(
      key, changes.value,
      family == nullptr ? nullptr : family->options.merge_operator.get());
  return value.has_value() ? Copy(*value, size) : nullptr;
}

char* WritebatchWiGetFromBatchAndDbCf(rocksdb_writebatch_wi_t* batch,
                                      rocksdb_t* handle,
                                      const rocksdb_readoptions_t* options,
                                      rocksdb_column_family_handle_t* family,
                                      std::string_view key, size_t* size) {
  return ReadCopy(size, [&](PinnedValue& value) {
    return ReadThroughBatch(*batch, *handle, *options, family, key, value);
  });
}

rocksdb_pinnableslice_t* WritebatchWiGetPinnedFromBatchAndDbCf(
    rocksdb_writebatch_wi_t* batch, rocksdb_t* handle,
    const rocksdb_readoptions_t* options,
    rocksdb_column_family_handle_t* family, std::string_view key) {
  return ReadPinned([&](PinnedValue& value) {
    return ReadThroughBatch(*batch, *handle, *options, family, key, value);
  });
}

}  // namespace lissom::rocksdb_c

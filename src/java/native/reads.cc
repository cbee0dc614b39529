// The native methods of Reads.java and Snapshot.java.
#include "src/java/native/reads.h"

#include <memory>
#include <string_view>
#include <utility>

#include "src/rocksdb/written.h"

namespace lissom::java {
namespace {

// A key that the comparator cannot read must fail only its own call.
bool TryAndRead(const rocksdb_t& db, const rocksdb_readoptions_t& options,
                const rocksdb_column_family_handle_t* family,
                std::string_view key, PinnedValue& value) {
  db.OrderOf(family).TryKey(key);
  return c::ReadKey(db, options, family, key, value);
}

jbyteArray GetValue(rocksdb_t* db, const rocksdb_readoptions_t* options,
                    rocksdb_column_family_handle_t* family,
                    std::string_view key, Room* room) {
  PinnedValue value;
  return TryAndRead(*db, *options, family, key, value)
             ? room->Give(value.view())
             : room->GiveNothing();
}

void GetValueInto(rocksdb_t* db, const rocksdb_readoptions_t* options,
                  rocksdb_column_family_handle_t* family, std::string_view key,
                  Room* room, jobject target, jint offset, jint capacity) {
  PinnedValue value;
  room->GiveNothing();
  if (!TryAndRead(*db, *options, family, key, value)) return;
  room->GiveInto(value.view(), target, offset, capacity);
}

bool KeyExists(rocksdb_t* db, const rocksdb_readoptions_t* options,
               rocksdb_column_family_handle_t* family, std::string_view key) {
  PinnedValue value;
  return TryAndRead(*db, *options, family, key, value);
}

// Returns no element if the key does not exist, and one without a value if only
// a real read can tell. That read will also report an error.
FoundValues GetFromMemory(rocksdb_t* db, const rocksdb_readoptions_t* given,
                          rocksdb_column_family_handle_t* family,
                          std::string_view key, bool wants_value) {
  db->OrderOf(family).TryKey(key);
  ReadOptions options = given->Translate();
  options.read_tier = ReadTier::kCacheOnly;
  PinnedValue value;
  const absl::Status status =
      db->db->Get(options, db->HandleOf(family), key, &value);
  db->CheckRefusal();
  FoundValues found(absl::IsNotFound(status) ? 0 : 1);
  if (status.ok() && wants_value) found[0] = std::move(value);
  return found;
}

FoundValues GetValues(rocksdb_t* db, const rocksdb_readoptions_t* options,
                      const std::vector<int64_t>& families,
                      const std::vector<Bytes>& keys) {
  return ReadAll(*db, families, keys, [&](auto... arguments) {
    db->db->MultiGet(options->Translate(), arguments...);
  });
}

struct OwnedSnapshot : rocksdb_snapshot_t {
  std::shared_ptr<const Snapshot> owner;
};

// Returns null if the engine is closed, or has no memory.
OwnedSnapshot* TakeSnapshot(rocksdb_t* db) {
  auto made = std::make_unique<OwnedSnapshot>();
  made->owner = db->db->GetSnapshot();
  if (made->owner == nullptr) return nullptr;
  made->snapshot = &made->owner;
  made->sequence = made->owner->sequence();
  return made.release();
}

const Natives kReadsNatives("Reads", {Native<GetValue>("get"),
                                      Native<GetValueInto>("getInto"),
                                      Native<KeyExists>("exists"),
                                      Native<GetFromMemory>("getFromMemory"),
                                      Native<GetValues>("getAll")});
const Natives kSnapshotNatives(
    "Snapshot", {Native<TakeSnapshot>("create"),
                 Native<c::SnapshotGetSequenceNumber>("sequenceOf"),
                 Native<Delete<OwnedSnapshot>>("free")});

}  // namespace

FoundValues ReadAll(const rocksdb_t& db, const std::vector<int64_t>& families,
                    const std::vector<Bytes>& keys, c::MultiGet read) {
  std::vector<ColumnFamily> handles(keys.size());
  for (size_t i = 0; i < keys.size(); ++i) {
    const auto* const family = Type<rocksdb_column_family_handle_t*>::From(
        families.empty() ? 0 : families.at(i));
    db.OrderOf(family).TryKey(keys[i]);
    handles[i] = db.HandleOf(family);
  }
  const std::vector<std::string_view> views(keys.begin(), keys.end());
  std::vector<PinnedValue> values(keys.size());
  std::vector<absl::Status> statuses(keys.size());
  read(handles, views, values, statuses);
  db.CheckRefusal();
  FoundValues found(keys.size());
  size_t bytes = 0;
  for (size_t i = 0; i < keys.size(); ++i) {
    if (!c::Found(statuses[i])) continue;
    bytes += values[i].view().size();
    found[i] = std::move(values[i]);
  }
  if (db.statistics != nullptr) db.statistics->reads().multiget_bytes += bytes;
  return found;
}

}  // namespace lissom::java

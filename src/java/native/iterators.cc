// The native methods of RocksIterator.java, which explains their results.
#include <cstdint>
#include <memory>
#include <string_view>

#include "absl/cleanup/cleanup.h"
#include "src/java/native/arguments.h"
#include "src/rocksdb/read/iterator.h"
#include "src/rocksdb/written.h"

namespace lissom::java {
namespace {

enum class Move : uint8_t { kNext, kPrev, kFirst, kLast, kSeek, kSeekForPrev };

constexpr int kAtNoEntry = -1;
constexpr size_t kLeftOut = 0x7fff;
constexpr size_t kMaxEntryBytes = 1024;

void MakeMove(rocksdb_iterator_t* handle, Move move,
              std::string_view target) try {
  if (move >= Move::kSeek) handle->family->options.order.TryKey(target);
  switch (move) {
    case Move::kNext:
      return c::IterNext(handle);
    case Move::kPrev:
      return c::IterPrev(handle);
    case Move::kFirst:
      return c::IterSeekToFirst(handle);
    case Move::kLast:
      return c::IterSeekToLast(handle);
    case Move::kSeek:
      return c::IterSeek(handle, target);
    case Move::kSeekForPrev:
      return c::IterSeekForPrev(handle, target);
  }
} catch (...) {
  handle->mark.SetToException();
}

// Returns the size of `part`, or kLeftOut.
size_t Bring(std::string_view part, size_t offset, Room& room) {
  if (offset + part.size() > kMaxEntryBytes) return kLeftOut;
  return part.copy(room.bytes + offset, part.size());
}

// The bounds have no data unless they may have changed.
void OfferBounds(c::FollowedOptions& followed, std::string_view lower,
                 std::string_view upper) {
  if (lower.data() == nullptr && upper.data() == nullptr) return;
  followed.given = std::make_shared<c::Bounds>(c::Bounds{lower, upper});
}

// A Java iterator shows at most one batch.
int MoveIterator(rocksdb_iterator_t* handle, int move, std::string_view target,
                 std::string_view lower, std::string_view upper,
                 std::string_view batch_lower, std::string_view batch_upper,
                 Room* room) {
  {
    // The bytes of the bounds last only for this call.
    const absl::Cleanup forget_bounds = [handle] {
      handle->of_database.given.reset();
      for (c::FollowedOptions& batch : handle->of_batches) batch.given.reset();
    };
    OfferBounds(handle->of_database, lower, upper);
    for (c::FollowedOptions& batch : handle->of_batches) {
      OfferBounds(batch, batch_lower, batch_upper);
    }
    MakeMove(handle, static_cast<Move>(move), target);
  }
  handle->database->CheckRefusal();
  if (!handle->IsValid()) {
    c::IterGetError(handle);
    return kAtNoEntry;
  }
  const size_t key = Bring(handle->iterator->key(), 0, *room);
  const size_t value = Bring(handle->iterator->value(), key, *room);
  return static_cast<int>(key << 16 | value);
}

jbyteArray FetchPart(rocksdb_iterator_t* handle, bool is_value, Room* room) {
  const rocksdb_slice_t part =
      is_value ? c::IterValueSlice(handle) : c::IterKeySlice(handle);
  return room->Give({part.data, part.size});
}

void FetchPartInto(rocksdb_iterator_t* handle, bool is_value, Room* room,
                   jobject target, jint offset, jint capacity) {
  const rocksdb_slice_t part =
      is_value ? c::IterValueSlice(handle) : c::IterKeySlice(handle);
  room->GiveInto({part.data, part.size}, target, offset, capacity);
}

void RefreshTo(rocksdb_iterator_t* handle, const rocksdb_snapshot_t* given) {
  const bool has_one = given != nullptr && given->snapshot != nullptr;
  c::RefreshIterator(*handle, has_one ? *given->snapshot : nullptr);
}

const Natives kRocksIteratorNatives(
    "RocksIterator",
    {Native<c::CreateIteratorCf>("create"), Native<MoveIterator>("move"),
     Native<FetchPart>("fetch"), Native<FetchPartInto>("fetchInto"),
     Native<RefreshTo>("refreshTo"), Native<c::IterGetError>("checkStatus"),
     Native<Delete<rocksdb_iterator_t>>("free")});

}  // namespace
}  // namespace lissom::java

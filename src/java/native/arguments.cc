#include "src/java/native/arguments.h"

#include <algorithm>

#include "src/java/native/java_method.h"
#include "src/rocksdb/written.h"

namespace lissom::java {
namespace {

// As Call.options writes them.
struct PackedReadOptions {
  jlong flags;
  jlong read_tier;
  uint64_t readahead_size;
  uint64_t max_skippable_internal_keys;
  uint64_t deadline;
  const rocksdb_snapshot_t* snapshot;
  jlong lower_bound;
  jlong upper_bound;
};

bool HasBit(jlong flags, int index) { return (flags >> index & 1) != 0; }

void* AddressOfBuffer(jobject buffer) {
  return Jni().GetDirectBufferAddress(buffer);
}

// Returns memory that begins with `size`, and has that many bytes more.
jint* AllocateSized(jint size) {
  auto* const memory =
      static_cast<jint*>(c::Allocate(sizeof(size) + static_cast<size_t>(size)));
  *memory = size;
  return memory;
}

void* CopyArray(jbyteArray array, jint offset, jint size) {
  JNIEnv& jni = Jni();
  jint* const copy = AllocateSized(size);
  jni.GetByteArrayRegion(array, offset, size,
                         reinterpret_cast<jbyte*>(copy + 1));
  return copy;
}

void* CopyBuffer(jobject buffer) {
  const jlong size = Jni().GetDirectBufferCapacity(buffer);
  const void* const bytes = AddressOfBuffer(buffer);
  jint* const copy = AllocateSized(static_cast<jint>(size));
  if (size > 0) std::memcpy(copy + 1, bytes, static_cast<size_t>(size));
  return copy;
}

const Natives kCallNatives("Call",
                           {Native<CallbackScope::IsActive>("isInCallback"),
                            Native<AddressOfBuffer>("addressOf"),
                            Native<CopyArray>("copyArray"),
                            Native<CopyBuffer>("copyBuffer"),
                            Native<c::Free>("free")});

}  // namespace

void Room::GiveInto(std::string_view result, jobject target, jint offset,
                    jint capacity) {
  if (result.size() > INT32_MAX) c::Reject("a value is too large for Java");
  size = static_cast<int32_t>(result.size());
  if (result.size() <= sizeof(bytes)) {
    result.copy(bytes, result.size());
    return;
  }
  JNIEnv& jni = Jni();
  const jint count = std::min(size, capacity);
  const jlong direct_bytes = jni.GetDirectBufferCapacity(target);
  if (direct_bytes < 0) {
    jni.SetByteArrayRegion(static_cast<jbyteArray>(target), offset, count,
                           reinterpret_cast<const jbyte*>(result.data()));
  } else if (count > direct_bytes - offset) {
    c::Reject("another thread has moved the buffer");
  } else {
    result.copy(static_cast<char*>(AddressOfBuffer(target)) + offset,
                static_cast<size_t>(count));
  }
}

Type<const rocksdb_readoptions_t*>::Options::Options(jlong address) {
  if (address == 0) return;
  PackedReadOptions packed = {};
  std::memcpy(&packed, Type<void*>::From(address), sizeof(packed));
  value.verify_checksums = HasBit(packed.flags, 0);
  value.fill_cache = HasBit(packed.flags, 1);
  value.tailing = HasBit(packed.flags, 2);
  value.prefix_same_as_start = HasBit(packed.flags, 3);
  value.total_order_seek = HasBit(packed.flags, 4);
  value.ignore_range_deletions = HasBit(packed.flags, 5);
  value.read_tier = static_cast<int>(packed.read_tier);
  value.readahead_size = packed.readahead_size;
  value.max_skippable_internal_keys = packed.max_skippable_internal_keys;
  value.deadline = packed.deadline;
  c::AfterChange(value);
  if (packed.snapshot != nullptr) {
    c::ReadoptionsSetSnapshot(&value, packed.snapshot);
  }
  if (packed.lower_bound == 0 && packed.upper_bound == 0) return;
  using View = Type<std::string_view>;
  c::ReadoptionsSetIterateLowerBound(&value, View::From(packed.lower_bound));
  c::ReadoptionsSetIterateUpperBound(&value, View::From(packed.upper_bound));
}

Temporary<rocksdb_writeoptions_t> Type<const rocksdb_writeoptions_t*>::From(
    jlong flags) {
  Temporary<rocksdb_writeoptions_t> options;
  options.value.sync = HasBit(flags, 0);
  options.value.disable_WAL = HasBit(flags, 1);
  options.value.no_slowdown = HasBit(flags, 2);
  options.value.ignore_missing_column_families = HasBit(flags, 3);
  options.value.low_pri = HasBit(flags, 4);
  c::AfterChange(options.value);
  return options;
}

}  // namespace lissom::java

// The native methods of Writes.java.
#include "src/rocksdb/write/writes.h"

#include <cstdint>
#include <string>
#include <string_view>
#include <utility>

#include "src/java/native/arguments.h"
#include "src/rocksdb/write/batch.h"
#include "src/rocksdb/written.h"

namespace lissom::java {
namespace {

void WriteRecord(rocksdb_t* db, const rocksdb_writeoptions_t* options,
                 rocksdb_column_family_handle_t* family, int kind,
                 std::string_view key, std::string_view value) {
  switch (static_cast<c::Record::Kind>(kind)) {
    case c::Record::Kind::kPut:
      return c::PutCf(db, options, family, key, value);
    case c::Record::Kind::kMerge:
      return c::MergeCf(db, options, family, key, value);
    case c::Record::Kind::kDeleteRange:
      return c::DeleteRangeCf(db, options, family, key, value);
    default:
      return c::DeleteCf(db, options, family, key);
  }
}

c::Batch CopyOfBatch(jbyteArray array, jint size) {
  std::string bytes(static_cast<size_t>(size), '\0');
  Jni().GetByteArrayRegion(array, 0, size,
                           reinterpret_cast<jbyte*>(bytes.data()));
  return c::Batch::Adopt(std::move(bytes));
}

// Writes the batches in `earlier`, which may be null, and in `last` as one.
// Returns the sequence number for the header.
uint64_t WriteArrays(rocksdb_t* db, const rocksdb_writeoptions_t* options,
                     jobject earlier, jbyteArray last, jint size) {
  WriteBatch batch;
  auto* const pieces = static_cast<jobjectArray>(earlier);
  const jsize count = pieces == nullptr ? 0 : SizeOfArray(pieces);
  for (jsize i = 0; i < count; ++i) {
    auto* const piece =
        static_cast<jbyteArray>(Jni().GetObjectArrayElement(pieces, i));
    c::Translate(CopyOfBatch(piece, SizeOfArray(piece)), *db, *options, batch);
    Jni().DeleteLocalRef(piece);
  }
  c::Translate(CopyOfBatch(last, size), *db, *options, batch);
  return c::WriteTranslated(*db, *options, batch);
}

const Natives kWritesNatives("Writes", {Native<WriteRecord>("writeRecord"),
                                        Native<WriteArrays>("writeBatch")});

}  // namespace
}  // namespace lissom::java

// The native methods of Writes.java.
#include <cstdint>
#include <cstring>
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

// Returns the sequence number for the header of the batch.
uint64_t WriteArray(rocksdb_t* db, const rocksdb_writeoptions_t* options,
                    jbyteArray array, jint size) {
  std::string bytes(static_cast<size_t>(size), '\0');
  Jni().GetByteArrayRegion(array, 0, size,
                           reinterpret_cast<jbyte*>(bytes.data()));
  c::Batch batch = c::Batch::Adopt(std::move(bytes));
  rocksdb_writebatch_t handle(batch);
  c::Write(db, options, &handle);
  uint64_t sequence = 0;
  std::memcpy(&sequence, batch.bytes().data(), sizeof(sequence));
  return sequence;
}

const Natives kWritesNatives("Writes", {Native<WriteRecord>("writeRecord"),
                                        Native<WriteArray>("writeBatch")});

}  // namespace
}  // namespace lissom::java

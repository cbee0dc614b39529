// Reads several keys for Java, from a database or a transaction.
#ifndef LISSOM_SRC_JAVA_NATIVE_READS_H_
#define LISSOM_SRC_JAVA_NATIVE_READS_H_

#include <cstdint>
#include <optional>
#include <vector>

#include "src/java/native/arguments.h"
#include "src/rocksdb/read/reads.h"

namespace lissom::java {

template <>
struct Type<PinnedValue> : Type<Bytes> {
  static jobject To(const PinnedValue& value) {
    return NewByteArray(value.view());
  }
};

using FoundValues = std::vector<std::optional<PinnedValue>>;

// `families` is from Call.families, or empty for the default family. Throws if
// any read fails, because a null would pass for an absent key.
FoundValues ReadAll(const rocksdb_t& db, const std::vector<int64_t>& families,
                    const std::vector<Bytes>& keys, c::MultiGet read);

}  // namespace lissom::java

#endif  // LISSOM_SRC_JAVA_NATIVE_READS_H_

// The arguments and results that cross in the buffer of a Call (Call.java).
// Each is a long in Java.
#ifndef LISSOM_SRC_JAVA_NATIVE_ARGUMENTS_H_
#define LISSOM_SRC_JAVA_NATIVE_ARGUMENTS_H_

#include <cstdint>
#include <cstring>
#include <string_view>

#include "src/java/native/glue.h"
#include "src/rocksdb/options/call_options.h"

namespace lissom::java {

// The address of a size of four bytes, which the bytes follow; or zero.
template <>
struct Type<std::string_view> : Named<jlong, 'J'> {
  static std::string_view From(jlong address) {
    if (address == 0) return {};
    const char* const at = Type<char*>::From(address);
    uint32_t size = 0;
    std::memcpy(&size, at, sizeof(size));
    return {at + sizeof(size), size};
  }
};

template <>
struct Type<const rocksdb_readoptions_t*> : Named<jlong, 'J'> {
  struct Options : Temporary<rocksdb_readoptions_t> {
    explicit Options(jlong address);
  };
  static Options From(jlong address) { return Options(address); }
};

template <>
struct Type<const rocksdb_writeoptions_t*> : Named<jlong, 'J'> {
  static Temporary<rocksdb_writeoptions_t> From(jlong flags);
};

// Takes a result to Call.result. The function returns what Give returns, which
// is an array only if the bytes do not fit here.
struct Room {
  jbyteArray Give(std::string_view result) {
    size = static_cast<int32_t>(result.size());
    if (result.size() > sizeof(bytes)) return NewByteArray(result);
    result.copy(bytes, result.size());
    return nullptr;
  }
  // For Call.resultIn. What does not fit here goes straight to `target`, which
  // is an array or a direct buffer.
  void GiveInto(std::string_view result, jobject target, jint offset,
                jint capacity);
  jbyteArray GiveNothing() {
    size = -1;
    return nullptr;
  }

  int32_t size;
  char bytes[4092];
};

}  // namespace lissom::java

#endif  // LISSOM_SRC_JAVA_NATIVE_ARGUMENTS_H_

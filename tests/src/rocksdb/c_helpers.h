// What tests need to call RocksDB's C functions without leaks.
#ifndef LISSOM_TESTS_SRC_ROCKSDB_C_HELPERS_H_
#define LISSOM_TESTS_SRC_ROCKSDB_C_HELPERS_H_

#include <rocksdb/c.h>

#include <cstdlib>
#include <cstring>
#include <memory>
#include <string>
#include <utility>

namespace lissom::c_helpers {

template <typename Handle, typename Destroy>
std::unique_ptr<Handle, Destroy> Owned(Handle* handle, Destroy destroy) {
  return {handle, destroy};
}

// Takes bytes from malloc. Null becomes "absent".
inline std::string Take(char* bytes, size_t size) {
  const auto owned = Owned(bytes, &std::free);
  return bytes == nullptr ? "absent" : std::string(bytes, size);
}

// Calls a function whose last argument is for an error. Returns that, or "".
template <typename Function, typename... Argument>
std::string ErrorOf(Function function, Argument... arguments) {
  char* error = nullptr;
  function(arguments..., &error);
  return error == nullptr ? "" : Take(error, std::strlen(error));
}

// Calls a function whose last arguments are for a size and an error. Returns
// the error or the value.
template <typename Function, typename... Argument>
std::string ValueOf(Function function, Argument... arguments) {
  size_t size = 0;
  char* value = nullptr;
  std::string error =
      ErrorOf([&](char** its) { value = function(arguments..., &size, its); });
  std::string text = Take(value, size);
  return error.empty() ? std::move(text) : std::move(error);
}

// The callbacks of a merge operator that appends, and that tells an empty value
// from none.
inline char* Append(void*, const char*, size_t, const char* existing,
                    size_t existing_size, const char* const* operands,
                    const size_t* sizes, int count, unsigned char* success,
                    size_t* size) {
  std::string value =
      existing == nullptr ? "new" : std::string(existing, existing_size);
  for (int i = 0; i < count; ++i) value.append(operands[i], sizes[i]);
  *success = value.find('!') == std::string::npos;
  *size = value.size();
  return strdup(value.c_str());
}
inline char* NoPartialMerge(void*, const char*, size_t, const char* const*,
                            const size_t*, int, unsigned char* success,
                            size_t* size) {
  *success = 0;
  *size = 0;
  return strdup("");
}
inline const char* Name(void*) { return "test"; }
inline void Keep(void*) {}

}  // namespace lissom::c_helpers

#endif  // LISSOM_TESTS_SRC_ROCKSDB_C_HELPERS_H_

// How each system names shared libraries, and how it says that one is absent.
#ifndef LISSOM_UTIL_OS_SYSTEM_LIBRARIES_H_
#define LISSOM_UTIL_OS_SYSTEM_LIBRARIES_H_

#include <string>

namespace lissom::sys {

// For "z" and ".1" returns "libz.so.1" or "libz.1.dylib".
inline std::string LibraryName(const std::string& name,
                               const std::string& version = "") {
#ifdef __APPLE__
  return "lib" + name + version + ".dylib";
#else
  return "lib" + name + ".so" + version;
#endif
}

// Does this text of dlerror say that there is no library `name`? Otherwise it
// exists, but cannot be loaded. The texts are those of glibc, musl and macOS.
inline bool SaysLibraryIsAbsent(const std::string& error,
                                const std::string& name) {
  return error.starts_with(name + ": cannot open") ||
         error.starts_with("Error loading shared library " + name +
                           ": No such file") ||
         (error.starts_with("dlopen(" + name) &&
          error.find("): tried: ") != std::string::npos);
}

}  // namespace lissom::sys

#endif  // LISSOM_UTIL_OS_SYSTEM_LIBRARIES_H_

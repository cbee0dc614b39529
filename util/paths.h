// Functions on the text of a path.
#ifndef LISSOM_UTIL_PATHS_H_
#define LISSOM_UTIL_PATHS_H_

#include <cstddef>
#include <string>

namespace lissom {

inline std::string WithoutTrailingSlashes(std::string path) {
  while (path.size() > 1 && path.back() == '/') path.pop_back();
  return path;
}

// The directory that contains `path`.
inline std::string ParentOf(const std::string& path) {
  const size_t slash = path.rfind('/');
  if (slash == std::string::npos) return ".";
  return slash == 0 ? "/" : path.substr(0, slash);
}

}  // namespace lissom

#endif  // LISSOM_UTIL_PATHS_H_

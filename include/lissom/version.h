// The version of lissom. The macros give the version of the headers that a
// program is compiled with, and the functions give the version of the library
// that it runs with. The two can differ if the library is shared.
//
//   #if LISSOM_VERSION_NUMBER >= LISSOM_MAKE_VERSION(0, 4, 0)
//
// Until 1.0, a new minor version may change the ABI, and therefore has a new
// soname.
#ifndef LISSOM_VERSION_H_
#define LISSOM_VERSION_H_

#include <string_view>

#include "lissom/export.h"

// The major version. The build reads this definition and the next two.
#define LISSOM_VERSION_MAJOR 0
// The minor version.
#define LISSOM_VERSION_MINOR 9
// The patch version.
#define LISSOM_VERSION_PATCH 0

// Encodes a version as a single number for comparisons: 1.2.3 is 1002003.
#define LISSOM_MAKE_VERSION(major, minor, patch) \
  (1000000 * (major) + 1000 * (minor) + (patch))
// The version of these headers, encoded by LISSOM_MAKE_VERSION.
#define LISSOM_VERSION_NUMBER                                     \
  LISSOM_MAKE_VERSION(LISSOM_VERSION_MAJOR, LISSOM_VERSION_MINOR, \
                      LISSOM_VERSION_PATCH)

// The version as a string literal, such as "1.2.3".
#define LISSOM_VERSION                                             \
  LISSOM_INTERNAL_JOIN(LISSOM_VERSION_MAJOR, LISSOM_VERSION_MINOR, \
                       LISSOM_VERSION_PATCH)
#define LISSOM_INTERNAL_JOIN(major, minor, patch) \
  LISSOM_INTERNAL_QUOTE(major)                    \
  "." LISSOM_INTERNAL_QUOTE(minor) "." LISSOM_INTERNAL_QUOTE(patch)
#define LISSOM_INTERNAL_QUOTE(number) #number

namespace lissom {

// Returns the library's LISSOM_VERSION. The text lives as long as the library.
LISSOM_EXPORT std::string_view LibraryVersion();

// Returns the library's LISSOM_VERSION_NUMBER.
LISSOM_EXPORT int LibraryVersionNumber();

}  // namespace lissom

#endif  // LISSOM_VERSION_H_

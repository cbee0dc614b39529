# Stops at once if the compiler or its C++ library is too old. Apple's clang has version
# numbers of its own, so only the public headers check it.
if((CMAKE_CXX_COMPILER_ID STREQUAL "GNU" AND CMAKE_CXX_COMPILER_VERSION VERSION_LESS 16)
   OR (CMAKE_CXX_COMPILER_ID STREQUAL "Clang" AND CMAKE_CXX_COMPILER_VERSION VERSION_LESS 22))
  message(FATAL_ERROR "lissom needs GCC 16 or clang 22, or later, but ${CMAKE_CXX_COMPILER} is "
    "version ${CMAKE_CXX_COMPILER_VERSION}. Name a newer compiler in the environment variable CXX, "
    "and configure again with --fresh.")
endif()

set(CMAKE_CXX_SCAN_FOR_MODULES OFF)  # lissom has none.

# clang takes the C++ library of the system's GCC, however old that is.
if(CMAKE_CXX_COMPILER_ID STREQUAL "Clang")
  include(CheckSourceCompiles)
  check_source_compiles(CXX [[
    #include <version>
    #if defined(_GLIBCXX_RELEASE) && _GLIBCXX_RELEASE < 16
    #error
    #endif
    int main() {}]] LISSOM_HAS_CURRENT_LIBRARY)
  if(NOT LISSOM_HAS_CURRENT_LIBRARY)
    message(FATAL_ERROR "lissom needs the C++ library of GCC 16 or later, or libc++, but clang uses "
      "an older one. Add --gcc-install-dir=DIR to the environment variable CXXFLAGS, where DIR has "
      "the libgcc.a of GCC 16, and configure again with --fresh.")
  endif()
endif()

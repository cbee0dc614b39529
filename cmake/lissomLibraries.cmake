# Finds zstd and xxHash, for the build and for the installed package. Each is taken from the
# first of these that has it: a target of the project, a CMake package, pkg-config.

# lissom_first_target(result NAME...): the first of these targets that exists, or nothing.
function(lissom_first_target result)
  foreach(name ${ARGN})
    if(TARGET ${name})
      set(${result} ${name} PARENT_SCOPE)
      return()
    endif()
  endforeach()
  set(${result} "" PARENT_SCOPE)
endfunction()

# lissom_find_library(name package TARGET...) defines lissom::NAME, if it finds the library.
function(lissom_find_library name package)
  if(TARGET lissom::${name})
    return()
  endif()
  lissom_first_target(found ${ARGN} PkgConfig::${name})
  if(NOT found)
    # Not by PATH: every conda environment has a zstd, and would replace the system's.
    find_package(${package} CONFIG QUIET NO_SYSTEM_ENVIRONMENT_PATH)
    lissom_first_target(found ${ARGN})
  endif()
  if(NOT found)
    find_package(PkgConfig QUIET)
    if(PKG_CONFIG_FOUND)
      pkg_check_modules(lissom_${name} QUIET IMPORTED_TARGET lib${name})
      lissom_first_target(found PkgConfig::lissom_${name})
    endif()
  endif()
  if(found)
    # The installed targets name only this one, so their user may find it in another way.
    add_library(lissom::${name} INTERFACE IMPORTED)
    target_link_libraries(lissom::${name} INTERFACE ${found})
  endif()
endfunction()

# lissom_find_libraries(result) defines lissom::xxhash and lissom::zstd. The result is the
# list of what is missing.
function(lissom_find_libraries result)
  lissom_find_library(xxhash xxHash xxHash::xxhash)
  lissom_find_library(zstd zstd
    zstd::libzstd_shared zstd::libzstd_static zstd::libzstd libzstd_shared libzstd_static)
  set(missing)
  if(NOT TARGET lissom::xxhash)
    list(APPEND missing "xxHash (Debian: libxxhash-dev)")
  endif()
  if(NOT TARGET lissom::zstd)
    list(APPEND missing "zstd (Debian: libzstd-dev)")
  endif()
  set(${result} "${missing}" PARENT_SCOPE)
endfunction()

# Finds the libraries that the engine, the command line and the server need, and names
# all that are missing at once. Tests and benchmarks look for their own.
#
# If the server lacks one, the rest is built and a warning says why, unless
# LISSOM_REQUIRE_SERVER is on. Then LISSOM_CLUSTER says whether lissom::cluster is built,
# and LISSOM_SERVER whether lissomd is. left_out.txt in the build directory has the warning
# for ./dev, and is empty if there is none.

# lissom_need(list found text): adds the text to the list, unless the variable `found` is true.
macro(lissom_need list found text)
  if(NOT ${found})
    list(APPEND ${list} "${text}")
  endif()
endmacro()

# lissom_lines(result ITEM...): one indented line for each item, which message() leaves as it is.
function(lissom_lines result)
  list(TRANSFORM ARGN PREPEND "\n  ")
  list(JOIN ARGN "" lines)
  set(${result} "${lines}" PARENT_SCOPE)
endfunction()

find_package(Threads REQUIRED)
find_package(PkgConfig)
include(lissomLibraries)
lissom_find_libraries(lissom_missing)
if(NOT TARGET absl::status)  # A parent project may have its own Abseil.
  find_package(absl QUIET)
  lissom_need(lissom_missing absl_FOUND "Abseil (Debian: libabsl-dev)")
endif()

set(lissom_tools_missing)
if(PROJECT_IS_TOP_LEVEL AND (LISSOM_BUILD_TOOLS OR (LISSOM_CLUSTER AND LISSOM_BUILD_TESTS)))
  find_package(CLI11 QUIET)
  lissom_need(lissom_tools_missing CLI11_FOUND "CLI11, for the programs (Debian: libcli11-dev)")
endif()
if(PROJECT_IS_TOP_LEVEL AND LISSOM_BUILD_TOOLS)
  find_package(nlohmann_json QUIET)
  lissom_need(lissom_tools_missing nlohmann_json_FOUND "nlohmann-json, for the programs (Debian: nlohmann-json3-dev)")
  pkg_check_modules(libedit IMPORTED_TARGET libedit)
  lissom_need(lissom_tools_missing libedit_FOUND "libedit, for the programs (Debian: libedit-dev)")
  find_package(Iconv QUIET)  # A part of the C library on some systems, but not on all.
  lissom_need(lissom_tools_missing Iconv_FOUND "iconv, for the programs (Debian: libc6-dev)")
endif()
if(lissom_tools_missing AND LISSOM_BUILD_TOOLS STREQUAL "AUTO")
  set(LISSOM_BUILD_TOOLS OFF)  # The cache keeps AUTO, so the next run looks again.
  lissom_lines(lissom_text ${lissom_tools_missing})
  message(WARNING "The programs are not built, because these are missing:${lissom_text}")
else()
  list(APPEND lissom_missing ${lissom_tools_missing})
endif()

set(lissom_cluster_missing)
set(lissom_server_missing)
set(LISSOM_SERVER OFF)
if(LISSOM_CLUSTER)
  pkg_check_modules(protobuf IMPORTED_TARGET GLOBAL protobuf-lite)
  lissom_need(lissom_cluster_missing protobuf_FOUND "protobuf (Debian: libprotobuf-dev)")
  # The generated code compiles only with the library of the same version.
  find_program(LISSOM_PROTOC protoc HINTS ${protobuf_PREFIX}/bin)
  lissom_need(lissom_cluster_missing LISSOM_PROTOC "protoc (Debian: protobuf-compiler)")
  pkg_check_modules(openssl IMPORTED_TARGET GLOBAL openssl>=3)
  lissom_need(lissom_cluster_missing openssl_FOUND "OpenSSL 3 (Debian: libssl-dev)")
  find_package(nlohmann_json QUIET)
  lissom_need(lissom_cluster_missing nlohmann_json_FOUND "nlohmann-json (Debian: nlohmann-json3-dev)")
  if(PROJECT_IS_TOP_LEVEL AND (LISSOM_BUILD_TOOLS OR LISSOM_BUILD_TESTS))
    set(LISSOM_SERVER ON)
    include(lua)
    lissom_find_lua(lissom_server_missing)
  endif()
endif()

foreach(list lissom_missing lissom_cluster_missing)
  if(${list})
    lissom_need(${list} PKG_CONFIG_FOUND "pkg-config, which finds most of the others (Debian: pkg-config)")
  endif()
endforeach()

if(lissom_missing)
  lissom_lines(lissom_text ${lissom_missing})
  if(lissom_cluster_missing OR lissom_server_missing)
    lissom_lines(lissom_more ${lissom_cluster_missing} ${lissom_server_missing})
    string(APPEND lissom_text "\nOnly the server needs these, which are missing, too:${lissom_more}")
  endif()
  message(FATAL_ERROR "lissom cannot be built, because these are missing:${lissom_text}\n"
    "If they are installed in an unusual place, name it in CMAKE_PREFIX_PATH.")
endif()

set(lissom_text "")
if(lissom_cluster_missing OR lissom_server_missing)
  lissom_lines(lissom_text ${lissom_cluster_missing} ${lissom_server_missing})
  if(LISSOM_REQUIRE_SERVER)
    message(FATAL_ERROR "The server cannot be built, because these are missing:${lissom_text}\n"
      "To build the rest without it, configure with -DLISSOM_REQUIRE_SERVER=OFF.")
  endif()
  set(LISSOM_SERVER OFF)
  # The tests of the cluster layer start lissomd.
  if(lissom_cluster_missing OR LISSOM_BUILD_TESTS)
    set(LISSOM_CLUSTER OFF)  # The cache keeps ON, so the next run looks again.
    set(lissom_text "lissomd and lissom::cluster are not built, because these are missing:${lissom_text}\n")
  else()
    set(lissom_text "lissomd is not built, because these are missing:${lissom_text}\n")
  endif()
  message(WARNING "${lissom_text}")
endif()
file(WRITE ${PROJECT_BINARY_DIR}/left_out.txt "${lissom_text}")

# What our programs share, also those of the tests and the benchmarks. None of it
# is part of the library that users link.
if(NOT (LISSOM_BUILD_TOOLS OR LISSOM_BUILD_TESTS OR LISSOM_BUILD_BENCHMARKS))
  return()
endif()
lissom_library(child_process SRCS child_process.cc
  DEPS lissom_api lissom::util absl::statusor absl::strings)
lissom_library(markup SRCS markup.cc DEPS absl::str_format)
lissom_library(terminal SRCS terminal.cc DEPS absl::strings absl::str_format)

# The only source that includes CLI11. lissomd needs it, which is also built for
# the tests alone.
if(LISSOM_BUILD_TOOLS OR (LISSOM_CLUSTER AND LISSOM_BUILD_TESTS))
  lissom_library(arguments COLD arguments.cc DEPS absl::status)
  target_link_libraries(lissom_arguments PRIVATE CLI11::CLI11)
endif()

if(NOT LISSOM_BUILD_TOOLS)
  return()
endif()

# What the folders of `lissom` share.
lissom_library(text
  SRCS output.cc text.cc
  COLD new_file.cc signals.cc words.cc
  DEPS lissom::util absl::status absl::statusor absl::strings)
lissom_library(load_run
  SRCS load_run.cc
  DEPS lissom::db lissom::filename lissom::table lissom::util absl::status)

add_subdirectory(formats)
add_subdirectory(import)
add_subdirectory(inspect)
add_subdirectory(report)
add_subdirectory(cli)

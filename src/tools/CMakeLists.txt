# Programs of the tests and the benchmarks use this library, too.
lissom_library(terminal SRCS terminal.cc DEPS absl::strings absl::str_format)
if(NOT LISSOM_BUILD_TOOLS)
  return()
endif()

lissom_library(child_process SRCS child_process.cc
  DEPS lissom_api lissom::util absl::statusor absl::strings)

add_subdirectory(inspect)
add_subdirectory(report)
add_subdirectory(cli)

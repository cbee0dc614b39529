# Builds and installs only the libraries of Abseil that lissom links, as a package that
# find_package(absl) finds. Abseil's own installation needs all of them compiled.
cmake_minimum_required(VERSION 4.4)
project(abseil_for_lissom LANGUAGES CXX)

set(wanted btree cord core_headers flat_hash_map flat_hash_set function_ref inlined_vector
  status statusor str_format strings synchronization time)

# With Debian's options.h, the binary interface is the same in all standards.
set(CMAKE_CXX_STANDARD 14)
set(ABSL_PROPAGATE_CXX_STD ON)
set(ABSL_ENABLE_INSTALL ON)  # The targets get the names that they have when installed.
include(GNUInstallDirs)
add_subdirectory(${ABSEIL_SOURCE} abseil EXCLUDE_FROM_ALL)

set(needed)
while(wanted)
  list(POP_FRONT wanted target)
  if(NOT target IN_LIST needed)
    list(APPEND needed ${target})
    get_property(links TARGET ${target} PROPERTY INTERFACE_LINK_LIBRARIES)
    list(FILTER links INCLUDE REGEX "^absl::")
    list(TRANSFORM links REPLACE "^absl::" "")
    list(APPEND wanted ${links})
  endif()
endwhile()

set_target_properties(${needed} PROPERTIES EXCLUDE_FROM_ALL OFF)
install(TARGETS ${needed} EXPORT needed)
install(EXPORT needed NAMESPACE absl:: FILE abslTargets.cmake DESTINATION lib/cmake/absl)
install(FILES ${PROJECT_BINARY_DIR}/abseil/abslConfig.cmake DESTINATION lib/cmake/absl)
install(DIRECTORY ${ABSEIL_SOURCE}/absl TYPE INCLUDE FILES_MATCHING PATTERN *.h PATTERN *.inc)

# The native library of the jar. It contains the engine, and needs only the headers of a JDK.
file(GLOB cold CONFIGURE_DEPENDS RELATIVE ${CMAKE_CURRENT_SOURCE_DIR} native/*.cc)
set(hot native/arguments.cc native/glue.cc native/iterators.cc native/java_method.cc
  native/reads.cc native/writes.cc)
list(REMOVE_ITEM cold ${hot})
lissom_library(java_parts SRCS ${hot} COLD ${cold}
  DEPS lissom::rocksdb_parts absl::flat_hash_set)
target_include_directories(lissom_java_parts SYSTEM PRIVATE
  ${JAVA_INCLUDE_PATH} ${JAVA_INCLUDE_PATH2})

add_library(lissom_java SHARED $<TARGET_OBJECTS:lissom_java_parts>)
target_link_libraries(lissom_java PRIVATE lissom::rocksdb_parts absl::flat_hash_set lissom_flags)
if(APPLE)
  target_link_options(lissom_java PRIVATE
    LINKER:-exported_symbols_list,${CMAKE_CURRENT_SOURCE_DIR}/exports.txt)
else()
  # The threads of a database that was left open outlive its class loader, so the code must
  # stay. macOS never unloads a library with thread-local variables.
  target_link_options(lissom_java PRIVATE LINKER:-z,nodelete LINKER:--no-undefined
    LINKER:--version-script=${CMAKE_CURRENT_SOURCE_DIR}/exports.map)
endif()
set_target_properties(lissom_java PROPERTIES OUTPUT_NAME lissom-java LINKER_LANGUAGE CXX)

# RocksDB's C and C++ APIs on lissom. The tests link lissom::rocksdb_parts; users get
# liblissom-rocksdb.so, which contains the engine.

# Generated now and not in the build, so that clang-tidy finds the headers, too.
file(GLOB cpp_headers CONFIGURE_DEPENDS cpp/*.h)
set_property(DIRECTORY APPEND PROPERTY CMAKE_CONFIGURE_DEPENDS functions.txt generate.py
  generate_cpp.py cpp/names.txt options/option_words.cc metrics/statistic_names.cc ${cpp_headers})
foreach(script generate.py generate_cpp.py)
  execute_process(COMMAND_ERROR_IS_FATAL ANY
    COMMAND ${Python3_EXECUTABLE} ${CMAKE_CURRENT_SOURCE_DIR}/${script} ${CMAKE_CURRENT_BINARY_DIR})
endforeach()
set(exported ${CMAKE_CURRENT_BINARY_DIR}/exported.cc)
set_source_files_properties(${exported} PROPERTIES SKIP_UNITY_BUILD_INCLUSION ON)

lissom_library(rocksdb_parts
  SRCS write/batch.cc write/batch_index.cc errors.cc
    read/iterator.cc read/iterator_layers.cc read/prefix_iterator.cc read/reads.cc
    write/transaction.cc write/extended_transaction.cc write/writes.cc
    options/callbacks.cc options/call_options.cc
    timestamps/history.cc timestamps/pruning.cc timestamps/version_iterator.cc
    timestamps/version_options.cc timestamps/version_reads.cc timestamps/version_writes.cc
    open/database.cc cpp/calls.cc cpp/transaction_calls.cc ${exported}
  COLD cpp/backup_calls.cc cpp/database_calls.cc cpp/env_calls.cc cpp/listener_calls.cc
    cpp/table_calls.cc
    files/backups.cc files/feed.cc files/ingestion.cc
    files/family_export.cc files/family_import.cc files/table_ranges.cc
    files/labeled_backups.cc files/live_copy.cc metrics/figures.cc
    metrics/event_relay.cc metrics/file_manager.cc metrics/listener.cc metrics/live_files.cc
    metrics/properties.cc metrics/statistic_names.cc metrics/statistic_numbers.cc
    metrics/statistics.cc metrics/totals.cc
    options/option_words.cc options/options.cc options/options_text.cc options/saved_options.cc
    options/set_options.cc options/stock_operators.cc options/translate_options.cc
    open/directories.cc open/missing_operator.cc open/open.cc open/order_guard.cc
    open/ttl.cc open/upkeep.cc
    resources/memory.cc resources/resources.cc resources/threads.cc
  DEPS lissom::db lissom::fake_file_systems absl::flat_hash_set absl::strings
    absl::str_format)
target_include_directories(lissom_rocksdb_parts SYSTEM PUBLIC
  ${CMAKE_CURRENT_BINARY_DIR}/include ${PROJECT_BINARY_DIR})
if(NOT LISSOM_BUILD_ROCKSDB)
  return()
endif()

add_library(lissom_rocksdb SHARED $<TARGET_OBJECTS:lissom_rocksdb_parts>)
add_library(lissom::rocksdb ALIAS lissom_rocksdb)
target_link_libraries(lissom_rocksdb PRIVATE lissom::db lissom::fake_file_systems lissom_flags)
target_include_directories(lissom_rocksdb SYSTEM INTERFACE ${CMAKE_CURRENT_BINARY_DIR}/include)
if(APPLE)
  set(library liblissom-rocksdb.1.dylib)
  target_link_options(lissom_rocksdb PRIVATE
    LINKER:-exported_symbols_list,${CMAKE_CURRENT_SOURCE_DIR}/exports.txt)
else()
  set(library liblissom-rocksdb.so.1)
  target_link_options(lissom_rocksdb PRIVATE
    LINKER:--version-script=${CMAKE_CURRENT_SOURCE_DIR}/exports.map LINKER:--no-undefined)
endif()
set_target_properties(lissom_rocksdb PROPERTIES
  OUTPUT_NAME lissom-rocksdb SOVERSION 1 LINKER_LANGUAGE CXX)
if(NOT LISSOM_INSTALL)
  return()
endif()

# Bindings link with -lrocksdb. That name and the header get directories of their own,
# where no linker and no `lissom import` takes them for RocksDB's by chance.
include(GNUInstallDirs)
set(link ${CMAKE_CURRENT_BINARY_DIR}/installed/librocksdb${CMAKE_SHARED_LIBRARY_SUFFIX})
file(MAKE_DIRECTORY ${CMAKE_CURRENT_BINARY_DIR}/installed)
file(CREATE_LINK ../${library} ${link} SYMBOLIC)
install(TARGETS lissom_rocksdb LIBRARY DESTINATION ${CMAKE_INSTALL_LIBDIR} COMPONENT rocksdb)
install(FILES ${link} DESTINATION ${CMAKE_INSTALL_LIBDIR}/lissom-rocksdb COMPONENT rocksdb)
install(DIRECTORY ${CMAKE_CURRENT_BINARY_DIR}/include/
  DESTINATION ${CMAKE_INSTALL_INCLUDEDIR}/lissom-rocksdb COMPONENT rocksdb)

# That directory is also a prefix with the layout of RocksDB's, for builds that are given
# it: find_package, pkg-config, and scripts that look for include/ and lib/.
set(prefix ${CMAKE_CURRENT_BINARY_DIR}/prefix)
foreach(kind LIBDIR INCLUDEDIR)
  cmake_path(RELATIVE_PATH CMAKE_INSTALL_FULL_${kind}
    BASE_DIRECTORY ${CMAKE_INSTALL_FULL_LIBDIR}/lissom-rocksdb OUTPUT_VARIABLE ${kind})
endforeach()
file(MAKE_DIRECTORY ${prefix}/lib)
file(CREATE_LINK ${INCLUDEDIR}/lissom-rocksdb ${prefix}/include SYMBOLIC)
foreach(name ${library} librocksdb${CMAKE_SHARED_LIBRARY_SUFFIX})
  file(CREATE_LINK ../${LIBDIR}/${library} ${prefix}/lib/${name} SYMBOLIC)
endforeach()
file(STRINGS cpp/names.txt version REGEX "^ROCKSDB_(MAJOR|MINOR|PATCH) ")
list(TRANSFORM version REPLACE ".* " "")
list(JOIN version . version)
configure_file(cpp/rocksdb.pc.in ${prefix}/lib/pkgconfig/rocksdb.pc @ONLY)
configure_file(cpp/rocksdb-config.cmake.in ${prefix}/lib/cmake/rocksdb/rocksdb-config.cmake @ONLY)
include(CMakePackageConfigHelpers)
write_basic_package_version_file(${prefix}/lib/cmake/rocksdb/rocksdb-config-version.cmake
  VERSION ${version} COMPATIBILITY AnyNewerVersion)
install(DIRECTORY ${prefix}/ DESTINATION ${CMAKE_INSTALL_LIBDIR}/lissom-rocksdb COMPONENT rocksdb)

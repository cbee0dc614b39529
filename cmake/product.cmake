# What users link and install: the folders' libraries as one, static or shared
# (BUILD_SHARED_LIBS), and the fake file systems and the cluster layer as two more;
# their CMake package, their pkg-config files, the programs.
include(GNUInstallDirs)
include(CMakePackageConfigHelpers)

# lissom_product(lissom_x PARTS ...): the library lissom-x of the objects of these
# libraries.
function(lissom_product target)
  cmake_parse_arguments(arg "" "" "PARTS" ${ARGN})
  foreach(part ${arg_PARTS})
    list(APPEND objects $<TARGET_OBJECTS:lissom_${part}>)
  endforeach()
  add_library(${target} ${objects})
  target_compile_features(${target} PUBLIC cxx_std_20)
  string(REPLACE "_" "-" name ${target})
  # Until 1.0 each minor version may change the binary interface.
  set_target_properties(${target} PROPERTIES OUTPUT_NAME ${name} LINKER_LANGUAGE CXX
    VERSION ${PROJECT_VERSION} SOVERSION ${PROJECT_VERSION_MAJOR}.${PROJECT_VERSION_MINOR})
endfunction()

lissom_product(lissom PARTS util table filename wal memtable batch data_files version history output
  metrics write read compaction open files family core options jobs backup control ingest transaction
  read_only repair db)
add_library(lissom::lissom ALIAS lissom)
target_include_directories(lissom PUBLIC
  $<BUILD_INTERFACE:${PROJECT_SOURCE_DIR}/include>
  $<INSTALL_INTERFACE:${CMAKE_INSTALL_INCLUDEDIR}>)
# What the public headers show; and what only the library itself needs.
target_link_libraries(lissom
  PUBLIC absl::status absl::statusor absl::time absl::function_ref
  PRIVATE absl::strings absl::str_format absl::cord absl::flat_hash_map absl::core_headers
    lissom::xxhash lissom::zstd Threads::Threads)
# An LISSOM_EXPORT in the headers says what a shared library shows.
if(BUILD_SHARED_LIBS)
  target_compile_definitions(lissom PUBLIC LISSOM_SHARED)
endif()

# lissom_addition(x PARTS ...): the library lissom::x, which users link in addition
# to the engine.
function(lissom_addition name)
  lissom_product(lissom_${name} ${ARGN})
  add_library(lissom::${name} ALIAS lissom_${name})
  set_target_properties(lissom_${name} PROPERTIES EXPORT_NAME ${name})
  target_link_libraries(lissom_${name} PUBLIC lissom)
  if(BUILD_SHARED_LIBS)
    # The shared lissom hides util, so this library has a copy of what it needs of
    # that, and hides it, too. What lissom shows is taken from there.
    target_link_libraries(lissom_${name} PRIVATE lissom_util)
    # Apple's linker lacks this option. It binds each symbol to one library anyway.
    if(NOT APPLE)
      target_link_options(lissom_${name} PRIVATE LINKER:--exclude-libs,ALL)
    endif()
  endif()
endfunction()

lissom_addition(testing PARTS fake_file_systems)
target_link_libraries(lissom_testing
  PRIVATE absl::strings absl::flat_hash_map absl::flat_hash_set Threads::Threads)
if(NOT LISSOM_INSTALL)
  # A project that includes lissom compiles them only if it links them.
  set_target_properties(lissom_testing lissom_fake_file_systems PROPERTIES EXCLUDE_FROM_ALL ON)
endif()

if(LISSOM_CLUSTER)
  lissom_addition(cluster PARTS cluster_map cluster_record cluster_store cluster_wire cluster_proto
    cluster_agreement cluster_frames cluster_worker cluster_backup cluster_node cluster_restore
    tls sockets links resp types member)
  target_link_libraries(lissom_cluster
    PRIVATE absl::strings absl::flat_hash_map PkgConfig::protobuf PkgConfig::openssl Threads::Threads)
endif()

if(NOT LISSOM_INSTALL)
  return()
endif()

set(package_dir ${CMAKE_INSTALL_LIBDIR}/cmake/lissom)

# lissom_package(target EXPORT file DESCRIPTION text REQUIRES ... PRIVATE ...):
# installs a library, the file that defines its CMake target, and its pkg-config
# file. REQUIRES and PRIVATE are the modules of pkg-config that its users need, and
# that only the library itself needs.
function(lissom_package target)
  cmake_parse_arguments(arg "" "EXPORT;DESCRIPTION" "REQUIRES;PRIVATE" ${ARGN})
  install(TARGETS ${target} EXPORT ${arg_EXPORT}
    ARCHIVE DESTINATION ${CMAKE_INSTALL_LIBDIR}
    LIBRARY DESTINATION ${CMAKE_INSTALL_LIBDIR}
    RUNTIME DESTINATION ${CMAKE_INSTALL_BINDIR})
  install(EXPORT ${arg_EXPORT} NAMESPACE lissom:: DESTINATION ${package_dir})

  get_target_property(name ${target} OUTPUT_NAME)
  set(flags -DLISSOM_SHARED)
  set(libs "")
  if(NOT BUILD_SHARED_LIBS)
    # A static library has its users link what it needs itself.
    list(APPEND arg_REQUIRES ${arg_PRIVATE})
    set(arg_PRIVATE "")
    set(flags "")
    set(libs "-pthread")
  endif()
  list(JOIN arg_REQUIRES ", " requires)
  list(JOIN arg_PRIVATE ", " requires_private)
  # Found from where the file itself is, so the tree may be moved.
  file(RELATIVE_PATH prefix
    ${CMAKE_INSTALL_FULL_LIBDIR}/pkgconfig ${CMAKE_INSTALL_PREFIX})
  # (A directory that was given whole stays where it is.)
  foreach(dir LIBDIR INCLUDEDIR)
    set(${dir} "\${prefix}/${CMAKE_INSTALL_${dir}}")
    if(IS_ABSOLUTE "${CMAKE_INSTALL_${dir}}")
      set(${dir} "${CMAKE_INSTALL_${dir}}")
    endif()
  endforeach()
  configure_file(${PROJECT_SOURCE_DIR}/cmake/lissom.pc.in
    ${PROJECT_BINARY_DIR}/${name}.pc @ONLY)
  install(FILES ${PROJECT_BINARY_DIR}/${name}.pc
    DESTINATION ${CMAKE_INSTALL_LIBDIR}/pkgconfig)
endfunction()

lissom_package(lissom EXPORT lissomTargets DESCRIPTION "${PROJECT_DESCRIPTION}"
  REQUIRES absl_status absl_statusor absl_time absl_function_ref
  PRIVATE absl_strings absl_str_format absl_cord absl_flat_hash_map libxxhash libzstd)
lissom_package(lissom_testing EXPORT lissomTestingTargets
  DESCRIPTION "${PROJECT_DESCRIPTION} (file systems for tests)"
  REQUIRES lissom PRIVATE absl_flat_hash_set)
set(not_installed PATTERN "cluster.h" EXCLUDE)
if(LISSOM_CLUSTER)
  lissom_package(lissom_cluster EXPORT lissomClusterTargets
    DESCRIPTION "${PROJECT_DESCRIPTION} (cluster)" REQUIRES lissom PRIVATE protobuf-lite openssl)
  set(not_installed "")
endif()
install(DIRECTORY ${PROJECT_SOURCE_DIR}/include/lissom
  DESTINATION ${CMAKE_INSTALL_INCLUDEDIR} FILES_MATCHING PATTERN "*.h" ${not_installed})

configure_package_config_file(
  ${CMAKE_CURRENT_LIST_DIR}/lissomConfig.cmake.in
  ${PROJECT_BINARY_DIR}/lissomConfig.cmake INSTALL_DESTINATION ${package_dir})
# A program that was written for one version compiles with every later one.
write_basic_package_version_file(
  ${PROJECT_BINARY_DIR}/lissomConfigVersion.cmake COMPATIBILITY AnyNewerVersion)
install(FILES ${PROJECT_BINARY_DIR}/lissomConfig.cmake ${CMAKE_CURRENT_LIST_DIR}/lissomLibraries.cmake
  ${PROJECT_BINARY_DIR}/lissomConfigVersion.cmake DESTINATION ${package_dir})

foreach(program lissom_cli lissom_bench lissomd)
  if(TARGET ${program})
    install(TARGETS ${program} RUNTIME DESTINATION ${CMAKE_INSTALL_BINDIR} COMPONENT ${program})
  endif()
endforeach()

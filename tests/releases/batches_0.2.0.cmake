# Release 0.2.0 compiles each source apart. build.sh has CMake read this file, so that the
# sources of a target are compiled as one, in a fraction of the time. These sources stay
# apart, because they and another source of their target use one name for two things.
set(CMAKE_UNITY_BUILD ON)
set(CMAKE_UNITY_BUILD_BATCH_SIZE 0)

function(keep_sources_apart)
  foreach(source
      util/fault_injection_file_system.cc util/fork.cc table/table_ends.cc
      db/version/version.cc db/version/manifest.cc db/read/merged_lookup.cc
      db/compaction/manual_compaction.cc db/compaction/space_picker.cc
      src/cluster/map/check_step.cc src/net/links/outgoing_link.cc
      src/server/client_port.cc src/server/level_command.cc
      src/tools/report/tree_section.cc src/tools/cli/man_page.cc src/tools/cli/state.cc)
    cmake_path(GET source PARENT_PATH folder)
    set_source_files_properties(${source} DIRECTORY ${folder}
      PROPERTIES SKIP_UNITY_BUILD_INCLUSION ON)
  endforeach()
endfunction()
cmake_language(DEFER CALL keep_sources_apart)

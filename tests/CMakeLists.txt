# The folders of the tests are those of the sources. Each test is one line in the
# CMakeLists.txt of its folder.
include(declare.cmake)
foreach(folder support util table db/wal db/memtable db/history db/data_files db/version db/metrics
        db/batch db/output db/files db/compaction db/read db/write db/options db/family db/core db/open
        db/jobs db/backup db/control db/transaction db/repair db/read_only db/ingest db engine
        stress src/testing)
  add_subdirectory(${folder})
endforeach()
if(LISSOM_BUILD_TOOLS)
  foreach(folder src/tools src/tools/formats src/tools/cli src/tools/import src/tools/inspect
          src/tools/report src/demo)
    add_subdirectory(${folder})
  endforeach()
endif()
if(LISSOM_CLUSTER)
  foreach(folder cluster types net/links net/resp net/sockets net/tls member server)
    add_subdirectory(src/distributed/${folder})
  endforeach()
  add_subdirectory(fuzz)
endif()
if(LISSOM_BUILD_TOOLS AND LISSOM_CLUSTER)
  add_subdirectory(src/demo/cluster)
endif()
if(LISSOM_TEST_BINDINGS)
  add_subdirectory(src/python)
  add_subdirectory(src/rocksdb)
endif()
if(LISSOM_BUILD_BENCHMARKS)
  add_subdirectory(benchmarks/bench)
  add_subdirectory(benchmarks/compare)
endif()
add_subdirectory(docs)
include(toplevel.cmake)  # Tests of the source tree as a whole.

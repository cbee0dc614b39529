# The engine. Each folder is a library of its own, so that it can link only what it
# may use. The folders of the first list are components, which keep state. Those of
# the second list are paths through these components, such as a write. README.md
# describes both.
lissom_library(filename COLD filename.cc DEPS lissom::util)

foreach(component wal memtable batch tables blob version history output metrics)
  add_subdirectory(${component})
endforeach()
foreach(path write read flush compaction recovery files)
  add_subdirectory(${path})
endforeach()
# What writable and read-only databases have in common.
lissom_library(core COLD db_core.cc DEPS lissom_api lissom::family lissom::read lissom::util)
# Each of these may use the paths, and the folders before it.
foreach(folder options sst_file keyspace family open jobs checkpoint control tuning locks
        close ingest submit indexed transaction follower backup repair)
  add_subdirectory(${folder})
endforeach()

# The files of db/ itself connect the components and paths to a database.
# cmake/product.cmake combines this library and those below it into the one that
# users link.
lissom_library(db
  SRCS
    db.cc
  COLD
    db_impl.cc
    db_metrics.cc
    metrics_reporter.cc
    read_only_db.cc
  DEPS
    lissom::repair lissom::backup lissom::follower lissom::transaction lissom::indexed
    lissom::submit lissom::ingest lissom::locks lissom::tuning lissom::close lissom::core
    lissom::sst_file lissom_api lissom::control lissom::checkpoint lissom::jobs lissom::open lissom::family
    lissom::options
    lissom::keyspace lissom::write lissom::read lissom::flush lissom::compaction
    lissom::recovery lissom::files lissom::version lissom::output lissom::metrics lissom::batch
    lissom::wal lissom::filename lissom::table lissom::util)

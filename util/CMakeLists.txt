# Bytes, memory, threads and files. Nothing here depends on the engine.
lissom_library(util
  SRCS
    arena.cc
    block_cache.cc
    block_memory.cc
    coding.cc
    comparator.cc
    compression.cc
    epoch.cc
    hash.cc
    mapping.cc
    merge_operator.cc
    mutex.cc
    pinned_value.cc
    posix_file.cc
    random.cc
    strings.cc
    thread_slot.cc
  COLD
    background_thread.cc
    clock.cc
    error.cc
    executor.cc
    file_id.cc
    file_limit.cc
    file_system.cc
    fork.cc
    guarded.cc
    info_log.cc
    json_line.cc
    library_version.cc
    memory_limit.cc
    on_stop.cc
    page_buffer.cc
    pages_ahead.cc
    posix_descriptor.cc
    posix_file_lock.cc
    posix_file_system.cc
    posix_window.cc
    rate_limiter.cc
    spin.cc
    sync_point.cc
  DEPS
    lissom_api absl::time absl::strings absl::str_format absl::status absl::statusor
    absl::cord absl::flat_hash_map absl::core_headers PkgConfig::xxhash
    PkgConfig::zstd Threads::Threads)
# Only these files may ask the system for files, time, randomness, threads or pages.
# tests/one_door_test.cc tells them by the names of their objects.
if(LISSOM_BUILD_TESTS)
  set_source_files_properties(arena.cc background_thread.cc block_memory.cc clock.cc mapping.cc
    mutex.cc on_stop.cc page_buffer.cc pages_ahead.cc posix_descriptor.cc posix_file.cc
    posix_file_lock.cc posix_file_system.cc posix_window.cc random.cc
    PROPERTIES SKIP_UNITY_BUILD_INCLUSION ON)
endif()

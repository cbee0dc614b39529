# Bytes, memory, threads and files. Nothing here depends on the engine.
if(APPLE OR LISSOM_PORTABLE)
  set(system_files os/system/files_portable.cc)
else()
  set(system_files os/system/files_linux.cc)
endif()

lissom_library(util
  SRCS coding.cc comparator.cc hash.cc hash_avx2.cc merge_operator.cc pinned_value.cc random.cc strings.cc
    memory/arena.cc memory/block_cache.cc memory/block_memory.cc memory/compression.cc
    memory/mapping.cc
    os/posix_file.cc os/posix_window.cc ${system_files}
    threads/epoch.cc threads/mutex.cc threads/thread_slot.cc
  COLD error.cc file_id.cc guarded.cc json_line.cc library_version.cc
    memory/chunk_pool.cc memory/memory_limit.cc memory/page_buffer.cc memory/pages_ahead.cc
    os/clock.cc os/descriptor_allowance.cc os/descriptor_retries.cc
    os/file_limit.cc os/file_system.cc os/info_log.cc os/posix_descriptor.cc
    os/posix_file_lock.cc os/posix_file_system.cc os/posix_mapping.cc
    os/posix_holes.cc control_groups.cc os/processors.cc os/rate_limiter.cc
    threads/background_thread.cc threads/executor.cc threads/fork.cc threads/on_stop.cc
    os/default_pool.cc threads/pool_executor.cc threads/task_queues.cc threads/thread_pool.cc
    threads/overlapped_calls.cc threads/spin.cc threads/sync_point.cc
  DEPS lissom_api absl::time absl::strings absl::str_format absl::status absl::statusor absl::cord
    absl::flat_hash_map absl::core_headers lissom::xxhash lissom::zstd Threads::Threads)
# It includes xxhash.h with other settings than hash.cc does.
set_source_files_properties(hash_avx2.cc PROPERTIES SKIP_UNITY_BUILD_INCLUSION ON)
# Only these files may ask the system for files, time, randomness, threads or pages.
# tests/one_door_test.cc tells them by the names of their objects.
if(LISSOM_BUILD_TESTS)
  set_source_files_properties(
    random.cc memory/block_memory.cc memory/mapping.cc
    memory/pages_ahead.cc os/clock.cc os/posix_descriptor.cc os/posix_file.cc os/posix_file_lock.cc
    os/posix_file_system.cc os/posix_mapping.cc os/posix_window.cc threads/background_thread.cc
    os/posix_holes.cc ${system_files} threads/mutex.cc threads/on_stop.cc
    PROPERTIES SKIP_UNITY_BUILD_INCLUSION ON)
endif()

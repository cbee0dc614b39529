# The file systems that tests run on (include/lissom/testing). Users link them as
# lissom::testing (cmake/product.cmake). Our own tests link this library, as they
# link those of the engine's folders.
lissom_library(fake_file_systems
  SRCS fault_injection_file_system.cc in_memory.cc memory_disk.cc memory_file_system.cc
  DEPS lissom::util absl::flat_hash_set)

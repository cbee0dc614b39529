# A jar travels to machines that lack Abseil, zstd and xxHash, so its library contains them.
# Debian's static Abseil cannot go into a shared object. So `./dev java` builds the same versions
# with cmake/cross/prepare.sh, and only the link changes: the engine is not compiled again.
set(LISSOM_JAVA_LIBRARIES "" CACHE PATH
  "A folder of static libraries that Java's library takes instead of the system's")
if(NOT EXISTS "${LISSOM_JAVA_LIBRARIES}")
  return()
endif()

file(GLOB lissom_archives CONFIGURE_DEPENDS ${LISSOM_JAVA_LIBRARIES}/*.a)
# As targets, these would bring the system's libraries along.
set(lissom_parts lissom_rocksdb_parts lissom_fake_file_systems lissom)
add_dependencies(lissom_java ${lissom_parts})
list(TRANSFORM lissom_parts REPLACE ".+" "$<TARGET_FILE:\\0>")
set_property(TARGET lissom_java PROPERTY LINK_LIBRARIES
  -Wl,--start-group ${lissom_parts} ${lissom_archives} -Wl,--end-group Threads::Threads)
# The symbol table stays, so that profilers can name the functions.
target_link_options(lissom_java PRIVATE -static-libstdc++
  LINKER:--gc-sections,--as-needed,--strip-debug)

# Helpers that tests share. They are not part of any library that users link.
lissom_library(test_support SRCS shape.cc DEPS lissom::version)
lissom_library(db_parts SRCS db_parts.cc DEPS lissom::db lissom::fake_file_systems)
lissom_library(test_operations SRCS operations/batch_changes.cc operations/copy_ways.cc
  operations/feed_read.cc operations/write_ways.cc DEPS lissom::db lissom::filename)
lissom_library(test_main SRCS test_main.cc DEPS GTest::gtest ${CMAKE_DL_LIBS})
if(LISSOM_SANITIZE)
  target_compile_definitions(lissom_test_main PRIVATE LISSOM_SANITIZED)
endif()
lissom_test(simulated_executor_test DEPS lissom::util ALONE)
lissom_test(expect_ok_test DEPS lissom::util ALONE)

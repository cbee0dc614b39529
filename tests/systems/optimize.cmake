# For CMAKE_PROJECT_INCLUDE. A build without precompiled headers then also leaves most
# test code unoptimised, as the preset "test" does.
function(lissom_optimize_all_for_tests)
  lissom_targets(${PROJECT_SOURCE_DIR} targets STATIC_LIBRARY EXECUTABLE)
  foreach(target ${targets})
    lissom_optimize_for_tests(${target})
  endforeach()
endfunction()
cmake_language(DEFER CALL lissom_optimize_all_for_tests)

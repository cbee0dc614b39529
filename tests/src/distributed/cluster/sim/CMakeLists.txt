lissom_library(cluster_simulation
  SRCS event_queue.cc faulty_store.cc history.cc instant_planner.cc lasting_fault.cc
    rolling_upgrade.cc sick_server.cc simulated_backups.cc simulated_cluster.cc simulated_control.cc
    simulated_server.cc simulated_spares.cc simulated_waits.cc
    simulated_sweeps.cc simulation.cc simulation_options.cc version_clients.cc version_history.cc
    value_clients.cc value_history.cc
  DEPS lissom::member lissom::types lissom::fake_file_systems)
foreach(test changing_simulation data_center failover full_disks health_scenario history level_rise
        scenario simulation spares_simulation sweep_simulation
        value_history value_simulation version_history version_scenario)
  lissom_test(${test}_test DEPS lissom::cluster_simulation COMPUTES TIMEOUT 900)
endforeach()
lissom_test(long_simulation_test DEPS lissom::cluster_simulation COMPUTES LONG TIMEOUT 900)
# It runs code that is broken on purpose, until the simulator notices. The other tests
# give the sanitizers the right code.
if(NOT LISSOM_SANITIZE)
  lissom_test(planted_bug_test DEPS lissom::cluster_simulation COMPUTES TIMEOUT 900)
endif()
lissom_test(sick_server_test DEPS lissom::cluster_simulation COMPUTES TIMEOUT 900)
lissom_test(wrong_clock_test DEPS lissom::cluster_simulation COMPUTES)
lissom_test(scan_scenario_test DEPS lissom::cluster_simulation COMPUTES)
lissom_test(backup_scenario_test DEPS lissom::cluster_restore lissom::cluster_simulation COMPUTES)
lissom_test(changed_directory_scenario_test DEPS lissom::cluster_simulation COMPUTES)
lissom_test(dead_server_test DEPS lissom::cluster_simulation COMPUTES)
# A program for long runs. ctest does not run it.
add_executable(lissom_sim lissom_sim.cc ${PROJECT_SOURCE_DIR}/benchmarks/bench/flag_parser.cc)
# The manual gives this path.
set_target_properties(lissom_sim PROPERTIES RUNTIME_OUTPUT_DIRECTORY ${PROJECT_BINARY_DIR}/tests/cluster/sim)
target_link_libraries(lissom_sim PRIVATE lissom::cluster_simulation lissom_flags)
if("thread" IN_LIST LISSOM_SANITIZE)  # The simulator starts no threads.
  set_target_properties(lissom_cluster_simulation lissom_sim PROPERTIES EXCLUDE_FROM_ALL ON)
endif()

# A program that runs all kinds of calls at once, for any time; it does not use
# gtest. ctest only runs it for a few seconds, with and without kills, to see that it
# works. `./dev stress` is the real test.
add_executable(lissom_stress lissom_stress.cc accounts.cc curve.cc load.cc neighbours.cc oracle.cc
  picture.cc reads.cc session.cc stress_flags.cc tally.cc temporary_family.cc
  tenants.cc upkeep.cc violation.cc worker.cc writes.cc
  ${PROJECT_SOURCE_DIR}/benchmarks/bench/flag_parser.cc)
target_link_libraries(lissom_stress PRIVATE
  lissom::test_operations lissom::util lissom::terminal lissom_flags)
add_test(NAME stress/lissom_stress COMMAND lissom_stress --duration=5
  --keys=10000 --reopen_every=1 --db=${CMAKE_CURRENT_BINARY_DIR}/stress_db)
add_test(NAME stress/lissom_stress_kills COMMAND lissom_stress --duration=5
  --keys=10000 --reopen_every=1 --crash_every=1 --db=${CMAKE_CURRENT_BINARY_DIR}/kills_db)
add_test(NAME stress/lissom_stress_packed COMMAND lissom_stress --duration=4 --packed=1
  --keys=6000 --value_least=200 --value_size=2000 --reopen_every=1
  --db=${CMAKE_CURRENT_BINARY_DIR}/packed_db)
add_test(NAME stress/lissom_stress_automatic COMMAND lissom_stress --duration=3 --automatic=1
  --keys=2000 --value_least=1000 --value_size=6000 --reopen_every=1 --crash_every=1
  --db=${CMAKE_CURRENT_BINARY_DIR}/automatic_db)
set_tests_properties(stress/lissom_stress stress/lissom_stress_kills stress/lissom_stress_packed
  stress/lissom_stress_automatic PROPERTIES TIMEOUT 300)

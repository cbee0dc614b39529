# A user's project that includes lissom as a subdirectory, as a shared library. It
# has found Abseil itself, so lissom must not search for another one.
cmake_minimum_required(VERSION 4.4)
project(parent LANGUAGES CXX)
find_package(absl REQUIRED)
set(CMAKE_DISABLE_FIND_PACKAGE_absl ON)
set(BUILD_SHARED_LIBS ON)
option(LISSOM_INSTALL "" ON)
add_subdirectory(${LISSOM_SOURCE} lissom)
add_executable(consumer ${LISSOM_SOURCE}/tests/packaging/consumer/main.cc)
target_link_libraries(consumer PRIVATE lissom::lissom)
add_executable(testing_consumer EXCLUDE_FROM_ALL
  ${LISSOM_SOURCE}/tests/packaging/testing_consumer/main.cc)
target_link_libraries(testing_consumer PRIVATE lissom::testing)
if(LISSOM_CLUSTER)
  add_executable(cluster_consumer ${LISSOM_SOURCE}/tests/packaging/cluster_consumer/main.cc)
  target_link_libraries(cluster_consumer PRIVATE lissom::cluster)
endif()

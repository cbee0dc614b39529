# A user's project whose tests run a database on the fake file systems.
cmake_minimum_required(VERSION 4.4)
project(testing_consumer LANGUAGES CXX)
find_package(lissom CONFIG REQUIRED COMPONENTS testing)
add_executable(testing_consumer main.cc)
target_link_libraries(testing_consumer PRIVATE lissom::testing)

# A user's project that has a server of a cluster in its program.
cmake_minimum_required(VERSION 4.4)
project(cluster_consumer LANGUAGES CXX)
find_package(lissom CONFIG REQUIRED COMPONENTS cluster)
add_executable(cluster_consumer main.cc)
target_link_libraries(cluster_consumer PRIVATE lissom::cluster)

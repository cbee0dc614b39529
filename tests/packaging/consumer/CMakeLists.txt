# A user's project outside the source tree. It was written for the first version of
# lissom, and must find any later one that is installed.
cmake_minimum_required(VERSION 4.4)
project(consumer LANGUAGES CXX)
find_package(lissom 0.1 CONFIG REQUIRED)
add_executable(consumer main.cc)
target_link_libraries(consumer PRIVATE lissom::lissom)

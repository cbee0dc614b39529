# The compiler of the preset `test`: clang 22 if it is installed, because it compiles the
# tests in half the time of g++ 12 and checks the annotations of locks. A compiler that
# the user has named comes first.
if(NOT CMAKE_CXX_COMPILER AND NOT DEFINED ENV{CXX})
  find_program(lissom_clang clang++-22 NO_CACHE)
  if(lissom_clang)
    set(CMAKE_CXX_COMPILER ${lissom_clang} CACHE FILEPATH "The C++ compiler")
  endif()
endif()

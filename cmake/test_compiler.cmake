# The compiler of the preset `test`: clang 22 if it is installed, because it compiles the
# tests faster than g++ and checks the annotations of locks. A compiler that the user or
# another preset has named comes first.
if(NOT CMAKE_CXX_COMPILER AND NOT DEFINED ENV{CXX})
  find_program(lissom_clang clang++-22 NO_CACHE)
  if(lissom_clang)
    set(CMAKE_CXX_COMPILER ${lissom_clang} CACHE FILEPATH "The C++ compiler")
  endif()
endif()

# By itself, Debian's clang would take the C++ library of Debian's GCC, which is too old.
if(CMAKE_CXX_COMPILER MATCHES "clang\\+\\+-22$")
  execute_process(COMMAND g++ -print-libgcc-file-name
    OUTPUT_VARIABLE lissom_libgcc OUTPUT_STRIP_TRAILING_WHITESPACE)
  if(lissom_libgcc)
    cmake_path(SET lissom_libgcc NORMALIZE "${lissom_libgcc}")
    cmake_path(GET lissom_libgcc PARENT_PATH lissom_gcc)
    set(CMAKE_CXX_FLAGS_INIT --gcc-install-dir=${lissom_gcc})
  endif()
endif()

# Sockets: links between servers, and what Redis clients speak.

# Asio is header-only. Whatever includes it needs the same macros, because one
# program has only one copy of its inline functions. Its namespace has another
# name here, so that a program that links the static library may have an Asio of
# its own.
add_library(lissom_asio INTERFACE)
add_library(lissom::asio ALIAS lissom_asio)
target_compile_definitions(lissom_asio INTERFACE ASIO_STANDALONE ASIO_NO_DEPRECATED
  asio=lissom_asio)

pkg_check_modules(openssl REQUIRED IMPORTED_TARGET GLOBAL openssl)

foreach(folder tls sockets links resp)
  add_subdirectory(${folder})
endforeach()

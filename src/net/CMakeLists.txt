# Sockets: links between servers, and what Redis clients speak.

pkg_check_modules(openssl REQUIRED IMPORTED_TARGET GLOBAL openssl)

foreach(folder tls sockets links resp)
  add_subdirectory(${folder})
endforeach()

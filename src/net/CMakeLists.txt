# Sockets: links between servers, and what Redis clients speak.
foreach(folder tls sockets links resp)
  add_subdirectory(${folder})
endforeach()

# Sockets, the links between servers, Redis's protocol and HTTP.
foreach(folder tls sockets links resp)
  add_subdirectory(${folder})
endforeach()
if(LISSOM_SERVER)
  add_subdirectory(http)
endif()

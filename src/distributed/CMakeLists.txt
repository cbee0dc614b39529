# The distribution layer. It uses the public headers and those of util.
add_subdirectory(cluster)
add_subdirectory(net)
add_subdirectory(types)
add_subdirectory(member)
if(PROJECT_IS_TOP_LEVEL AND LISSOM_SERVER)
  add_subdirectory(server)
endif()

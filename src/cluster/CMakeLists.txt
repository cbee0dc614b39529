# The cluster layer; README.md describes its folders.
foreach(folder map record wire store worker control node)
  add_subdirectory(${folder})
endforeach()

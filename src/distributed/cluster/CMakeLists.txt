# The cluster layer; README.md describes its folders.
foreach(folder map record wire store worker agreement backup node restore)
  add_subdirectory(${folder})
endforeach()

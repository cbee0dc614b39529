# The folders of src/cluster; model, which tests the rules without that code; and
# sim, which runs whole clusters in simulated time.
foreach(folder map record store wire calls eventual rebalance repair worker control node model sim)
  add_subdirectory(${folder})
endforeach()

# The folders of src/distributed/cluster; model, which tests the rules without that code; and
# sim, which runs whole clusters in simulated time; and tasks, which runs real servers.
foreach(folder map record store wire calls strong eventual rebalance repair sweep keys worker
        agreement backup threads controller node restore model sim tasks)
  add_subdirectory(${folder})
endforeach()

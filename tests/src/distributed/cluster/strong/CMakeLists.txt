foreach(test call_group leader single_server_tombstones)
  lissom_test(${test}_test DEPS lissom::cluster_worker)
endforeach()

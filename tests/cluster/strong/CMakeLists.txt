foreach(test call_group leader lone_tombstones)
  lissom_test(${test}_test DEPS lissom::cluster_worker)
endforeach()

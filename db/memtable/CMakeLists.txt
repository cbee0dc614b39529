lissom_library(memtable
  SRCS entry_list.cc entry_towers.cc entry_tree.cc fence_array.cc
       group_search.cc memtable.cc node_store.cc
  COLD key_filter.cc memtable_memory.cc
  DEPS lissom::table lissom::util)

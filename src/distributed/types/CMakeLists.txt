# What Redis's commands do to the value of a key.
lissom_library(types
  SRCS collection.cc collection_commands.cc command.cc excerpt.cc hash.cc list.cc replies.cc request.cc
       set.cc sorted_range.cc sorted_set.cc string.cc
  COLD bits.cc combine.cc glob.cc key.cc lcs.cc sort.cc update_call.cc update_groups.cc
  DEPS lissom::cluster_record lissom::cluster_wire lissom::resp absl::flat_hash_map absl::inlined_vector absl::strings)

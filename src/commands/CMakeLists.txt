# What Redis's commands do to the value of a key.
lissom_library(commands
  SRCS command.cc replies.cc request.cc string.cc
  COLD bits.cc glob.cc key.cc lcs.cc
    update_call.cc
  DEPS lissom::cluster_record lissom::cluster_wire lissom::resp absl::flat_hash_map absl::inlined_vector absl::strings)

# The messages as structs.
lissom_library(cluster_wire SRCS message.cc DEPS lissom::cluster_map lissom::cluster_record)

# What protoc makes of cluster.proto. Its code is not ours, so it gets no warnings.
set(generated ${PROJECT_BINARY_DIR}/src/distributed/cluster/wire/cluster.pb)
add_custom_command(OUTPUT ${generated}.cc ${generated}.h
  COMMAND ${LISSOM_PROTOC} --proto_path=${PROJECT_SOURCE_DIR} --cpp_out=${PROJECT_BINARY_DIR}
    src/distributed/cluster/wire/cluster.proto
  DEPENDS cluster.proto)
lissom_library(cluster_proto SRCS ${generated}.cc ${generated}.h DEPS PkgConfig::protobuf)
target_compile_options(lissom_cluster_proto PRIVATE -w)
target_include_directories(lissom_cluster_proto SYSTEM PUBLIC $<BUILD_INTERFACE:${PROJECT_BINARY_DIR}>)

# The messages as bytes. Code that uses only the structs does not need protobuf.
lissom_library(cluster_frames
  SRCS call_bytes.cc element_budget.cc frames.cc health_check_bytes.cc message_bytes.cc
    sweep_bytes.cc
  DEPS lissom::cluster_wire lissom::util)
target_link_libraries(lissom_cluster_frames PRIVATE lissom::cluster_proto)

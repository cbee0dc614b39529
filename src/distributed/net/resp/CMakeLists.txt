lissom_library(resp SRCS inline_arguments.cc reader.cc writer.cc DEPS lissom::util absl::strings)

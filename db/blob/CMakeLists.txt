# Blob files, which hold large values apart from their keys.
lissom_library(blob
  SRCS blob_file.cc blob_set.cc
  COLD blob_format.cc blob_writer.cc
  DEPS lissom::tables lissom::table lissom::filename lissom::util)

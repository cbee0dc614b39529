# Tables that are written without a database, and their check before ingestion.
lissom_library(sst_file
  COLD external_file.cc sst_file_writer.cc
  DEPS lissom::options lissom::tables lissom::table lissom::util)

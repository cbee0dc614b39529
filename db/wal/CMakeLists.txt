# The log format that both the WAL and the manifest use.
lissom_library(wal SRCS log_format.cc log_reader.cc log_writer.cc
               DEPS lissom::util lissom::table)

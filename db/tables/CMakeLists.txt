lissom_library(tables
  SRCS open_tables.cc table_file.cc
  COLD table_check.cc
  DEPS lissom::table lissom::filename lissom::util)

# Writes memtables to level-0 tables.
lissom_library(flush COLD flush_job.cc
               DEPS lissom::output lissom::memtable lissom::table lissom::util)

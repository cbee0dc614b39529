# Shows the contents of a database's files as text, for the verbs wal-dump,
# manifest-dump, table-dump and blob-dump.
lissom_library(inspect
  COLD beside_writer.cc blob_dump.cc dump.cc log_file.cc manifest_dump.cc table_dump.cc
    wal_dump.cc
  DEPS lissom::open lissom::version lissom::batch lissom::wal lissom::filename
    lissom::table lissom::util lissom::text absl::strings absl::str_format)

# Shows the contents of a database's files as text, for the verbs wal-dump,
# manifest-dump and table-dump.
lissom_library(inspect
  COLD beside_writer.cc dump.cc log_file.cc manifest_dump.cc table_dump.cc table_layout.cc
    wal_dump.cc
  DEPS lissom::recovery lissom::version lissom::batch lissom::wal lissom::filename
    lissom::table lissom::util lissom::cli_text absl::strings absl::str_format)

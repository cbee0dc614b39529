# The formats of the records that `lissom` loads and dumps.
lissom_library(formats
  SRCS columns.cc expiry_text.cc first_row.cc line_format.cc line_reader.cc record.cc
    record_csv.cc record_deb822.cc record_json.cc row.cc row_writer.cc text_source.cc
  COLD binary_files.cc
  DEPS lissom::text lissom_api lissom::util absl::status absl::statusor absl::strings absl::time
    nlohmann_json::nlohmann_json Iconv::Iconv)

// What the OPTIONS files of a RocksDB directory say. Every program that opens
// the database for writing adds one with its own options, and the last two are
// kept. So they may be missing, and they may be those of a tool such as ldb.
#ifndef LISSOM_SRC_TOOLS_IMPORT_RECORDED_OPTIONS_H_
#define LISSOM_SRC_TOOLS_IMPORT_RECORDED_OPTIONS_H_

#include <map>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

namespace lissom::tools {

// The major and minor version of RocksDB. Zeros mean that it is not known.
using RocksDbVersion = std::pair<int, int>;

struct RecordedOptions {
  // Adds the text of a file. Requires: newer files are added first. Lines that
  // it does not understand are ignored.
  void Add(std::string_view text);

  bool present = false;
  RocksDbVersion version;  // The highest one that has written a file.
  // Of the newest file. Empty: it does not say.
  std::string wal_directory;
  std::string other_table_format;  // If one is not BlockBasedTable.
  // Does any file say so?
  bool pebble = false;
  bool ttl = false;
  bool two_phase_commit = false;
  // By column family: the different merge operators that the files name, the
  // newest first. StringAppendOperator with the delimiter "," is
  // "stringappend:,"; others have their own names.
  std::map<std::string, std::vector<std::string>> merge_operators;
};

}  // namespace lissom::tools

#endif  // LISSOM_SRC_TOOLS_IMPORT_RECORDED_OPTIONS_H_

// DumpTable shows a table: its footer, its properties, the position of each
// block and whether its checksum matches, and on request its entries. It needs
// only the file, because the id that the checksums depend on is in the footer.
#ifndef LISSOM_SRC_TOOLS_INSPECT_TABLE_DUMP_H_
#define LISSOM_SRC_TOOLS_INSPECT_TABLE_DUMP_H_

#include <cstdint>
#include <optional>
#include <string>

#include "absl/status/status.h"
#include "lissom/file_system.h"
#include "src/tools/inspect/dump.h"

namespace lissom::tools {

struct TableDumpOptions {
  DumpStyle style = {};
  bool layout = true;    // A line for each block.
  bool entries = false;  // A line for each entry: internal key and value.
  // These user keys select the entries. `from` and `to` need a table with a
  // built-in comparator.
  std::optional<std::string> from = std::nullopt;  // Inclusive.
  std::optional<std::string> to = std::nullopt;    // Exclusive.
  std::string prefix = {};                         // In a table of any order.
  std::optional<uint64_t> limit = std::nullopt;
  // Checks everything that the table says about itself (table_verifier.h). If
  // its comparator is not built in, only the blocks are checked.
  bool verify = false;
};

// kDataLoss: the first flaw; everything readable was still shown.
// kInvalidArgument: no such file, or a key was given for a table of an unknown
// order. kUnimplemented: a newer format.
absl::Status DumpTable(FileSystem& files, const std::string& path,
                       const TableDumpOptions& options, LineSink& sink);

}  // namespace lissom::tools

#endif  // LISSOM_SRC_TOOLS_INSPECT_TABLE_DUMP_H_

// The verbs that move many entries: scan, load, dump.
#ifndef LISSOM_SRC_TOOLS_CLI_TRANSFER_H_
#define LISSOM_SRC_TOOLS_CLI_TRANSFER_H_

#include <string>
#include <vector>

#include "absl/status/status.h"
#include "src/tools/cli/verb.h"
#include "src/tools/formats/record.h"

namespace lissom::tools {

void AddScan(Cli& cli);
void AddLoad(Cli& cli);
void AddDump(Cli& cli);

// --format and its options: those that load and dump share, and those that say
// how load reads.
void AddFormat(Arguments verb, RecordFormat& format);
void AddReading(Arguments verb, RecordFormat& format, std::string& encoding);

// Without --format, takes the format from the endings of `files`. Then checks
// it and its options: a UsageError says what is wrong with them.
enum class Direction { kLoad, kDump };
absl::Status ChooseFormat(const Cli& cli, Direction direction,
                          const std::vector<std::string>& files,
                          RecordFormat* format);

}  // namespace lissom::tools

#endif  // LISSOM_SRC_TOOLS_CLI_TRANSFER_H_

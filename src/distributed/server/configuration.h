// The configuration file of lissomd. Each line is one option of the command
// line, without its dashes:
//
//   dir = /var/lib/lissomd    # A comment.
//   rack "row 7"
//   trusted-network           # A flag. It may also have yes or no as its
//   value.
#ifndef LISSOM_SRC_DISTRIBUTED_SERVER_CONFIGURATION_H_
#define LISSOM_SRC_DISTRIBUTED_SERVER_CONFIGURATION_H_

#include <string>
#include <vector>

#include "absl/status/status.h"
#include "src/tools/arguments.h"

namespace lissom::server {

// If `arguments` name a file with --config, this adds its options to them,
// except for those that they have already. `app` knows the options.
// kInvalidArgument: the file cannot be read, or has a wrong line, which the
// message names.
absl::Status AddConfiguration(tools::Arguments app,
                              std::vector<std::string>* arguments);

}  // namespace lissom::server

#endif  // LISSOM_SRC_DISTRIBUTED_SERVER_CONFIGURATION_H_

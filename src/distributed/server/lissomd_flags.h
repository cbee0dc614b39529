// The flags of lissomd, from its command line and its configuration file.
// lissomd_options.h says what they mean for the server.
#ifndef LISSOM_SRC_DISTRIBUTED_SERVER_LISSOMD_FLAGS_H_
#define LISSOM_SRC_DISTRIBUTED_SERVER_LISSOMD_FLAGS_H_

#include <string>
#include <string_view>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"

namespace lissom::server {

// The values as they were typed.
// NOLINTNEXTLINE(clang-analyzer-optin.performance.Padding): there is only one.
struct Flags {
  std::string directory;
  std::string listen = "127.0.0.1:6379";
  std::string advertise;
  std::string servers;
  std::string copies;
  std::string partitions;
  std::string join;
  std::string rejoin;
  std::string weight;
  std::string rack;
  std::string data_center;
  std::string sync = "always";
  std::string timeout = "2000";
  bool debug = false;
  bool trusted_network = false;
  std::string config;
  std::string memory;
  std::string max_disk;
  std::string file_mode = "600";
  std::string http;

  std::string users;
  std::string make_user;

  std::string backup_directory;
  std::vector<std::string> restore;
  std::string restore_id;
  bool accept_loss = false;
  std::string tls_dir;
  bool allow_plain_links = false;
  bool allow_plain_clients = false;
  std::string make_certificates;
  std::string names;
  std::string valid_days;

  std::string sweep_interval;

  bool spare = false;
  std::string scale_up_load;
  std::string scale_up_after;
  std::string scale_up_disk;
  std::string scale_down_load;
  std::string scale_down_after;
  std::string replace_after;

  std::string client_buffer = "256MiB";
  std::string order = "connection";
  std::string eventual_db;
  bool split_transactions = false;
  bool redirect = false;
};

// Sets `flags`, and returns what --help or --version prints. `arguments` do not
// include the name of the program. They override the file that --config names.
// kInvalidArgument: they are wrong. The message names the option or the line.
absl::StatusOr<std::string> ParseFlags(std::vector<std::string> arguments,
                                       Flags& flags);

// kInvalidArgument, with a message that begins with the option.
absl::Status UsageError(std::string_view option, std::string_view problem);

}  // namespace lissom::server

#endif  // LISSOM_SRC_DISTRIBUTED_SERVER_LISSOMD_FLAGS_H_

#include "src/server/lissomd_options.h"

#include <charconv>
#include <cstdint>
#include <limits>
#include <optional>
#include <set>
#include <string_view>
#include <system_error>
#include <utility>

#include "absl/status/status.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "src/member/cluster_status.h"
#include "src/member/weight.h"
#include "src/tools/arguments.h"
#include "util/status_macros.h"
#include "util/strings.h"

namespace lissom::server {
namespace {

constexpr uint16_t kMaxClientPort =
    std::numeric_limits<uint16_t>::max() - kServerPortOffset;

constexpr char kFooter[] =
    "A cluster begins with one server, or with three and more that all get "
    "the\n"
    "same --servers. Later servers enter it with --join. Each has its own "
    "--dir\n"
    "and --listen. Give the same options at every start: if the disk of a "
    "server\n"
    "is not mounted, the others then refuse its empty directory.\n"
    "The commands LISSOM LEAVE and LISSOM REPLACE remove a server, and LISSOM\n"
    "STATUS shows all.\n"
    "\n"
    "Servers meet each other on the port for clients + 10000.\n"
    "SIGINT and SIGTERM end the server.\n"
    "\n"
    "Exit codes: 0 success, or the server has left the cluster; 2 the command "
    "is\n"
    "wrong; 3 an error (I/O, or the address or the directory is in use); 4 "
    "the\n"
    "database is damaged, an old copy, or missing, or the server was "
    "replaced.\n";

// The values as they were typed.
struct Flags {
  std::string directory;
  std::string listen = "127.0.0.1:6379";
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
};

void AddFlags(tools::Arguments app, Flags& flags) {
  app.AddOption(
         "--dir", flags.directory,
         "The directory of the database. It is created if it is missing.")
      .Required()
      .ValueName("DIR");
  app.AddOption("--listen", flags.listen,
                "Where clients connect. Port 0: any that is free, for a server "
                "that is alone.")
      .ValueName("ADDRESS:PORT")
      .ShowDefault();
  app.AddOption("--servers", flags.servers,
                "Creates a cluster of these servers: where clients connect to "
                "each of them, with this one. (default: the list from the "
                "first start in this directory; in a new directory, this "
                "server alone)")
      .ValueName("A,B,C");
  app.AddOption("--copies", flags.copies,
                "How many servers keep each key, as soon as there are so "
                "many: 1, 3, 5 or 7. Fixed when the cluster is created. "
                "(default: 3)")
      .ValueName("N");
  app.AddOption("--partitions", flags.partitions,
                "Into how many parts the keys are divided: a power of two from "
                "64 to 16384. Fixed when the cluster is created. (default: "
                "1024)")
      .ValueName("N");
  app.AddOption("--join", flags.join,
                "Joins a cluster that exists: where clients connect to any of "
                "its servers. Without effect when the directory belongs to a "
                "cluster.")
      .ValueName("ADDRESS:PORT");
  app.AddOption("--rejoin", flags.rejoin,
                "Brings server N back as a new one, without data: it was "
                "replaced, has left, or has an old copy of its directory. "
                "That gets another name, such as DIR.old-1. Without effect "
                "when the directory is that of another server, so the option "
                "can stay at later starts.")
      .ValueName("N");
  app.AddOption("--weight", flags.weight,
                "The server's share of the data: 2 is twice the usual one. "
                "0: it keeps none, and passes calls on. Up to 1000, with up "
                "to two decimals. For a server that joins, and for the first "
                "one, which cannot have 0; later use LISSOM WEIGHT. (default: "
                "1)")
      .ValueName("W");
  app.AddOption("--rack", flags.rack,
                "The rack of a server that joins, or of the first one. The "
                "copies of a key are in different racks if there are enough.")
      .ValueName("NAME");
  app.AddOption("--dc", flags.data_center,
                "Its data centre. The copies of a key are in different ones "
                "if there are enough.")
      .ValueName("NAME");
  app.AddOption("--sync", flags.sync,
                "When writes are made safe from a power cut: always (before "
                "they are acknowledged) or second (once a second).")
      .ValueName("WHEN")
      .ShowDefault();
  app.AddOption("--timeout", flags.timeout,
                "After how many milliseconds a command fails if other servers "
                "do not answer.")
      .ValueName("MS")
      .ShowDefault();
  app.AddFlag("--enable-debug", flags.debug,
              "Allow the command DEBUG, which makes links between servers "
              "fail.");
  app.AddFlag("--trusted-network", flags.trusted_network,
              "Allow addresses that other machines can reach. Nothing is "
              "encrypted, and everybody there can read and write everything.");
  app.SetFooter(kFooter);
}

absl::Status UsageError(std::string_view option, std::string_view problem) {
  return absl::InvalidArgumentError(
      absl::StrCat(ToAbsl(option), ": ", ToAbsl(problem)));
}

// --- From arguments to flags -------------------------------------------------

constexpr char kNoValue[] = "its value is missing";

// Turns an error of CLI11 into a status. Messages that mention CLI11's
// internals are reworded.
absl::Status Refused(tools::Arguments app, const std::string& message) {
  std::vector<std::string> extra = app.Unexpected();
  std::erase(extra, "--");
  if (!extra.empty()) {
    return absl::InvalidArgumentError(
        absl::StrCat("unexpected argument \"", Escape(extra.front()), "\""));
  }
  const std::string option = message.substr(0, message.find_first_of(": "));
  if (absl::EndsWith(message, " missing")) return UsageError(option, kNoValue);
  if (absl::StrContains(message, "At Most 1 required")) {
    return UsageError(option, "it can be given once");
  }
  return absl::InvalidArgumentError(message);
}

// If a value is forgotten, CLI11 takes the next option as the value. An empty
// value comes from an unset shell variable. Without this check, an empty list
// of servers would create a cluster of one.
absl::Status CheckValues(tools::Arguments app) {
  for (const tools::ArgumentInfo& option : app.List()) {
    for (const std::string& value : option.values) {
      if (value.empty() || value.starts_with("--")) {
        return UsageError(option.name, kNoValue);
      }
    }
  }
  return absl::OkStatus();
}

// Returns what --help or --version prints.
absl::StatusOr<std::string> ParseFlags(std::vector<std::string> arguments,
                                       Flags& flags) {
  // For the value of "--dir=", CLI11 would take the next argument.
  for (const std::string& argument : arguments) {
    if (argument.starts_with("--") &&
        argument.find('=') == argument.size() - 1) {
      return UsageError(argument.substr(0, argument.size() - 1), kNoValue);
    }
  }
  tools::ArgumentParser parser(
      "lissomd", "A server that keeps keys and values for Redis clients.");
  const tools::Arguments app = parser.arguments();
  AddFlags(app, flags);
  parser.AddVersion("lissomd " LISSOM_VERSION);
  using Kind = tools::ArgumentParser::Result::Kind;
  const auto result = parser.Parse(std::move(arguments));
  if (result.kind == Kind::kAnswered) return result.text;
  if (result.kind == Kind::kRefused) return Refused(app, result.text);
  LISSOM_RETURN_IF_ERROR(CheckValues(app));
  return "";
}

// --- From flags to options ---------------------------------------------------

absl::StatusOr<int> ParseNumber(std::string_view option,
                                std::string_view text) {
  int number = 0;
  const char* const end = text.data() + text.size();
  const auto [stop, error] = std::from_chars(text.data(), end, number);
  if (error == std::errc() && stop == end && number > 0) return number;
  return UsageError(option, absl::StrCat("\"", Escape(text),
                                         "\" is not a whole number from 1 to ",
                                         std::numeric_limits<int>::max()));
}

absl::StatusOr<std::optional<int>> ParseOptional(std::string_view option,
                                                 std::string_view text) {
  if (text.empty()) return std::nullopt;
  return ParseNumber(option, text);
}

absl::StatusOr<NumericAddress> ParseClientAddress(std::string_view option,
                                                  std::string_view text,
                                                  bool trusted_network) {
  absl::StatusOr<NumericAddress> address = NumericAddress::Parse(text);
  if (!address.ok()) {
    return UsageError(option, ToStd(address.status().message()));
  }
  if (address->port > kMaxClientPort) {
    return UsageError(
        option,
        absl::StrCat("servers meet each other on the port for clients + ",
                     kServerPortOffset, ", so that port is at most ",
                     kMaxClientPort, ", not ", address->port));
  }
  if (!address->loopback && !trusted_network) {
    return UsageError(
        option, absl::StrCat("other machines can reach ", address->ToString(),
                             ", and could read and write everything. If that "
                             "is what you want, add --trusted-network"));
  }
  return address;
}

// Returns the address that other servers use for the server whose client
// address is `clients`. Port 0 stays 0, so that both ports are any free ones.
std::string ServerAddress(NumericAddress clients) {
  if (clients.port != 0) clients.port += kServerPortOffset;
  return clients.ToString();
}

// Parses the client address of a server of the cluster.
absl::StatusOr<NumericAddress> ParseServer(std::string_view option,
                                           std::string_view text,
                                           const Flags& flags) {
  LISSOM_ASSIGN_OR_RETURN(
      NumericAddress server,
      ParseClientAddress(option, text, flags.trusted_network));
  if (server.port != 0) return server;
  return UsageError(option, "others must know the port: it cannot be 0");
}

// Returns the client addresses in --servers. Each may appear only once.
absl::StatusOr<std::vector<NumericAddress>> ParseList(const Flags& flags) {
  constexpr char kOption[] = "--servers";
  std::vector<NumericAddress> servers;
  std::set<std::string> seen;
  for (const std::string& text :
       std::vector<std::string>(absl::StrSplit(flags.servers, ','))) {
    LISSOM_ASSIGN_OR_RETURN(servers.emplace_back(),
                            ParseServer(kOption, text, flags));
    const std::string address = servers.back().ToString();
    if (!seen.insert(address).second) {
      return UsageError(kOption, address + " is there twice");
    }
  }
  return servers;
}

// Returns the server-to-server addresses of the servers in --servers.
absl::StatusOr<std::vector<std::string>> ParseServers(
    const Flags& flags, const NumericAddress& self) {
  std::vector<std::string> servers;
  if (flags.servers.empty()) return servers;
  constexpr char kOption[] = "--servers";
  LISSOM_ASSIGN_OR_RETURN(const std::vector<NumericAddress> list,
                          ParseList(flags));
  std::set<std::string> for_clients;
  for (const NumericAddress& server : list) {
    for_clients.insert(server.ToString());
    servers.push_back(ServerAddress(server));
  }
  for (const std::string& server : servers) {
    if (!for_clients.contains(server)) continue;
    return UsageError(
        kOption, absl::StrCat("one server would meet the others at ", server,
                              ", where another one has its clients"));
  }
  if (for_clients.contains(self.ToString())) return servers;
  return UsageError(kOption, absl::StrCat("the list does not have this server, "
                                          "which listens on ",
                                          self.ToString()));
}

// Returns the server-to-server address of the server that --join names.
absl::StatusOr<std::string> ParseJoin(const Flags& flags,
                                      const NumericAddress& self) {
  if (flags.join.empty()) return "";
  constexpr char kOption[] = "--join";
  LISSOM_ASSIGN_OR_RETURN(const NumericAddress server,
                          ParseServer(kOption, flags.join, flags));
  if (server.ToString() != self.ToString()) return ServerAddress(server);
  return UsageError(
      kOption,
      "this server listens there itself: name another one that is "
      "in the cluster");
}

// Parses the options that describe this server in the map.
absl::Status ParseShare(const Flags& flags, MemberOptions* member) {
  member->rack = flags.rack;
  member->data_center = flags.data_center;
  if (flags.weight.empty()) return absl::OkStatus();
  const absl::StatusOr<uint32_t> weight = ParseWeight(flags.weight);
  if (!weight.ok()) {
    return UsageError("--weight", ToStd(weight.status().message()));
  }
  member->weight = *weight;
  return absl::OkStatus();
}

absl::StatusOr<LissomdOptions> OptionsOf(const Flags& flags) {
  LissomdOptions options;
  LISSOM_ASSIGN_OR_RETURN(
      options.clients,
      ParseClientAddress("--listen", flags.listen, flags.trusted_network));
  LISSOM_ASSIGN_OR_RETURN(const int timeout,
                          ParseNumber("--timeout", flags.timeout));
  options.timeout = absl::Milliseconds(timeout);
  options.debug = flags.debug;

  MemberOptions& member = options.member;
  member.directory = flags.directory;
  member.address = ServerAddress(options.clients);
  LISSOM_ASSIGN_OR_RETURN(member.servers, ParseServers(flags, options.clients));
  LISSOM_ASSIGN_OR_RETURN(member.copies,
                          ParseOptional("--copies", flags.copies));
  LISSOM_ASSIGN_OR_RETURN(member.partitions,
                          ParseOptional("--partitions", flags.partitions));
  LISSOM_ASSIGN_OR_RETURN(member.join, ParseJoin(flags, options.clients));
  LISSOM_ASSIGN_OR_RETURN(const std::optional<int> rejoin,
                          ParseOptional("--rejoin", flags.rejoin));
  member.rejoin = rejoin.value_or(0);
  LISSOM_RETURN_IF_ERROR(ParseShare(flags, &member));
  if (flags.sync != "always" && flags.sync != "second") {
    return UsageError("--sync",
                      absl::StrCat("\"", Escape(flags.sync),
                                   "\" is neither always nor second"));
  }
  member.sync_every_write = flags.sync == "always";
  member.trusted_network = flags.trusted_network;
  LISSOM_ASSIGN_OR_RETURN(member, CheckOptions(member));
  return options;
}

}  // namespace

absl::StatusOr<CommandLine> ParseCommandLine(
    std::vector<std::string> arguments) {
  Flags flags;
  CommandLine line;
  LISSOM_ASSIGN_OR_RETURN(line.text, ParseFlags(std::move(arguments), flags));
  if (!line.text.empty()) return line;
  LISSOM_ASSIGN_OR_RETURN(line.options, OptionsOf(flags));
  return line;
}

}  // namespace lissom::server

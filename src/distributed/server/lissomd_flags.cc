#include "src/distributed/server/lissomd_flags.h"

#include <utility>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "lissom/version.h"
#include "src/distributed/server/configuration.h"
#include "src/tools/arguments.h"
#include "util/status_macros.h"
#include "util/strings.h"

namespace lissom::server {
namespace {

constexpr char kFooter[] =
    "A cluster begins with one server, or with three or more that all get the\n"
    "same --servers. Later servers enter it with --join. Each has its own "
    "--dir\n"
    "and --listen. Give the same options at every start: if the disk of a "
    "server\n"
    "is not mounted, the others then reject its empty directory.\n"
    "The commands LISSOM LEAVE and LISSOM REPLACE remove a server, and LISSOM\n"
    "STATUS shows all.\n"
    "\n"
    "Servers connect to each other on the client port + 10000.\n"
    "SIGINT and SIGTERM stop the server. SIGHUP reloads users and "
    "certificates.\n"
    "\n"
    "Exit codes: 0 success, or the server has left the cluster; 2 the command "
    "is\n"
    "wrong; 3 an error (I/O, or the address or the directory is in use); 4 "
    "the\n"
    "database is corrupt, an old copy, or missing, or the server was "
    "replaced.\n";

void AddFlags(tools::Arguments app, Flags& flags) {
  app.AddOption(
         "--dir", flags.directory,
         "The directory of the database. It is created if it is missing.")
      .ValueName("DIR");
  app.AddOption("--listen", flags.listen,
                "Where clients connect: an IP address or localhost, or with "
                "--advertise 0.0.0.0 or [::]. Port 0 picks any free port, for "
                "a single server only.")
      .ValueName("ADDRESS:PORT")
      .ShowDefault();
  app.AddOption("--advertise", flags.advertise,
                "The name or address by which others reach this server, and "
                "its port for clients. --servers and --join take names, too. "
                "(default: --listen)")
      .ValueName("NAME:PORT");
  app.AddOption(
         "--servers", flags.servers,
         "Creates a cluster of these servers. List the client address of each, "
         "including this one. (default: the list from the first start in this "
         "directory; in a new directory, this server alone)")
      .ValueName("A,B,C");
  app.AddOption(
         "--copies", flags.copies,
         "How many servers keep each key, once the cluster has that many: 1, "
         "3, 5 or 7. Fixed when the cluster is created. (default: 3)")
      .ValueName("N");
  app.AddOption(
         "--partitions", flags.partitions,
         "How many partitions the keys are divided into: a power of two from "
         "64 to 16384. Fixed when the cluster is created. (default: 1024)")
      .ValueName("N");
  app.AddOption("--join", flags.join,
                "Joins an existing cluster through the client address of any "
                "of its servers. Ignored if the directory already belongs to a "
                "cluster of several servers.")
      .ValueName("ADDRESS:PORT");
  app.AddOption(
         "--rejoin", flags.rejoin,
         "Brings server N back as a new server without data. Use it if N was "
         "replaced, has left, or has an old copy of its directory. The old "
         "directory is renamed, for example to DIR.old-1, and its eventual "
         "writes are handed over. Ignored if the directory belongs to another "
         "server, so the option can stay at later starts.")
      .ValueName("N");
  app.AddOption(
         "--weight", flags.weight,
         "The server's share of the data: 2 is twice the usual one. With 0 it "
         "keeps no data and forwards calls. Up to 1000, with up to two "
         "decimals. It applies only at the first start, and a server that "
         "starts alone cannot have 0; later use LISSOM WEIGHT. (default: 1)")
      .ValueName("W");
  app.AddOption("--rack", flags.rack,
                "The rack of the server, which may change at a restart. The "
                "copies of a key are in different racks if there are enough.")
      .ValueName("NAME");
  app.AddOption("--dc", flags.data_center,
                "The data centre of the server. The copies of a key are in "
                "different data centres if there are enough.")
      .ValueName("NAME");
  app.AddOption("--sync", flags.sync,
                "When writes are synced to survive power loss: always (before "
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
              "fail, or the disk slow.");
  app.AddFlag(
      "--trusted-network", flags.trusted_network,
      "Allow addresses that other machines can reach, even without TLS and "
      "users, and allow links without TLS despite --users. Anyone on that "
      "network can then read and write everything.");
  app.AddOption("--config", flags.config,
                "A file with further options, one on each line and without "
                "the dashes: \"sync = second\". The command line overrides it.")
      .ValueName("FILE");
  app.AddOption(
         "--memory", flags.memory,
         "The memory budget of the database, such as 4GiB. A single server "
         "takes up to 1.5 times as much, four times --client-buffer, 256MiB, "
         "and for each client 2MiB, one command and its reply. In a cluster, "
         "all clients together add the replies of 64 writes and the values of "
         "1024 reads in progress, or more in proportion if --client-buffer is "
         "above 256MiB. The manual has the rest for a cluster. For a small "
         "bound, set --client-buffer to 1/8 of this.")
      .ValueName("SIZE");
  app.AddOption("--sweep-interval", flags.sweep_interval,
                "How often the records of deleted keys are removed; inf: only "
                "by LISSOM SWEEP. (default: 1h)")
      .ValueName("TIME");
  app.AddOption("--max-disk", flags.max_disk,
                "Reject writes while the database takes more space than this, "
                "such as 500GB. (default: no limit)")
      .ValueName("SIZE");
  app.AddOption("--file-mode", flags.file_mode,
                "The permissions of new files of the database and its backups, "
                "such as 640. (default: 600)")
      .ValueName("MODE");
  app.AddOption(
         "--http", flags.http,
         "Where to serve the status page, /metrics, /live and /ready, with the "
         "same TLS and users as for clients. (default: nowhere)")
      .ValueName("ADDRESS:PORT");
}

void AddClientFlags(tools::Arguments app, Flags& flags) {
  app.AddOption("--client-buffer", flags.client_buffer,
                "How much of its replies a client may leave unread. All "
                "clients together may leave four times as much.")
      .ValueName("SIZE")
      .ShowDefault();
  app.AddOption("--order", flags.order,
                "Which pipelined commands of a connection take effect in the "
                "order sent: connection (all) or key (only those on the same "
                "key, which is faster in a cluster).")
      .ValueName("WHICH")
      .ShowDefault();
  app.AddFlag("--split-transactions", flags.split_transactions,
              "Run a MULTI over several keys as one transaction for each key, "
              "instead of rejecting it.");
  app.AddFlag("--redirect", flags.redirect,
              "Answer MOVED instead of forwarding a command, for clients in "
              "cluster mode.");
  app.AddOption(
         "--eventual-db", flags.eventual_db,
         "The number by which SELECT chooses the eventually consistent "
         "database: 1 to 15. Fixed when the cluster is created. (default: "
         "all numbers are strong; a cluster from 0.7.0 or earlier keeps 1)")
      .ValueName("N");
}

void AddSecurityFlags(tools::Arguments app, Flags& flags) {
  app.AddOption("--users", flags.users,
                "A file of users. Every client must authenticate as one of "
                "them. Other servers can then connect only with TLS. SIGHUP "
                "reads the file again.")
      .ValueName("FILE");
  app.AddOption("--make-user", flags.make_user,
                "Reads a password from standard input, prints a line for the "
                "file of users, and exits. The rights are read, write, script "
                "and admin: app:read,write.")
      .ValueName("NAME:RIGHTS");
  app.AddOption(
         "--tls-dir", flags.tls_dir,
         "Use TLS for clients and between servers, with the files ca.crt, "
         "tls.crt and tls.key in this directory. SIGHUP reads them again.")
      .ValueName("DIR");
  app.AddFlag("--allow-plain-links", flags.allow_plain_links,
              "With --tls-dir: also work with servers that have no TLS yet.");
  app.AddFlag("--allow-plain-clients", flags.allow_plain_clients,
              "With --tls-dir: also serve clients without TLS.");
  app.AddOption("--make-certificates", flags.make_certificates,
                "Makes a directory for --tls-dir in DIR for each of --names, "
                "and exits. It uses the authority in DIR, or creates one.")
      .ValueName("DIR");
  app.AddOption("--names", flags.names,
                "The servers that need a certificate. A plus joins several "
                "names of one server: db1+10.0.0.1,db2+10.0.0.2.")
      .ValueName("A,B,C");
  app.AddOption("--valid-days", flags.valid_days,
                "How long these certificates last. Apple's systems accept at "
                "most 823. (default: 800)")
      .ValueName("N");
}

void AddBackupFlags(tools::Arguments app, Flags& flags) {
  app.AddOption("--backup-dir", flags.backup_directory,
                "Where LISSOM BACKUP writes this server's part. (default: "
                "DIR.backups, next to --dir)")
      .ValueName("DIR");
  app.AddOption(
         "--restore", flags.restore,
         "Writes --dir for a server of a new cluster, and exits. It reads all "
         "parts of a backup, or the directories that are left of a cluster.")
      .ValueName("DIR");
  app.AddOption("--restore-id", flags.restore_id,
                "With --restore and --servers: a word that is the same for all "
                "servers, and new for each restore.")
      .ValueName("WORD");
  app.AddFlag(
      "--accept-loss", flags.accept_loss,
      "With --restore: continue even if acknowledged writes may be missing.");
}

void AddScalingFlags(tools::Arguments app, Flags& flags) {
  app.AddFlag("--spare", flags.spare,
              "With --join: keep no data until the cluster needs this server.");
  app.AddOption("--scale-up-load", flags.scale_up_load,
                "Activate a spare if the load stays above this. (default: 70)")
      .ValueName("PERCENT");
  app.AddOption(
         "--scale-up-after", flags.scale_up_after,
         "How long the load must stay above --scale-up-load. (default: 10m)")
      .ValueName("TIME");
  app.AddOption("--scale-up-disk", flags.scale_up_disk,
                "Activate a spare if a disk is this full. (default: 80)")
      .ValueName("PERCENT");
  app.AddOption("--scale-down-load", flags.scale_down_load,
                "Release a spare if the load would stay below this without it. "
                "(default: 50)")
      .ValueName("PERCENT");
  app.AddOption(
         "--scale-down-after", flags.scale_down_after,
         "How long the load must stay below --scale-down-load. (default: 1h)")
      .ValueName("TIME");
  app.AddOption("--replace-after", flags.replace_after,
                "Let a spare replace a server that has been down for this "
                "long, such as 30m. (default: never)")
      .ValueName("TIME");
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
    return UsageError(option, "it can be given only once");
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

}  // namespace

absl::Status UsageError(std::string_view option, std::string_view problem) {
  return absl::InvalidArgumentError(
      absl::StrCat(ToAbsl(option), ": ", ToAbsl(problem)));
}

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
  tools::Arguments app = parser.arguments();
  AddFlags(app, flags);
  AddClientFlags(app, flags);
  AddSecurityFlags(app, flags);
  AddBackupFlags(app, flags);
  AddScalingFlags(app, flags);
  app.SetFooter(kFooter);
  LISSOM_RETURN_IF_ERROR(AddConfiguration(app, &arguments));
  parser.AddVersion("lissomd " LISSOM_VERSION);
  using Kind = tools::ArgumentParser::Result::Kind;
  const auto result = parser.Parse(std::move(arguments));
  if (result.kind == Kind::kAnswered) return result.text;
  if (result.kind == Kind::kRefused) return Refused(app, result.text);
  LISSOM_RETURN_IF_ERROR(CheckValues(app));
  return "";
}

}  // namespace lissom::server

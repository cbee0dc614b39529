#include "src/distributed/server/lissomd_options.h"

#include <unistd.h>

#include <algorithm>
#include <charconv>
#include <cstdint>
#include <cstdio>
#include <limits>
#include <optional>
#include <string_view>
#include <system_error>
#include <utility>

#include "absl/status/status.h"
#include "absl/strings/ascii.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/strip.h"
#include "src/distributed/cluster/record/database.h"
#include "src/distributed/member/restore_member.h"
#include "src/distributed/member/weight.h"
#include "src/distributed/server/lissomd_addresses.h"
#include "src/distributed/server/lissomd_flags.h"
#include "src/distributed/server/tls_flags.h"
#include "util/os/posix_file_system.h"
#include "util/status_macros.h"
#include "util/strings.h"

namespace lissom::server {
namespace {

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

// "512MiB", "4 GB", "1.5G". A letter alone is a power of two.
absl::StatusOr<uint64_t> ParseSize(std::string_view option,
                                   std::string_view text) {
  const size_t digits =
      std::min(text.find_first_not_of("0123456789."), text.size());
  std::string unit(absl::StripAsciiWhitespace(ToAbsl(text.substr(digits))));
  // These flags also take "Mi", as Kubernetes writes it, but no unit above TiB.
  if (unit.ends_with('i') || unit.ends_with('I')) unit += 'B';
  const auto factor = static_cast<double>(BytesOfUnit(unit));
  double number = 0;
  if (factor <= 0x1p40 &&
      absl::SimpleAtod(ToAbsl(text.substr(0, digits)), &number) &&
      number * factor >= (4 << 20) && number * factor < 0x1p62) {
    return static_cast<uint64_t>(number * factor);
  }
  return UsageError(
      option, absl::StrCat(
                  "\"", Escape(text),
                  "\" is not a size of at least 4MiB, such as 512MiB or 20GB"));
}

absl::Status ParseLimits(const Flags& flags, Options* db) {
  if (!flags.memory.empty()) {
    LISSOM_ASSIGN_OR_RETURN(db->memory_budget,
                            ParseSize("--memory", flags.memory));
  }
  if (!flags.max_disk.empty()) {
    LISSOM_ASSIGN_OR_RETURN(db->max_space_bytes,
                            ParseSize("--max-disk", flags.max_disk));
  }
  const std::optional<int> mode = ParseFileMode(flags.file_mode);
  if (!mode.has_value()) {
    return UsageError("--file-mode", absl::StrCat("\"", Escape(flags.file_mode),
                                                  "\" is not ", kFileModeRule));
  }
  db->file_mode = *mode;
  return absl::OkStatus();
}

absl::Status ParseClientFlags(const Flags& flags, LissomdOptions* options) {
  LISSOM_ASSIGN_OR_RETURN(options->client_buffer,
                          ParseSize("--client-buffer", flags.client_buffer));
  if (flags.order != "key" && flags.order != "connection") {
    return UsageError("--order",
                      absl::StrCat("\"", Escape(flags.order),
                                   "\" is neither key nor connection"));
  }
  options->order_by_connection = flags.order == "connection";
  if (!flags.eventual_db.empty()) {
    const int number = ParseNumber("", flags.eventual_db).value_or(0);
    if (number == 0 || number >= cluster::kSelectableDatabases) {
      return UsageError("--eventual-db",
                        absl::StrCat("\"", Escape(flags.eventual_db),
                                     "\" is not a number from 1 to 15"));
    }
    options->member.eventual_db = number;
  }
  options->split_transactions = flags.split_transactions;
  options->redirect = flags.redirect;
  return absl::OkStatus();
}

// These two leave the value as it is if `text` is empty.
absl::Status ParsePercent(std::string_view option, const std::string& text,
                          int* percent) {
  if (text.empty() || absl::SimpleAtoi(absl::StripSuffix(text, "%"), percent)) {
    return absl::OkStatus();
  }
  return UsageError(
      option, absl::StrCat("\"", Escape(text), "\" is not a whole percentage"));
}

absl::Status ParseTime(std::string_view option, const std::string& text,
                       absl::Duration* time) {
  if (text.empty() || absl::ParseDuration(text, time)) return absl::OkStatus();
  return UsageError(option,
                    absl::StrCat("\"", Escape(text),
                                 "\" is not a time such as 30s, 10m or 1h30m"));
}

absl::StatusOr<ScalingOptions> ParseScaling(const Flags& flags) {
  ScalingOptions scaling;
  for (const absl::Status& status :
       {ParsePercent("--scale-up-load", flags.scale_up_load, &scaling.up_load),
        ParsePercent("--scale-up-disk", flags.scale_up_disk, &scaling.up_disk),
        ParsePercent("--scale-down-load", flags.scale_down_load,
                     &scaling.down_load),
        ParseTime("--scale-up-after", flags.scale_up_after, &scaling.up_after),
        ParseTime("--scale-down-after", flags.scale_down_after,
                  &scaling.down_after),
        ParseTime("--replace-after", flags.replace_after,
                  &scaling.replace_after)}) {
    LISSOM_RETURN_IF_ERROR(status);
  }
  return scaling;
}

// Prints the line of a user, whose password is the first line of the input.
absl::StatusOr<std::string> MakeUser(const std::string& user) {
  if (isatty(STDIN_FILENO) != 0) {
    return UsageError(
        "--make-user",
        "the terminal would show the password. Pass it through a pipe: "
        "read -rs P; echo \"$P\" | lissomd --make-user ...");
  }
  std::string password;
  for (int c = 0; password.size() <= Users::kMaxPasswordBytes + 1 &&
                  (c = std::fgetc(stdin)) != EOF && c != '\n';) {
    password += static_cast<char>(c);
  }
  if (password.ends_with('\r')) password.pop_back();
  if (password.starts_with("\xEF\xBB\xBF")) password.erase(0, 3);
  return MakeUserLine(user, password);
}

// What the flags want in place of a server. Null: they want a server.
CommandLine::Task TaskOf(const Flags& flags) {
  if (!flags.make_user.empty()) {
    return [user = flags.make_user] { return MakeUser(user); };
  }
  if (!flags.make_certificates.empty()) {
    return [flags] { return RunMakeCertificates(flags); };
  }
  return nullptr;
}

// Null: the flags want no restore.
absl::StatusOr<CommandLine::Task> RestoreTaskOf(const Flags& flags,
                                                const MemberOptions& member) {
  if (flags.restore.empty()) {
    if (!flags.accept_loss && flags.restore_id.empty())
      return CommandLine::Task();
    return UsageError(flags.accept_loss ? "--accept-loss" : "--restore-id",
                      "it needs --restore");
  }
  const RestoreOptions restore = {.sources = flags.restore,
                                  .id = flags.restore_id,
                                  .accept_loss = flags.accept_loss};
  return CommandLine::Task(
      [member, restore] { return RestoreMember(member, restore); });
}

absl::StatusOr<LissomdOptions> OptionsOf(const Flags& flags) {
  if (flags.directory.empty()) {
    return absl::InvalidArgumentError("--dir is required");
  }
  LissomdOptions options;
  LISSOM_RETURN_IF_ERROR(ParseTls(flags, &options));
  if (!flags.users.empty()) {
    LISSOM_ASSIGN_OR_RETURN(options.users, Users::Load(flags.users));
  }
  LISSOM_RETURN_IF_ERROR(ParseAddresses(flags, &options));
  LISSOM_RETURN_IF_ERROR(ParseHttpAddress(flags, &options));
  LISSOM_ASSIGN_OR_RETURN(const int timeout,
                          ParseNumber("--timeout", flags.timeout));
  options.timeout = absl::Milliseconds(timeout);
  options.debug = flags.debug;
  LISSOM_RETURN_IF_ERROR(ParseClientFlags(flags, &options));

  MemberOptions& member = options.member;
  member.directory = flags.directory;
  member.backup_directory = flags.backup_directory;
  LISSOM_ASSIGN_OR_RETURN(member.copies,
                          ParseOptional("--copies", flags.copies));
  LISSOM_ASSIGN_OR_RETURN(member.partitions,
                          ParseOptional("--partitions", flags.partitions));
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
  if (options.users != nullptr && !member.tls.required() &&
      !flags.trusted_network) {
    member.why_alone =
        "a server with --users works with other servers only if their links "
        "require TLS, because otherwise anyone could join it and read "
        "everything without a password: give all servers --tls-dir without "
        "--allow-plain-links, or accept that risk with --trusted-network";
  }
  LISSOM_RETURN_IF_ERROR(ParseLimits(flags, &member.db));
  LISSOM_RETURN_IF_ERROR(ParseTime("--sweep-interval", flags.sweep_interval,
                                   &member.sweep_interval));
  member.spare = flags.spare;
  LISSOM_ASSIGN_OR_RETURN(member.scaling, ParseScaling(flags));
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
  line.task = TaskOf(flags);
  if (line.task != nullptr) return line;
  LISSOM_ASSIGN_OR_RETURN(line.options, OptionsOf(flags));
  LISSOM_ASSIGN_OR_RETURN(line.task, RestoreTaskOf(flags, line.options.member));
  return line;
}

}  // namespace lissom::server

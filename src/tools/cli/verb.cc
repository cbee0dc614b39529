#include "src/tools/cli/verb.h"

#include <sys/resource.h>
#include <unistd.h>

#include <algorithm>
#include <charconv>
#include <csignal>
#include <cstdio>
#include <cstring>
#include <filesystem>
#include <iterator>
#include <new>
#include <system_error>
#include <utility>
#include <vector>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_replace.h"
#include "absl/strings/string_view.h"
#include "db/open/beside_writer.h"
#include "db/open/options_io.h"
#include "db/options/family_options.h"
#include "db/version/manifest.h"
#include "lissom/comparator.h"
#include "lissom/version.h"
#include "src/tools/cli/man_page.h"
#include "src/tools/cli/server_directory.h"
#include "src/tools/report/report.h"
#include "src/tools/signals.h"
#include "src/tools/text.h"
#include "util/error.h"
#include "util/os/posix_file_system.h"
#include "util/os/system/process.h"
#include "util/status_macros.h"
#include "util/strings.h"

namespace lissom::tools {
namespace {

constexpr char kVersion[] = "lissom " LISSOM_VERSION;
constexpr char kUsagePayload[] = "lissom/cli/usage";
constexpr char kAdvisedPayload[] = "lissom/cli/advised";
constexpr char kDefaultFamily[] = "default";

constexpr char kExamples[] =
    "Examples:\n"
    "  lissom load words /usr/share/dict/words --format lines --create\n"
    "  lissom scan words --prefix zeb --keys\n"
    "  lissom put words lissom 'supple, agile'\n"
    "  lissom get words lissom\n"
    "  lissom report words --html words.html\n"
    "\n"
    "'lissom SUBCOMMAND --help' describes one subcommand.";

// This is also shown below the help of each verb.
constexpr char kExitCodes[] =
    "Exit codes: 0 done; 1 no such key; 2 invalid arguments; 3 an error\n"
    "(I/O, locked, no database, an invalid record); 4 the database is "
    "corrupt.\n"
    "Put '--' before arguments that begin with '-'.";

class NoLog final : public Logger {
 public:
  void Log(LogLevel, std::string_view) override {}
};

// Parses "none", "auto", "frames", "zstd" or "zstd:LEVEL". Returns nullopt for
// any other text.
std::optional<Compression> CompressionOf(std::string_view text) {
  if (text == "none") return Compression::None();
  if (text == "auto") return Compression::Auto();
  if (text == "frames") return Compression::Frames();
  if (text == "zstd") return Compression::Zstd(1);
  constexpr std::string_view kZstd = "zstd:";
  if (!text.starts_with(kZstd)) return std::nullopt;
  text.remove_prefix(kZstd.size());
  int level = 0;
  const char* const end = text.data() + text.size();
  const auto parsed = std::from_chars(text.data(), end, level);
  if (parsed.ec != std::errc() || parsed.ptr != end || level < -7 ||
      level > 22) {
    return std::nullopt;
  }
  return Compression::Zstd(level);
}

// Raises the limit on open files to the system's maximum. A reader keeps every
// table open, because a concurrent writer may remove it.
void RaiseFileLimit() {
  rlimit limit = {};
  if (::getrlimit(RLIMIT_NOFILE, &limit) != 0) return;
  limit.rlim_cur = std::min<uint64_t>(limit.rlim_max, sys::MaxDescriptors());
  (void)::setrlimit(RLIMIT_NOFILE, &limit);  // On failure the old limit stays.
}

// An argument as messages show it.
std::string Named(std::string_view argument) {
  constexpr size_t kMaxBytes = 64;
  return ToReadable(argument, kMaxBytes);
}

// Joins the lines of a message, because CLI11's may have several.
std::string OneLine(const std::string& text) {
  std::string line = text.substr(0, text.find_last_not_of('\n') + 1);
  std::replace(line.begin(), line.end(), '\n', ' ');
  return line;
}

// Moves --db to directly after the verb. Otherwise CLI11 would take the first
// argument for DIR before it sees a later --db. The verb is the first argument
// that is neither a flag nor the value of --db.
std::vector<std::string> DbFirst(int argc, char** argv) {
  std::vector<std::string> moved;
  std::vector<std::string> others;
  bool flags = true;  // Until "--".
  for (int i = 1; i < argc; ++i) {
    const std::string argument = argv[i];
    flags = flags && argument != "--";
    if (flags && argument == "--db" && i + 1 < argc) {
      moved.push_back(absl::StrCat("--db=", argv[++i]));
    } else if (flags && argument.starts_with("--db=")) {
      moved.push_back(argument);
    } else {
      others.push_back(argument);
    }
  }
  const auto verb = std::find_if(
      others.begin(), others.end(),
      [](const std::string& s) { return !s.empty() && s.front() != '-'; });
  others.insert(verb == others.end() ? verb : verb + 1, moved.begin(),
                moved.end());
  return others;
}

// A database is created in a directory that exists.
absl::Status CheckParent(std::string_view directory) {
  while (directory.size() > 1 && directory.ends_with('/')) {
    directory.remove_suffix(1);
  }
  const std::filesystem::path parent =
      std::filesystem::path(directory).parent_path();
  std::error_code ignored;  // An error counts as "no directory".
  if (parent.empty() || std::filesystem::is_directory(parent, ignored)) {
    return absl::OkStatus();
  }
  return absl::FailedPreconditionError(
      absl::StrCat(parent.string(), ": there is no such directory"));
}

// CLI11 takes the next argument for an option's value, even after "--from=" or
// if the user forgot the value and a flag follows. This function gives
// "--from=" its empty value, and refuses a forgotten value.
absl::Status GiveValues(Arguments verb, std::vector<std::string>& arguments) {
  const auto takes_value = [verb](const std::string& name) {
    return name.starts_with('-') &&
           verb.NeedsValue(name);  // DIR has a value, too.
  };
  // CLI11 reads "[a,b]" as the two arguments a and b where an option takes
  // several, as FILE does. "./[a,b]" is one argument.
  const bool takes_files = verb.Has("FILE");
  const auto as_name = [takes_files](const std::string& argument) {
    return takes_files && argument.starts_with('[') ? "./" + argument
                                                    : argument;
  };
  std::vector<std::string> given;
  for (size_t i = 0; i < arguments.size(); ++i) {
    const std::string& argument = arguments[i];
    if (argument == "--") {
      std::transform(arguments.begin() + static_cast<long>(i), arguments.end(),
                     std::back_inserter(given), as_name);
      break;
    }
    if (argument == "++") {  // CLI11 takes it for the end of the verb.
      return UsageError("put '--' before '++'");
    }
    if (argument.starts_with("--") &&
        argument.find('=') == argument.size() - 1 && argument != "--db=") {
      given.push_back(argument.substr(0, argument.size() - 1));
      given.emplace_back();
      continue;
    }
    given.push_back(as_name(argument));
    if (!takes_value(argument) || i + 1 == arguments.size()) continue;
    const std::string& value = arguments[i + 1];
    const std::string name = value.substr(0, value.find('='));
    if (value.starts_with('-') && verb.Has(name)) {
      return UsageError(absl::StrCat(argument, ": its value is missing; if '",
                                     Named(value), "' is meant, write ",
                                     argument, "=", Named(value)));
    }
    given.push_back(value);
    ++i;
  }
  arguments = std::move(given);
  return absl::OkStatus();
}

void AddFileMode(Arguments verb, int& mode) {
  const auto take = [&mode](const std::string& text) {
    mode = ParseFileMode(text).value_or(0);
    if (mode != 0) return absl::OkStatus();
    return UsageError(
        absl::StrCat("'", Named(text), "' is not ", kFileModeRule));
  };
  verb.AddOptionCallback(
          "--file-mode", take,
          "The permissions of new files, such as 644 (default: 600).")
      .ValueName("MODE");
}

absl::Status ReadFlagNumber(const std::string& text,
                            std::optional<uint64_t>& number) {
  uint64_t value = 0;
  const char* const end = text.data() + text.size();
  const auto parsed = std::from_chars(text.data(), end, value);
  if (parsed.ec != std::errc() || parsed.ptr != end) {
    return absl::InvalidArgumentError(
        absl::StrCat("'", Named(text), "' is not a number"));
  }
  number = value;
  return absl::OkStatus();
}

void AddBlobSize(Arguments verb, std::optional<uint64_t>& size) {
  verb.AddOptionCallback(
          "--min-blob-size",
          [&size](const std::string& text) {
            if (text != "auto") return ReadFlagNumber(text, size);
            size = Options::kAutoBlobSize;
            return absl::OkStatus();
          },
          "Store values of at least this many bytes in blob files; 0: none; "
          "auto: lissom chooses (default: as the database was last used).")
      .ValueName("N");
}

}  // namespace

ExitCode ExitCodeOf(const absl::Status& status) {
  if (status.ok()) return kExitOk;
  if (status.GetPayload(kUsagePayload).has_value()) return kExitUsage;
  if (IsNotFound(status)) return kExitNoSuchKey;
  if (IsDataLoss(status)) return kExitDamage;
  return kExitError;
}

std::string Cli::Advice(const absl::Status& status) const {
  if (status.GetPayload(kAdvisedPayload).has_value()) return "";
  const ErrorDetail detail = DetailOf(status).value_or(ErrorDetail());
  if (detail.kind == ErrorKind::kNoDatabase) {
    return "; check the path; put and load create one with --create";
  }
  if (detail.kind == ErrorKind::kComparator) {
    if (detail.stored_name == BytewiseComparator()->Name()) {
      return "; give --comparator bytewise";
    }
    if (detail.stored_name == ReverseBytewiseComparator()->Name()) {
      return "; give --comparator reverse-bytewise";
    }
  }
  // A repair helps neither a backup nor an unfinished checkpoint. For a WAL
  // file, the library's message already has this advice.
  if (IsDataLoss(status) && !directory_.empty() && verb_ != "repair" &&
      verb_ != "backup" && !detail.file.ends_with(".log") &&
      !IsUnfinishedCheckpoint(*FileSystem::Posix(), directory_)) {
    return "; restore a backup, or save the rest with 'lissom repair'";
  }
  if (IsNotFound(status) && backslash_ && !escapes_ && !hex_) {
    return "; with -e, \\xNN and \\\\ in KEY are read as scan shows them";
  }
  return "";
}

std::string MessageOf(const absl::Status& status) {
  return IsNotFound(status) ? "no such key" : std::string(status.message());
}

bool IsNoDatabase(const absl::Status& status) {
  return KindOf(status) == ErrorKind::kNoDatabase;
}

absl::Status WithAdvice(const absl::Status& status, std::string_view advice) {
  absl::Status advised =
      Reworded(status, absl::StrCat(status.message(), "; ", ToAbsl(advice)));
  advised.SetPayload(kAdvisedPayload, absl::Cord());
  return advised;
}

absl::Status UsageError(std::string_view message) {
  absl::Status status = absl::InvalidArgumentError(ToAbsl(message));
  status.SetPayload(kUsagePayload, absl::Cord());
  return status;
}

Cli::Cli()
    : parser_("lissom", "Read, write, check and draw lissom databases."),
      out_(STDOUT_FILENO, "the output") {
  parser_.RequireVerb(kExitCodes);
  parser_.AddVersion(kVersion);
  parser_.arguments().SetFooter(kExamples);
  parser_.arguments().AddFlagCallback(
      "--man-page", [] {},  // Parse handles this flag.
      "Print the manual page; read it with 'man -l -'.");
}

Cli::~Cli() = default;

Arguments Cli::AddVerb(const VerbInfo& info,
                       std::function<absl::Status()> run) {
  Arguments verb =
      parser_.AddVerb(info.name, info.what,
                      [this, name = info.name, changes_keys = info.changes_keys,
                       run = std::move(run)] {
                        verb_ = name;
                        changes_keys_ = changes_keys;
                        run_ = run;
                      });
  verb.SetFooter(info.footer);
  if (info.database) {
    verb.AddOption("DIR,--db", directory_, "The database's directory.")
        .Required();
    verb.AddOption("--comparator", comparator_,
                   "The order of keys: bytewise or reverse-bytewise. Only new "
                   "databases and column families need it.")
        .ValueName("NAME");
  }
  if (info.family) {
    AddFamily(verb, "--family",
              "The column family to work on; 'lissom families' lists them.")
        .ValueName("NAME");
  }
  if (info.hex) {
    verb.AddFlag("--hex", hex_,
                 "Keys and values are shown and given as hexadecimal digits, "
                 "with or without 0x.");
  }
  if (info.escapes || info.family) {
    verb.AddFlag("-e,--escapes", escapes_,
                 "Keys, values and names are given with the escapes that are "
                 "shown: \\xNN, \\\\.");
  }
  if (info.json) verb.AddFlag("--json", json_, "Show JSON.");
  if (info.changes_keys) AddForceForServers(verb, force_);
  if (info.tables) {
    verb.AddOption("--compression", compression_,
                   "Compression of the tables that this command writes: none, "
                   "auto, frames, zstd or zstd:LEVEL (default: as the database "
                   "was last used).")
        .ValueName("CODEC");
    AddNumber(
        verb, "--bloom-bits", bloom_bits_,
        "Bloom filter bits per key in the tables that this command writes; 0: "
        "no filter (default: as the database was last used, or 10).");
    AddBlobSize(verb, min_blob_size_);
  }
  if (info.makes_files || info.tables || info.changes_keys)
    AddFileMode(verb, file_mode_);
  return verb;
}

Argument Cli::AddFamily(Arguments verb, const std::string& name,
                        const std::string& help) {
  return verb.AddOptionCallback(
      name,
      [this](const std::string& family) {
        family_ = family;
        one_family_ = true;
        return absl::OkStatus();
      },
      help);
}

// Checks the verb here, because CLI11's message would call it a subcommand.
absl::Status Cli::CheckVerb(const std::vector<std::string>& arguments) const {
  for (const std::string& argument : arguments) {
    if (parser_.FindVerb(argument).has_value() || argument == "--help" ||
        argument == "-h" || argument == "--version") {
      return absl::OkStatus();
    }
    if (argument.starts_with("--db=")) continue;
    return UsageError(absl::StrCat(
        argument.starts_with('-') ? "unknown flag before the subcommand: '"
                                  : "there is no subcommand '",
        Named(argument), "'; 'lissom --help' lists the subcommands"));
  }
  return UsageError("no subcommand was given; 'lissom --help' lists them");
}

absl::Status Cli::Parse(int argc, char** argv, bool* done) {
  std::vector<std::string> arguments = DbFirst(argc, argv);
  if (arguments.size() == 1 && arguments[0] == "--man-page") {
    *done = true;
    out_.Write(ManPage(parser_, kVersion, kExitCodes));
    return absl::OkStatus();
  }
  if (arguments.empty()) arguments.emplace_back("help");
  if (arguments.front() == "help") {  // "help VERB" is "VERB --help".
    arguments.erase(arguments.begin());
    arguments.emplace_back("--help");
  }
  LISSOM_RETURN_IF_ERROR(CheckVerb(arguments));
  for (const std::string& argument : arguments) {
    const std::optional<Arguments> verb = parser_.FindVerb(argument);
    if (!verb.has_value()) continue;
    verb_ = argument;
    LISSOM_RETURN_IF_ERROR(GiveValues(*verb, arguments));
    break;
  }
  using Kind = ArgumentParser::Result::Kind;
  const ArgumentParser::Result result = parser_.Parse(std::move(arguments));
  if (result.kind == Kind::kRefused) return Refused(result.text);
  *done = result.kind == Kind::kAnswered;
  if (*done) out_.Write(result.text);
  return absl::OkStatus();
}

// Rewords those error messages of CLI11 that refer to its internals.
absl::Status Cli::Refused(const std::string& complaint) {
  std::vector<std::string> extra;
  bool takes_key = false;
  if (const std::optional<Arguments> verb = parser_.GivenVerb()) {
    verb_ = verb->name();
    extra = verb->Unexpected();
    takes_key = verb->Has("KEY");
  }
  if (!extra.empty()) {
    std::string message =
        absl::StrCat("unexpected argument '", Named(extra.front()), "'");
    if (extra.front().starts_with('-')) {
      absl::StrAppend(
          &message, "; 'lissom help ", verb_, "' lists the flags",
          takes_key ? "; put '--' before a key that begins with '-'" : "");
    }
    return UsageError(message);
  }
  const std::string message = OneLine(complaint);
  const std::string option = message.substr(0, message.find(": "));
  if (absl::EndsWith(message, " missing")) {
    return UsageError(option + ": its value is missing");
  }
  if (absl::EndsWith(message, " was given a disallowed flag override")) {
    return UsageError(absl::StrCat("--", message.substr(0, message.find(' ')),
                                   ": it takes no value"));
  }
  if (absl::StrContains(message, "At Most 1 required")) {
    return UsageError(option + ": it can be given only once");
  }
  return UsageError(
      absl::StrReplaceAll(message, {{"--db is required", "DIR is required"}}));
}

absl::Status Cli::RunVerb() {
  if (comparator_.has_value() && comparator_ != "bytewise" &&
      comparator_ != "reverse-bytewise") {
    return UsageError(
        absl::StrCat("--comparator: '", Named(*comparator_),
                     "' is neither bytewise nor reverse-bytewise"));
  }
  LISSOM_RETURN_IF_ERROR(ReadFamilyName());
  if (compression_.has_value() && !CompressionOf(*compression_).has_value()) {
    return UsageError(absl::StrCat("--compression: '", Named(*compression_),
                                   "' is not one of none, auto, frames, zstd, "
                                   "zstd:LEVEL (LEVEL: -7 to 22)"));
  }
  constexpr uint64_t kMaxBits = 64;
  if (bloom_bits_.value_or(0) > kMaxBits) {
    return UsageError(absl::StrCat("--bloom-bits: ", *bloom_bits_,
                                   " is more than ", kMaxBits));
  }
  const uint64_t apart = min_blob_size_.value_or(0);
  if (apart != 0 && apart != Options::kAutoBlobSize &&
      (apart < 16 || apart > uint64_t{1} << 30)) {
    return UsageError(absl::StrCat("--min-blob-size: ", apart,
                                   " is not auto, 0, or 16 bytes to 1 GiB"));
  }
  ReadStored();
  return run_();
}

int Cli::Main(int argc, char** argv) {
  try {
    return Guarded(argc, argv);
  } catch (const std::bad_alloc&) {
    Warn("out of memory");
    return kExitError;
  }
}

int Cli::Guarded(int argc, char** argv) {
  // If the reader of a pipe exits, a write fails with EPIPE, and Output sees
  // it.
  std::signal(SIGPIPE, SIG_IGN);
  // The file size limit also makes a write fail, so that the verb can clean up.
  std::signal(SIGXFSZ, SIG_IGN);
  RaiseFileLimit();
  backslash_ = std::any_of(argv, argv + argc, [](const char* argument) {
    return std::strchr(argument, '\\') != nullptr;
  });
  bool done = false;
  absl::Status status = Parse(argc, argv, &done);
  if (status.ok() && !done) status = RunVerb();
  // Output from before an error is shown, too.
  const absl::Status flushed = out_.Flush();
  if (status.ok()) status = flushed;
  if (status.ok()) return kExitOk;
  if (absl::IsCancelled(status) && Signals::Caught() != 0) {
    return 128 + Signals::Caught();
  }
  if (!shown_) Warn(MessageOf(status) + Advice(status));
  return ExitCodeOf(status);
}

absl::Status Cli::ReadFamilyName() {
  if (escapes_) {
    absl::StatusOr<std::string> name = FromEscaped(family_);
    if (!name.ok()) {
      return UsageError(absl::StrCat("the name of the column family: ",
                                     name.status().message()));
    }
    family_ = *std::move(name);
  }
  return family_.empty() ? UsageError("the name of the column family is empty")
                         : absl::OkStatus();
}

void Cli::ReadStored() {
  if (directory_.empty()) return;
  const absl::StatusOr<ManifestState> manifest =
      ReadManifestBesideWriter(*FileSystem::Posix(), directory_);
  if (!manifest.ok()) return;  // The verb will find out what is wrong.
  stored_ = ReadStoredOptions(*FileSystem::Posix(), directory_, *manifest);
  if (stored_.error.ok()) return;
  Warn("the saved options cannot be used: " + MessageOf(stored_.error));
  if (!absl::IsInvalidArgument(stored_.error) &&
      !HasForeignOptionsFile(*FileSystem::Posix(), directory_)
           .value_or(false)) {
    options_damage_ = WithAdvice(
        Reworded(stored_.error,
                 directory_ + ": settings such as expire_after may be lost, "
                              "because the OPTIONS file cannot be used"),
        "restore it, or remove it and set all options explicitly once");
  }
}

Options Cli::DbOptions() const {
  Options options = stored_.options;
  options.file_mode = file_mode_;
  static_cast<ColumnFamilyOptions&>(options) = FamilyOptions(kDefaultFamily);
  for (auto& [name, its] : options.column_families) its = FamilyOptions(name);
  return options;
}

ColumnFamilyOptions Cli::FamilyOptions(const std::string& name) const {
  ColumnFamilyOptions options;
  if (stored_.Has(name)) {
    options = FamilyOptionsOf(stored_.options, name);
  } else if (const auto found = new_.find(name); found != new_.end()) {
    options = found->second;
  }
  if (comparator_.has_value() && name == family_) {
    options.comparator = comparator_ == "reverse-bytewise"
                             ? ReverseBytewiseComparator()
                             : BytewiseComparator();
  }
  if (!TakesFlags(name)) return options;
  if (compression_.has_value()) {
    options.compression = {*CompressionOf(*compression_)};
  }
  if (min_blob_size_.has_value()) options.min_blob_size = *min_blob_size_;
  if (bloom_bits_.has_value()) {
    options.filter_policy =
        *bloom_bits_ == 0 ? FilterPolicy::None()
                          : FilterPolicy::Bloom(static_cast<int>(*bloom_bits_));
  }
  return options;
}

absl::Status Cli::SetOptionsIfNew(const std::string& family,
                                  const std::string& comparator,
                                  const std::string& settings) {
  if (comparator != BytewiseComparator()->Name() &&
      comparator != ReverseBytewiseComparator()->Name()) {
    return absl::InvalidArgumentError(absl::StrCat(
        "the column family ", Named(family), " has the comparator ",
        Named(comparator), ", which is not built in"));
  }
  LISSOM_ASSIGN_OR_RETURN(ColumnFamilyOptions options,
                          SettingsOfDump(settings));
  if (comparator != BytewiseComparator()->Name()) {
    options.comparator = ReverseBytewiseComparator();
  }
  if (stored_.Has(family) &&
      options.expire_after != FamilyOptions(family).expire_after) {
    Warn(absl::StrCat("the column family ", Named(family),
                      " exists, and keeps its own expire_after"));
  }
  new_[family] = std::move(options);
  return absl::OkStatus();
}

absl::StatusOr<ColumnFamily> Cli::FamilyNamed(DB& db, const std::string& name,
                                              bool create) const {
  absl::StatusOr<ColumnFamily> family = db.GetColumnFamily(name);
  if (family.ok() || !create) return family;
  return db.CreateColumnFamily(FamilyOptions(name), name);
}

// Runs before the database is opened, so that a wrong name changes nothing.
absl::Status Cli::CheckFamily() const {
  if (!stored_.Has(kDefaultFamily) || stored_.Has(family_))
    return absl::OkStatus();
  const bool may_be_escaped = !escapes_ && absl::StrContains(family_, "\\");
  return absl::FailedPreconditionError(absl::StrCat(
      directory_, ": there is no column family ", Named(family_),
      "; 'lissom families' lists those that exist",
      may_be_escaped ? ", with escapes that are only read with -e" : ""));
}

std::string Cli::StoredMergeOperator(const std::string& family) const {
  return stored_.Has(family) ? stored_.merge_operators.at(family) : "";
}

absl::StatusOr<std::unique_ptr<DB>> Cli::OpenToRead() const {
  LISSOM_RETURN_IF_ERROR(CheckFamily());
  LISSOM_ASSIGN_OR_RETURN(std::unique_ptr<DB> db,
                          DB::OpenReadOnly(DbOptions(), directory_));
  // Figures of the whole database must not lack a family.
  for (const std::string& name : db->ColumnFamilyNames()) {
    LISSOM_RETURN_IF_ERROR(db->GetColumnFamily(name).status());
  }
  return db;
}

absl::StatusOr<std::unique_ptr<DB>> Cli::OpenToWrite(const ToWrite& how) const {
  LISSOM_RETURN_IF_ERROR(options_damage_);
  Options options = DbOptions();
  options.create_if_missing = how.create;
  if (!how.log) options.info_log = std::make_shared<NoLog>();
  options.rate_limiter = how.rate_limiter;
  options.memory_budget = how.memory_budget;
  options.reset_expiry_time = how.reset_expiry_time;
  if (how.merge_operator != nullptr) {
    ColumnFamilyOptions& its =
        family_ == kDefaultFamily ? options : options.column_families[family_];
    its.merge_operator = how.merge_operator;
  }
  if (how.create) {
    LISSOM_RETURN_IF_ERROR(CheckParent(directory_));
  } else if (!how.new_family) {
    LISSOM_RETURN_IF_ERROR(CheckFamily());
  }
  // Open drops a torn tail, and reports that only to its logger.
  const absl::StatusOr<std::vector<std::string>> torn_ends =
      VerifyLogs(FileSystem::Posix(), directory_);
  absl::StatusOr<std::unique_ptr<DB>> db = DB::Open(options, directory_);
  if (db.ok() && torn_ends.ok()) {
    for (const std::string& warning : *torn_ends) Warn(warning);
  } else if (db.ok() && IsDataLoss(torn_ends.status())) {
    Warn(MessageOf(torn_ends.status()));
  }
  if (db.ok() && changes_keys_) {
    LISSOM_RETURN_IF_ERROR(PrepareChange(**db, directory_, force_));
  }
  const auto lacks_flag = [this](const std::string& family) {
    return !min_blob_size_.has_value() || !TakesFlags(family);
  };
  if (db.ok() && std::ranges::any_of(stored_.guessed_blob_sizes, lacks_flag)) {
    Warn(
        absl::StrCat("there are blob files, but no saved options; "
                     "min_blob_size is now ",
                     kGuessedBlobSize));
  }
  if (!IsNoDatabase(db.status())) return db;
  // The message names an option of the library that this program does not have.
  return PathError(ErrorKind::kNoDatabase,
                   DetailOf(db.status()).value_or(ErrorDetail()).file,
                   "no database there");
}

absl::StatusOr<std::string> Cli::ParseBytes(std::string_view what,
                                            std::string_view argument) const {
  if (!hex_ && !escapes_) return std::string(argument);
  if (hex_ && escapes_) {
    return UsageError("--hex cannot be combined with --escapes");
  }
  absl::StatusOr<std::string> bytes =
      hex_ ? FromHex(argument) : FromEscaped(argument);
  if (bytes.ok()) return bytes;
  return UsageError(absl::StrCat(ToAbsl(what), ": ", bytes.status().message()));
}

std::string Cli::Show(std::string_view bytes) const {
  return hex_ ? ToHex(bytes) : ToReadable(bytes);
}

absl::Status Cli::Shown(const absl::Status& status) {
  shown_ = true;
  return status;
}

void Cli::Warn(std::string_view message) const {
  std::fprintf(stderr, "lissom: %s%s%s\n", verb_.c_str(),
               verb_.empty() ? "" : ": ", PrintableText(message).c_str());
}

void AddNumber(Arguments verb, const std::string& flag,
               std::optional<uint64_t>& number, const std::string& help) {
  verb.AddOptionCallback(
          flag,
          [&number](const std::string& text) {
            return ReadFlagNumber(text, number);
          },
          help)
      .ValueName("N");
}

}  // namespace lissom::tools

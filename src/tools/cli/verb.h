// What a verb of `lissom` gets, and how one is added:
//
//   // count.h
//   void AddCount(Cli& cli);  // "count": how many keys there are.
//
//   // count.cc
//   void AddCount(Cli& cli) {
//     struct Flags { std::optional<std::string> from; };
//     auto flags = std::make_shared<Flags>();          // Lives in the lambda.
//     Arguments verb = cli.AddVerb(
//         {.name = "count", .what = "Print how many keys there are.",
//          .json = true},
//         [&cli, flags]() -> absl::Status {
//           LISSOM_ASSIGN_OR_RETURN(const auto db, cli.OpenToRead());
//           ...
//           cli.out().Write(absl::StrCat(count, "\n"));
//           return absl::OkStatus();
//         });
//     verb.AddOption("--from", flags->from, "First key to count.");
//   }
//
// Then add one line to the table in main.cc. The database directory is the
// verb's first argument (or --db DIR, anywhere), and cli.directory() returns
// it. The verb opens it, with OpenToRead unless it writes. Add a transcript of
// the verb to tests/testdata/cli/, and a row to docs/cli.md.
//
// Results go to out(), which is stdout, and nothing else does: bars, warnings
// and errors are for stderr. The status that a verb returns becomes the exit
// code, and its message a line on stderr "lissom: VERB: message".
//
// Thread-compatible. A process has one Cli.
#ifndef LISSOM_SRC_TOOLS_CLI_VERB_H_
#define LISSOM_SRC_TOOLS_CLI_VERB_H_

#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "lissom/db.h"
#include "lissom/options.h"
#include "src/tools/arguments.h"
#include "src/tools/cli/saved_options.h"
#include "src/tools/output.h"

namespace lissom::tools {

// Scripts rely on these. 128 + N: signal N ended the program.
enum ExitCode : int {
  kExitOk = 0,
  kExitNoSuchKey = 1,  // kNotFound.
  kExitUsage = 2,      // UsageError: the command itself is wrong.
  kExitError = 3,      // Any other: I/O, locked, no database, bad records.
  kExitDamage = 4,     // kDataLoss: bytes of the database are wrong.
};
ExitCode ExitCodeOf(const absl::Status& status);

// Returns the message for the user. A bare kNotFound becomes "no such key".
std::string MessageOf(const absl::Status& status);

// Returns true if the error says that the database does not exist.
bool IsNoDatabase(const absl::Status& status);

// An error in how the program was called: exit code 2.
absl::Status UsageError(std::string_view message);

// Adds to the message what the user can do, in place of the usual advice.
absl::Status WithAdvice(const absl::Status& status, std::string_view advice);

// A verb as --help shows it, and which flags it shares with others. A verb
// declares only those that change what it does.
struct VerbInfo {
  std::string name = {};
  std::string what = {};    // One sentence.
  std::string footer = {};  // Below the flags in its --help.
  // The verb takes DIR as its first argument, --db and --comparator. A verb
  // that works on files sets this to false and adds its own arguments. Then
  // cli.directory() is empty.
  bool database = true;
  bool family = false;   // --family; also --escapes, for its name.
  bool hex = false;      // --hex: keys and values are shown and given in hex.
  bool escapes = false;  // -e, --escapes: they may be given with \xNN.
  bool json = false;     // --json.
  // --compression, --bloom-bits and --min-blob-size, for a verb that writes
  // tables that stay.
  bool tables = false;
  // The verb changes keys, or adds a family. OpenToWrite refuses the directory
  // of a server, unless the flag --force is given.
  bool changes_keys = false;
  // --file-mode. The two fields above imply it.
  bool makes_files = false;
};

class Cli {
 public:
  Cli();
  ~Cli();
  Cli(const Cli&) = delete;
  Cli& operator=(const Cli&) = delete;

  // Adds a verb that is executed by `run`. Options are added to the result.
  Arguments AddVerb(const VerbInfo& info, std::function<absl::Status()> run);

  // Adds the option or the argument `name`, which sets family().
  Argument AddFamily(Arguments verb, const std::string& name,
                     const std::string& help);

  // Parses the arguments, runs the verb, and returns the exit code.
  int Main(int argc, char** argv);

  // --- For verbs, while they run.

  const std::string& directory() const { return directory_; }
  // For a verb that takes the database's directory in a way of its own.
  void SetDirectory(const std::string& directory) {
    directory_ = directory;
    ReadStored();
  }
  bool hex() const { return hex_; }
  bool escapes() const { return escapes_; }
  bool json() const { return json_; }
  Output& out() { return out_; }

  // Returns the options for opening the database, from --comparator,
  // --compression, --bloom-bits and --min-blob-size. Existing column families
  // get the comparator and the merge operator that the database names, if these
  // are built in, and their other saved settings.
  Options DbOptions() const;
  ColumnFamilyOptions FamilyOptions(const std::string& name) const;

  // The column family that the verb works on: --family, or the default one.
  // With `create` it is created if it does not exist.
  absl::StatusOr<ColumnFamily> FamilyIn(DB& db, bool create = false) const {
    return FamilyNamed(db, family_, create);
  }
  absl::StatusOr<ColumnFamily> FamilyNamed(DB& db, const std::string& name,
                                           bool create) const;
  const std::string& family() const { return family_; }
  // kFailedPrecondition: the database has no column family of this name.
  absl::Status CheckFamily() const;
  // Was --family given? A verb may work on the whole database otherwise.
  bool one_family() const { return one_family_; }
  // The order of that family's keys.
  std::shared_ptr<const Comparator> order() const { return OrderOf(family_); }
  std::shared_ptr<const Comparator> OrderOf(const std::string& family) const {
    return FamilyOptions(family).comparator;
  }
  // If the family is created later, it gets the comparator of this name, unless
  // --comparator names another. kInvalidArgument: the comparator is not built
  // in, or the settings, which are those of a dump, are wrong.
  absl::Status SetOptionsIfNew(const std::string& family,
                               const std::string& comparator,
                               const std::string& settings);

  // Not OK: the file OPTIONS is lissom's, but damaged or unreadable. A write
  // would replace it, and with it the only copy of the settings.
  const absl::Status& options_damage() const { return options_damage_; }

  // These open the database at directory(). OpenToRead writes nothing, and
  // allows a concurrent writer. OpenToWrite locks the database, and creates it
  // only with `create`.
  absl::StatusOr<std::unique_ptr<DB>> OpenToRead() const;
  // If `log` is false, nothing is written to LOG, so the messages of the
  // database's own process are kept.
  struct ToWrite {
    bool create = false;
    bool log = true;
    bool new_family = false;  // family() need not exist.
    std::shared_ptr<RateLimiter> rate_limiter = nullptr;
    // The merge operator of family(). If null, the stored one is used, provided
    // that it is built in.
    std::shared_ptr<const MergeOperator> merge_operator = nullptr;
    std::optional<size_t> memory_budget = std::nullopt;
    bool reset_expiry_time = false;
  };
  absl::StatusOr<std::unique_ptr<DB>> OpenToWrite(const ToWrite& how) const;
  // Returns the name of the merge operator that a column family's data needs.
  // It is empty if there is none, or if the database cannot be read.
  std::string StoredMergeOperator(const std::string& family) const;

  // Converts a key or value of the command line to bytes, according to --hex
  // and --escapes. `what` names it in messages: "KEY", "--from". Errors are
  // UsageErrors.
  absl::StatusOr<std::string> ParseBytes(std::string_view what,
                                         std::string_view argument) const;

  // Formats bytes for the user: escaped, or in hex with --hex.
  std::string Show(std::string_view bytes) const;

  // Returns `status`, and notes that the user has already seen its message. It
  // then only sets the exit code.
  absl::Status Shown(const absl::Status& status);

  // A line on stderr, "lissom: VERB: message".
  void Warn(std::string_view message) const;

 private:
  // Main without the handling of bad_alloc.
  int Guarded(int argc, char** argv);
  absl::Status Parse(int argc, char** argv, bool* done);
  absl::Status CheckVerb(const std::vector<std::string>& arguments) const;
  absl::Status Refused(const std::string& complaint);
  absl::Status RunVerb();
  void ReadStored();
  absl::Status ReadFamilyName();  // Applies --escapes to it.
  // Do --compression, --bloom-bits and --min-blob-size apply to the family?
  bool TakesFlags(const std::string& name) const {
    return !one_family_ || name == family_;
  }
  // Returns what the user can do about `status`, to be appended to its message.
  // The result may be empty.
  std::string Advice(const absl::Status& status) const;

  ArgumentParser parser_;
  Output out_;
  std::function<absl::Status()> run_;
  std::string verb_;
  bool shown_ = false;
  bool backslash_ = false;  // An argument contains a backslash.
  std::string directory_;
  std::string family_ = "default";
  bool one_family_ = false;
  std::optional<std::string> comparator_;
  StoredOptions stored_;  // It has no family if there is no database.
  absl::Status options_damage_;
  std::map<std::string, ColumnFamilyOptions> new_;  // See SetOptionsIfNew.
  std::optional<std::string> compression_;
  std::optional<uint64_t> bloom_bits_;
  std::optional<uint64_t> min_blob_size_;
  int file_mode_ = DBOptions().file_mode;
  bool hex_ = false;
  bool escapes_ = false;
  bool json_ = false;
  bool changes_keys_ = false;
  bool force_ = false;
};

// Adds a flag that takes a plain decimal number, and nothing else.
void AddNumber(Arguments verb, const std::string& flag,
               std::optional<uint64_t>& number, const std::string& help);

}  // namespace lissom::tools

#endif  // LISSOM_SRC_TOOLS_CLI_VERB_H_

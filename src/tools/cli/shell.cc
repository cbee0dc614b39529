#include "src/tools/cli/shell.h"

#include <langinfo.h>
#include <unistd.h>

#include <charconv>
#include <clocale>
#include <cstdlib>
#include <functional>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_format.h"
#include "editline/readline.h"
#include "src/tools/cli/merge.h"
#include "src/tools/cli/other_families.h"
#include "src/tools/cli/server_directory.h"
#include "src/tools/cli/state.h"
#include "src/tools/cli/walk.h"
#include "src/tools/formats/line_reader.h"
#include "src/tools/signals.h"
#include "src/tools/text.h"
#include "src/tools/words.h"
#include "util/status_macros.h"

namespace lissom::tools {
namespace {

// Below the list of commands.
constexpr char kNotes[] =
    "merge --number KEY N merges a decimal number, for lissom.UInt64Add.\n"
    "get --number KEY prints such a counter.\n"
    "Words end at blanks; \"quotes\" keep blanks in them, \"\" is the empty "
    "key.\n"
    "\\xNN is a byte, \\\\ a backslash, \\\" a quote.\n";

constexpr size_t kMaxLineBytes = size_t{1} << 30;

// A source of lines without their ends. Next returns nullopt after the last.
class LineSource {
 public:
  virtual ~LineSource() = default;
  virtual absl::StatusOr<std::optional<std::string>> Next() = 0;
  // Returns a prefix for messages, such as "stdin:3: ". It is empty if the user
  // can see the line.
  virtual std::string Where() const = 0;
};

class TerminalLines final : public LineSource {
 public:
  TerminalLines() {
    // Without a locale that knows UTF-8 libedit drops what is not ASCII, and
    // keys would lose bytes. No other thread runs yet.
    // NOLINTBEGIN(concurrency-mt-unsafe)
    if (std::setlocale(LC_CTYPE, "") == nullptr ||
        std::string_view(::nl_langinfo(CODESET)) != "UTF-8") {
      std::setlocale(LC_CTYPE, "C.UTF-8");
    }
    // NOLINTEND(concurrency-mt-unsafe)
    using_history();
  }

  absl::StatusOr<std::optional<std::string>> Next() override {
    char* const line = readline("lissom> ");
    if (line == nullptr) return std::nullopt;
    std::string text = line;
    std::free(line);  // NOLINT(cppcoreguidelines-no-malloc): libedit's.
    if (!text.empty()) add_history(text.c_str());
    return text;
  }
  std::string Where() const override { return ""; }
};

class PipeLines final : public LineSource {
 public:
  absl::StatusOr<std::optional<std::string>> Next() override {
    LISSOM_ASSIGN_OR_RETURN(const LineReader::Found found,
                            lines_.Next(kMaxLineBytes));
    if (found == LineReader::Found::kEnd) return std::nullopt;
    lines_.BeginRecord();
    if (found == LineReader::Found::kTooLong) {
      return absl::InvalidArgumentError(
          absl::StrCat(Where(), "the line is longer than 1 GiB"));
    }
    return std::string(lines_.line());
  }
  std::string Where() const override {
    return absl::StrCat("stdin:", lines_.number(), ": ");
  }

 private:
  LineReader lines_{STDIN_FILENO, "stdin", {.returns_are_text = true}};
};

class Session {
 public:
  // `prepare` is called before the first change of a key. If it fails, all
  // changes fail with its error.
  Session(Cli& cli, DB& db, ColumnFamily family,
          std::function<absl::Status()> prepare)
      : cli_(cli),
        db_(db),
        family_(std::move(family)),
        prepare_(std::move(prepare)) {}

  // Executes one line. Its error is the command's; the session goes on.
  absl::Status Execute(std::string_view line) {
    absl::StatusOr<Words> split = SplitWords(line);
    if (!split.ok()) return UsageError(MessageOf(split.status()));
    Words& words = *split;
    if (words.empty() || words[0].starts_with('#')) return absl::OkStatus();
    const Command* const command = Find(words[0]);
    if (command == nullptr) {
      return UsageError(absl::StrCat("no command '", ToReadable(words[0], 64),
                                     "'; help lists them"));
    }
    words.erase(words.begin());
    if (words.size() < command->min_words ||
        words.size() > command->max_words) {
      return WrongForm(*command);
    }
    for (size_t i = command->first_key; i < words.size(); ++i) {
      LISSOM_ASSIGN_OR_RETURN(words[i], Bytes(command->name, words[i]));
    }
    return (this->*command->run)(words);
  }

  bool has_quit() const { return has_quit_; }

 private:
  using Words = std::vector<std::string>;

  struct Command {
    const char* name;
    const char* words;  // The words that follow the name.
    const char* what;
    size_t min_words;
    size_t max_words;
    size_t first_key;  // The words from this one on are keys and values.
    absl::Status (Session::*run)(const Words& words);
  };

  // In the order in which help lists them.
  static std::span<const Command> Commands() {
    constexpr size_t kNoKeys = 9;
    // The numbers: min_words, max_words, first_key.
    static constexpr Command kCommands[] = {
        {"get", "KEY", "print its value", 1, 2, kNoKeys, &Session::Get},
        {"put", "KEY VALUE", "store it", 2, 2, 0, &Session::Put},
        {"delete", "KEY", "delete it", 1, 1, 0, &Session::Delete},
        {"delete-range", "FROM TO",
         "delete the keys from FROM, inclusive, to TO, exclusive", 2, 2, 0,
         &Session::DeleteRange},
        {"merge", "KEY OPERAND", "merge the operand into its value", 2, 3,
         kNoKeys, &Session::Merge},
        {"scan", "[FROM [TO]]",
         "print the entries from FROM, inclusive, to TO, exclusive", 0, 2, 0,
         &Session::Scan},
        {"first", "N [FROM [TO]]", "print the first N of them", 1, 3, 1,
         &Session::First},
        {"count", "[FROM [TO]]", "print how many there are", 0, 2, 0,
         &Session::Count},
        {"families", "", "print the names of the column families", 0, 0, 0,
         &Session::Families},
        {"family", "NAME", "work on this column family from now on", 1, 1,
         kNoKeys, &Session::Family},
        {"checkpoint", "COPY", "make a second database in a new directory", 1,
         1, kNoKeys, &Session::Checkpoint},
        {"help", "", "print this", 0, 0, 0, &Session::Help},
        {"quit", "", "exit; so does the end of the input", 0, 0, 0,
         &Session::Quit},
    };
    return kCommands;
  }

  static const Command* Find(const std::string& name) {
    for (const Command& command : Commands()) {
      if ((name == "exit" ? "quit" : name) == command.name) return &command;
    }
    return nullptr;
  }

  absl::Status MayChange() {
    if (prepare_ != nullptr) may_change_ = std::exchange(prepare_, nullptr)();
    return may_change_;
  }

  static std::string FormOf(const Command& command) {
    const bool is_alone = *command.words == '\0';
    return absl::StrCat(command.name, is_alone ? "" : " ", command.words);
  }

  static absl::Status WrongForm(const Command& command) {
    return UsageError(absl::StrCat("the command is: ", FormOf(command)));
  }

  // The escapes of a word were read when the line was split.
  absl::StatusOr<std::string> Bytes(const char* command,
                                    const std::string& word) const {
    if (!cli_.hex()) return word;
    return cli_.ParseBytes(command, word);
  }

  // Mentions the other families once, unless the user has shown that they know
  // of them.
  void MentionOtherFamilies() {
    if (std::exchange(knows_families_, true)) return;
    NameOtherFamilies(cli_, db_, "'family NAME' chooses another");
  }

  absl::Status Get(const Words& words) {
    const bool is_number = words.size() == 2;
    if (is_number && words[0] != "--number") return WrongForm(*Find("get"));
    LISSOM_ASSIGN_OR_RETURN(const std::string key, Bytes("get", words.back()));
    PinnedValue value;
    const absl::Status found = db_.Get(ReadOptions(), family_, key, &value);
    if (IsNotFound(found)) MentionOtherFamilies();
    LISSOM_RETURN_IF_ERROR(found);
    LISSOM_ASSIGN_OR_RETURN(
        const std::string text,
        is_number ? NumberText(value.view()) : cli_.Show(value.view()));
    cli_.out().Write(text + "\n");
    return absl::OkStatus();
  }

  absl::Status Put(const Words& words) {
    LISSOM_RETURN_IF_ERROR(MayChange());
    return db_.Put(WriteOptions(), family_, words[0], words[1]);
  }

  absl::Status Delete(const Words& words) {
    LISSOM_RETURN_IF_ERROR(MayChange());
    if (!knows_families_ && IsNotFound(db_.Get(family_, words[0]).status())) {
      MentionOtherFamilies();
    }
    return db_.Delete(WriteOptions(), family_, words[0]);
  }

  absl::Status DeleteRange(const Words& words) {
    LISSOM_RETURN_IF_ERROR(MayChange());
    MentionOtherFamilies();
    return db_.DeleteRange(WriteOptions(), family_, words[0], words[1]);
  }

  absl::Status Merge(const Words& words) {
    LISSOM_RETURN_IF_ERROR(MayChange());
    const bool is_number = words.size() == 3;
    if (is_number && words[0] != "--number") return WrongForm(*Find("merge"));
    LISSOM_ASSIGN_OR_RETURN(const std::string key,
                            Bytes("merge", words[words.size() - 2]));
    LISSOM_ASSIGN_OR_RETURN(
        const std::string operand,
        is_number ? NumberOperand(words.back()) : Bytes("merge", words.back()));
    const std::shared_ptr<const MergeOperator> merge_operator =
        KnownOperator(cli_, std::string(family_.name()));
    if (merge_operator == nullptr) {
      return UsageError(
          "the first merge into a column family needs 'lissom merge' with "
          "--operator");
    }
    LISSOM_RETURN_IF_ERROR(
        CheckMerge(db_, family_, *merge_operator, key, operand));
    return db_.Merge(WriteOptions(), family_, key, operand);
  }

  WalkOptions RangeOf(std::span<const std::string> words) const {
    WalkOptions walk{.family = family_};
    if (!words.empty()) walk.read.iterate_lower_bound = words[0];
    if (words.size() > 1) walk.read.iterate_upper_bound = words[1];
    return walk;
  }

  absl::Status First(const Words& words) {
    const std::string& number = words.front();
    WalkOptions walk = RangeOf(std::span(words).subspan(1));
    const char* const end = number.data() + number.size();
    const auto parsed = std::from_chars(number.data(), end, walk.limit);
    if (parsed.ec != std::errc() || parsed.ptr != end) {
      return UsageError(
          absl::StrCat("'", ToReadable(number, 64), "' is not a number"));
    }
    return Print(walk);
  }

  absl::Status Scan(const Words& words) { return Print(RangeOf(words)); }

  absl::Status Print(const WalkOptions& walk) {
    MentionOtherFamilies();
    return Walk(
        db_, walk,
        [this](std::string_view key, std::string_view value, bool* more) {
          cli_.out().Write(cli_.Show(key) + "\t" + cli_.Show(value) + "\n");
          *more = cli_.out().good();
          return absl::OkStatus();
        });
  }

  absl::Status Count(const Words& words) {
    MentionOtherFamilies();
    LISSOM_ASSIGN_OR_RETURN(const uint64_t count,
                            CountKeys(db_, RangeOf(words)));
    cli_.out().Write(absl::StrCat(count, "\n"));
    return absl::OkStatus();
  }

  absl::Status Families(const Words&) {
    for (const std::string& name : db_.ColumnFamilyNames()) {
      cli_.out().Write(ToReadable(name) + "\n");
    }
    return absl::OkStatus();
  }

  absl::Status Family(const Words& words) {
    absl::StatusOr<ColumnFamily> family = db_.GetColumnFamily(words[0]);
    if (absl::IsFailedPrecondition(family.status())) {
      return UsageError(absl::StrCat("there is no column family ",
                                     ToReadable(words[0], 64),
                                     "; families lists those that exist"));
    }
    LISSOM_RETURN_IF_ERROR(family.status());
    family_ = *std::move(family);
    knows_families_ = true;
    return absl::OkStatus();
  }

  absl::Status Checkpoint(const Words& words) {
    return MakeCheckpoint(db_, words[0]);
  }

  absl::Status Help(const Words&) {
    for (const Command& command : Commands()) {
      cli_.out().Write(
          absl::StrFormat("%-21s%s\n", FormOf(command), command.what));
    }
    cli_.out().Write(kNotes);
    return absl::OkStatus();
  }

  absl::Status Quit(const Words&) {
    has_quit_ = true;
    return absl::OkStatus();
  }

  Cli& cli_;
  DB& db_;
  ColumnFamily family_;
  std::function<absl::Status()> prepare_;  // Null: it was called.
  absl::Status may_change_;
  bool knows_families_ = false;
  bool has_quit_ = false;
};

// Executes lines until the input ends, or reading or writing fails. Sets *last
// to the error of the last command that failed, which was already shown.
absl::Status Converse(Cli& cli, Session& session, LineSource& lines,
                      absl::Status* last) {
  while (!session.has_quit() && cli.out().good()) {
    LISSOM_ASSIGN_OR_RETURN(const std::optional<std::string> line,
                            lines.Next());
    if (!line.has_value()) break;
    absl::Status status = session.Execute(*line);
    LISSOM_RETURN_IF_ERROR(cli.out().Flush());
    if (status.ok()) continue;
    // A signal during a checkpoint has closed the database.
    if (Signals::Caught() != 0) return status;
    cli.Warn(lines.Where() + MessageOf(status));
    *last = status;
  }
  return absl::OkStatus();
}

struct ShellFlags {
  bool read_only = false;
  bool force = false;
};

absl::Status Shell(Cli& cli, const ShellFlags& flags) {
  LISSOM_ASSIGN_OR_RETURN(
      const std::unique_ptr<DB> db,
      flags.read_only ? cli.OpenToRead() : cli.OpenToWrite({}));
  LISSOM_ASSIGN_OR_RETURN(ColumnFamily family, cli.FamilyIn(*db));
  Session session(cli, *db, std::move(family), [&] {
    return flags.read_only ? absl::OkStatus()
                           : PrepareChange(*db, cli.directory(), flags.force);
  });
  const bool terminal = isatty(STDIN_FILENO) == 1 && isatty(STDOUT_FILENO) == 1;
  std::unique_ptr<LineSource> lines;
  if (terminal) {
    cli.out().Write("help lists the commands; Ctrl-D exits.\n");
    LISSOM_RETURN_IF_ERROR(cli.out().Flush());
    lines = std::make_unique<TerminalLines>();
  } else {
    lines = std::make_unique<PipeLines>();
  }
  absl::Status last;
  const absl::Status status = Converse(cli, session, *lines, &last);
  LISSOM_RETURN_IF_ERROR(db->Close());
  LISSOM_RETURN_IF_ERROR(status);
  // A user at a terminal has seen the error, and may have corrected it.
  return terminal ? absl::OkStatus() : cli.Shown(last);
}

}  // namespace

void AddShell(Cli& cli) {
  auto flags = std::make_shared<ShellFlags>();
  Arguments verb = cli.AddVerb(
      {.name = "shell",
       .what = "Get, put, delete, merge, scan and count, line by line.",
       .footer = "Commands come from the terminal or from a pipe. A command "
                 "that fails\ndoes not end the shell; if they came from a "
                 "pipe, the last one that failed\ndetermines the exit code.",
       .family = true,
       .hex = true,
       .makes_files = true},
      [&cli, flags] { return Shell(cli, *flags); });
  verb.AddFlag("--read-only", flags->read_only,
               "Only read. Another process may write meanwhile.");
  AddForceForServers(verb, flags->force);
}

}  // namespace lissom::tools

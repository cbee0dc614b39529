// ArgumentParser parses the command line of our programs. A program declares
// its arguments, and gets their values, the text of --help and error messages.
//
//   std::string directory;
//   ArgumentParser parser("count", "Counts the files of a directory.");
//   parser.arguments()
//       .AddOption("--dir", directory, "Where to count.")
//       .ValueName("DIR")
//       .Required();
//   const ArgumentParser::Result result = parser.Parse({argv + 1, argv +
//   argc});
//
// CLI11 does the work. It consists of headers that take ten seconds to compile,
// so arguments.cc is the only source that includes them. Its exceptions do not
// leave that file. Declaring a name twice is a mistake that ends the program.
//
// Thread-compatible. Argument and Arguments are handles, which are passed by
// value and are valid as long as their parser. The variables that get the
// values must outlive the call of Parse.
#ifndef LISSOM_SRC_TOOLS_ARGUMENTS_H_
#define LISSOM_SRC_TOOLS_ARGUMENTS_H_

#include <cstddef>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "absl/status/status.h"

namespace CLI {  // NOLINT(readability-identifier-naming): CLI11's name.
class App;
class Option;
}  // namespace CLI

namespace lissom::tools {

// One option, flag or positional argument.
class Argument {
 public:
  Argument Required();
  // What --help calls its value: "KEY".
  Argument ValueName(std::string_view name);
  // --help shows the value that its variable has now.
  Argument ShowDefault();
  // A call that gives both is refused.
  Argument Excludes(Argument other);

 private:
  friend class Arguments;
  explicit Argument(CLI::Option* option) : option_(option) {}

  CLI::Option* option_;
};

// The declaration of an argument, and the values that it was given.
struct ArgumentInfo {
  std::string name;        // "--format", or "DIR" if it is positional.
  std::string all_names;   // "-f,--format", "DIR,--db".
  std::string value_name;  // Empty: it is a flag.
  std::string help;
  bool positional = false;
  bool required = false;
  std::vector<std::string> values;  // As they were typed.
};

// The arguments of a program, or of one of its verbs. In `names`, commas
// separate the names of one argument: "-f,--format". A name without a dash
// makes it positional.
class Arguments {
 public:
  Argument AddOption(std::string_view names, std::string& value,
                     std::string_view help);
  Argument AddOption(std::string_view names, std::optional<std::string>& value,
                     std::string_view help);
  Argument AddOption(std::string_view names, std::vector<std::string>& values,
                     std::string_view help);
  Argument AddOption(std::string_view names, size_t& value,
                     std::string_view help);
  Argument AddOption(std::string_view names, double& value,
                     std::string_view help);
  // `take` gets the value. If it returns an error, the call is refused with
  // "NAME: message", where NAME is the last of `names`.
  Argument AddOptionCallback(
      std::string_view names,
      std::function<absl::Status(const std::string&)> take,
      std::string_view help);

  Argument AddFlag(std::string_view names, bool& given, std::string_view help);
  Argument AddFlagCallback(std::string_view names, std::function<void()> given,
                           std::string_view help);

  // The text below the arguments in --help.
  void SetFooter(std::string_view footer);

  std::string name() const;
  std::string description() const;
  std::string footer() const;
  std::vector<ArgumentInfo> List() const;  // In the order of declaration.
  bool Has(const std::string& name) const;
  // Returns false if no argument has this name.
  bool NeedsValue(const std::string& name) const;

  // After Parse: the words of the call that no argument took.
  std::vector<std::string> Unexpected() const;

 private:
  friend class ArgumentParser;
  explicit Arguments(CLI::App* app) : app_(app) {}

  CLI::App* app_;
};

class ArgumentParser {
 public:
  struct Result {
    enum class Kind {
      kAccepted,  // The variables have their values.
      kAnswered,  // `text` is what --help or --version prints.
      kRefused,   // `text` is CLI11's error message.
    };
    Kind kind = Kind::kAccepted;
    std::string text = {};
    int exit_code = 0;  // The one that CLI11 proposes.
  };

  ArgumentParser(std::string_view program, std::string_view description);
  ~ArgumentParser();
  ArgumentParser(const ArgumentParser&) = delete;
  ArgumentParser& operator=(const ArgumentParser&) = delete;

  Arguments arguments() const { return Arguments(app_.get()); }

  // Adds --version, which prints `text`.
  void AddVersion(std::string_view text);

  // A call must name one verb. The help of the program and that of each verb
  // end with `closing_text`. Requires: no verb has been added yet.
  void RequireVerb(std::string_view closing_text);
  // Parse calls `chosen` if it accepts a call of this verb. The flags of a verb
  // take no value: --reverse=2 is refused.
  Arguments AddVerb(std::string_view name, std::string_view description,
                    std::function<void()> chosen);
  std::vector<Arguments> verbs() const;  // In the order of declaration.
  std::optional<Arguments> FindVerb(std::string_view name) const;
  // After Parse: the verb that it has read, even if it refused the call.
  std::optional<Arguments> GivenVerb() const;

  // `words` are the arguments after the program's name.
  Result Parse(std::vector<std::string> words);

 private:
  std::unique_ptr<CLI::App> app_;
};

}  // namespace lissom::tools

#endif  // LISSOM_SRC_TOOLS_ARGUMENTS_H_

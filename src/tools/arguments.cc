#include "src/tools/arguments.h"

#include <algorithm>
#include <utility>

#include "CLI/App.hpp"
#include "CLI/Config.hpp"
#include "CLI/Formatter.hpp"

namespace lissom::tools {
namespace {

// The help of a program that has verbs.
class VerbsFormatter final : public CLI::Formatter {
 public:
  explicit VerbsFormatter(std::string_view closing_text)
      : closing_text_(closing_text) {
    label("Positionals", "Arguments");
  }
  // The usage line already marks required arguments: they have no brackets.
  std::string make_option_opts(const CLI::Option* option) const override {
    if (option->get_positional()) return "";
    // Conflicting flags are reported when they are given together.
    const std::string text = CLI::Formatter::make_option_opts(option);
    return text.substr(0, text.find(" Excludes:"));
  }
  std::string make_option_name(const CLI::Option* option,
                               bool positional) const override {
    std::string name = CLI::Formatter::make_option_name(option, positional);
    if (!positional && option->get_positional()) {  // DIR, or --db DIR.
      name += " " + option->get_name(true);
    }
    return name;
  }
  std::string make_footer(const CLI::App* app) const override {
    const std::string footer = app->get_footer();
    return footer + (footer.empty() ? "" : "\n\n") + closing_text_ + "\n";
  }

 private:
  const std::string closing_text_;
};

template <typename Value>
CLI::Option* AddVariable(CLI::App& app, std::string_view names, Value& value,
                         std::string_view help) {
  return app.add_option(std::string(names), value, std::string(help));
}

// --reverse=2 is a mistake, not a flag given twice.
void RefuseValuesOfFlags(CLI::App& verb) {
  for (CLI::Option* option : verb.get_options()) {
    if (option->get_expected_max() == 0) option->disable_flag_override();
  }
}

}  // namespace

Argument Argument::Required() { return Argument(option_->required()); }

Argument Argument::ValueName(std::string_view name) {
  return Argument(option_->type_name(std::string(name)));
}

Argument Argument::ShowDefault() {
  return Argument(option_->capture_default_str());
}

Argument Argument::Excludes(Argument other) {
  return Argument(option_->excludes(other.option_));
}

Argument Arguments::AddOption(std::string_view names, std::string& value,
                              std::string_view help) {
  return Argument(AddVariable(*app_, names, value, help));
}

Argument Arguments::AddOption(std::string_view names,
                              std::optional<std::string>& value,
                              std::string_view help) {
  return Argument(AddVariable(*app_, names, value, help));
}

Argument Arguments::AddOption(std::string_view names,
                              std::vector<std::string>& values,
                              std::string_view help) {
  return Argument(AddVariable(*app_, names, values, help));
}

Argument Arguments::AddOption(std::string_view names, size_t& value,
                              std::string_view help) {
  return Argument(AddVariable(*app_, names, value, help));
}

Argument Arguments::AddOption(std::string_view names, double& value,
                              std::string_view help) {
  return Argument(AddVariable(*app_, names, value, help));
}

Argument Arguments::AddOptionCallback(
    std::string_view names,
    std::function<absl::Status(const std::string&)> take,
    std::string_view help) {
  return Argument(app_->add_option_function<std::string>(
      std::string(names),
      [name = std::string(names.substr(names.rfind(',') + 1)),
       take = std::move(take)](const std::string& value) {
        const absl::Status status = take(value);
        if (status.ok()) return;
        // CLI11 expects an exception here. Parse catches it.
        throw CLI::ValidationError(name, std::string(status.message()));
      },
      std::string(help)));
}

Argument Arguments::AddFlag(std::string_view names, bool& given,
                            std::string_view help) {
  return Argument(app_->add_flag(std::string(names), given, std::string(help)));
}

Argument Arguments::AddFlagCallback(std::string_view names,
                                    std::function<void()> given,
                                    std::string_view help) {
  return Argument(app_->add_flag_callback(std::string(names), std::move(given),
                                          std::string(help)));
}

void Arguments::SetFooter(std::string_view footer) {
  app_->footer(std::string(footer));
}

std::string Arguments::name() const { return app_->get_name(); }

std::string Arguments::description() const { return app_->get_description(); }

std::string Arguments::footer() const { return app_->get_footer(); }

std::vector<ArgumentInfo> Arguments::List() const {
  std::vector<ArgumentInfo> list;
  for (const CLI::Option* option : app_->get_options()) {
    const bool positional = option->get_positional();
    const bool takes_value = option->get_items_expected_max() > 0;
    list.push_back({.name = option->get_name(positional),
                    .all_names = option->get_name(positional, true),
                    .value_name = takes_value ? option->get_type_name() : "",
                    .help = option->get_description(),
                    .positional = positional,
                    .required = option->get_required(),
                    .values = option->results()});
  }
  return list;
}

bool Arguments::Has(const std::string& name) const {
  return app_->get_option_no_throw(name) != nullptr;
}

bool Arguments::NeedsValue(const std::string& name) const {
  const CLI::Option* const option = app_->get_option_no_throw(name);
  return option != nullptr && option->get_items_expected_min() > 0;
}

std::vector<std::string> Arguments::Unexpected() const {
  return app_->remaining();
}

ArgumentParser::ArgumentParser(std::string_view program,
                               std::string_view description)
    : app_(std::make_unique<CLI::App>(std::string(description),
                                      std::string(program))) {}

ArgumentParser::~ArgumentParser() = default;

void ArgumentParser::AddVersion(std::string_view text) {
  app_->set_version_flag("--version", std::string(text));
}

void ArgumentParser::RequireVerb(std::string_view closing_text) {
  app_->formatter(std::make_shared<VerbsFormatter>(closing_text));
  app_->require_subcommand(1);
}

Arguments ArgumentParser::AddVerb(std::string_view name,
                                  std::string_view description,
                                  std::function<void()> chosen) {
  CLI::App* const verb =
      app_->add_subcommand(std::string(name), std::string(description));
  verb->footer("");  // Do not inherit the program's footer.
  verb->callback(std::move(chosen));
  return Arguments(verb);
}

std::vector<Arguments> ArgumentParser::verbs() const {
  std::vector<Arguments> all;
  for (CLI::App* verb : app_->get_subcommands({})) {
    all.push_back(Arguments(verb));
  }
  return all;
}

std::optional<Arguments> ArgumentParser::FindVerb(std::string_view name) const {
  for (const Arguments verb : verbs()) {
    if (verb.name() == name) return verb;
  }
  return std::nullopt;
}

std::optional<Arguments> ArgumentParser::GivenVerb() const {
  const std::vector<CLI::App*> given = app_->get_subcommands();
  if (given.empty()) return std::nullopt;
  return Arguments(given.back());
}

ArgumentParser::Result ArgumentParser::Parse(std::vector<std::string> words) {
  for (const Arguments verb : verbs()) RefuseValuesOfFlags(*verb.app_);
  std::reverse(words.begin(), words.end());  // CLI11 expects this order.
  try {
    app_->parse(words);
  } catch (const CLI::CallForVersion& version) {
    return {Result::Kind::kAnswered, std::string(version.what()) + "\n"};
  } catch (const CLI::Success&) {
    return {Result::Kind::kAnswered, app_->help()};
  } catch (const CLI::ParseError& error) {
    return {Result::Kind::kRefused, error.what(), error.get_exit_code()};
  }
  return {};
}

}  // namespace lissom::tools

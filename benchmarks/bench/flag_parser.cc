#include "benchmarks/bench/flag_parser.h"

#include <algorithm>
#include <charconv>
#include <cmath>
#include <set>
#include <system_error>

#include "absl/strings/charconv.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_replace.h"
#include "absl/strings/str_split.h"
#include "util/status_macros.h"
#include "util/strings.h"

namespace lissom::bench {
namespace {

template <typename... Parts>
absl::Status Wrong(const Parts&... parts) {
  return absl::InvalidArgumentError(absl::StrCat(parts...));
}

absl::Status Unexpected(std::string_view argument) {
  return Wrong("unexpected argument '", ToAbsl(argument), "'");
}

void AddOnce(const std::string& line, std::vector<std::string>& lines) {
  if (std::ranges::find(lines, line) == lines.end()) lines.push_back(line);
}

std::optional<bool> SwitchOf(std::string_view text) {
  for (const char* yes : {"1", "t", "true", "y", "yes"}) {
    if (absl::EqualsIgnoreCase(ToAbsl(text), yes)) return true;
  }
  for (const char* no : {"0", "f", "false", "n", "no"}) {
    if (absl::EqualsIgnoreCase(ToAbsl(text), no)) return false;
  }
  return std::nullopt;
}

absl::Status OutOfRange(const Flag& flag, bool unset) {
  return Wrong(unset ? "neither -1 nor in " : "not in ", flag.least, " to ",
               flag.most);
}

// A whole number; nullopt for -1, where `unset` allows it.
absl::Status ParseWhole(const Flag& flag, std::string_view text, bool unset,
                        std::optional<uint64_t>* to) {
  const bool minus = text.starts_with('-');
  const std::string_view digits = text.substr(minus ? 1 : 0);
  if (digits.empty() ||
      digits.find_first_not_of("0123456789") != std::string_view::npos) {
    return Wrong("not a whole number");
  }
  if (unset && text == "-1") {
    *to = flag.minus_one;
    return absl::OkStatus();
  }
  uint64_t number = 0;
  const auto parsed =
      std::from_chars(digits.data(), digits.data() + digits.size(), number);
  if (parsed.ec != std::errc() || number < flag.least || number > flag.most ||
      (minus && number != 0)) {
    return OutOfRange(flag, unset);
  }
  *to = number;
  return absl::OkStatus();
}

struct Setter {
  const Flag& flag;
  std::string_view text;

  absl::Status operator()(uint64_t* to) const {
    std::optional<uint64_t> number;
    LISSOM_RETURN_IF_ERROR(ParseWhole(flag, text, false, &number));
    *to = *number;
    return absl::OkStatus();
  }
  absl::Status operator()(std::optional<uint64_t>* to) const {
    return ParseWhole(flag, text, true, to);
  }
  absl::Status operator()(double* to) const {
    double number = 0;
    const char* const end = text.data() + text.size();
    // Before version 20, libc++ has no std::from_chars for double.
    const auto parsed = absl::from_chars(text.data(), end, number);
    if (text.empty() || parsed.ec != std::errc() || parsed.ptr != end ||
        !std::isfinite(number)) {
      return Wrong("not a number");
    }
    if (number < static_cast<double>(flag.least) ||
        number > static_cast<double>(flag.most)) {
      return OutOfRange(flag, false);
    }
    *to = number;
    return absl::OkStatus();
  }
  absl::Status operator()(bool* to) const {
    const std::optional<bool> on = SwitchOf(text);
    if (!on.has_value()) return Wrong("neither true nor false");
    *to = *on;
    return absl::OkStatus();
  }
  absl::Status operator()(std::string* to) const {
    if (flag.least > 0 && text.empty()) return Wrong("must not be empty");
    if (flag.choices.empty()) {
      *to = text;
      return absl::OkStatus();
    }
    for (const absl::string_view choice :
         absl::StrSplit(ToAbsl(flag.choices), '|')) {
      if (!absl::EqualsIgnoreCase(choice, ToAbsl(text))) continue;
      *to = std::string(choice);
      return absl::OkStatus();
    }
    return Wrong("not one of ",
                 absl::StrReplaceAll(ToAbsl(flag.choices), {{"|", ", "}}));
  }
};

// A number without leading zeros and such, a switch as "1" or "0": what two
// spellings of a fixed value have in common.
std::string Plain(std::string_view text) {
  const std::optional<bool> on = SwitchOf(text);
  if (on.has_value()) return *on ? "1" : "0";
  return std::string(text);
}

bool HasWord(std::string_view words, std::string_view word) {
  const std::vector<absl::string_view> all =
      absl::StrSplit(ToAbsl(words), ' ', absl::SkipEmpty());
  return std::find(all.begin(), all.end(), ToAbsl(word)) != all.end();
}

// One pass over a command line.
class Pass {
 public:
  Pass(const FlagTable& table, int argc, const char* const* argv)
      : table_(table), arguments_(argv + 1, argv + argc) {
    undefok_flag_ = {"undefok", &undefok_, 0, 0,
                     "comma-separated unknown flags to ignore"};
  }

  absl::Status Go() {
    // What --undefok names counts wherever it stands.
    for (dry_ = true, at_ = 0; at_ < arguments_.size(); ++at_) {
      ParseOne(arguments_[at_]).IgnoreError();  // Reported in the second pass.
      const std::vector<std::string> names =
          absl::StrSplit(undefok_, ',', absl::SkipEmpty());
      passed_over_.insert(names.begin(), names.end());
    }
    notes_.clear();
    std::vector<std::string> mistakes;
    for (dry_ = false, at_ = 0; at_ < arguments_.size(); ++at_) {
      if (arguments_[at_] == "--") break;
      absl::Status status = ParseOne(arguments_[at_]);
      if (absl::IsCancelled(status)) return status;
      if (!status.ok()) AddOnce(std::string(status.message()), mistakes);
    }
    if (at_ + 1 < arguments_.size()) {
      mistakes.emplace_back(Unexpected(arguments_[at_ + 1]).message());
    }
    if (mistakes.empty()) return absl::OkStatus();
    if (mistakes.size() == 1) return Wrong(mistakes.front());
    return Wrong(mistakes.size(), " arguments are rejected:\n  ",
                 absl::StrJoin(mistakes, "\n  "));
  }

  const std::vector<std::string>& notes() const { return notes_; }

 private:
  struct Given {
    std::string_view name;
    std::optional<std::string_view> value;
  };

  absl::Status ParseOne(std::string_view argument) {
    if (!argument.starts_with('-') || argument.size() < 2) {
      return Unexpected(argument);
    }
    Given given{.name = argument.substr(argument.starts_with("--") ? 2 : 1),
                .value = {}};
    if (const size_t equals = given.name.find('=');
        equals != std::string_view::npos) {
      given.value = given.name.substr(equals + 1);
      given.name = given.name.substr(0, equals);
    }
    if (given.name == "help") return absl::CancelledError(table_.Help());
    if (const Flag* flag = Find(given.name)) return Set(*flag, given);
    if (given.name.starts_with("no")) {
      const Flag* flag = Find(given.name.substr(2));
      if (flag != nullptr && std::holds_alternative<bool*>(flag->value)) {
        if (given.value.has_value()) {
          return Wrong("--", ToAbsl(given.name), " takes no value");
        }
        return Set(*flag, {.name = flag->name, .value = "false"});
      }
    }
    return NotOurs(given);
  }

  const Flag* Find(std::string_view name) const {
    if (name == undefok_flag_.name) return &undefok_flag_;
    for (const Flag& flag : table_.flags) {
      if (flag.name == name) return &flag;
    }
    return nullptr;
  }

  absl::Status Set(const Flag& flag, const Given& given) {
    std::string_view text = "true";
    if (given.value.has_value()) {
      text = *given.value;
    } else if (!std::holds_alternative<bool*>(flag.value)) {
      if (at_ + 1 == arguments_.size()) {
        return Wrong("--", ToAbsl(flag.name), ": its value is missing");
      }
      text = arguments_[++at_];
    }
    if (dry_ && &flag != &undefok_flag_) return absl::OkStatus();
    absl::Status set = std::visit(Setter{flag, text}, flag.value);
    if (set.ok()) return set;
    return Wrong("--", ToAbsl(flag.name), "=", Escape(text), ": ",
                 set.message());
  }

  absl::Status NotOurs(const Given& given) {
    std::string_view value = given.value.value_or("true");
    if (!given.value.has_value() && at_ + 1 < arguments_.size() &&
        !arguments_[at_ + 1].starts_with('-')) {
      value = arguments_[++at_];
    }
    // --noNAME may be another program's switch NAME, turned off.
    const std::string_view off_name =
        given.name.starts_with("no") ? given.name.substr(2) : "";
    for (const FixedFlag& fixed : table_.fixed) {
      if (fixed.name == given.name) return CheckFixed(fixed, value);
      if (fixed.name == off_name) return CheckFixed(fixed, "false");
    }
    if (PassOver(given.name) || PassOver(off_name)) return absl::OkStatus();
    for (const std::string_view name : {given.name, off_name}) {
      if (!HasWord(table_.foreign, name)) continue;
      return Wrong("--", ToAbsl(name), " is ", ToAbsl(table_.foreign_program),
                   "'s and has no meaning here", Excuse(name));
    }
    return Wrong("unknown flag --", Escape(given.name), "; ",
                 ToAbsl(table_.program), " --help lists the flags");
  }

  absl::Status CheckFixed(const FixedFlag& fixed, std::string_view value) {
    if (Plain(value) == Plain(fixed.value)) return absl::OkStatus();
    if (fixed.tolerated == FixedFlag::kAnyValue ||
        HasWord(fixed.tolerated, value)) {
      AddOnce(absl::StrCat("--", ToAbsl(fixed.name), "=", Escape(value),
                           " has no effect: ", ToAbsl(fixed.reason)),
              notes_);
      return absl::OkStatus();
    }
    if (PassOver(fixed.name)) return absl::OkStatus();
    return Wrong("--", ToAbsl(fixed.name), " can only be ", ToAbsl(fixed.value),
                 ": ", ToAbsl(fixed.reason), Excuse(fixed.name));
  }

  // Returns whether --undefok names this flag, and adds a note if it does.
  bool PassOver(std::string_view name) {
    if (!passed_over_.contains(std::string(name))) return false;
    AddOnce(absl::StrCat("--", Escape(name),
                         " is ignored because --undefok names it"),
            notes_);
    return true;
  }

  static std::string Excuse(std::string_view name) {
    return absl::StrCat("; --undefok=", ToAbsl(name), " ignores it");
  }

  const FlagTable& table_;
  const std::vector<std::string_view> arguments_;
  std::string undefok_;
  Flag undefok_flag_;
  std::set<std::string> passed_over_;
  std::vector<std::string> notes_;
  bool dry_ = false;
  size_t at_ = 0;
};

}  // namespace

absl::Status FlagTable::Parse(int argc, const char* const* argv,
                              std::vector<std::string>* notes) const {
  Pass pass(*this, argc, argv);
  LISSOM_RETURN_IF_ERROR(pass.Go());
  if (notes != nullptr) *notes = pass.notes();
  return absl::OkStatus();
}

std::string ValueText(const Flag& flag) {
  struct Text {
    const Flag& flag;
    std::string operator()(const uint64_t* n) const { return absl::StrCat(*n); }
    std::string operator()(const std::optional<uint64_t>* n) const {
      if (n->has_value()) return absl::StrCat(**n);
      return flag.minus_one.has_value() ? "unset" : "-1";
    }
    std::string operator()(const double* n) const { return absl::StrCat(*n); }
    std::string operator()(const bool* b) const {
      return *b ? "true" : "false";
    }
    std::string operator()(const std::string* s) const { return *s; }
  };
  return std::visit(Text{flag}, flag.value);
}

std::string FlagTable::Help() const {
  size_t width = 0;
  for (const Flag& flag : flags) width = std::max(width, flag.name.size());
  std::string help = absl::StrCat(ToAbsl(program), " [--FLAG=VALUE...]");
  for (const Flag& flag : flags) {
    absl::StrAppend(&help, "\n  --", ToAbsl(flag.name),
                    std::string(width + 2 - flag.name.size(), ' '),
                    ToAbsl(flag.help), " (", ValueText(flag), ")");
  }
  return help;
}

}  // namespace lissom::bench

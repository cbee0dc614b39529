#include "src/tools/cli/man_page.h"

#include "absl/strings/str_cat.h"
#include "absl/strings/str_replace.h"
#include "util/strings.h"

namespace lissom::tools {
namespace {

// Escapes text so that man(7) shows it unchanged. Line ends are kept.
std::string Plain(std::string_view text) {
  std::string plain = absl::StrReplaceAll(
      ToAbsl(text), {{"\\", "\\e"}, {"-", "\\-"}, {"'", "\\(aq"}});
  // At the beginning of a line a dot begins a command.
  absl::StrReplaceAll({{"\n.", "\n\\&."}}, &plain);
  return plain.starts_with('.') ? "\\&" + plain : plain;
}

// Text of an option or a verb, which may be filled into lines.
std::string Paragraph(std::string_view text) { return Plain(text) + "\n"; }

// Text whose lines stay as they are.
std::string Lines(std::string_view text) {
  return absl::StrCat(".nf\n", Plain(text), "\n.fi\n");
}

// "-e, --escapes", "--from KEY", "DIR".
std::string NameOf(const ArgumentInfo& argument) {
  const std::string name =
      absl::StrReplaceAll(argument.all_names, {{",", ", "}});
  return argument.positional || argument.value_name.empty()
             ? name
             : absl::StrCat(name, " ", argument.value_name);
}

void DescribeVerb(Arguments verb, std::string* page) {
  std::string usage = verb.name();
  std::string options;
  for (const ArgumentInfo& argument : verb.List()) {
    if (argument.positional) {
      absl::StrAppend(
          &usage, " ",
          argument.required ? argument.name : "[" + argument.name + "]");
    }
    absl::StrAppend(&options, ".TP\n.B ", Plain(NameOf(argument)), "\n",
                    Paragraph(argument.help));
  }
  absl::StrAppend(page, ".SS ", Plain(usage), "\n",
                  Paragraph(verb.description()), options);
  if (!verb.footer().empty()) {
    absl::StrAppend(page, ".PP\n", Paragraph(verb.footer()));
  }
}

}  // namespace

std::string ManPage(const ArgumentParser& parser, std::string_view version,
                    std::string_view exit_codes) {
  const Arguments program = parser.arguments();
  std::string page = absl::StrCat(
      ".TH LISSOM 1 \"\" \"", Plain(version), "\" \"User Commands\"\n",
      ".SH NAME\nlissom \\- ", Paragraph(program.description()),
      ".SH SYNOPSIS\n.B lissom\n.I SUBCOMMAND\n[\\fIarguments\\fR]\n",
      ".SH DESCRIPTION\n", Lines(program.footer()), ".SH SUBCOMMANDS\n");
  for (const Arguments verb : parser.verbs()) DescribeVerb(verb, &page);
  return absl::StrCat(page, ".SH EXIT STATUS\n", Lines(exit_codes));
}

}  // namespace lissom::tools

// Helpers for the text in which the file OPTIONS, backups and dumps store
// options. It is the text of Options::ToText.
//
// Releases up to 0.7.0 wrote Compression::Frames() as `auto`. In their text,
// `auto` means today's Auto() only in a list that comes after a mark:
//
//   ; auto = with packed values
//   compression = none, auto
#ifndef LISSOM_DB_OPTIONS_SAVED_TEXT_H_
#define LISSOM_DB_OPTIONS_SAVED_TEXT_H_

#include <string>
#include <string_view>

namespace lissom {

// The first lines of the file OPTIONS, and those that releases up to 0.7.0
// wrote. HasForeignOptionsFile compares the start that they have in common.
inline constexpr std::string_view kOptionsHeading =
    "# The options with which this lissom database was last used. This is a\n"
    "# copy for people and for repairs. Options::FromText reads it.\n";
inline constexpr std::string_view kOldOptionsHeading =
    "# The options with which this lissom database was last used. It replaces\n"
    "# this file and never applies it. Options::FromText reads it.\n";
inline constexpr std::string_view kAutoMark = "; auto = with packed values";

// Removes the first line from `text`, and returns it with its end.
std::string_view TakeLine(std::string_view& text);
// Returns `line` up to the first # that is not in quotes.
std::string_view WithoutComment(std::string_view line);

// Translates the text of a release up to 0.7.0, and accepts any bytes. Marks
// stay, so all lines keep their numbers. A second list in one section is a
// user's addition, and stays as it is.
std::string FromOldText(std::string_view old);

}  // namespace lissom

#endif  // LISSOM_DB_OPTIONS_SAVED_TEXT_H_

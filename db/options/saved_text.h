// The form in which the file OPTIONS, backups and dumps store options. Other
// releases read it, too, so its words never change their meaning.
//
// It differs from Options::ToText in one word. Releases 0.4.0 and 0.5.0 call
// Compression::Frames() `auto`, and so does a saved text. A list with today's
// Auto() comes after a mark:
//
//   ; auto = with packed values
//   compression = none, auto
//
// Those releases skip the mark: it is a comment for their Options::FromText,
// and an unknown option for their SavedOptions. Unlike a comment with #, it
// counts for the checksum of OPTIONS.
#ifndef LISSOM_DB_OPTIONS_SAVED_TEXT_H_
#define LISSOM_DB_OPTIONS_SAVED_TEXT_H_

#include <string>
#include <string_view>

namespace lissom {

// The first lines of the file OPTIONS. These words must stay, although
// use_saved_options does apply the file: the readers of release 0.3 compare
// them. OptionsFileBytes adds a correction.
inline constexpr const char* kOptionsHeading =
    "# The options with which this lissom database was last used. It replaces\n"
    "# this file and never applies it. Options::FromText reads it.\n";

// Removes the first line from `text`, and returns it with its end.
std::string_view TakeLine(std::string_view& text);
// Returns `line` up to the first # that is not in quotes.
std::string_view WithoutComment(std::string_view line);

// Requires: `text` has lines as Options::ToText writes them.
std::string ToSavedText(std::string_view text);

// The reverse, for any bytes. Marks stay, so all lines keep their numbers. A
// second list in one section is a user's addition, and stays as it is.
std::string FromSavedText(std::string_view saved);

}  // namespace lissom

#endif  // LISSOM_DB_OPTIONS_SAVED_TEXT_H_

// The signs that tell what the first row of a table is. If it has none of them,
// the user must say whether it is a header.
//
// Thread-safe.
#ifndef LISSOM_SRC_TOOLS_FORMATS_FIRST_ROW_H_
#define LISSOM_SRC_TOOLS_FORMATS_FIRST_ROW_H_

#include <cstddef>
#include <optional>
#include <span>
#include <string_view>

#include "src/tools/formats/record.h"

namespace lissom::tools {

using Cells = std::span<const std::string_view>;

// The columns that are called "key" and "value", in any case.
struct KeyAndValue {
  size_t key;
  size_t value;
};
// Returns nullopt unless each of the two names occurs exactly once.
std::optional<KeyAndValue> FindKeyAndValue(Cells row);

// Returns the first line of a dump in tsv, which says how its fields are
// written. The header of a dump in csv is like that of kQuoted: only its first
// name is in quotes. Other programs quote both names or neither.
std::string_view DumpHeader(TsvText text);
// The inverse of DumpHeader. Returns nullopt for any other line.
std::optional<TsvText> DumpWithHeader(std::string_view line);

// Returns true if the first cell has a digit. A row with only numbers does not
// count, because columns are often named by years or by their positions.
bool IsNumbered(Cells row);
// Returns true for cells such as "user:9" and "user:10". No column is named
// like that after its own data. Blanks and quotes around a cell are ignored.
bool DifferOnlyInNumbers(std::string_view a, std::string_view b);

}  // namespace lissom::tools

#endif  // LISSOM_SRC_TOOLS_FORMATS_FIRST_ROW_H_

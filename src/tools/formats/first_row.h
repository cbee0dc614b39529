// Decides whether the first row of a table is a header, a title or a record.
//
// A dump in tsv has no header, so the reader cannot ask for one as it does in
// csv. It compares the first row with the following rows instead. The writers
// of tsv apply the same test, and mark a first row that would not pass it.
//
// Thread-safe.
#ifndef LISSOM_SRC_TOOLS_FORMATS_FIRST_ROW_H_
#define LISSOM_SRC_TOOLS_FORMATS_FIRST_ROW_H_

#include <cstddef>
#include <optional>
#include <span>
#include <string_view>

namespace lissom::tools {

using Cells = std::span<const std::string_view>;

// The columns that are called "key" and "value", in any case.
struct KeyAndValue {
  size_t key;
  size_t value;
};
// Returns nullopt unless each of the two names occurs exactly once.
std::optional<KeyAndValue> FindKeyAndValue(Cells row);

// The functions below look at this many bytes of the text after the first row.
inline constexpr size_t kLookaheadBytes = 4096;

// Returns false if `row` is a record whatever follows it. This allows a reader
// to store the row without waiting for more input.
bool MayBeHeader(Cells row);

enum class FirstRow {
  kRecord,
  // It consists of words, but the table is sorted like a dump, and nothing
  // distinguishes the row from the following rows.
  kProbablyRecord,
  kAmbiguous,
};
// `following` is the tab-separated text after `row`, and `ends` says that it is
// all of that text.
FirstRow JudgeFirstRow(Cells row, std::string_view following, bool ends);

// Returns true if `following` may be the rest of a dump that begins with `key`.
bool MayFollowKey(std::string_view key, std::string_view following);
// Returns true if `following` begins with a row that has data, and is not the
// header "key", "value".
bool BeginsWithRecord(std::string_view following);

}  // namespace lissom::tools

#endif  // LISSOM_SRC_TOOLS_FORMATS_FIRST_ROW_H_

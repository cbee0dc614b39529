// Declares the formats that have their own source files. record.cc has the
// other formats, and creates the readers and writers of all.
#ifndef LISSOM_SRC_TOOLS_FORMATS_RECORD_FORMATS_H_
#define LISSOM_SRC_TOOLS_FORMATS_RECORD_FORMATS_H_

#include <memory>
#include <optional>
#include <string>
#include <string_view>

#include "absl/time/time.h"
#include "src/tools/formats/record.h"

namespace lissom::tools {

// The error of a broken record: "FILE:LINE: message".
absl::Status BadRecord(const LineReader& lines, uint64_t line,
                       std::string_view message);

// False if a file that begins with `text` would not be read as it is: because
// it looks like a byte-order mark, or like a compressed file.
bool MayBegin(std::string_view text);

// Returns an error that says which of the two is over its limit, and by how
// much, or OK.
absl::Status CheckSizes(const RecordFormat& format, size_t key_bytes,
                        size_t value_bytes);

std::unique_ptr<RecordReader> NewStanzaReader(const RecordFormat& format,
                                              LineReader& lines);
std::unique_ptr<RecordWriter> NewStanzaWriter(const RecordFormat& format);

// How tsv with escapes spells the empty key, because an empty cell is usually a
// mistake.
inline constexpr std::string_view kEmptyTsvKey = "\\x";

// These are for csv and tsv.
std::unique_ptr<RecordReader> NewRowReader(const RecordFormat& format,
                                           LineReader& lines);
std::unique_ptr<RecordWriter> NewRowWriter(const RecordFormat& format);

std::unique_ptr<RecordReader> NewJsonReader(const RecordFormat& format,
                                            LineReader& lines);
std::unique_ptr<RecordWriter> NewJsonWriter(const RecordFormat& format);

// One line of jsonl, without a newline. `hex`: even if the bytes are UTF-8.
void AppendJsonRecord(std::string_view key, std::string_view value, bool hex,
                      std::string* text,
                      std::optional<absl::Time> expires = std::nullopt);
// "text" with the escapes of JSON. Requires: it is UTF-8.
void AppendJsonString(std::string_view text, std::string* to);

}  // namespace lissom::tools

#endif  // LISSOM_SRC_TOOLS_FORMATS_RECORD_FORMATS_H_

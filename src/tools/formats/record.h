// The record formats that `load` reads and `dump` writes. Each has a writer and
// a reader, which reads back the writer's output byte for byte. The writer
// returns an error for an entry that its format cannot represent.
//
//   tsv      key TAB value, a line; both with the escapes of text.h, or as
//            spreadsheets write them, or without any signs (TsvText). The
//            header of a dump says which. It may have more columns, like csv
//   csv      rows of fields, which may be in quotes, below a header: one column
//            is the key, and another one the value, or all others as JSON
//   jsonl    {"key": "...", "value": "..."}, a line; bytes that are not UTF-8
//            are "key_hex" and "value_hex", without 0x. record_json.cc has
//            two more forms: any objects, and all column families
//   lines    the line is the key, the value is empty
//   deb822   stanzas, ended by an empty line: the value is the stanza, the key
//            the text of one of its fields (of several: joined by '/')
//   ldb      0xKEY ==> 0xVALUE, a line, and at the end "Keys in range: N", as
//            `ldb dump --hex` of RocksDB writes them (`ldb scan --hex` has
//            no such end, and older ones have ':' instead of '==>')
//
// A reader never chooses between two meanings of a text. A file may come from
// any program, so a record with two meanings is a broken one, unless an option
// or the header of a dump (first_row.h) chooses one.
//
// All formats are read through text_source.h. Empty lines between records are
// skipped.
//
// Thread-compatible.
#ifndef LISSOM_SRC_TOOLS_FORMATS_RECORD_H_
#define LISSOM_SRC_TOOLS_FORMATS_RECORD_H_

#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/time/time.h"
#include "lissom/write_batch.h"
#include "src/tools/formats/line_reader.h"

namespace lissom::tools {

struct Record {
  std::string key;
  std::string value;
  // The next two are set only with RecordFormat::all_families.
  std::string family;
  // If set, the record is not an entry. It announces the family and its order.
  std::optional<std::string> comparator;
  std::string settings = {};  // Of the family that is announced.
  // Only in jsonl. Nullopt: as the expire_after of its family says.
  std::optional<absl::Time> expires = std::nullopt;
  // The record is not an entry, but a header in tsv that no option has named.
  // It has a position among the records, so that --skip 1 skips only the
  // header.
  bool is_header = false;
};

// How keys and values are written in tsv. A reader of csv treats kEscaped like
// kQuoted.
enum class TsvText {
  kEscaped,  // With the escapes of text.h; a quote is a quote.
  kQuoted,   // As in csv: "he said ""hi""".
  kPlain,    // As they are.
};

// What a writer of csv, or of tsv without escapes, does with a field that a
// spreadsheet would compute.
enum class Formulas {
  kReject,
  kAsText,  // It puts an apostrophe before the field.
  kKeep,
};

struct RecordFormat {
  std::string name = {};                              // "tsv" and so on.
  std::vector<std::string> key_fields = {"Package"};  // Of deb822.
  bool hex = false;  // jsonl, written: hex members only.
  // A record with a larger key or value counts as broken.
  size_t max_key_bytes = WriteBatch::kMaxKeyBytes;
  size_t max_value_bytes = WriteBatch::kMaxValueBytes;
  TsvText tsv_text = TsvText::kEscaped;
  // For reading kEscaped: every backslash begins an escape, and quotes are
  // text.
  bool escapes = false;
  // For reading csv and tsv: the input is a dump even if its first line does
  // not say so.
  bool as_dump = false;

  // These options are for csv, and for reading tsv. A column is
  // given by its name, in any case, or, if none has that name, by its number,
  // from 1. A writer puts the name into the header. If no column has the name
  // `key_column`, it may be a list with commas: the texts of these columns are
  // joined by '/'. In jsonl it names members of an object.
  std::optional<char> delimiter = std::nullopt;  // None: as in the header.
  std::string key_column = {};                   // Empty: the first one.
  std::string value_column = {};  // Empty: the other one, or all as JSON.
  // Where the header is; 0: there is none. None given: the first row must have
  // the names of the chosen columns, or a sign of first_row.h.
  std::optional<uint64_t> header_line = std::nullopt;
  bool pad_rows = false;  // Fields that a row lacks at its end are empty.

  // ldb and all_families: the last line must have the number of records.
  bool counted = true;
  bool all_families = false;  // jsonl: each record names its column family.
  Formulas formulas = Formulas::kReject;
};

// "csv, deb822, jsonl, ldb, lines, tsv", for messages.
extern const char kFormatNames[];

class RecordReader {
 public:
  virtual ~RecordReader() = default;
  RecordReader(const RecordReader&) = delete;
  RecordReader& operator=(const RecordReader&) = delete;

  // Reads the next record into *record, or returns false at the end.
  // kInvalidArgument: the record is broken ("FILE:LINE: what is wrong"), and
  // the next call continues after it. kAborted: likewise, but the row may be a
  // header, so the user must decide what to do with it. Any other error: the
  // file cannot be read.
  virtual absl::StatusOr<bool> Next(Record* record) = 0;

  // After a broken record: how many lines it has taken, each of which may have
  // been meant as a record.
  virtual uint64_t lines_of_error() const { return 1; }

  // How many rows Next has skipped because they have only delimiters.
  uint64_t empty_rows() const { return empty_rows_; }

  // Returns a message about what was read that the user may not expect, or an
  // empty string.
  virtual std::string Note() const { return ""; }

 protected:
  RecordReader() = default;
  void CountEmptyRow() { ++empty_rows_; }

 private:
  uint64_t empty_rows_ = 0;
};

class RecordWriter {
 public:
  virtual ~RecordWriter() = default;
  RecordWriter(const RecordWriter&) = delete;
  RecordWriter& operator=(const RecordWriter&) = delete;

  // Appends the entry to *text. kInvalidArgument, and nothing appended: the
  // format cannot hold it.
  virtual absl::Status Add(std::string_view key, std::string_view value,
                           std::string* text) = 0;
  // Gives the next entry a time. False: the format has no place for it.
  virtual bool SetExpiry(absl::Time /*time*/) { return false; }
  // What follows the last entry.
  virtual void Finish(std::string* /*text*/) {}

  // First all families are announced, and then the entries of each follow a
  // call of BeginFamily. Without RecordFormat::all_families both do nothing.
  virtual void Announce(std::string_view /*family*/,
                        std::string_view /*comparator*/,
                        std::string_view /*settings*/, std::string* /*text*/) {}
  virtual void BeginFamily(std::string_view /*family*/) {}

 protected:
  RecordWriter() = default;
};

// How the text of a file in this format is read.
TextOptions TextOptionsFor(const RecordFormat& format, std::string encoding);

// Null: there is no format of that name. `lines` is borrowed.
std::unique_ptr<RecordReader> NewRecordReader(const RecordFormat& format,
                                              LineReader& lines);
std::unique_ptr<RecordWriter> NewRecordWriter(const RecordFormat& format);

}  // namespace lissom::tools

#endif  // LISSOM_SRC_TOOLS_FORMATS_RECORD_H_

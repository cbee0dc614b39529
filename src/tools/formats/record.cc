#include "src/tools/formats/record.h"

#include <charconv>
#include <cstdint>
#include <utility>

#include "absl/strings/str_cat.h"
#include "src/tools/formats/binary_files.h"
#include "src/tools/formats/line_format.h"
#include "src/tools/formats/record_formats.h"
#include "src/tools/text.h"
#include "util/status_macros.h"
#include "util/strings.h"

namespace lissom::tools {

const char kFormatNames[] = "csv, deb822, jsonl, ldb, lines, tsv";

absl::Status BadRecord(const LineReader& lines, uint64_t line,
                       std::string_view message) {
  return absl::InvalidArgumentError(
      absl::StrCat(lines.name(), ":", line, ": ", ToAbsl(message)));
}

bool MayBegin(std::string_view text) {
  return EncodingOfMark(text) == nullptr && DescribeBinaryFile(text) == nullptr;
}

absl::Status CheckSizes(const RecordFormat& format, size_t key_bytes,
                        size_t value_bytes) {
  if (key_bytes > format.max_key_bytes) {
    return absl::InvalidArgumentError(absl::StrCat("the key has ", key_bytes,
                                                   " bytes, but the limit is ",
                                                   format.max_key_bytes));
  }
  if (value_bytes > format.max_value_bytes) {
    return absl::InvalidArgumentError(
        absl::StrCat("the value has ", value_bytes, " bytes, but the limit is ",
                     format.max_value_bytes));
  }
  return absl::OkStatus();
}

namespace {

constexpr std::string_view kLdbArrow = " ==> ";
constexpr std::string_view kLdbColon = " : ";
constexpr std::string_view kLdbTrailer = "Keys in range: ";

class LinesReader final : public LineFormatReader {
 public:
  LinesReader(const RecordFormat& format, LineReader& lines)
      : LineFormatReader(format, lines, {.bytes = format.max_key_bytes + 256}) {
  }

 private:
  absl::StatusOr<bool> Parse(std::string_view line, Record* record) override {
    record->key = line;
    record->value.clear();
    return true;
  }
};

class LinesWriter final : public RecordWriter {
 public:
  absl::Status Add(std::string_view key, std::string_view value,
                   std::string* text) override {
    if (!value.empty()) {
      return absl::InvalidArgumentError(
          absl::StrCat("'", Escape(key),
                       "' has a value, which the lines format cannot store: "
                       "use another format, or scan --keys"));
    }
    // Refuse entries that would not be read back unchanged.
    if (key.empty()) {
      return absl::InvalidArgumentError(
          "there is an empty key, and load skips empty lines: use another "
          "format");
    }
    if (key.ends_with('\r') || !MayBegin(key)) {
      return absl::InvalidArgumentError(
          absl::StrCat("'", Escape(key),
                       "' ends with a carriage return, or begins like a "
                       "byte-order mark or a "
                       "binary file: use another format"));
    }
    if (key.find('\n') != std::string_view::npos) {
      return absl::InvalidArgumentError(absl::StrCat(
          "'", Escape(key), "' has a newline in it: use another format"));
    }
    *text += key;
    *text += '\n';
    return absl::OkStatus();
  }
};

LineLimits LdbLimits(const RecordFormat& format) {
  LineLimits limits = LimitsOf(format, 2);
  limits.probe_bytes = format.max_key_bytes * 2 + 16;
  limits.plausible = [](std::string_view start) {
    return start.find(' ') != std::string_view::npos;
  };
  return limits;
}

class LdbReader final : public LineFormatReader {
 public:
  LdbReader(const RecordFormat& format, LineReader& lines)
      : LineFormatReader(format, lines, LdbLimits(format)),
        counted_(format.counted) {}

 private:
  absl::StatusOr<bool> Parse(std::string_view line, Record* record) override {
    if (line.find_first_not_of(' ') == std::string_view::npos) return false;
    if (line.starts_with(kLdbTrailer)) return Trailer(line);
    ++count_;
    std::string_view separator = kLdbArrow;
    size_t at = line.find(separator);
    if (at == std::string_view::npos) {
      separator = kLdbColon;
      at = line.find(separator);
    }
    if (at == std::string_view::npos || !line.starts_with("0x") ||
        !line.substr(at + separator.size()).starts_with("0x")) {
      return absl::InvalidArgumentError(
          "no line '0xKEY ==> 0xVALUE', as ldb dump --hex writes it");
    }
    LISSOM_ASSIGN_OR_RETURN(record->key, FromHex(line.substr(0, at)));
    LISSOM_ASSIGN_OR_RETURN(record->value,
                            FromHex(line.substr(at + separator.size())));
    // Only older scans use the colon, and a scan has no count at its end.
    may_be_dump_ = separator == kLdbArrow;
    return true;
  }

  absl::Status End() override {
    const uint64_t read = std::exchange(count_, 0);
    if (read == 0 || !may_be_dump_ || !counted_) return absl::OkStatus();
    return absl::InvalidArgumentError(absl::StrCat(
        "the input ends after ", read,
        " records without 'Keys in range: N', so the dump is truncated; if "
        "this is from 'ldb scan', which has no such line, give --no-count"));
  }

  // Checks the count at the end, which reveals a dump that has lost lines.
  absl::StatusOr<bool> Trailer(std::string_view line) {
    const std::string_view text = line.substr(kLdbTrailer.size());
    uint64_t said = 0;
    const char* const end = text.data() + text.size();
    const auto parsed = std::from_chars(text.data(), end, said);
    const uint64_t read = std::exchange(count_, 0);
    if (parsed.ec == std::errc() && parsed.ptr == end && said == read) {
      return false;
    }
    return absl::InvalidArgumentError(absl::StrCat(
        "'", Escape(line), "' does not match the number of records before it, ",
        read));
  }

  const bool counted_;
  uint64_t count_ = 0;  // Records since the start or the last trailer.
  bool may_be_dump_ = false;
};

class LdbWriter final : public RecordWriter {
 public:
  absl::Status Add(std::string_view key, std::string_view value,
                   std::string* text) override {
    ++count_;
    AppendHex(key, text);
    *text += kLdbArrow;
    AppendHex(value, text);
    *text += '\n';
    return absl::OkStatus();
  }
  void Finish(std::string* text) override {
    absl::StrAppend(text, ToAbsl(kLdbTrailer), count_, "\n");
  }

 private:
  uint64_t count_ = 0;
};

}  // namespace

TextOptions TextOptionsFor(const RecordFormat& format, std::string encoding) {
  return {.encoding = std::move(encoding),
          .returns_are_text = format.name == "lines" || format.name == "deb822",
          .only_text = format.name == "csv" || format.name == "tsv" ||
                       format.name == "ldb"};
}

std::unique_ptr<RecordReader> NewRecordReader(const RecordFormat& format,
                                              LineReader& lines) {
  if (format.name == "csv" || format.name == "tsv") {
    return NewRowReader(format, lines);
  }
  if (format.name == "jsonl") return NewJsonReader(format, lines);
  if (format.name == "lines") {
    return std::make_unique<LinesReader>(format, lines);
  }
  if (format.name == "ldb") return std::make_unique<LdbReader>(format, lines);
  if (format.name == "deb822") return NewStanzaReader(format, lines);
  return nullptr;
}

std::unique_ptr<RecordWriter> NewRecordWriter(const RecordFormat& format) {
  if (format.name == "csv" || format.name == "tsv") return NewRowWriter(format);
  if (format.name == "jsonl") return NewJsonWriter(format);
  if (format.name == "lines") return std::make_unique<LinesWriter>();
  if (format.name == "ldb") return std::make_unique<LdbWriter>();
  if (format.name == "deb822") return NewStanzaWriter(format);
  return nullptr;
}

}  // namespace lissom::tools

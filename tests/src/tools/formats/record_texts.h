// Turns texts in the formats of load and dump into entries, and back.
#ifndef LISSOM_TESTS_SRC_TOOLS_FORMATS_RECORD_TEXTS_H_
#define LISSOM_TESTS_SRC_TOOLS_FORMATS_RECORD_TEXTS_H_

#include <cstdint>
#include <cstdio>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "gtest/gtest.h"
#include "src/tools/formats/line_reader.h"
#include "src/tools/formats/record.h"
#include "tests/support/expect_ok.h"
#include "util/random.h"

namespace lissom::tools {

using Entries = std::vector<std::pair<std::string, std::string>>;

// Everything a reader says of `text`: entries, errors as "!" and its Note() as
// "(note)".
inline Entries ReadAll(const RecordFormat& format, const std::string& text,
                       const std::string& encoding = "") {
  std::FILE* const file = std::tmpfile();
  EXPECT_EQ(std::fwrite(text.data(), 1, text.size(), file), text.size());
  std::rewind(file);
  Entries entries;
  LineReader lines(fileno(file), "in", TextOptionsFor(format, encoding));
  const std::unique_ptr<RecordReader> reader = NewRecordReader(format, lines);
  Record record;
  while (true) {
    const absl::StatusOr<bool> more = reader->Next(&record);
    if (!more.ok()) {
      entries.emplace_back("!", std::string(more.status().message()));
      // Of another error the reader does not go on.
      if (!absl::IsInvalidArgument(more.status())) break;
    } else if (!*more) {
      break;
    } else if (!record.is_header) {
      entries.emplace_back(record.key, record.value);
    }
  }
  if (!reader->Note().empty()) entries.emplace_back("(note)", reader->Note());
  std::fclose(file);
  return entries;
}

// Returns the first error of ReadAll, or an empty string.
inline std::string FirstError(const RecordFormat& format,
                              const std::string& text,
                              const std::string& encoding = "") {
  for (const auto& [key, message] : ReadAll(format, text, encoding)) {
    if (key == "!") return message;
  }
  return "";
}

inline std::string WriteAll(const RecordFormat& format,
                            const Entries& entries) {
  const std::unique_ptr<RecordWriter> writer = NewRecordWriter(format);
  std::string text;
  for (const auto& [key, value] : entries) {
    const absl::Status added = writer->Add(key, value, &text);
    EXPECT_OK(added);
  }
  writer->Finish(&text);
  return text;
}

inline std::string RandomBytes(Random& random, uint64_t most) {
  std::string bytes(random.Uniform(most + 1), '\0');
  // Now and then text, so that formats with two spellings show both.
  const bool text = random.Uniform(2) == 0;
  for (char& c : bytes) {
    c = static_cast<char>(text ? 0x20 + random.Uniform(0x5F) : random.Next());
  }
  return bytes;
}

// The formats that hold any bytes, by what follows --format.
inline RecordFormat FormatOf(const std::string& name) {
  if (name == "tsv_quotes")
    return {.name = "tsv", .tsv_text = TsvText::kQuoted};
  if (name == "csv_semicolon") return {.name = "csv", .delimiter = ';'};
  return {.name = name};
}

}  // namespace lissom::tools

#endif  // LISSOM_TESTS_SRC_TOOLS_FORMATS_RECORD_TEXTS_H_

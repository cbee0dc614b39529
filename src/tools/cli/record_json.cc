#include <algorithm>
#include <cstdint>
#include <map>
#include <memory>
#include <string>
#include <utility>

#include "absl/strings/str_cat.h"
#include "nlohmann/json.hpp"
#include "src/tools/cli/line_format.h"
#include "src/tools/cli/record_formats.h"
#include "src/tools/cli/text.h"
#include "util/status_macros.h"
#include "util/strings.h"

namespace lissom::tools {
namespace {

using Json = nlohmann::json;

absl::Status Bad(std::string_view message) {
  return absl::InvalidArgumentError(ToAbsl(message));
}

// What a record may be: one flat object of strings. Anything else ends the
// reading where it begins, so a line takes no more memory than its strings do.
class RecordParser final : public nlohmann::json_sax<Json> {
 public:
  explicit RecordParser(std::string_view line) : line_(line) {}

  const absl::Status& status() const { return status_; }
  bool ended_early() const { return ended_early_; }
  absl::StatusOr<std::string> Take(std::string_view name);

  bool start_object(std::size_t) override {
    if (in_object_) return NoString();
    in_object_ = true;
    return true;
  }
  bool key(string_t& name) override;
  bool string(string_t& text) override {
    if (!in_object_) return NoString();
    members_[name_] = std::move(text);
    return true;
  }
  bool end_object() override { return true; }

  bool null() override { return NoString(); }
  bool boolean(bool) override { return NoString(); }
  bool number_integer(number_integer_t) override { return NoString(); }
  bool number_unsigned(number_unsigned_t) override { return NoString(); }
  bool number_float(number_float_t, const string_t&) override {
    return NoString();
  }
  bool binary(binary_t&) override { return NoString(); }
  bool start_array(std::size_t) override { return NoString(); }
  bool end_array() override { return NoString(); }
  bool parse_error(std::size_t position, const std::string& last_token,
                   const nlohmann::detail::exception& error) override;

 private:
  bool NoString() {
    return Fail(in_object_ ? absl::StrCat("'", name_, "' is not a string")
                           : "the line is not a JSON object");
  }
  bool Fail(const std::string& message) {
    status_ = Bad(message);
    return false;
  }

  const std::string_view line_;
  absl::Status status_;
  bool ended_early_ = false;
  bool in_object_ = false;
  std::string name_;  // Of the member whose value comes next.
  std::map<std::string, std::string> members_;
};

bool RecordParser::key(string_t& name) {
  if (name != "key" && name != "key_hex" && name != "value" &&
      name != "value_hex") {
    return Fail(absl::StrCat("unknown member '", Escape(name),
                             "': a record has key and value"));
  }
  name_ = name;
  if (members_.count(name) == 0) return true;
  return Fail(absl::StrCat("'", name, "' twice in the object"));
}

bool RecordParser::parse_error(std::size_t position, const std::string&,
                               const nlohmann::detail::exception& error) {
  constexpr int kNumberOutOfRange = 406;
  if (error.id == kNumberOutOfRange) {
    return Fail("not valid JSON: a number is out of range");
  }
  if (position > line_.size()) {
    ended_early_ = true;
    return Fail("not valid JSON: the line ends too early");
  }
  return Fail(absl::StrCat("not valid JSON: byte ", position,
                           " of the line is not allowed there"));
}

// The bytes of member `name` or of `name`_hex, of which there must be one.
absl::StatusOr<std::string> RecordParser::Take(std::string_view name) {
  const std::string hex_name = std::string(name) + "_hex";
  const auto plain = members_.find(std::string(name));
  const auto hex = members_.find(hex_name);
  const bool none = plain == members_.end() && hex == members_.end();
  if (none || (plain != members_.end() && hex != members_.end())) {
    return Bad(absl::StrCat(none ? "neither" : "both", " '", ToAbsl(name), "' ",
                            none ? "nor" : "and", " '", hex_name,
                            "' in the object"));
  }
  if (plain != members_.end()) return std::move(plain->second);
  absl::StatusOr<std::string> bytes = FromHex(hex->second);
  if (bytes.ok()) return bytes;
  return Bad(absl::StrCat("'", hex_name, "': ", bytes.status().message()));
}

void AppendMember(std::string_view name, std::string_view bytes, bool hex,
                  std::string* text) {
  absl::StrAppend(text, "\"", ToAbsl(name));
  if (hex || !IsUtf8(bytes)) {
    absl::StrAppend(text, "_hex\":\"", ToBareHex(bytes), "\"");
  } else {
    *text += "\":";
    AppendJsonString(bytes, text);
  }
}

absl::Status RecordFromJson(std::string_view line, Record* record) {
  RecordParser parser(line);
  if (!Json::sax_parse(line, &parser)) return parser.status();
  LISSOM_ASSIGN_OR_RETURN(record->key, parser.Take("key"));
  LISSOM_ASSIGN_OR_RETURN(record->value, parser.Take("value"));
  return absl::OkStatus();
}

bool MayBeginJsonRecord(std::string_view start) {
  RecordParser parser(start);
  return Json::sax_parse(start, &parser) || parser.ended_early();
}

LineLimits JsonLimits(const RecordFormat& format) {
  LineLimits limits = LimitsOf(format, 6);  // \u0001
  limits.plausible = MayBeginJsonRecord;
  return limits;
}

class JsonReader final : public LineFormatReader {
 public:
  JsonReader(const RecordFormat& format, LineReader& lines)
      : LineFormatReader(format, lines, JsonLimits(format)) {}

 private:
  absl::StatusOr<bool> Parse(std::string_view line, Record* record) override {
    if (line.find_first_not_of(" \t") == std::string_view::npos) return false;
    const absl::Status status = RecordFromJson(line, record);
    if (status.ok()) return true;
    if (IsUtf8(line)) return status;
    return absl::InvalidArgumentError(
        "the line is not UTF-8, as JSON must be: --encoding names the encoding "
        "of the file, for example WINDOWS-1252");
  }
};

class JsonWriter final : public RecordWriter {
 public:
  explicit JsonWriter(bool hex) : hex_(hex) {}
  absl::Status Add(std::string_view key, std::string_view value,
                   std::string* text) override {
    AppendJsonRecord(key, value, hex_, text);
    *text += '\n';
    return absl::OkStatus();
  }

 private:
  const bool hex_;
};

}  // namespace

std::unique_ptr<RecordReader> NewJsonReader(const RecordFormat& format,
                                            LineReader& lines) {
  return std::make_unique<JsonReader>(format, lines);
}

std::unique_ptr<RecordWriter> NewJsonWriter(const RecordFormat& format) {
  return std::make_unique<JsonWriter>(format.hex);
}

void AppendJsonString(std::string_view text, std::string* to) {
  const bool plain = std::none_of(text.begin(), text.end(), [](char c) {
    return static_cast<uint8_t>(c) < 0x20 || c == '"' || c == '\\' || c == 0x7F;
  });
  if (plain) {
    absl::StrAppend(to, "\"", ToAbsl(text), "\"");
  } else {
    *to += Json(std::string(text)).dump();
  }
}

void AppendJsonRecord(std::string_view key, std::string_view value, bool hex,
                      std::string* text) {
  *text += '{';
  AppendMember("key", key, hex, text);
  *text += ',';
  AppendMember("value", value, hex, text);
  *text += '}';
}

}  // namespace lissom::tools

// jsonl has three forms:
//
// - Entries: {"key":"k","value":"v"}, perhaps with "expires".
// - Any objects, with RecordFormat::key_column. The line is the value.
// - A whole database, with RecordFormat::all_families:
//
//     {"family":"users","comparator":"lissom.BytewiseComparator"}
//     {"family":"users","key":"k","value":"v"}
//     {"records":1}
//
//   The first kind of line carries empty families and the order of keys, and in
//   "options" the settings that are not the default ones. If
//   there is one, the last line must be there, too: it shows that the dump was
//   not cut short.
#include <algorithm>
#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "absl/time/clock.h"
#include "nlohmann/json.hpp"
#include "src/text/encodings.h"
#include "src/tools/formats/expiry_text.h"
#include "src/tools/formats/line_format.h"
#include "src/tools/formats/record_formats.h"
#include "src/tools/text.h"
#include "util/status_macros.h"
#include "util/strings.h"

namespace lissom::tools {
namespace {

using Json = nlohmann::json;

absl::Status Invalid(std::string_view message) {
  return absl::InvalidArgumentError(ToAbsl(message));
}

// Parses one line. The derived class handles its parts.
class LineParser : public nlohmann::json_sax<Json> {
 public:
  absl::Status Parse(std::string_view line);
  bool ended_early() const { return ended_early_; }

  bool parse_error(std::size_t position, const std::string& last_token,
                   const nlohmann::detail::exception& error) final;

 protected:
  bool Fail(const std::string& message) {
    status_ = Invalid(message);
    return false;
  }

 private:
  absl::Status Unexpected(size_t begin) const;

  std::string_view line_;  // Only during Parse.
  absl::Status status_;
  bool ended_early_ = false;
};

absl::Status LineParser::Parse(std::string_view line) {
  line_ = line;
  if (!Json::sax_parse(line, this)) return status_;
  // The library takes a zero byte for the end, and would lose what follows it.
  const size_t zero = line.find('\0');
  return zero == std::string_view::npos ? absl::OkStatus() : Unexpected(zero);
}

absl::Status LineParser::Unexpected(size_t begin) const {
  return Invalid(absl::StrCat("not valid JSON: unexpected ",
                              Quoted(line_.substr(begin)), " at column ",
                              begin + 1));
}

bool LineParser::parse_error(std::size_t position, const std::string&,
                             const nlohmann::detail::exception& error) {
  constexpr int kNumberOutOfRange = 406;
  if (error.id == kNumberOutOfRange) {
    return Fail("not valid JSON: a number is out of range");
  }
  if (position > line_.size()) {
    ended_early_ = true;
    return Fail("not valid JSON: the line ends too early");
  }
  // The position counts from 1, and may be in the middle of a word.
  size_t begin = position - 1;
  while (begin > 0 && absl::ascii_isalnum(line_[begin - 1]) &&
         absl::ascii_isalnum(line_[begin])) {
    --begin;
  }
  status_ = Unexpected(begin);
  return false;
}

// Parses a record, which must be one flat object of strings. It stops at the
// start of anything else, so a line takes no more memory than its strings do.
class RecordParser final : public LineParser {
 public:
  explicit RecordParser(bool all_families) : all_families_(all_families) {}

  size_t size() const { return members_.size(); }
  bool Has(const std::string& name) const { return members_.contains(name); }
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
  bool number_unsigned(number_unsigned_t number) override {
    if (name_ != "records") return NoString();
    members_[name_] = absl::StrCat(number);
    return true;
  }
  bool end_object() override { return true; }

  // Exports of tables have this for a row without a time.
  bool null() override { return name_ == "expires" || NoString(); }
  bool boolean(bool) override { return NoString(); }
  bool number_integer(number_integer_t) override { return NoString(); }
  bool number_float(number_float_t, const string_t&) override {
    return NoString();
  }
  bool binary(binary_t&) override { return NoString(); }
  bool start_array(std::size_t) override { return NoString(); }
  bool end_array() override { return NoString(); }

 private:
  bool NoString() {
    return Fail(in_object_ ? absl::StrCat("'", name_, "' is not a string")
                           : "the line is not a JSON object");
  }

  const bool all_families_;
  bool in_object_ = false;
  std::string name_;  // Of the member whose value comes next.
  std::map<std::string, std::string> members_;
};

bool RecordParser::key(string_t& name) {
  const bool of_entry = name == "key" || name == "key_hex" || name == "value" ||
                        name == "value_hex" || name == "expires";
  const bool of_families = name == "family" || name == "family_hex" ||
                           name == "comparator" || name == "options" ||
                           name == "records";
  if (!of_entry && !(of_families && all_families_)) {
    const char* const advice =
        all_families_ ? ""
        : of_families
            ? "; --all-families reads the dump of a whole database"
            : "; --key-column NAME stores any object under one of its members";
    return Fail(absl::StrCat("unknown member '", Escape(name),
                             "': a record has key and value", advice));
  }
  name_ = name;
  if (members_.count(name) == 0) return true;
  return Fail(absl::StrCat("'", name, "' twice in the object"));
}

// Returns the bytes of the member `name` or `name`_hex. Exactly one of them
// must exist.
absl::StatusOr<std::string> RecordParser::Take(std::string_view name) {
  const std::string hex_name = std::string(name) + "_hex";
  const auto plain = members_.find(std::string(name));
  const auto hex = members_.find(hex_name);
  const bool none = plain == members_.end() && hex == members_.end();
  if (none || (plain != members_.end() && hex != members_.end())) {
    return Invalid(absl::StrCat(none ? "neither" : "both", " '", ToAbsl(name),
                                "' ", none ? "nor" : "and", " '", hex_name,
                                "' in the object"));
  }
  if (plain != members_.end()) return std::move(plain->second);
  absl::StatusOr<std::string> bytes = FromHex(hex->second);
  if (bytes.ok()) return bytes;
  return Invalid(absl::StrCat("'", hex_name, "': ", bytes.status().message()));
}

// Finds the key in any object. Of all other members nothing is kept.
class KeyParser final : public LineParser {
 public:
  // `column` is the name of a member, or a list of the names in `parts`.
  KeyParser(const std::string& column, const std::vector<std::string>& parts)
      : column_(column), parts_(parts) {}

  absl::Status TakeKey(std::string* key) const;

  bool start_object(std::size_t) override {
    return Enter(depth_ == 0 || NoKey());
  }
  bool start_array(std::size_t) override { return Enter(NoKey()); }
  bool end_object() override { return Leave(); }
  bool end_array() override { return Leave(); }
  bool key(string_t& name) override;

  bool string(string_t& text) override { return Keep(text); }
  bool number_integer(number_integer_t number) override {
    return Keep(absl::StrCat(number));
  }
  bool number_unsigned(number_unsigned_t number) override {
    return Keep(absl::StrCat(number));
  }
  bool number_float(number_float_t, const string_t& text) override {
    return Keep(text);
  }
  bool null() override { return NoKey(); }
  bool boolean(bool) override { return NoKey(); }
  bool binary(binary_t&) override { return NoKey(); }

 private:
  bool Enter(bool allowed) {
    ++depth_;
    return allowed;
  }
  bool Leave() {
    --depth_;
    return true;
  }
  bool Keep(const std::string& text) {
    if (!wanted_.has_value()) return NoKey();
    members_[*wanted_] = text;
    wanted_.reset();
    return true;
  }
  // Called at the start of a value that cannot be part of the key.
  bool NoKey() {
    if (depth_ == 0) return Fail("the line is not a JSON object");
    if (!wanted_.has_value()) return true;
    return Fail(
        absl::StrCat(Quoted(*wanted_), " is neither a string nor a number"));
  }

  const std::string& column_;
  const std::vector<std::string>& parts_;
  size_t depth_ = 0;
  std::optional<std::string> wanted_;  // The name, if the next value is needed.
  std::map<std::string, std::string> members_;
};

bool KeyParser::key(string_t& name) {
  if (depth_ > 1 || (name != column_ && std::find(parts_.begin(), parts_.end(),
                                                  name) == parts_.end())) {
    return true;
  }
  wanted_ = name;
  if (!members_.contains(name)) return true;
  return Fail(absl::StrCat(Quoted(name), " twice in the object"));
}

absl::Status KeyParser::TakeKey(std::string* key) const {
  if (members_.contains(column_)) {
    *key = members_.at(column_);
    return absl::OkStatus();
  }
  key->clear();
  for (const std::string& part : parts_) {
    if (!members_.contains(part)) {
      return Invalid(absl::StrCat("the object has no member ", Quoted(part)));
    }
    absl::StrAppend(key, &part == parts_.data() ? "" : "/", members_.at(part));
  }
  return absl::OkStatus();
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

void AppendEntry(std::string_view key, std::string_view value, bool hex,
                 std::optional<absl::Time> expires, std::string* text) {
  AppendMember("key", key, hex, text);
  *text += ',';
  AppendMember("value", value, hex, text);
  if (!expires.has_value()) return;
  *text += ',';
  AppendMember("expires", ExpiryText(*expires), false, text);
}

LineLimits JsonLimits(const RecordFormat& format) {
  LineLimits limits = LimitsOf(format, 6);  // \u0001
  if (format.key_column.empty()) {
    limits.plausible = [](std::string_view start) {
      RecordParser parser(/*all_families=*/true);
      return parser.Parse(start).ok() || parser.ended_early();
    };
  } else {
    limits.plausible = [](std::string_view start) {
      return start.find('{') < start.find('[');
    };
  }
  return limits;
}

class JsonReader final : public LineFormatReader {
 public:
  JsonReader(const RecordFormat& format, LineReader& lines)
      : LineFormatReader(format, lines, JsonLimits(format)),
        key_column_(format.key_column),
        key_parts_(absl::StrSplit(format.key_column, ',')),
        all_families_(format.all_families),
        counted_(format.counted) {}

  std::string Note() const override {
    if (expired_ == 0) return "";
    return absl::StrCat(
        lines().name(), ": records that had expired already: ", expired_,
        "; their keys have no value now, not even an earlier one");
  }

 private:
  absl::StatusOr<bool> Parse(std::string_view line, Record* record) override {
    const size_t start = line.find_first_not_of(" \t");
    if (start == std::string_view::npos) return false;
    if (line[start] == '[') {
      return Invalid(
          "this is a JSON array, but JSON Lines has one object in each line: "
          "jq -c '.[]' converts it");
    }
    absl::StatusOr<bool> is_record = key_column_.empty()
                                         ? ParseRecord(line, record)
                                         : ParseObject(line, record);
    if (is_record.ok() || IsText(line)) return is_record;
    return absl::InvalidArgumentError(
        "the line is not UTF-8 text, as JSON must be: --encoding names the "
        "encoding of the file, such as WINDOWS-1252 or UTF-16LE");
  }

  absl::StatusOr<bool> ParseObject(std::string_view line,
                                   Record* record) const {
    KeyParser parser(key_column_, key_parts_);
    LISSOM_RETURN_IF_ERROR(parser.Parse(line));
    LISSOM_RETURN_IF_ERROR(parser.TakeKey(&record->key));
    record->value = ToStd(absl::StripAsciiWhitespace(ToAbsl(line)));
    return true;
  }

  absl::StatusOr<bool> ParseRecord(std::string_view line, Record* record) {
    RecordParser parser(all_families_);
    const absl::Status parsed = parser.Parse(line);
    const bool is_end = parser.Has("records");
    const bool announces = parser.Has("comparator");
    if (!is_end && !announces) ++count_;  // Broken records count, too.
    LISSOM_RETURN_IF_ERROR(parsed);
    const bool has_options = parser.Has("options");
    if (has_options && !announces)
      return Invalid("'options' needs 'comparator'");
    if ((is_end && parser.size() > 1) ||
        (announces && parser.size() > (has_options ? 3u : 2u))) {
      return Invalid(
          "'records' must stand alone, and 'comparator' only with 'family'");
    }
    if (is_end) return CheckCount(*parser.Take("records"));
    record->comparator.reset();
    if (all_families_) {
      LISSOM_ASSIGN_OR_RETURN(record->family, parser.Take("family"));
      if (record->family.empty())
        return Invalid("the name of the column family is empty");
    }
    if (announces) {
      LISSOM_ASSIGN_OR_RETURN(record->comparator, parser.Take("comparator"));
      record->settings = parser.Take("options").value_or("");
      needs_end_ = counted_;
      return true;
    }
    LISSOM_ASSIGN_OR_RETURN(record->key, parser.Take("key"));
    LISSOM_ASSIGN_OR_RETURN(record->value, parser.Take("value"));
    record->expires.reset();
    if (!parser.Has("expires")) return true;
    LISSOM_ASSIGN_OR_RETURN(record->expires, TimeOf(*parser.Take("expires")));
    return true;
  }

  absl::StatusOr<absl::Time> TimeOf(const std::string& text) {
    const std::optional<absl::Time> time = ParseExpiry(text);
    if (!time.has_value()) {
      return Invalid(
          LacksTimeZone(text)
              ? absl::StrCat("'expires': ", Quoted(text), kNoTimeZone)
              : "'expires' is neither a time such as 2031-05-01T12:00:00Z nor "
                "never");
    }
    if (*time <= absl::Now()) ++expired_;
    return *time;
  }

  absl::StatusOr<bool> CheckCount(const std::string& said) {
    needs_end_ = false;
    const std::string read = absl::StrCat(std::exchange(count_, 0));
    if (said == read || !counted_) return false;
    return Invalid(
        absl::StrCat("the dump had ", Escape(said), " records, and ", read,
                     " came before this line; if lines were removed on "
                     "purpose, give --no-count"));
  }

  absl::Status End() override {
    if (!std::exchange(needs_end_, false)) return absl::OkStatus();
    return Invalid(
        "the last line is not {\"records\":N}, so the dump is truncated; if "
        "lines were removed on purpose, give --no-count");
  }

  const std::string key_column_;
  const std::vector<std::string> key_parts_;
  const bool all_families_;
  const bool counted_;
  uint64_t count_ = 0;  // Records since the start or the last count.
  bool needs_end_ = false;
  uint64_t expired_ = 0;
};

class JsonWriter final : public RecordWriter {
 public:
  explicit JsonWriter(const RecordFormat& format)
      : hex_(format.hex), all_families_(format.all_families) {}

  void Announce(std::string_view family, std::string_view comparator,
                std::string_view settings, std::string* text) override {
    if (!all_families_) return;
    BeginFamily(family);
    *text += start_;
    AppendMember("comparator", comparator, false, text);
    if (!settings.empty()) {
      *text += ',';
      AppendMember("options", settings, false, text);
    }
    *text += "}\n";
  }
  void BeginFamily(std::string_view family) override {
    if (!all_families_) return;
    start_ = "{";
    AppendMember("family", family, false, &start_);
    start_ += ',';
  }
  absl::Status Add(std::string_view key, std::string_view value,
                   std::string* text) override {
    ++count_;
    *text += start_;
    AppendEntry(key, value, hex_, std::exchange(expires_, std::nullopt), text);
    *text += "}\n";
    return absl::OkStatus();
  }
  bool SetExpiry(absl::Time time) override {
    expires_ = time;
    return true;
  }
  void Finish(std::string* text) override {
    if (all_families_) absl::StrAppend(text, "{\"records\":", count_, "}\n");
  }

 private:
  const bool hex_;
  const bool all_families_;
  std::string start_ = "{";            // What each line begins with.
  std::optional<absl::Time> expires_;  // Of the next entry.
  uint64_t count_ = 0;
};

}  // namespace

std::unique_ptr<RecordReader> NewJsonReader(const RecordFormat& format,
                                            LineReader& lines) {
  return std::make_unique<JsonReader>(format, lines);
}

std::unique_ptr<RecordWriter> NewJsonWriter(const RecordFormat& format) {
  return std::make_unique<JsonWriter>(format);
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
                      std::string* text, std::optional<absl::Time> expires) {
  *text += '{';
  AppendEntry(key, value, hex, expires, text);
  *text += '}';
}

}  // namespace lissom::tools

#include "src/tools/formats/row.h"

#include <algorithm>

#include "absl/strings/str_cat.h"
#include "src/tools/formats/line_reader.h"

namespace lissom::tools {

void Row::Clear() {
  // Otherwise each column would keep the memory of its longest text.
  constexpr size_t kMaxKeptBytes = 512;
  if (bytes_ > kMaxKeptBytes) fields_.clear();
  size_ = 0;
  bytes_ = 0;
  open_ = false;
}

Row::Field& Row::NewField() {
  if (size_ == fields_.size()) fields_.emplace_back();
  Field& field = fields_[size_++];
  field.text.clear();
  field.quoted = field.blank_before = field.blank_after = false;
  return field;
}

size_t Row::SkipBlanks(std::string_view line, size_t at) const {
  if (!allows_blanks_ || delimiter_ == ' ') return at;
  return std::min(line.find_first_not_of(' ', at), line.size());
}

absl::Status Row::AddLine(std::string_view line) {
  bytes_ += line.size();
  size_t at = 0;
  while (true) {
    if (!open_) {
      if (size_ == kMaxFields) {
        return absl::InvalidArgumentError(
            absl::StrCat("the row has more than ", kMaxFields, " fields"));
      }
      Field& field = NewField();
      const size_t start = SkipBlanks(line, at);
      open_ = field.quoted = !plain_ && line.substr(start).starts_with('"');
      if (!open_) {
        const size_t end = std::min(line.find(delimiter_, at), line.size());
        field.text = line.substr(at, end - at);
        const size_t text = field.text.find_first_not_of(' ');
        if (!plain_ && text != 0 && text != std::string::npos &&
            field.text[text] == '"') {
          return absl::InvalidArgumentError(
              absl::StrCat(Quoted(field.text),
                           ": there is a blank before the quote: remove it if "
                           "the field is quoted, or quote the whole field"));
        }
        if (end == line.size()) return absl::OkStatus();
        at = end + 1;
        continue;
      }
      field.blank_before = start > at;
      at = start + 1;
    }
    std::string& text = fields_[size_ - 1].text;
    size_t quote = line.find('"', at);
    while (line.substr(std::min(quote, line.size())).starts_with("\"\"")) {
      text.append(line, at, quote + 1 - at);
      at = quote + 2;
      quote = line.find('"', at);
    }
    text.append(line, at, std::min(quote, line.size()) - at);
    if (quote == std::string_view::npos) return absl::OkStatus();
    open_ = false;
    at = SkipBlanks(line, quote + 1);
    fields_[size_ - 1].blank_after = at > quote + 1;
    if (at == line.size()) return absl::OkStatus();
    if (line[at] != delimiter_) {
      return absl::InvalidArgumentError(absl::StrCat(
          Quoted(line.substr(at)),
          " follows the closing quote of a field; a quote within the text is "
          "written twice"));
    }
    ++at;
  }
}

void Row::AddLineEnd(std::string_view line_end) {
  bytes_ += line_end.size();
  fields_[size_ - 1].text += line_end;
}

Row::Padding Row::PaddingOf(bool of_all) const {
  size_t before = 0;
  size_t after = 0;
  size_t delimiters = 0;
  for (size_t i = 1; i < size_; ++i) {
    const Field& left = fields_[i - 1];
    const Field& right = fields_[i];
    if (!right.quoted && right.text.empty()) continue;
    ++delimiters;
    before += right.quoted ? right.blank_before : right.text.starts_with(' ');
    after += left.quoted ? left.blank_after : left.text.ends_with(' ');
  }
  const size_t needed = of_all ? std::max<size_t>(delimiters, 1) : 1;
  return {.before = before >= needed, .after = after >= needed};
}

bool Row::HasSingleBlanks(Padding padding) const {
  for (size_t i = 1; i < size_ && padding.any(); ++i) {
    const std::string& left = fields_[i - 1].text;
    const std::string& right = fields_[i].text;
    if (right.empty()) continue;
    if (padding.before && !fields_[i].quoted &&
        (!right.starts_with(' ') || right.starts_with("  "))) {
      return false;
    }
    if (padding.after && !fields_[i - 1].quoted &&
        (!left.ends_with(' ') || left.ends_with("  "))) {
      return false;
    }
  }
  return true;
}

void Row::Trim(Padding padding) {
  for (size_t i = 0; i < size_ && padding.any(); ++i) {
    if (fields_[i].quoted) continue;
    std::string& text = fields_[i].text;
    if (padding.after) text.erase(text.find_last_not_of(' ') + 1);
    if (padding.before) text.erase(0, text.find_first_not_of(' '));
  }
}

std::vector<std::string_view> Row::Texts() const {
  std::vector<std::string_view> texts;
  texts.reserve(size_);
  for (size_t i = 0; i < size_; ++i) texts.emplace_back(fields_[i].text);
  return texts;
}

void Row::SwapText(size_t i, std::string* text) {
  if (i < size_) fields_[i].text.swap(*text);
}

const Row::Field& Row::operator[](size_t i) const {
  static const Field kNone;
  return i < size_ ? fields_[i] : kNone;
}

bool Row::empty() const {
  return std::all_of(
      fields_.begin(), fields_.begin() + static_cast<long>(size_),
      [](const Field& f) { return f.text.empty() && !f.quoted; });
}

}  // namespace lissom::tools

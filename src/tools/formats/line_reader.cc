#include "src/tools/formats/line_reader.h"

#include <algorithm>
#include <utility>

#include "absl/strings/str_cat.h"
#include "src/text/encodings.h"
#include "src/tools/text.h"
#include "util/status_macros.h"
#include "util/strings.h"

namespace lissom::tools {

// Quick for ASCII, which most lines are.
bool IsText(std::string_view bytes) {
  uint8_t all = 0;
  bool zero = false;
  for (const char c : bytes) {
    all |= static_cast<uint8_t>(c);
    zero |= c == '\0';
  }
  return !zero && (all < 0x80 || IsUtf8(bytes));
}

std::string Quoted(std::string_view text) {
  constexpr size_t kMaxBytes = 48;
  const bool cut = text.size() > kMaxBytes;
  if (cut) {
    size_t end = kMaxBytes;  // Do not cut within a character.
    while (end > kMaxBytes - 4 && (text[end] & 0xC0) == 0x80) --end;
    text = text.substr(0, end);
  }
  std::string shown = "'";
  const bool utf8 = IsUtf8(text);
  for (size_t i = 0; i < text.size(); ++i) {
    const auto byte = static_cast<uint8_t>(text[i]);
    // U+0080 to U+009F are controls: C2 80 to C2 9F.
    const bool control =
        byte < 0x20 || byte == 0x7F ||
        (byte == 0xC2 && i + 1 < text.size() &&
         static_cast<uint8_t>(text[i + 1]) < 0xA0) ||
        (byte < 0xA0 && i > 0 && static_cast<uint8_t>(text[i - 1]) == 0xC2);
    if (control || (byte >= 0x80 && !utf8)) {
      absl::StrAppend(&shown, "\\x", ToAbsl(ToBareHex(text.substr(i, 1))));
    } else {
      shown += text[i];
    }
  }
  return absl::StrCat(shown, cut ? "...'" : "'");
}

LineReader::LineReader(int fd, std::string name, TextOptions options)
    : name_(std::move(name)),
      options_(std::move(options)),
      source_(fd, name_, options_.encoding) {}

absl::StatusOr<bool> LineReader::Fill(uint64_t line) {
  const std::string unread = buffer_.substr(std::exchange(at_, 0));
  absl::Status status = source_.Read(&buffer_);
  const bool more = !buffer_.empty();
  buffer_.insert(0, unread);
  if (status.ok()) return more;
  if (!absl::IsFailedPrecondition(status)) return status;
  return absl::FailedPreconditionError(
      absl::StrCat(name_, ":", line, ": ", status.message()));
}

size_t LineReader::FindLineEnd() const {
  const size_t newline = std::min(buffer_.find('\n', at_), buffer_.size());
  if (options_.returns_are_text) return newline;
  const std::string_view before = std::string_view(buffer_).substr(0, newline);
  return std::min(before.find('\r', at_), newline);
}

absl::Status LineReader::TakeLineEnd() {
  for (const std::string_view end : {"\n", "\r\n", "\r\r\n", "\r"}) {
    // Waits for more input only if the bytes so far are the start of this end.
    const auto rest = [&] { return std::string_view(buffer_).substr(at_); };
    for (bool more = true;
         more && rest().size() < end.size() && end.starts_with(rest());) {
      LISSOM_ASSIGN_OR_RETURN(more, Fill(number_));
    }
    if (!rest().starts_with(end)) continue;
    line_end_ = end;
    at_ += end.size();
    break;
  }
  return absl::OkStatus();
}

absl::Status LineReader::PassOverRest() {
  while (rest_follows_) {
    at_ = FindLineEnd();
    if (at_ < buffer_.size()) {
      rest_follows_ = false;
      return TakeLineEnd();
    }
    LISSOM_ASSIGN_OR_RETURN(rest_follows_, Fill(number_));
  }
  return absl::OkStatus();
}

absl::StatusOr<LineReader::Found> LineReader::EndLine(
    const LineLimits& limits) {
  const bool newline = line_end_ == "\n";
  if (line_.ends_with('\r')) {
    line_.pop_back();
    line_end_ = newline ? "\r\n" : "\r";
  }
  if (newline && line_.ends_with('\r')) {
    line_.pop_back();
    line_end_ = "\r\r\n";
  }
  // A dump ends with a newline, so this is no dump.
  if (!newline && !rest_follows_ && !source_.keeps_bytes() &&
      line_.find('\r') != std::string::npos) {
    return absl::FailedPreconditionError(absl::StrCat(
        name_, ":", number_, ": ", Quoted(line_),
        " has carriage returns, but no newline: if they end lines, convert "
        "them with: tr '\\r' '\\n'"));
  }
  return line_.size() > limits.bytes ? Found::kTooLong : Found::kLine;
}

absl::StatusOr<LineReader::Found> LineReader::Next(const LineLimits& limits) {
  LISSOM_RETURN_IF_ERROR(PassOverRest());
  line_.clear();
  line_end_ = "";
  bool any = false;
  bool probed = limits.plausible == nullptr;
  while (true) {
    if (at_ == buffer_.size()) {
      LISSOM_ASSIGN_OR_RETURN(const bool more, Fill(number_ + (any ? 0 : 1)));
      if (!more) break;
    }
    if (!any) ++number_;
    any = true;
    const size_t end = FindLineEnd();
    const bool ends = end < buffer_.size();
    // Allow two more bytes, because the line's end may have two carriage
    // returns.
    const bool too_long = line_.size() + (end - at_) > limits.bytes + 2;
    if (!too_long) line_.append(buffer_, at_, end - at_);
    at_ = end;
    if (ends) LISSOM_RETURN_IF_ERROR(TakeLineEnd());
    if (!probed && line_.size() > limits.probe_bytes) {
      probed = true;
      rest_follows_ = !limits.plausible(line_) && !ends;
    }
    if (too_long) {
      rest_follows_ = !ends;
      std::string().swap(line_);  // It may have taken gigabytes.
      return Found::kTooLong;
    }
    if (ends || rest_follows_) return EndLine(limits);
  }
  if (!any) return Found::kEnd;
  return EndLine(limits);
}

absl::StatusOr<std::string_view> LineReader::Peek() {
  constexpr size_t kMaxBytes = size_t{1} << 16;
  for (bool more = true;;) {
    const std::string_view text =
        std::string_view(buffer_).substr(at_, kMaxBytes);
    const size_t begin = std::min(text.find_first_not_of("\r\n"), text.size());
    const size_t end = text.find_first_of("\r\n", begin);
    if (end != std::string_view::npos || text.size() == kMaxBytes || !more) {
      return text.substr(begin, end - begin);
    }
    LISSOM_ASSIGN_OR_RETURN(more, Fill(number_ + 1));
  }
}

void LineReader::BeginRecord() {
  if (source_.keeps_bytes()) return;
  size_t marks = 0;
  while (line().substr(marks).starts_with(kUtf8Mark)) marks += kUtf8Mark.size();
  line_.erase(0, marks);
}

absl::Status LineReader::CheckText(std::string_view text) const {
  if (!options_.only_text || source_.keeps_bytes() || IsText(text)) {
    return absl::OkStatus();
  }
  return absl::InvalidArgumentError(absl::StrCat(Quoted(text), kNotText));
}

}  // namespace lissom::tools

#include "src/tools/formats/line_reader.h"

#include <algorithm>
#include <utility>

#include "absl/strings/str_cat.h"
#include "src/tools/text.h"
#include "util/status_macros.h"
#include "util/strings.h"

namespace lissom::tools {
namespace {

// Quick for ASCII, which most lines are.
bool IsText(std::string_view line) {
  uint8_t all = 0;
  bool zero = false;
  for (const char c : line) {
    all |= static_cast<uint8_t>(c);
    zero |= c == '\0';
  }
  return !zero && (all < 0x80 || IsUtf8(line));
}

}  // namespace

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

void Doubt::Add(uint64_t line, std::string_view text) {
  if (++count_ > 1) return;
  line_ = line;
  text_ = Quoted(text);
}

void Doubt::Report(std::string_view file, std::string_view answer,
                   std::vector<std::string>* messages) const {
  if (count_ == 0) return;
  messages->push_back(
      absl::StrCat(ToAbsl(file), ":", line_, ": ", text_, " ", ToAbsl(answer),
                   " (", count_, count_ == 1 ? " such line)" : " such lines)"));
}

LineReader::LineReader(int fd, std::string name, TextOptions options)
    : name_(std::move(name)), source_(fd, name_, std::move(options)) {}

absl::StatusOr<bool> LineReader::Fill(uint64_t line) {
  at_ = 0;
  absl::Status status = std::exchange(error_ahead_, absl::OkStatus());
  if (status.ok()) status = source_.Read(&buffer_);
  if (status.ok()) return !buffer_.empty();
  buffer_.clear();
  if (!absl::IsFailedPrecondition(status)) return status;
  return absl::FailedPreconditionError(
      absl::StrCat(name_, ":", line, ": ", status.message()));
}

absl::Status LineReader::PassOverRest() {
  while (rest_follows_) {
    if (at_ == buffer_.size()) {
      LISSOM_ASSIGN_OR_RETURN(rest_follows_, Fill(number_));
      continue;
    }
    const size_t newline = buffer_.find('\n', at_);
    rest_follows_ = newline == std::string::npos;
    at_ = rest_follows_ ? buffer_.size() : newline + 1;
  }
  return absl::OkStatus();
}

void LineReader::EndLine(bool newline) {
  line_end_ = newline ? "\n" : "";
  if (line_.ends_with('\r')) {
    line_.pop_back();
    line_end_ = newline ? "\r\n" : "\r";
  }
  if (newline && line_.ends_with('\r')) {
    line_.pop_back();
    line_end_ = "\r\r\n";
  }
  if (source_.guessed() && !IsText(line_)) no_utf8_.Add(number_, line_);
}

absl::StatusOr<LineReader::Found> LineReader::Next(const LineLimits& limits) {
  if (unread_.has_value()) return *std::exchange(unread_, std::nullopt);
  LISSOM_RETURN_IF_ERROR(PassOverRest());
  line_.clear();
  bool any = false;
  bool probed = limits.plausible == nullptr;
  while (true) {
    if (at_ == buffer_.size()) {
      LISSOM_ASSIGN_OR_RETURN(const bool more, Fill(number_ + (any ? 0 : 1)));
      if (!more) break;
    }
    if (!any) ++number_;
    any = true;
    const size_t newline = buffer_.find('\n', at_);
    const size_t end = std::min(newline, buffer_.size());
    const bool ends = newline != std::string::npos;
    // Allow two more bytes, because the line's end may have two carriage
    // returns.
    const bool too_long = line_.size() + (end - at_) > limits.bytes + 2;
    if (!too_long) line_.append(buffer_, at_, end - at_);
    at_ = ends ? end + 1 : end;
    if (!probed && line_.size() > limits.probe_bytes) {
      probed = true;
      rest_follows_ = !limits.plausible(line_) && !ends;
    }
    if (too_long) {
      rest_follows_ = !ends;
      std::string().swap(line_);  // It may have taken gigabytes.
      return Found::kTooLong;
    }
    if (ends || rest_follows_) {
      EndLine(ends);
      return line_.size() > limits.bytes ? Found::kTooLong : Found::kLine;
    }
  }
  if (!any) return Found::kEnd;
  EndLine(false);
  return line_.size() > limits.bytes ? Found::kTooLong : Found::kLine;
}

bool LineReader::IsAhead(size_t max_bytes,
                         bool (*matches)(std::string_view line)) {
  size_t begin = 0;  // Of a line in `text`.
  std::string more;
  while (error_ahead_.ok()) {
    const std::string_view text =
        std::string_view(buffer_).substr(at_, max_bytes);
    for (size_t end = 0; (end = text.find('\n', begin)) != text.npos;
         begin = end + 1) {
      if (matches(text.substr(begin, end - begin))) return true;
    }
    if (text.size() == max_bytes) return begin == 0 && matches(text);
    error_ahead_ = source_.Read(&more);
    if (!error_ahead_.ok()) break;
    if (more.empty()) return matches(text.substr(begin));
    buffer_ += more;
  }
  return false;
}

void LineReader::BeginRecord() {
  if (source_.keeps_bytes() || !line_.starts_with(kUtf8Mark)) return;
  line_.erase(0, kUtf8Mark.size());
  marks_.Add(number_, line_);
}

void LineReader::Report(std::vector<std::string>* messages) const {
  marks_.Report(name_,
                "began with a byte-order mark, as in files that were joined; "
                "it was removed, and '--encoding bytes' keeps it",
                messages);
  no_utf8_.Report(name_,
                  "is not UTF-8 text, and its bytes were taken as they are; "
                  "--encoding converts such text, '--encoding bytes' says that "
                  "it is right",
                  messages);
}

}  // namespace lissom::tools

#include "src/tools/formats/text_source.h"

#include <unistd.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <cstddef>
#include <system_error>
#include <utility>

#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_replace.h"
#include "src/tools/formats/binary_files.h"
#include "src/tools/signals.h"
#include "util/status_macros.h"
#include "util/strings.h"

namespace lissom::tools {
namespace {

using std::string_view_literals::operator""sv;

constexpr size_t kBufferBytes = size_t{1} << 16;
constexpr char kBytes[] = "bytes";

// Returns a converter to UTF-8, or null if there is none.
iconv_t OpenIconv(const std::string& encoding) {
  // Python spells some names differently. A byte-order mark is always removed.
  const std::string respelled = absl::StrReplaceAll(
      absl::StrReplaceAll(absl::AsciiStrToLower(encoding), {{"_", "-"}}),
      {{"latin-", "latin"},
       {"8-sig", "8"},
       {"-le", "le"},
       {"-be", "be"},
       {"mac-roman", "macintosh"}});
  for (const char* const name : {encoding.c_str(), respelled.c_str()}) {
    const iconv_t converter = ::iconv_open("UTF-8", name);
    if (reinterpret_cast<intptr_t>(converter) != -1) return converter;
  }
  return nullptr;
}

// An encoding with more than a byte for each character.
struct WideEncoding {
  const char* name;
  std::string_view mark;
  size_t width;
  bool big_endian;
};

// UTF-32 comes first, because its little-endian mark begins with that of
// UTF-16.
constexpr std::array<WideEncoding, 4> kWideEncodings = {{
    {"UTF-32LE", "\xFF\xFE\0\0"sv, 4, false},
    {"UTF-32BE", "\0\0\xFE\xFF"sv, 4, true},
    {"UTF-16LE", "\xFF\xFE"sv, 2, false},
    {"UTF-16BE", "\xFE\xFF"sv, 2, true},
}};

// Is the newline byte at `at` a newline of the wide encoding?
bool IsWideNewline(std::string_view text, size_t at,
                   const WideEncoding& encoding) {
  const size_t before = encoding.big_endian ? encoding.width - 1 : 0;
  if (at < before || (at - before) % encoding.width != 0) return false;
  for (size_t i = at - before; i < at - before + encoding.width; ++i) {
    if (i != at && (i >= text.size() || text[i] != '\0')) return false;
  }
  return true;
}

// A dump of keys as lines may begin with the bytes of a mark. Its lines are in
// order, so none begins with a smaller byte than the first one.
bool AreKeysInOrder(std::string_view text, const WideEncoding& encoding) {
  bool any_newline = false;
  for (size_t at = text.find('\n'); at != std::string_view::npos;
       at = text.find('\n', at + 1)) {
    if (at + 1 < text.size() && static_cast<uint8_t>(text[at + 1]) <
                                    static_cast<uint8_t>(text.front())) {
      return false;
    }
    any_newline = any_newline || !IsWideNewline(text, at, encoding);
  }
  return any_newline;
}

// Latin text in UTF-16 without a mark: nearly each second byte is zero, and all
// newlines are wide.
bool LooksLike(std::string_view text, const WideEncoding& encoding) {
  const size_t units = text.size() / encoding.width;
  size_t latin = 0;
  for (size_t i = 0; i < units; ++i) {
    const char first = text[i * encoding.width];
    const char second = text[i * encoding.width + 1];
    const char high = encoding.big_endian ? first : second;
    const char low = encoding.big_endian ? second : first;
    if (high == '\0' && low != '\0') ++latin;
  }
  if (units < 2 || latin * 4 < units * 3) return false;
  for (size_t at = text.find('\n'); at != std::string_view::npos;
       at = text.find('\n', at + 1)) {
    if (!IsWideNewline(text, at, encoding)) return false;
  }
  return true;
}

// Must more be read before the beginning of a file tells its encoding? Not
// beyond the first line of text, which a user may be typing.
bool IsUndecided(std::string_view head) {
  if (head.size() >= kBufferBytes) return false;
  if (kUtf8Mark.starts_with(head)) return head.size() < kUtf8Mark.size();
  if (MayBecomeBinaryFile(head)) return true;
  const bool wide = head.find('\0') != std::string_view::npos ||
                    head.starts_with('\xFF') || head.starts_with('\xFE');
  const bool carriage_return = head.find('\r') != std::string_view::npos;
  // The other half of a newline in UTF-16LE may still come.
  if (wide && head.ends_with('\n') && head.size() % 2 != 0) return true;
  return (wide || carriage_return) && head.find('\n') == std::string_view::npos;
}

}  // namespace

bool IsEncoding(const std::string& name) {
  if (name == kBytes) return true;
  if (name.empty()) return false;  // iconv would use the locale's encoding.
  const iconv_t converter = OpenIconv(name);
  if (converter == nullptr) return false;
  ::iconv_close(converter);
  return true;
}

TextSource::TextSource(int fd, std::string name, TextOptions options)
    : fd_(fd), name_(std::move(name)), options_(std::move(options)) {}

TextSource::~TextSource() {
  if (converter_ != nullptr) ::iconv_close(converter_);
}

// Appends to raw_ what there is to read now.
absl::Status TextSource::Fill() {
  const size_t size = raw_.size();
  raw_.resize(size + kBufferBytes);
  ssize_t count = 0;
  do {
    count = ::read(fd_, raw_.data() + size, kBufferBytes);
  } while (count < 0 && errno == EINTR && Signals::Caught() == 0);
  const int error = errno;
  const size_t added = static_cast<size_t>(std::max<ssize_t>(count, 0));
  raw_.resize(size + added);
  at_end_ = count <= 0;
  bytes_read_ += added;
  if (count >= 0) return absl::OkStatus();
  if (error == EINTR) return Signals::Stopped();
  return absl::InternalError(absl::StrCat(
      "cannot read ", name_, ": ", std::generic_category().message(error)));
}

absl::Status TextSource::OpenConverter(const std::string& encoding) {
  converter_ = OpenIconv(encoding);
  encoding_ = encoding;
  if (converter_ != nullptr) return absl::OkStatus();
  return absl::FailedPreconditionError(
      absl::StrCat("the text is in ", encoding,
                   ", which this system's iconv cannot convert"));
}

absl::Status TextSource::Begin() {
  if (keeps_bytes()) return absl::OkStatus();
  do {
    LISSOM_RETURN_IF_ERROR(Fill());
  } while (!at_end_ && IsUndecided(raw_));
  if (const char* const what = DescribeBinaryFile(raw_)) {
    return absl::FailedPreconditionError(absl::StrCat(
        what, options_.any_bytes
                  ? "; '--encoding bytes' takes the bytes as they are"
                  : ""));
  }
  return options_.encoding.empty() ? Detect()
                                   : OpenConverter(options_.encoding);
}

bool TextSource::keeps_bytes() const { return options_.encoding == kBytes; }

absl::Status TextSource::Detect() {
  const std::string_view head = raw_;
  for (const WideEncoding& encoding : kWideEncodings) {
    if (head.starts_with(encoding.mark) && !AreKeysInOrder(head, encoding)) {
      return OpenConverter(encoding.name);
    }
  }
  for (const WideEncoding& encoding : kWideEncodings) {
    if (encoding.width == 2 && LooksLike(head, encoding)) {
      return absl::FailedPreconditionError(absl::StrCat(
          "this looks like ", encoding.name, " without a byte-order mark: '",
          "--encoding ", encoding.name, "' reads it as that, '--encoding ",
          kBytes, "' takes the bytes as they are"));
    }
  }
  guessed_ = true;
  return absl::OkStatus();
}

absl::Status TextSource::Convert(std::string* text) {
  // If that is too small, iconv reports E2BIG.
  text->resize(raw_.size() * 4 + 16);
  char* in = raw_.data();
  size_t in_left = raw_.size();
  char* out = text->data();
  size_t out_left = text->size();
  // At the end some encodings still hold a character back.
  const size_t result = ::iconv(converter_, raw_.empty() ? nullptr : &in,
                                &in_left, &out, &out_left);
  const int error = result == static_cast<size_t>(-1) ? errno : 0;
  text->resize(text->size() - out_left);
  raw_.erase(0, raw_.size() - in_left);
  // An error is reported only after all text before it was returned.
  if (error == 0 || error == E2BIG || !text->empty()) return absl::OkStatus();
  if (error == EINVAL && !at_end_) return Fill();  // Half a character.
  return absl::FailedPreconditionError(
      absl::StrCat("the bytes '", Escape(raw_, 4), "' are not ", encoding_,
                   "; --encoding names the encoding of the file"));
}

// True if carriage returns alone end the lines. `text` is the beginning of the
// file.
bool TextSource::ReturnsEndLines(std::string_view text) const {
  if (!at_end_ && options_.returns_are_text) return false;
  size_t returns = 0;
  bool quoted = false;
  bool has_tab = false;  // In the present line.
  char before = '\n';
  for (const char c : text) {
    // A quote after a letter, a digit or a blank is text, as in: 5" pipe.
    if (c == '"' && options_.quotes &&
        (quoted ||
         (absl::ascii_ispunct(before) || absl::ascii_iscntrl(before)))) {
      quoted = !quoted;
    }
    if (!quoted && c == '\n') return false;
    if (!quoted && c == '\r') {
      ++returns;
      if (options_.tabs && !at_end_ && !has_tab && before != '\r') return false;
      has_tab = false;
    }
    has_tab = has_tab || c == '\t';
    before = c;
  }
  return returns > (at_end_ ? 0 : 1);
}

// Removes the byte-order mark, and detects how the lines end.
void TextSource::LookAtBeginning(std::string* text) {
  if (keeps_bytes()) return;
  if (text->starts_with(kUtf8Mark)) text->erase(0, kUtf8Mark.size());
  returns_end_lines_ = ReturnsEndLines(*text);
}

absl::Status TextSource::Read(std::string* text) {
  text->clear();
  if (!begun_) LISSOM_RETURN_IF_ERROR(Begin());
  const bool first = !std::exchange(begun_, true);
  while (text->empty()) {
    if (raw_.empty() && !at_end_) LISSOM_RETURN_IF_ERROR(Fill());
    const bool last = raw_.empty();
    if (converter_ == nullptr) {
      text->swap(raw_);
    } else {
      LISSOM_RETURN_IF_ERROR(Convert(text));
    }
    if (last) break;
  }
  if (first) {
    LookAtBeginning(text);
    if (text->empty()) return Read(text);  // There was only the mark.
  }
  if (returns_end_lines_) std::replace(text->begin(), text->end(), '\r', '\n');
  return absl::OkStatus();
}

}  // namespace lissom::tools

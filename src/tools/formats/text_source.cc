#include "src/tools/formats/text_source.h"

#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <cstddef>
#include <system_error>
#include <utility>

#include "absl/strings/str_cat.h"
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
  const iconv_t converter = ::iconv_open("UTF-8", encoding.c_str());
  return reinterpret_cast<intptr_t>(converter) == -1 ? nullptr : converter;
}

struct ByteOrderMark {
  std::string_view bytes;
  const char* encoding;
};

// UTF-32 comes first, because its little-endian mark begins with that of
// UTF-16.
constexpr ByteOrderMark kByteOrderMarks[] = {
    {"\xFF\xFE\0\0"sv, "UTF-32LE"}, {"\0\0\xFE\xFF"sv, "UTF-32BE"},
    {"\xFF\xFE"sv, "UTF-16LE"},     {"\xFE\xFF"sv, "UTF-16BE"},
    {kUtf8Mark, "UTF-8"},
};

// Is `head` too short to tell whether the file begins with a mark?
bool MayBecomeMark(std::string_view head) {
  return std::ranges::any_of(kByteOrderMarks, [&](const ByteOrderMark& mark) {
    return head.size() < mark.bytes.size() && mark.bytes.starts_with(head);
  });
}

}  // namespace

const char* EncodingOfMark(std::string_view text) {
  for (const ByteOrderMark& mark : kByteOrderMarks) {
    if (text.starts_with(mark.bytes)) return mark.encoding;
  }
  return nullptr;
}

bool IsEncoding(const std::string& name) {
  if (name == kBytes) return true;
  if (name.empty()) return false;  // iconv would use the locale's encoding.
  const iconv_t converter = OpenIconv(name);
  if (converter == nullptr) return false;
  ::iconv_close(converter);
  return true;
}

TextSource::TextSource(int fd, std::string name, std::string encoding)
    : fd_(fd), name_(std::move(name)), encoding_(std::move(encoding)) {}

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

absl::Status TextSource::Begin() {
  if (keeps_bytes()) return absl::OkStatus();
  while (!at_end_ && (MayBecomeMark(raw_) || MayBecomeBinaryFile(raw_))) {
    LISSOM_RETURN_IF_ERROR(Fill());
  }
  if (const char* const what = DescribeBinaryFile(raw_)) {
    return absl::FailedPreconditionError(what);
  }
  if (const char* const marked = EncodingOfMark(raw_)) encoding_ = marked;
  if (encoding_.empty()) return absl::OkStatus();
  converter_ = OpenIconv(encoding_);
  if (converter_ != nullptr) return absl::OkStatus();
  return absl::FailedPreconditionError(
      absl::StrCat("the text is in ", encoding_,
                   ", which this system's iconv cannot convert"));
}

bool TextSource::keeps_bytes() const { return encoding_ == kBytes; }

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

absl::Status TextSource::Read(std::string* text) {
  text->clear();
  if (!std::exchange(begun_, true)) LISSOM_RETURN_IF_ERROR(Begin());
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
  return absl::OkStatus();
}

}  // namespace lissom::tools

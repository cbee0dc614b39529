#include "src/distributed/net/resp/reader.h"

#include <algorithm>
#include <utility>

#include "absl/strings/str_cat.h"
#include "src/distributed/net/resp/inline_arguments.h"
#include "src/distributed/net/resp/integer.h"

namespace lissom::resp {
namespace {

constexpr size_t kLineEndBytes = 2;
// A reader that waits keeps no more memory than this, in each of its buffers.
constexpr size_t kKeptReaderBytes = 1024;

template <typename Buffer>
void ClearReaderBuffer(Buffer* buffer) {
  buffer->clear();
  if (buffer->capacity() * sizeof(buffer->front()) > kKeptReaderBytes) {
    Buffer().swap(*buffer);
  }
}

// Takes "<type><number>\r\n" off `rest`, if the number is a plain one.
std::optional<size_t> TakePlainHeader(char type, std::string_view* rest) {
  constexpr size_t kMaxDigits = 7;  // So it is within the limits.
  const std::string_view text = *rest;
  if (text.empty() || text[0] != type) return std::nullopt;
  size_t number = 0;
  size_t at = 1;
  for (; at < text.size() && at <= kMaxDigits && text[at] >= '0' &&
         text[at] <= '9';
       ++at) {
    number = number * 10 + static_cast<size_t>(text[at] - '0');
  }
  if (at == 1 || (at > 2 && text[1] == '0') ||
      text.size() - at < kLineEndBytes || text[at] != '\r') {
    return std::nullopt;
  }
  rest->remove_prefix(at + kLineEndBytes);
  return number;
}

}  // namespace

std::optional<Request> Reader::Read(std::string_view* input) {
  if (has_finished_) ForgetLastRequest();
  while (!input->empty()) {
    if (arguments_left_ == 0 && line_.empty()) {
      has_finished_ = TakeWholeArray(input, &arguments_);
      if (has_finished_) return Request{.arguments = arguments_};
      ClearReaderBuffer(&arguments_);
    }
    std::optional<Request> request;
    if (bytes_left_ > 0) {
      request = ReadArgument(input);
    } else if (arguments_left_ > 0) {
      request = ReadLength(input);
    } else if ((line_.empty() ? input->front() : line_.front()) == '*') {
      request = ReadCount(input);
    } else {
      request = ReadLine(input);
    }
    if (request.has_value()) return request;
  }
  return std::nullopt;
}

bool Reader::TakeWholeArray(std::string_view* input,
                            std::vector<std::string_view>* arguments) {
  std::string_view rest = *input;
  const size_t count = TakePlainHeader('*', &rest).value_or(0);
  if (count == 0) return false;
  for (size_t total = 0, taken = 0; taken < count; ++taken) {
    const std::optional<size_t> size = TakePlainHeader('$', &rest);
    total += size.value_or(0) + sizeof(std::string);
    if (!size.has_value() || rest.size() < *size + kLineEndBytes ||
        rest[*size] != '\r' || rest[*size + 1] != '\n' ||
        total > kMaxRequestBytes) {
      return false;
    }
    arguments->emplace_back(rest.data(), *size);
    rest.remove_prefix(*size + kLineEndBytes);
  }
  *input = rest;
  return true;
}

std::optional<Request> Reader::ReadLine(std::string_view* input) {
  const size_t end = input->find('\n');
  const bool complete = end != std::string_view::npos;
  line_.append(input->substr(0, end));
  input->remove_prefix(complete ? end + 1 : input->size());
  if (line_.size() > kMaxLineBytes) {
    return ProtocolError("too big inline request");
  }
  if (!complete) return std::nullopt;
  if (line_.ends_with('\r')) line_.pop_back();
  const bool is_balanced = SplitInlineArguments(line_, &bytes_, &sizes_);
  ClearReaderBuffer(&line_);
  if (!is_balanced) return ProtocolError("unbalanced quotes in request");
  if (sizes_.empty()) return std::nullopt;
  return Finish();
}

// Like Redis, this accepts any byte after a carriage return as the line feed.
bool Reader::TakeHeader(std::string_view* input) {
  if (!line_.ends_with('\r')) {
    const size_t end = input->find('\r');
    const size_t taken =
        end == std::string_view::npos ? input->size() : end + 1;
    line_.append(input->substr(0, taken));
    input->remove_prefix(taken);
    if (end == std::string_view::npos || input->empty()) return false;
  }
  input->remove_prefix(1);
  line_.pop_back();
  return true;
}

std::optional<Request> Reader::ReadCount(std::string_view* input) {
  const bool complete = TakeHeader(input);
  if (HeaderIsTooLong()) {
    return ProtocolError("too big mbulk count string");
  }
  if (!complete) return std::nullopt;
  const std::optional<int64_t> count =
      ParseInteger(std::string_view(line_).substr(1));
  ClearReaderBuffer(&line_);
  if (!count.has_value() || *count > static_cast<int64_t>(kMaxArguments)) {
    return ProtocolError("invalid multibulk length");
  }
  if (*count <= 0) return std::nullopt;  // Redis ignores it, too.
  arguments_left_ = static_cast<size_t>(*count);
  return std::nullopt;
}

std::optional<Request> Reader::ReadLength(std::string_view* input) {
  const bool complete = TakeHeader(input);
  if (HeaderIsTooLong()) {
    return ProtocolError("too big bulk count string");
  }
  if (!complete) return std::nullopt;
  if (!line_.starts_with('$')) {
    // For an empty line, Redis reports the carriage return.
    const char got = line_.empty() ? '\r' : line_.front();
    return ProtocolError(
        absl::StrCat("expected '$', got '", std::string(1, got), "'"));
  }
  const std::optional<int64_t> bytes =
      ParseInteger(std::string_view(line_).substr(1));
  line_.clear();
  if (!bytes.has_value() || *bytes < 0 ||
      *bytes > static_cast<int64_t>(kMaxSkippedBytes)) {
    return ProtocolError("invalid bulk length");
  }
  BeginArgument(static_cast<size_t>(*bytes));
  return std::nullopt;
}

void Reader::BeginArgument(size_t bytes) {
  bytes_left_ = bytes + kLineEndBytes;
  if (!error_.empty()) return;
  request_bytes_ += bytes + sizeof(std::string);
  if (bytes > kMaxArgumentBytes) {
    return Refuse(absl::StrCat("an argument has ", bytes,
                               " bytes, and at most ", kMaxArgumentBytes,
                               " are allowed"));
  }
  if (request_bytes_ > kMaxRequestBytes) {
    return Refuse(absl::StrCat("the command takes more than ", kMaxRequestBytes,
                               " bytes of memory"));
  }
  sizes_.push_back(static_cast<uint32_t>(bytes));
}

std::optional<Request> Reader::ReadArgument(std::string_view* input) {
  if (bytes_left_ > kLineEndBytes) {
    const std::string_view part = input->substr(0, bytes_left_ - kLineEndBytes);
    if (error_.empty()) bytes_.append(part);
    input->remove_prefix(part.size());
    bytes_left_ -= part.size();
    return std::nullopt;
  }
  // Otherwise a wrong length would store a part of the value.
  if (input->front() != (bytes_left_ == kLineEndBytes ? '\r' : '\n')) {
    return ProtocolError("an argument does not have the announced length");
  }
  input->remove_prefix(1);
  if (--bytes_left_ > 0 || --arguments_left_ > 0) return std::nullopt;
  return Finish();
}

void Reader::Refuse(std::string error) {
  error_ = std::move(error);
  ClearReaderBuffer(&bytes_);
  ClearReaderBuffer(&sizes_);
}

Request Reader::ProtocolError(std::string_view what) {
  error_ = "Protocol error: ";
  error_ += what;
  return {.kind = Request::Kind::kProtocolError, .error = error_};
}

Request Reader::Finish() {
  request_bytes_ = 0;
  has_finished_ = true;
  if (!error_.empty()) {
    return {.kind = Request::Kind::kTooLarge, .error = error_};
  }
  const char* next = bytes_.data();
  for (const uint32_t size : sizes_) {
    arguments_.emplace_back(next, size);
    next += size;
  }
  return {.arguments = arguments_};
}

void Reader::ForgetLastRequest() {
  has_finished_ = false;
  error_.clear();
  ClearReaderBuffer(&bytes_);
  ClearReaderBuffer(&sizes_);
  ClearReaderBuffer(&arguments_);
}

}  // namespace lissom::resp

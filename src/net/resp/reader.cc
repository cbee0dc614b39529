#include "src/net/resp/reader.h"

#include <algorithm>
#include <utility>

#include "absl/strings/str_cat.h"
#include "src/net/resp/inline_arguments.h"
#include "src/net/resp/integer.h"

namespace lissom::resp {
namespace {

constexpr size_t kLineEndBytes = 2;
// Most commands have at most this many arguments.
constexpr size_t kUsualArguments = 4;

Request ProtocolError(std::string_view what) {
  std::string error = "Protocol error: ";
  error += what;
  return {.kind = Request::Kind::kProtocolError, .error = std::move(error)};
}

}  // namespace

std::optional<Request> Reader::Read(std::string_view* input) {
  while (!input->empty()) {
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
  std::optional<std::vector<std::string>> arguments =
      SplitInlineArguments(std::exchange(line_, {}));
  if (!arguments.has_value()) {
    return ProtocolError("unbalanced quotes in request");
  }
  if (arguments->empty()) return std::nullopt;
  return Request{.arguments = std::move(*arguments)};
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
  line_.clear();
  if (!count.has_value() || *count > static_cast<int64_t>(kMaxArguments)) {
    return ProtocolError("invalid multibulk length");
  }
  if (*count <= 0) return std::nullopt;  // Redis ignores it, too.
  arguments_left_ = static_cast<size_t>(*count);
  arguments_.reserve(std::min(arguments_left_, kUsualArguments));
  return std::nullopt;
}

std::optional<Request> Reader::ReadLength(std::string_view* input) {
  const bool complete = TakeHeader(input);
  if (HeaderIsTooLong()) {
    return ProtocolError("too big bulk count string");
  }
  if (!complete) return std::nullopt;
  const std::string line = std::exchange(line_, {});
  if (!line.starts_with('$')) {
    // For an empty line, Redis reports the carriage return.
    const char got = line.empty() ? '\r' : line.front();
    return ProtocolError(
        absl::StrCat("expected '$', got '", std::string(1, got), "'"));
  }
  const std::optional<int64_t> bytes =
      ParseInteger(std::string_view(line).substr(1));
  if (!bytes.has_value() || *bytes < 0 ||
      *bytes > static_cast<int64_t>(kMaxSkippedBytes)) {
    return ProtocolError("invalid bulk length");
  }
  BeginArgument(static_cast<size_t>(*bytes), input->size());
  return std::nullopt;
}

void Reader::BeginArgument(size_t bytes, size_t arrived) {
  bytes_left_ = bytes + kLineEndBytes;
  if (!refusal_.empty()) return;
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
  arguments_.emplace_back().reserve(std::min(bytes, arrived));
}

std::optional<Request> Reader::ReadArgument(std::string_view* input) {
  const size_t taken = std::min(bytes_left_, input->size());
  if (refusal_.empty() && bytes_left_ > kLineEndBytes) {
    arguments_.back().append(
        input->substr(0, std::min(taken, bytes_left_ - kLineEndBytes)));
  }
  input->remove_prefix(taken);
  bytes_left_ -= taken;
  if (bytes_left_ > 0 || --arguments_left_ > 0) return std::nullopt;
  return Finish();
}

void Reader::Refuse(std::string error) {
  refusal_ = std::move(error);
  arguments_ = {};
}

Request Reader::Finish() {
  request_bytes_ = 0;
  std::vector<std::string> arguments = std::exchange(arguments_, {});
  if (refusal_.empty()) return {.arguments = std::move(arguments)};
  return {.kind = Request::Kind::kTooLarge,
          .error = std::exchange(refusal_, {})};
}

}  // namespace lissom::resp

#include "src/server/key_calls.h"

#include <utility>

#include "absl/strings/str_cat.h"
#include "absl/strings/string_view.h"
#include "absl/strings/strip.h"
#include "util/check.h"

namespace lissom::server {
namespace {

// The cause of a failure. Some messages of the cluster already begin with the
// words that the reply begins with.
absl::string_view CauseOf(const absl::Status& status) {
  absl::string_view cause = status.message();
  if (!absl::ConsumePrefix(&cause, "nothing was written: ")) {
    absl::ConsumePrefix(&cause, "it may have been written: ");
  }
  return cause;
}

std::string TextOf(const absl::Status& status) {
  switch (status.code()) {
    case absl::StatusCode::kInvalidArgument:
    case absl::StatusCode::kFailedPrecondition:
      return absl::StrCat("ERR ", status.message());
    case absl::StatusCode::kUnknown:
      return absl::StrCat("UNKNOWN it may have been written: ",
                          CauseOf(status));
    default:
      return absl::StrCat("TRYAGAIN nothing was written: ", CauseOf(status));
  }
}

// Each value follows its name, so that people can read the reply and programs
// can turn it into a map.
void WriteVersions(const cluster::Reply& reply, resp::Writer& out) {
  out.Array(4);
  out.String("context");
  out.String(reply.context);
  out.String("versions");
  out.Array(reply.values.size());
  for (const std::string& value : reply.values) out.String(value);
}

void WriteContext(const cluster::Reply& reply, resp::Writer& out) {
  out.Array(4);
  out.String("context");
  out.String(reply.context);
  out.String("stand-in");
  out.Integer(reply.has_fallback ? 1 : 0);
}

}  // namespace

cluster::Command KeyCalls::Next() {
  LISSOM_DCHECK(has_next());
  const bool last = next_ + 1 == keys_.size();
  cluster::Command command = last ? std::move(command_) : command_;
  command.key = std::move(keys_[next_++]);
  return command;
}

void KeyCalls::Take(absl::StatusOr<cluster::Reply> reply) {
  ++finished_;
  if (!reply.ok()) return TakeFailure(std::move(reply).status());
  if (form_ == Form::kPresence) {
    sum_ += reply->value.has_value() ? 1 : 0;
    return;
  }
  sum_ += reply->number;
  last_ = *std::move(reply);
}

void KeyCalls::TakeFailure(absl::Status status) {
  const bool unknown = absl::IsUnknown(status);
  if (failure_.ok() || (unknown && unknown_ == 0)) failure_ = std::move(status);
  ++(unknown ? unknown_ : failed_);
}

void KeyCalls::Write(resp::Writer& out) const {
  LISSOM_DCHECK(complete());
  if (!failure_.ok()) return out.Error(ErrorText());
  switch (form_) {
    case Form::kValue:
      return last_.value.has_value() ? out.String(*last_.value) : out.Null();
    case Form::kOk:
      return sum_ != 0 ? out.Simple("OK") : out.Null();
    case Form::kNumber:
    case Form::kPresence:
      return out.Integer(sum_);
    case Form::kVersions:
      return WriteVersions(last_, out);
    case Form::kContext:
      return WriteContext(last_, out);
  }
}

std::string KeyCalls::ErrorText() const {
  const size_t done = keys_.size() - failed_ - unknown_;
  const bool wrote_nothing =
      form_ == Form::kPresence || (done == 0 && unknown_ == 0);
  if (keys_.size() == 1 || wrote_nothing) return TextOf(failure_);
  return absl::StrCat(
      "UNKNOWN it may have been written: of ", keys_.size(),
      " keys, the command was done for ", done, ", may have been done for ",
      unknown_, ", and was not done for ", failed_, ": ", CauseOf(failure_));
}

}  // namespace lissom::server

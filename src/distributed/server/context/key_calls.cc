#include "src/distributed/server/context/key_calls.h"

#include <utility>

#include "absl/strings/str_cat.h"
#include "absl/strings/string_view.h"
#include "src/distributed/cluster/wire/call_errors.h"
#include "src/distributed/types/replies.h"

namespace lissom::server {
namespace {

class ListedCalls final : public KeyCalls {
 public:
  ListedCalls(std::vector<cluster::Call> calls, WriteResults write)
      : calls_(std::move(calls)),
        results_(calls_.size()),
        write_(std::move(write)) {}

  size_t size() const override { return calls_.size(); }
  cluster::Call Make(size_t index) override { return std::move(calls_[index]); }
  void Take(size_t index, CallResult result) override {
    const size_t bytes =
        result.ok() && result->value.has_value() ? result->value->size() : 0;
    if (bytes_ > 0 && bytes_ + bytes > commands::kMaxCommandReplyBytes) {
      constexpr absl::string_view kCause = "the replies exceed 120 MiB";
      // The move in Make has not changed the kind.
      results_[index] = calls_[index].only_reads()
                            ? absl::FailedPreconditionError(kCause)
                            : absl::UnknownError(kCause);
      return;
    }
    bytes_ += bytes;
    results_[index] = std::move(result);
  }
  void Write(resp::Writer& out) override { write_(results_, out); }

 private:
  std::vector<cluster::Call> calls_;
  std::vector<CallResult> results_;
  size_t bytes_ = 0;  // Of results_.
  const WriteResults write_;
};

}  // namespace

std::unique_ptr<KeyCalls> CallsOf(std::vector<cluster::Call> calls,
                                  WriteResults write) {
  return std::make_unique<ListedCalls>(std::move(calls), std::move(write));
}

bool IsTimeoutOfCall(const absl::Status& status) {
  return absl::IsUnknown(status) || absl::IsDeadlineExceeded(status) ||
         (absl::IsUnavailable(status) && !cluster::IsFinalSpaceRefusal(status));
}

std::string CallErrorText(const absl::Status& status) {
  switch (status.code()) {
    case absl::StatusCode::kInvalidArgument:
    case absl::StatusCode::kFailedPrecondition:
      // The cluster's library does not know the flags of lissomd.
      return absl::StrCat(
          "ERR ", status.message(),
          cluster::ReasonOf(status) == cluster::Reason::kNeedsStrongDatabase
              ? kEventualDbAdvice
              : "");
    case absl::StatusCode::kUnknown:
      return absl::StrCat("UNKNOWN it may have been written: ",
                          cluster::CauseOf(status));
    default:
      return absl::StrCat("TRYAGAIN nothing was written: ",
                          cluster::CauseOf(status));
  }
}

void CallFailures::Add(absl::Status status) {
  const bool unknown = absl::IsUnknown(status);
  if (first_.ok() || (unknown && unknown_ == 0)) first_ = std::move(status);
  ++(unknown ? unknown_ : failed_);
}

std::string CallFailures::ErrorText(size_t calls, bool only_reads) const {
  const size_t done = calls - failed_ - unknown_;
  const bool wrote_nothing = only_reads || (done == 0 && unknown_ == 0);
  if (calls == 1 || wrote_nothing) return CallErrorText(first_);
  return absl::StrCat("UNKNOWN it may have been written: of ", calls,
                      " keys, the command was done for ", done,
                      ", may have been done for ", unknown_,
                      ", and was not done for ", failed_, ": ",
                      cluster::CauseOf(first_));
}

}  // namespace lissom::server

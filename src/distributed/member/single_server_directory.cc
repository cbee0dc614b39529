#include "src/distributed/member/single_server_directory.h"

#include "absl/strings/str_cat.h"
#include "absl/time/time.h"
#include "lissom/logger.h"
#include "src/distributed/member/ask_others.h"

namespace lissom {

absl::Status CheckSingleServerDirectory(const MemberOptions& options,
                                        const cluster::Map& stored) {
  if (options.join.empty() || stored.cluster == 0 || stored.servers.size() > 1)
    return absl::OkStatus();
  ReplaceQuestion question = {
      .server = 1, .known = stored, .through = {options.join}};
  question.tls = options.tls;
  question.only_cluster = true;
  absl::Status answer = AskOthers(question, absl::Seconds(2));
  if (absl::IsUnavailable(answer)) {
    options.log->Log(
        LogLevel::kWarning,
        absl::StrCat(options.directory, " was started alone before, and ",
                     answer.message(),
                     ". This server is not ready until that one "
                     "answers. To keep it alone, leave out --join"));
    return absl::OkStatus();
  }
  if (!absl::IsFailedPrecondition(answer)) return answer;
  return absl::FailedPreconditionError(absl::StrCat(
      options.directory,
      " was started alone before, so it is a cluster of its own, and ",
      answer.message(),
      ". To join, name a new directory. To keep this one and its keys, leave "
      "out --join"));
}

}  // namespace lissom

#include "src/tools/inspect/beside_writer.h"

namespace lissom::tools {

absl::Status RetryUnavailable(const std::function<absl::Status()>& attempt) {
  constexpr int kAttempts = 5;
  absl::Status status = attempt();
  for (int i = 1; i < kAttempts && absl::IsUnavailable(status); ++i) {
    status = attempt();
  }
  return status;
}

}  // namespace lissom::tools

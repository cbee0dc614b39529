#include "src/distributed/server/readiness_probe.h"

#include <utility>

#include "absl/strings/str_cat.h"
#include "util/guarded.h"

namespace lissom::server {

namespace {

constexpr absl::Duration kBetweenProbes = absl::Milliseconds(250);

}  // namespace

ReadinessProbe::ReadinessProbe(Deps deps, absl::Duration timeout)
    : deps_(std::move(deps)), timeout_(timeout) {
  thread_.Start("lissom-ready", [this] {
    do {
      if (deps_.ready()) Quietly([this] { Read(); });
    } while (thread_.Pause(kBetweenProbes));
  });
}

bool ReadinessProbe::is_answered() const {
  return (results_->unanswered.load() - 1) * kBetweenProbes < timeout_;
}

// It keeps to a key that works. Partitions without a majority fail at all
// servers alike, and must not take them all out of service.
void ReadinessProbe::Read() {
  const int64_t key = results_->good_key.load() + results_->unanswered++;
  deps_.submit(
      {.key = absl::StrCat("lissom:ready:", key), .value = ""}, timeout_,
      [results = results_, key](const absl::StatusOr<cluster::Reply>& reply) {
        if (!reply.ok()) return;
        results->good_key.store(key);
        results->unanswered.store(0);
      });
}

}  // namespace lissom::server

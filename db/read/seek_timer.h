// SeekTimer counts a seek. It also measures its time if the seek was chosen as
// a sample.
#ifndef LISSOM_DB_READ_SEEK_TIMER_H_
#define LISSOM_DB_READ_SEEK_TIMER_H_

#include <optional>

#include "db/metrics/metrics_recorder.h"

namespace lissom {

class SeekTimer {
 public:
  explicit SeekTimer(MetricsRecorder* metrics) {
    if (metrics == nullptr) return;
    metrics->Add(Counter::kSeeks);
    timer_.emplace(*metrics, Operation::kSeek);
  }

 private:
  std::optional<LatencyTimer> timer_;
};

}  // namespace lissom

#endif  // LISSOM_DB_READ_SEEK_TIMER_H_

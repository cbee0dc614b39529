#include "db/jobs/compaction_report.h"

#include <span>
#include <string>
#include <utility>

#include "absl/strings/str_cat.h"
#include "util/error.h"
#include "util/guarded.h"

namespace lissom {
namespace {

CompactionEvent EventOf(const CompactionPlan& plan, uint64_t job,
                        const Family& family) {
  CompactionEvent event{.job = job,
                        .reason = std::string(ReasonName(plan.reason)),
                        .start_level = plan.start_level,
                        .output_level = plan.output_level,
                        .move = plan.moves(),
                        .read_bytes = plan.removes() ? 0 : plan.input_bytes(),
                        .family = family.name,
                        .family_id = family.id};
  event.inputs_at_output_level =
      plan.overlapping.size() - plan.passed +
      (plan.stays_in_level() ? plan.inputs.size() : 0);
  for (const auto& table : plan.tables())
    event.inputs.push_back(table->meta().number);
  for (const CompactionPlan::Shortcut& shortcut : plan.shortcuts) {
    event.read_bytes += TotalBytes(shortcut.tables);
    for (const auto& table : shortcut.tables)
      event.inputs.push_back(table->meta().number);
  }
  return event;
}

void CountStep(const CompactionPlan& step, const CompactionResult& result,
               absl::Duration time, MetricsRecorder& metrics) {
  if (step.moves())
    return metrics.AddMove(step.output_level, step.inputs.size());
  if (step.removes()) {
    metrics.Add(step.reason == CompactionPlan::Reason::kExpiry
                    ? Counter::kExpiredTablesRemoved
                    : Counter::kHiddenTablesRemoved,
                step.inputs.size());
    return;
  }
  const OutputCounts& counts = result.counts;
  metrics.Add(Counter::kBlobBytesWritten, counts.blob_bytes_written);
  metrics.Add(Counter::kBlobBytesRead, counts.blob_bytes_read);
  metrics.Add(Counter::kEntriesExpired, counts.expired);
  metrics.Add(Counter::kEntriesFiltered, counts.filter_removed);
  metrics.Add(Counter::kValuesChangedByFilter, counts.filter_changed);
  metrics.Add(Counter::kValuesNotFiltered, counts.not_filtered);
  metrics.AddCompaction(
      {.output_level = step.output_level,
       .read_bytes = result.read_bytes,
       .written_bytes = counts.bytes_written,
       .entries_in = counts.entries_in,
       .entries_out = counts.entries_out,
       .entries_dropped = counts.entries_in - counts.entries_out,
       .time = time});
}

}  // namespace

CompactionReport::CompactionReport(const CompactionManagerDeps& deps,
                                   const Family& family,
                                   const CompactionPlan& plan)
    : deps_(deps), family_(family) {
  Quietly([&] { event_ = EventOf(plan, deps_.events.NewJob(), family); });
  Quietly([&] { deps_.events.Post(EventKind::kCompactionBegin, event_); });
}

void CompactionReport::AddStep(const CompactionPlan& step,
                               const CompactionResult& result,
                               absl::Duration time) {
  const auto outputs = std::span(result.edit.added).first(result.outputs);
  Quietly([&] {
    for (const VersionEdit::NewTable& added : outputs)
      event_.outputs.push_back(added.table.number);
  });
  const OutputCounts& counts = result.counts;
  event_.written_bytes += counts.bytes_written;
  event_.entries_in += counts.entries_in;
  event_.entries_out += counts.entries_out;
  event_.time += time;
  CountStep(step, result, time, deps_.metrics);
  Quietly([&] {
    if (counts.not_filtered == 0) return;
    deps_.options.info_log->Log(
        LogLevel::kInfo,
        absl::StrCat("job ", event_.job,
                     " did not apply the compaction filter to ",
                     counts.not_filtered,
                     " values, because a snapshot still sees them"));
  });
  for (const VersionEdit::NewTable& added : outputs)
    if (!step.moves()) deps_.output.TellOfTable(added, event_.job, family_);
}

void CompactionReport::End(const absl::Status& status) {
  event_.status = status;
  deps_.events.Post(EventKind::kCompactionCompleted, std::move(event_));
  deps_.owner.LogMetrics(/*closing=*/false);
}

void ReportCompactionError(const CompactionManagerDeps& deps,
                           const Family& family, const absl::Status& status) {
  deps.metrics.Add(Counter::kBackgroundErrors);
  ErrorDetail detail = DetailOf(status).value_or(ErrorDetail{});
  detail.severity = Severity::kJob;
  deps.events.Post(EventKind::kBackgroundError,
                   BackgroundErrorEvent{.operation = "compaction",
                                        .status = WithDetail(status, detail),
                                        .family = family.name});
}

}  // namespace lissom

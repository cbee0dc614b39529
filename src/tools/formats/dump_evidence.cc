#include "src/tools/formats/dump_evidence.h"

#include <utility>

#include "absl/strings/str_cat.h"
#include "src/tools/formats/record_formats.h"
#include "util/strings.h"

namespace lissom::tools {

void DumpEvidence::NeedsAnyDump(absl::Status status) {
  doubt_.Update(std::move(status));
}

void DumpEvidence::NeedsNamedDump(absl::Status status) {
  if (status.ok() || std::exchange(needs_name_, true)) return;
  doubt_ = std::move(status);
}

absl::Status DumpEvidence::DropRow() {
  needs_name_ = false;
  return std::exchange(doubt_, absl::OkStatus());
}

absl::Status DumpEvidence::EndRow(std::string_view key, uint64_t line) {
  const bool needs_name = needs_name_;
  absl::Status doubt = DropRow();
  if (possible_) {
    if (last_key_.has_value()) {
      const int order = key.compare(*last_key_);
      ascends_ = ascends_ && order > 0;
      descends_ = descends_ && order < 0;
    }
    last_key_ = key;
    possible_ = ascends_ || descends_;
  }
  if (certain_) return absl::OkStatus();
  if (!possible_ && !accepted_.ok()) {
    return absl::FailedPreconditionError(absl::StrCat(
        accepted_.message(), " (that row was read as in a dump, but line ",
        line, " shows that the file is not one)"));
  }
  if (doubt.ok()) return doubt;
  absl::Status located = BadRecord(lines_, line, ToStd(doubt.message()));
  if (!possible_ || (needs_name && !named_)) return located;
  if (needs_name && note_.empty()) {
    note_ =
        absl::StrCat(located.message(), " (that row was read as in a dump)");
  }
  accepted_.Update(std::move(located));
  return absl::OkStatus();
}

}  // namespace lissom::tools

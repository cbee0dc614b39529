#include "db/history/operand_chain.h"

#include <utility>

#include "db/history/visibility.h"
#include "util/status_macros.h"

namespace lissom {

void OperandChain::Add(SequenceNumber sequence, std::string_view operand) {
  if (!run_.empty() && run_.bytes() + operand.size() > step_bytes_) ForgetRun();
  run_.Add(sequence, operand);
  if (count_++ == 0) newest_ = sequence;
}

void OperandChain::Clear() {
  run_.Clear();
  parts_.clear();
  count_ = 0;
}

void OperandChain::ForgetRun() {
  parts_.push_back({.newest = run_.operands().front().sequence,
                    .count = run_.operands().size(),
                    .bytes = run_.bytes()});
  run_.Clear();
}

size_t OperandChain::EndParts() {
  if (fits_one_step()) return 1;
  if (!run_.empty()) ForgetRun();
  return parts_.size();
}

absl::Status OperandChain::Load(size_t part, const Source& source) {
  if (fits_one_step()) return absl::OkStatus();
  LISSOM_RETURN_IF_ERROR(source.may_go_on());
  InternalIterator& it = source.versions;
  const Part& wanted = parts_[part];
  it.Seek({source.key, SeekTrailer(wanted.newest)});
  for (size_t i = 0; i < wanted.count; ++i) {
    if (i > 0) it.Next();
    if (!it.Valid() || !source.order.IsSameKey(it.key().user_key, source.key) ||
        !NeedsOlder(it.key().kind()) ||
        (i == 0 && it.key().sequence() != wanted.newest)) {
      LISSOM_RETURN_IF_ERROR(it.status());
      return absl::DataLossError("the keys of a table are out of order");
    }
    std::string_view operand = it.value();
    if (operand.empty()) LISSOM_RETURN_IF_ERROR(it.LoadValue(&operand));
    run_.Add(it.key().sequence(), operand);
  }
  return absl::OkStatus();
}

absl::Status OperandChain::FoldOnto(const Source& source,
                                    std::optional<std::string_view> base,
                                    absl::StatusOr<std::string>* value) {
  if (fits_one_step()) {
    *value = run_.FoldOnto(source.key, base);
    return absl::OkStatus();
  }
  std::optional<std::string> so_far(base);
  for (size_t end = EndParts(); end > 0;) {
    // Each step copies the value. If that grows, the steps grow with it,
    // because otherwise the time would be quadratic.
    const size_t max_bytes = so_far.has_value() ? so_far->size() : 0;
    size_t begin = end - 1;
    size_t bytes = parts_[begin].bytes;
    while (begin > 0 && bytes + parts_[begin - 1].bytes <= max_bytes) {
      bytes += parts_[--begin].bytes;
    }
    for (size_t part = begin; part < end; ++part) {
      LISSOM_RETURN_IF_ERROR(Load(part, source));
    }
    *value = run_.FoldOnto(source.key, so_far);
    run_.Clear();
    if (!value->ok()) break;
    end = begin;
    if (end > 0) so_far = *std::move(*value);
  }
  return absl::OkStatus();
}

}  // namespace lissom

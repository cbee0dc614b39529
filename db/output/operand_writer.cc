#include "db/output/operand_writer.h"

#include "absl/status/statusor.h"
#include "db/history/visibility.h"
#include "db/output/value_rules.h"
#include "lissom/write_batch.h"
#include "util/check.h"
#include "util/status_macros.h"
#include "util/threads/thread_pool.h"

namespace lissom {

void OperandWriter::Begin(const InternalKeyView& newest,
                          std::string_view operand, const EntryPlace& place,
                          bool may_lie_deeper) {
  LISSOM_DCHECK(!pending());
  user_key_.assign(newest.user_key);
  place_ = place;
  may_lie_deeper_ = may_lie_deeper;
  chain_.Add(newest.sequence(), operand);
}

absl::Status OperandWriter::Fold(const InternalKeyView& version,
                                 std::string_view value) {
  LISSOM_DCHECK(pending());
  if (NeedsOlder(version.kind())) {
    chain_.Add(version.sequence(), value);
    return absl::OkStatus();
  }
  const InternalKeyView last = {user_key_, version.trailer};
  std::optional<std::string_view> base;
  if (ShowsValue(last.kind())) base = value;
  bool is_written = false;
  LISSOM_RETURN_IF_ERROR(WriteChain([&](const Source& source) {
    return IsApart(last.kind()) ? WriteOntoBlob(source, value, &is_written)
                                : WriteOnto(source, base, &is_written);
  }));
  if (is_written) {
    ++counts_.folded;  // The base itself.
    return absl::OkStatus();
  }
  // The input may have moved away and back, so `value` is not valid any more.
  value = input_.entries.value();
  if (value.empty()) LISSOM_RETURN_IF_ERROR(input_.entries.LoadValue(&value));
  return output_.Add(last, value, /*may_cut=*/false);
}

absl::StatusOr<bool> OperandWriter::AddFiltered(const InternalKeyView& version,
                                                std::string_view operand,
                                                const EntryPlace& place,
                                                bool may_lie_deeper) {
  using Decision = CompactionFilter::Decision;
  std::string bytes;
  const Decision decision = [&] {
    if (version.sequence() <= input_.rules.operands_after)
      return Decision::kKeep;
    const ThreadPool::Callback callback;
    OperandAwareFilter& filter = *input_.rules.operand_filter;
    return filter.FilterOperand(version.user_key, operand, &bytes);
  }();
  if (decision != Decision::kKeep) is_altered_ = true;
  if (decision == Decision::kRemove) {
    ++counts_.filter_removed;
    ++counts_.shadowed;
    return false;
  }
  if (decision == Decision::kKeep) bytes = operand;  // End may move the input.
  if (decision == Decision::kChangeValue) ++counts_.filter_changed;
  if (bytes.size() > WriteBatch::kMaxValueBytes)
    return absl::InternalError("a compaction filter's operand exceeds 1 GiB");
  const InternalKey key(version);
  // A long chain is read again from the input, which would undo the filter's
  // decisions. So an altered chain ends before it becomes long.
  if (pending() && is_altered_ &&
      (!chain_.fits_one_step() ||
       chain_.run().bytes() + bytes.size() > kStepBytes)) {
    LISSOM_RETURN_IF_ERROR(End(/*has_older=*/true));
  }
  if (pending()) {
    chain_.Add(key.view().sequence(), bytes);
  } else {
    Begin(key.view(), bytes, place, may_lie_deeper);
    is_altered_ = decision != Decision::kKeep;
  }
  return true;
}

absl::Status OperandWriter::End(bool has_older) {
  return WriteChain([&](const Source& source) {
    if (has_older || may_lie_deeper_) {
      return WriteOperands(source, /*fold=*/true);
    }
    bool is_written = false;
    return WriteOnto(source, std::nullopt, &is_written);
  });
}

// Calls write(), and then brings the input back to its current entry.
absl::Status OperandWriter::WriteChain(
    absl::FunctionRef<absl::Status(const Source&)> write) {
  InternalIterator& it = input_.entries;
  std::optional<InternalKey> current;
  if (!chain_.fits_one_step() && it.Valid()) current.emplace(it.key());
  const auto may_go_on = [this] {
    return input_.cancelled != nullptr && input_.cancelled()
               ? absl::CancelledError("the job was cancelled")
               : absl::OkStatus();
  };
  LISSOM_RETURN_IF_ERROR(write({.versions = it,
                                .order = output_.order(),
                                .key = user_key_,
                                .may_go_on = may_go_on}));
  chain_.Clear();
  if (!current.has_value()) return absl::OkStatus();
  it.Seek({current->user_key, SeekTrailer(current->view().sequence())});
  if (it.Valid() && it.key() == current->view()) return absl::OkStatus();
  LISSOM_RETURN_IF_ERROR(it.status());
  return absl::InternalError("an input is out of order");
}

// Folds the operands onto `base` and writes the value. If the operator fails,
// it writes the operands, and *is_written stays false.
absl::Status OperandWriter::WriteOnto(const Source& source,
                                      std::optional<std::string_view> base,
                                      bool* is_written) {
  // Without an operator the operands stay. (Only a damaged manifest can lead to
  // this: it would not name the operator.)
  if (output_.merge_operator() != nullptr) {
    absl::StatusOr<std::string> value;
    LISSOM_RETURN_IF_ERROR(chain_.FoldOnto(source, base, &value));
    if (value.ok()) {
      *is_written = true;
      counts_.folded += chain_.count() - 1;
      return Write(chain_.newest(), EntryKind::kPut, *value);
    }
    output_.ReportMergeFailure(value.status());
  }
  return WriteOperands(source, /*fold=*/false);
}

// The same for a base in a blob file. If it cannot be read, because its file is
// known to be damaged, the operands stay.
absl::Status OperandWriter::WriteOntoBlob(const Source& source,
                                          std::string_view encoded,
                                          bool* is_written) {
  BlobReference reference;
  if (!reference.Decode(encoded)) return MalformedBlobReferenceError();
  if (reference.expiry != 0) return WriteOnto(source, std::nullopt, is_written);
  LISSOM_ASSIGN_OR_RETURN(const Ref<const BlobValue> base,
                          output_.blobs().Load(reference));
  return base ? WriteOnto(source, base->value(), is_written)
              : WriteOperands(source, /*fold=*/true);
}

// Writes the parts of the chain. With `fold` each becomes one operand if the
// operator can do that. A small result is folded again with the next part.
absl::Status OperandWriter::WriteOperands(const Source& source, bool fold) {
  OperandRun& run = chain_.run();
  const size_t parts = chain_.EndParts();
  for (size_t part = 0; part < parts; ++part) {
    LISSOM_RETURN_IF_ERROR(chain_.Load(part, source));
    absl::StatusOr<std::optional<std::string>> one = std::nullopt;
    if (fold) one = run.FoldIntoOne(user_key_);
    if (!one.ok()) output_.ReportMergeFailure(one.status());
    if (one.ok() && one->has_value()) {
      const std::string& operand = **one;
      const SequenceNumber newest = run.operands().front().sequence;
      counts_.folded += run.operands().size() - 1;
      run.Clear();
      if (part + 1 < parts && operand.size() <= kStepBytes / 2) {
        run.Add(newest, operand);
      } else {
        LISSOM_RETURN_IF_ERROR(Write(newest, EntryKind::kMerge, operand));
      }
      continue;
    }
    for (const OperandRun::Operand& operand : run.operands()) {
      LISSOM_RETURN_IF_ERROR(
          Write(operand.sequence, EntryKind::kMerge, operand.bytes));
    }
    run.Clear();
  }
  return absl::OkStatus();
}

absl::Status OperandWriter::Write(SequenceNumber sequence, EntryKind kind,
                                  std::string_view value) {
  const EntryPlace place = place_;
  place_.may_cut = false;
  return AddByRules(input_.rules, {user_key_, PackTrailer(sequence, kind)},
                    value, place, output_, counts_);
}

}  // namespace lissom

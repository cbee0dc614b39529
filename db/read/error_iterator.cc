#include "db/read/error_iterator.h"

#include <utility>

#include "absl/strings/str_cat.h"
#include "db/read/db_iterator.h"
#include "util/check.h"
#include "util/error.h"
#include "util/guarded.h"

namespace lissom {
namespace {

class ErrorIterator final : public Iterator {
 public:
  ErrorIterator(absl::Status error, std::shared_ptr<const IteratorCore> core)
      : error_(std::move(error)), core_(std::move(core)) {}
  ~ErrorIterator() override {
    if (!read_) Quietly([&] { ReportUnreadError(core_.get(), error_); });
  }
  void SeekToFirst() override {}
  void SeekToLast() override {}
  void Seek(std::string_view) override {}
  void SeekForPrev(std::string_view) override {}
  void Next() override {}
  void Prev() override {}
  bool Valid() const override { return false; }
  std::string_view key() const override { return {}; }
  std::string_view value() override { return {}; }
  absl::Status PrepareValue() override { return status(); }
  absl::Status status() const override {
    read_ = true;
    return error_;
  }
  absl::Status Refresh() override { return status(); }

 private:
  const absl::Status error_;
  const std::shared_ptr<const IteratorCore> core_;
  mutable bool read_ = false;
};

}  // namespace

void ReportUnreadError(const IteratorCore* core, const absl::Status& status) {
  if (status.ok() || absl::IsCancelled(status)) return;
  if (core != nullptr && core->mark.inherited()) return;
  if (core != nullptr && core->metrics != nullptr) {
    core->metrics->Add(Counter::kUnreadIteratorErrors);
  }
  if (core != nullptr && core->log != nullptr) {
    core->log->Log(
        LogLevel::kError,
        absl::StrCat("an iterator was destroyed with an unread error: ",
                     LogText(status)));
  }
  LISSOM_DCHECK(status.ok() && "iterator error was never read");
}

std::unique_ptr<Iterator> NewErrorIterator(
    absl::Status error, std::shared_ptr<const IteratorCore> core) {
  return std::make_unique<ErrorIterator>(std::move(error), std::move(core));
}

}  // namespace lissom

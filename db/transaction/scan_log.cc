#include "db/transaction/scan_log.h"

#include <string_view>
#include <utility>

#include "absl/functional/function_ref.h"
#include "db/read/view_sources.h"
#include "util/guarded.h"

namespace lissom {
namespace {

class LoggingIterator final : public Iterator {
 public:
  LoggingIterator(std::unique_ptr<Iterator> inner, KeyBounds bounds,
                  uint32_t family, KeyOrder order, std::shared_ptr<ScanLog> log)
      : inner_(std::move(inner)),
        bounds_(std::move(bounds)),
        family_(family),
        order_(std::move(order)),
        log_(std::move(log)) {}

  void SeekToFirst() override { SeekFrom(std::nullopt, /*forward=*/true); }
  void SeekToLast() override { SeekFrom(std::nullopt, /*forward=*/false); }
  void Seek(std::string_view target) override { SeekFrom(target, true); }
  void SeekForPrev(std::string_view target) override {
    SeekFrom(target, false);
  }
  void Next() override {
    inner_->Next();
    Note([this] {
      const ScanLog::Range& range = log_->ranges[current_];
      if (!Valid() || (range.end && Compare(key(), *range.end) > 0)) SetEnd();
    });
  }
  void Prev() override {
    inner_->Prev();
    Note([this] {
      const ScanLog::Range& range = log_->ranges[current_];
      if (!Valid() || (range.begin && Compare(key(), *range.begin) < 0)) {
        SetBegin();
      }
    });
  }

  bool Valid() const override { return inner_->Valid(); }
  std::string_view key() const override { return inner_->key(); }
  std::string_view value() override { return inner_->value(); }
  absl::Status PrepareValue() override { return inner_->PrepareValue(); }
  absl::Status status() const override { return inner_->status(); }
  absl::Status Refresh() override { return inner_->Refresh(); }

 private:
  using Key = std::optional<std::string_view>;

  int Compare(std::string_view a, std::string_view b) const {
    return order_.CompareUser(a, b);
  }

  void Note(absl::FunctionRef<void()> note) {
    if (log_->ended || !log_->failure.ok()) return;
    log_->failure = Guarded([&] {
      note();
      return absl::OkStatus();
    });
  }

  void SeekFrom(Key target, bool forward) {
    // First, because the target may point into the current entry.
    Note([&] { BeginRange(target, forward); });
    if (target.has_value()) {
      forward ? inner_->Seek(*target) : inner_->SeekForPrev(*target);
    } else {
      forward ? inner_->SeekToFirst() : inner_->SeekToLast();
    }
    Note([&] { forward ? SetEnd() : SetBegin(); });
  }

  // Adds a range and sets the side from which the seek comes.
  void BeginRange(Key target, bool forward) {
    current_ = log_->ranges.size();
    ScanLog::Range& range = log_->ranges.emplace_back();
    range.family = family_;
    if (forward) {
      const bool is_inside =
          target && (!bounds_.lower || Compare(*target, *bounds_.lower) > 0);
      Assign(is_inside ? target : Key(bounds_.lower), &range.begin);
    } else {
      const bool is_inside =
          target && (!bounds_.upper || Compare(*target, *bounds_.upper) < 0);
      Assign(is_inside ? target : Key(bounds_.upper), &range.end);
      range.end_exclusive = !is_inside;
    }
  }
  // After an error they also go to the bound, which is on the safe side.
  void SetBegin() {
    Assign(Valid() ? Key(key()) : Key(bounds_.lower),
           &log_->ranges[current_].begin);
  }
  void SetEnd() {
    ScanLog::Range& range = log_->ranges[current_];
    Assign(Valid() ? Key(key()) : Key(bounds_.upper), &range.end);
    range.end_exclusive = !Valid();
  }
  void Assign(Key key, std::optional<std::string>* side) {
    if (side->has_value()) log_->key_bytes -= (*side)->size();
    if (!key.has_value()) return side->reset();
    log_->key_bytes += key->size();
    if (!side->has_value()) side->emplace();
    (*side)->assign(*key);
  }

  const std::unique_ptr<Iterator> inner_;
  const KeyBounds bounds_;
  const uint32_t family_;
  const KeyOrder order_;
  const std::shared_ptr<ScanLog> log_;
  size_t current_ = 0;  // The range of the last seek.
};

}  // namespace

std::unique_ptr<Iterator> NewLoggingIterator(std::unique_ptr<Iterator> inner,
                                             const ReadOptions& options,
                                             uint32_t family, KeyOrder order,
                                             std::shared_ptr<ScanLog> log) {
  KeyBounds bounds = KeyBoundsOf(order, options);
  return std::make_unique<LoggingIterator>(std::move(inner), std::move(bounds),
                                           family, std::move(order),
                                           std::move(log));
}

}  // namespace lissom

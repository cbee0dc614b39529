#include "src/distributed/cluster/keys/key_walk.h"

#include <algorithm>
#include <atomic>
#include <memory>
#include <string>
#include <utility>

#include "util/guarded.h"
#include "util/status_macros.h"

namespace lissom::cluster {
namespace {

// A round of the walk:
//
//   AskForPages --> TakePages --> CallKeys <--> TakeResults
//        ^                           |
//        +---------------------------+
class KeyWalker : public std::enable_shared_from_this<KeyWalker> {
 public:
  using Step = absl::Status (KeyWalker::*)();

  KeyWalker(KeyWalk walk, std::function<void(KeyWalkResult)> done)
      : walk_(std::move(walk)),
        done_(std::move(done)),
        slots_per_partition_(
            static_cast<uint32_t>(kHashSlotCount / walk_.partitions)),
        next_slot_(walk_.from.slot),
        width_(is_ordered() ? 1 : kMinWidth),
        page_records_(is_ordered() ? walk_.count : kMaxPageRecords) {
    result_.has_other_databases.resize(walk_.partitions);
  }

  void Run(Step step) {
    absl::Status status = Guarded([&] { return (this->*step)(); });
    if (status.ok()) return;
    result_.status = std::move(status);
    End();
  }

  absl::Status AskForPages() {
    while (open_.size() < width_ && next_slot_ < walk_.end_slot) {
      const auto slot = static_cast<HashSlot>(next_slot_);
      next_slot_ = EndOf(slot);
      if (!walk_.covers.empty() && !walk_.covers[PartitionOf(slot)]) continue;
      open_.push_back(slot == walk_.from.slot ? walk_.from
                                              : KeyPosition{.slot = slot});
    }
    if (open_.empty() || (is_ordered() && HasEnough())) {
      if (!open_.empty()) result_.next = open_.front();
      End();
      return absl::OkStatus();
    }
    std::vector<Call> calls;
    for (size_t i = 0; i < std::min(width_, open_.size()); ++i) {
      const KeyPosition& from = open_[i];
      Call& call = calls.emplace_back(CallOn(Call::Kind::kList, from.key));
      call.all_versions = deletes();
      call.page = {.first_slot = from.slot,
                   .last_slot = static_cast<HashSlot>(EndOf(from.slot) - 1),
                   .records = static_cast<uint16_t>(
                       std::min<size_t>(page_records_, kMaxPageRecords)),
                   .deletes = deletes()};
    }
    return CallAll(std::move(calls), &KeyWalker::TakePages);
  }

 private:
  // How many pages are asked for at once: few while they are full, so that the
  // workers are not held for long.
  static constexpr size_t kMinWidth = 8;
  static constexpr size_t kMaxWidth = 128;

  bool is_ordered() const { return walk_.count != 0; }
  bool deletes() const { return walk_.take == nullptr; }
  size_t PartitionOf(HashSlot slot) const {
    return slot / slots_per_partition_;
  }
  // Returns the first hash slot behind the part of the walk in this partition.
  uint32_t EndOf(HashSlot slot) const {
    return std::min(walk_.end_slot,
                    (slot / slots_per_partition_ + 1) * slots_per_partition_);
  }
  bool HasEnough() const {
    constexpr size_t kMaxDeleted = 10'000;
    constexpr size_t kMaxBytes = size_t{4} << 20;
    return found_ >= walk_.count || records_ - found_ >= kMaxDeleted ||
           found_bytes_ >= kMaxBytes;
  }
  Call CallOn(Call::Kind kind, const std::string& key) const {
    Call call = walk_.model;
    call.kind = kind;
    call.key = key;
    call.any_replica = false;
    return call;
  }

  // Nothing may touch this object after the last call: the next step may run.
  absl::Status CallAll(std::vector<Call> calls, Step then) {
    results_.assign(calls.size(), Reply());
    awaited_ = calls.size();
    const std::shared_ptr<KeyWalker> self = shared_from_this();
    for (size_t i = 0; i < calls.size(); ++i) {
      walk_.call(std::move(calls[i]), walk_.timeout,
                 [self, i, then](absl::StatusOr<Reply> reply) {
                   if (reply.ok() && reply->value.has_value()) {
                     reply->value.emplace();  // It may be large.
                   }
                   self->results_[i] = std::move(reply);
                   if (--self->awaited_ != 0) return;
                   self->walk_.compute([self, then] { self->Run(then); });
                 });
    }
    return absl::OkStatus();
  }

  // A failed page must not hide that others have deleted keys, or may have.
  absl::Status CountDeletedPages() {
    absl::Status unknown;
    for (const absl::StatusOr<Reply>& reply : results_) {
      if (absl::IsUnknown(reply.status())) unknown = reply.status();
      if (reply.ok() && reply->page != nullptr) {
        result_.deleted += reply->page->deleted;
      }
    }
    return unknown;
  }

  // An ordered walk cannot use the pages behind one that has a next one.
  absl::Status TakePages() {
    LISSOM_RETURN_IF_ERROR(CountDeletedPages());
    const size_t records_before = records_;
    std::vector<KeyPosition> open;
    bool has_gap = false;
    for (size_t i = 0; i < open_.size(); ++i) {
      if (i >= results_.size() || (is_ordered() && (has_gap || HasEnough()))) {
        open.push_back(std::move(open_[i]));
        continue;
      }
      LISSOM_RETURN_IF_ERROR(results_[i].status());
      if (results_[i]->page == nullptr) {
        return absl::UnavailableError("this server cannot list keys now");
      }
      std::optional<KeyPosition> next = TakePage(open_[i], *results_[i]->page);
      if (!next.has_value()) continue;
      open.push_back(*std::move(next));
      has_gap = true;
    }
    open_ = std::move(open);
    if (has_gap) page_records_ = std::min<size_t>(2 * page_records_, 1 << 16);
    if (has_gap || records_ - records_before > kMinWidth * kMaxPageRecords) {
      width_ = is_ordered() ? 1 : kMinWidth;
    } else {
      width_ = std::min(2 * width_, kMaxWidth);
    }
    called_ = 0;
    return CallKeys();
  }

  // Returns where the partition goes on. An ordered walk stops where a hash
  // slot begins if it can, because that place needs no key.
  std::optional<KeyPosition> TakePage(const KeyPosition& from,
                                      const KeyPage& page) {
    if (page.has_other_databases) {
      result_.has_other_databases[PartitionOf(from.slot)] = true;
    }
    records_ += page.records;
    found_ += page.keys.size();
    for (const ListedKey& key : page.keys) found_bytes_ += key.key.size();
    keys_.insert(keys_.end(), page.keys.begin(), page.keys.end());
    std::optional<KeyPosition> next = page.next;
    if (is_ordered() && HasEnough() && next.has_value() &&
        next->slot != from.slot) {
      next->key.clear();
      while (!keys_.empty() && HashSlotOf(keys_.back().key) == next->slot) {
        keys_.pop_back();
      }
    }
    return next;
  }

  absl::Status CallKeys() {
    const size_t max_calls = deletes() ? 512 : 32;  // A read brings the value.
    std::vector<Call> calls;
    asked_.clear();
    for (; called_ < keys_.size() && calls.size() < max_calls; ++called_) {
      if (!deletes() && !keys_[called_].is_unsure) continue;
      asked_.push_back(called_);
      calls.push_back(CallOn(deletes() ? Call::Kind::kDelete : Call::Kind::kGet,
                             keys_[called_].key));
    }
    if (!calls.empty()) {
      return CallAll(std::move(calls), &KeyWalker::TakeResults);
    }
    if (!deletes()) {
      // Those that are still unsure were read, and are absent.
      std::erase_if(keys_, [](const ListedKey& key) { return key.is_unsure; });
      LISSOM_RETURN_IF_ERROR(walk_.take(keys_));
    }
    keys_.clear();
    return AskForPages();
  }

  // A failed delete is not repeated. If its fate is unknown, it could take
  // effect after the walk has reported success.
  absl::Status TakeResults() {
    absl::Status status;
    for (size_t i = 0; i < results_.size(); ++i) {
      const absl::StatusOr<Reply>& reply = results_[i];
      if (!reply.ok()) {
        if (status.ok() || absl::IsUnknown(reply.status())) {
          status = reply.status();
        }
      } else if (deletes()) {
        ++result_.deleted;
      } else if (reply->value.has_value()) {
        keys_[asked_[i]].type = reply->type;
        keys_[asked_[i]].is_unsure = false;
      }
    }
    return status.ok() ? CallKeys() : status;
  }

  void End() {
    if (done_ != nullptr) std::exchange(done_, nullptr)(std::move(result_));
  }

  const KeyWalk walk_;
  std::function<void(KeyWalkResult)> done_;
  const uint32_t slots_per_partition_;
  KeyWalkResult result_;

  std::vector<KeyPosition> open_;  // In the partitions that were begun.
  uint32_t next_slot_;             // Where the next partition begins.
  size_t width_;
  size_t page_records_;
  size_t records_ = 0;  // On all pages so far.
  size_t found_ = 0;    // The keys among them.
  size_t found_bytes_ = 0;

  std::vector<ListedKey> keys_;  // Of this round.
  size_t called_ = 0;            // The first of them that may need a call.
  std::vector<size_t> asked_;    // The key of each call under way.

  // Each call writes its result, and then counts down.
  std::vector<absl::StatusOr<Reply>> results_;
  std::atomic<size_t> awaited_ = 0;
};

}  // namespace

void WalkKeys(KeyWalk walk, std::function<void(KeyWalkResult)> done) {
  std::make_shared<KeyWalker>(std::move(walk), std::move(done))
      ->Run(&KeyWalker::AskForPages);
}

}  // namespace lissom::cluster

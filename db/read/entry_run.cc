#include "db/read/entry_run.h"

namespace lissom {

bool EntryRun::Promising() {
  constexpr uint32_t kMaxIdle = 4;
  constexpr uint32_t kPause = 32;
  // Without heads, each step would join four keys to compare them. The iterator
  // is faster by itself, because its sources have whole keys.
  if (!order_.has_heads()) return false;
  if (++idle_ <= kMaxIdle) return true;
  if (idle_ <= kMaxIdle + kPause) return false;
  idle_ = kMaxIdle;  // The next useless run begins another pause.
  return true;
}

bool EntryRun::Begin(const LentCursor& lent, SequenceNumber sequence,
                     bool forward) {
  cursor_ = lent.cursor;
  if (cursor_ == nullptr) return false;
  sequence_ = sequence;
  near_index_ = cursor_->index();
  near_ = PlaceOf(near_index_);
  to_next_block_ = lent.next_block == nullptr
                       ? 0
                       : reinterpret_cast<uintptr_t>(lent.next_block) -
                             reinterpret_cast<uintptr_t>(cursor_->block());
  limited_ = false;
  if (lent.limit.has_value() && !SetLimit(*lent.limit, forward)) End();
  return active();
}

// Returns false if there can be no run.
bool EntryRun::SetLimit(std::string_view limit, bool forward) {
  const DataBlock& block = *cursor_->block();
  const std::string_view prefix = block.prefix();
  if (limit.starts_with(prefix)) {
    limited_ = true;
    limit.remove_prefix(prefix.size());
    limit_ = {.begin = limit.data(),
              .suffix_size = limit.size(),
              .head = order_.Head(limit)};
    return true;
  }
  // The limit is not between keys with this prefix. So in the built-in orders
  // all keys of the block are on the same side of it as the current one. In
  // other orders the last key in this direction decides.
  if (order_.is_stock()) return true;
  a_.assign(prefix);
  a_.append(block.entry(forward ? block.count() - 1 : 0).suffix);
  const int c = order_.CompareUser(a_, limit);
  return forward ? c < 0 : c > 0;
}

// Compares two keys of the block, or a key and the limit.
int EntryRun::CompareSuffixes(std::string_view a, std::string_view b) {
  if (order_.is_stock()) return order_.CompareUser(a, b);
  const std::string_view prefix = cursor_->block()->prefix();
  a_.assign(prefix).append(a);
  b_.assign(prefix).append(b);
  return order_.CompareUser(a_, b_);
}

}  // namespace lissom

#include "db/data_files/blob_set.h"

#include <algorithm>
#include <cstddef>
#include <tuple>
#include <utility>

#include "absl/strings/str_cat.h"
#include "util/threads/epoch.h"

namespace lissom {
namespace {

struct Use : BlobUse {
  uint64_t creation_time = 0;  // Of its table.
};

// The uses of one file begin with the oldest table whose time is known.
std::vector<Use> SortedUsesOf(BlobSet::Tables tables) {
  std::vector<Use> uses;
  for (const TableMetadata* table : tables) {
    for (const BlobUse& use : table->blob_files)
      uses.push_back({use, table->creation_time});
  }
  std::ranges::sort(uses, {}, [](const Use& use) {
    return std::tuple(use.file.number, use.creation_time == 0,
                      use.creation_time);
  });
  return uses;
}

// If nothing says where the remains are, as in the files of release 0.8.0, they
// may be anywhere, and are as old as the oldest table of the file. A file that
// must be erased at once keeps no ranges either, because their keys must leave
// the manifest before the file is gone.
void UpdateRemains(const TableSource& source, const RemainsByFile* all,
                   std::span<const Use> uses, BlobSet::Entry& entry) {
  if (!entry.may_have_remains()) return entry.remains.reset();
  const bool has_more = all != nullptr && all->contains(entry.number);
  if (!has_more && entry.remains != nullptr && entry.deletion_time != 0) return;
  BlobRemains remains = entry.remains ? *entry.remains : BlobRemains();
  if (has_more) remains.Add(source.order, all->at(entry.number));
  if (entry.deletion_time == 0) {
    remains = {.time = 0, .is_anywhere = true};
  } else if (remains.ranges.empty() && !remains.is_anywhere) {
    const auto use = std::ranges::partition_point(
        uses, [&](const Use& each) { return each.file.number < entry.number; });
    const bool is_known = use != uses.end() && use->file.number == entry.number;
    remains = {.time = is_known ? use->creation_time : 0, .is_anywhere = true};
  }
  // Their memory counts towards the cache, like the other metadata.
  size_t bytes = sizeof remains;
  for (const auto& range : remains.ranges)
    bytes += sizeof range + range.first.capacity() + range.second.capacity();
  const auto held = std::make_shared<std::pair<BlobRemains, CacheReservation>>(
      std::move(remains), CacheReservation(source.cache, bytes));
  entry.remains = {held, &held->first};
}

}  // namespace

absl::Status MalformedBlobReferenceError() {
  return absl::DataLossError("a table has a malformed reference to a value");
}

absl::StatusOr<BlobSet> BlobSet::With(
    const std::shared_ptr<const TableSource>& source, Tables removed,
    Tables added, const BlobDeletions* deletions,
    const RemainsByFile* remains) const {
  BlobSet next;
  next.files_.reserve(files_.size());
  auto old = files_.begin();
  const std::vector<Use> begun = SortedUsesOf(added);
  for (const Use& use : begun) {
    const uint64_t number = use.file.number;
    for (; old != files_.end() && old->number <= number; ++old) {
      next.files_.push_back(*old);
    }
    if (next.empty() || next.files_.back().number != number) {
      next.files_.push_back(
          {.number = number,
           .file = std::make_shared<const BlobFile>(source, use.file)});
    }
    if (next.files_.back().file->info() != use.file) {
      return absl::InternalError(absl::StrCat("two tables describe blob file ",
                                              number, " differently"));
    }
    next.files_.back().live_bytes += use.bytes;
  }
  next.files_.insert(next.files_.end(), old, files_.end());
  const std::vector<Use> ended = SortedUsesOf(removed);
  auto use = ended.begin();
  for (Entry& entry : next.files_) {
    for (; use != ended.end() && use->file.number == entry.number; ++use) {
      entry.live_bytes -= use->bytes;
    }
    if (entry.live_bytes == 0) continue;
    uint64_t& time = entry.deletion_time;
    if (deletions != nullptr && deletions->contains(entry.number))
      time = std::min(time, deletions->at(entry.number));
    next.oldest_deletion_ = std::min(next.oldest_deletion_, time);
    UpdateRemains(*source, remains, begun, entry);
    if (entry.remains != nullptr)
      next.oldest_remains_ =
          std::min(next.oldest_remains_, entry.remains->time);
    next.file_bytes_ += entry.file->info().size;
    next.live_bytes_ += entry.live_bytes;
    next.dead_bytes_ += entry.dead_bytes();
    if (!entry.file->info().is_automatic()) continue;
    ++next.automatic_files_;
    next.automatic_bytes_ += entry.file->info().size;
  }
  std::erase_if(next.files_,
                [](const Entry& entry) { return entry.live_bytes == 0; });
  return next;
}

const BlobSet::Entry* BlobSet::Find(uint64_t number) const {
  const auto at = std::ranges::partition_point(
      files_, [number](const Entry& entry) { return entry.number < number; });
  return at != files_.end() && at->number == number ? &*at : nullptr;
}

absl::StatusOr<const BlobFile*> BlobSet::FileOf(
    const BlobReference& reference) const {
  const Entry* const entry = Find(reference.file);
  if (entry == nullptr || !entry->file->info().Holds(reference)) {
    return MalformedBlobReferenceError();
  }
  return entry->file.get();
}

// Returns the file from which the value must still be loaded, or null.
const BlobFile* BlobSet::TryCache(BlobRead& read) const {
  const absl::StatusOr<const BlobFile*> file = FileOf(read.reference);
  read.status = file.status();
  read.from_file = false;
  const EpochGuard guard;
  read.value =
      Ref<const BlobValue>(file.ok() ? (*file)->Find(read.reference) : nullptr);
  return file.ok() && !read.value ? *file : nullptr;
}

void BlobSet::Read(std::span<BlobRead> reads,
                   const TableReadOptions& options) const {
  if (reads.size() == 1) {  // Allocates no list.
    BlobRead* const read = reads.data();
    if (const BlobFile* file = TryCache(*read)) file->Load({&read, 1}, options);
    return;
  }
  std::vector<BlobRead*> missed;
  for (BlobRead& read : reads) {
    if (TryCache(read) != nullptr) missed.push_back(&read);
  }
  std::ranges::sort(missed, [](const auto* a, const auto* b) {
    return std::pair(a->reference.file, a->reference.offset) <
           std::pair(b->reference.file, b->reference.offset);
  });
  // The other files begin their reads before we wait for the first one.
  for (const BlobRead* const read : missed) {
    const BlobReference& reference = read->reference;
    if (reference.file == missed.front()->reference.file) continue;
    Find(reference.file)
        ->file->Prefetch(reference.offset, reference.record_bytes(), options);
  }
  for (std::span<BlobRead* const> rest = missed; !rest.empty();) {
    const uint64_t number = rest[0]->reference.file;
    size_t count = 1;
    while (count < std::min(rest.size(), BlobFile::kMaxBatch) &&
           rest[count]->reference.file == number) {
      ++count;
    }
    Find(number)->file->Load(rest.first(count), options);
    rest = rest.subspan(count);
  }
}

}  // namespace lissom

// Options::Validate, which checks all fields and names all faults in one
// message, and Options::WithSizes, which derives the sizes that the user has
// not set.
#include <algorithm>
#include <cmath>
#include <string>

#include "absl/strings/str_cat.h"
#include "db/options/family_options.h"
#include "lissom/options.h"
#include "table/format/internal_key.h"
#include "util/memory/memory_limit.h"
#include "util/os/file_limit.h"
#include "util/os/posix_file_system.h"

namespace lissom {
namespace {

class Faults {
 public:
  void Add(bool fine, const char* field, const char* rule) {
    if (fine) return;
    absl::StrAppend(&text_, text_.empty() ? "" : "; ", field, " ", rule);
  }
  absl::Status Result() const {
    if (text_.empty()) return absl::OkStatus();
    return absl::InvalidArgumentError(absl::StrCat("options: ", text_));
  }

 private:
  std::string text_;
};

template <typename T>
bool Within(T value, T low, T high) {
  return value >= low && value <= high;
}

constexpr size_t kKiB = 1024;
constexpr size_t kMiB = 1024 * kKiB;
constexpr size_t kGiB = 1024 * kMiB;

constexpr int kDefaultWriteBuffers = 2;
constexpr size_t kMaxDerivedBuffer = 64 * kMiB;
constexpr size_t kMinBuffer = 64 * kKiB;
// With a smaller budget, the process would not use much less memory.
constexpr size_t kMinDerivedBudget = 16 * kMiB;
constexpr size_t kMaxDerivedBudget = 8 * kGiB;
constexpr size_t kMinBudget = 4 * kMiB;
// The cache has at least this size, however much the memtables need.
constexpr size_t kMinCache = kMiB;

// The part of the budget for memory that is not counted: freed memory that the
// allocator keeps, buffers, stacks, code, and memtables that an iterator still
// uses.
//
// Measured with a budget of 256 MiB and all work at once (./dev stress): with
// this part the process used at most 1.19 times its budget in 21 minutes, and
// with an eighth 1.23 times in 22 minutes.
size_t UncountedBytes(size_t budget) { return budget / 16 * 3; }

constexpr int kMinFiles = 64;
constexpr int kMaxDerivedFiles = 1 << 20;

int DerivedFiles() {
  return static_cast<int>(std::clamp<uint64_t>(ProcessFileLimit() / 2,
                                               kMinFiles, kMaxDerivedFiles));
}

// The bytes of all memtables: from the sizes that are set, and otherwise
// derived from the budget.
size_t MemtableBytes(const Options& options, size_t budget) {
  const auto buffers = static_cast<size_t>(std::max(
      1, options.max_write_buffer_number.value_or(kDefaultWriteBuffers)));
  return buffers * options.write_buffer_size.value_or(
                       std::clamp(budget / 16, kMinBuffer, kMaxDerivedBuffer));
}

// Options that have passed WithSizes must be valid, too: they have the same
// sizes as the resources.
void CheckResources(const Options& options, Faults& faults) {
  const ResourceManager& resources = *options.resources;
  const size_t budget = resources.memory_budget();
  Options unset;
  unset.resources = options.resources;
  const size_t cache = *unset.WithSizes().block_cache_size;
  faults.Add(options.memory_budget.value_or(budget) == budget, "memory_budget",
             "must not be set together with resources, which have their own");
  faults.Add(options.block_cache_size.value_or(cache) == cache,
             "block_cache_size",
             "must not be set together with resources, which have a cache");
  faults.Add(MemtableBytes(options, budget) + kMinCache <= budget, "resources",
             "must have a memory_budget above write_buffer_size times "
             "max_write_buffer_number");
}

void CheckMemory(const Options& options, Faults& faults) {
  faults.Add(
      Within(options.write_buffer_size.value_or(kMiB), kMinBuffer, 4 * kGiB),
      "write_buffer_size", "must be 64 KiB to 4 GiB");
  faults.Add(Within(options.max_write_buffer_number.value_or(2), 2, 64),
             "max_write_buffer_number", "must be 2 to 64");
  faults.Add(options.block_cache_size.value_or(0) <= size_t{1} << 46,
             "block_cache_size", "must be at most 64 TiB");
  if (options.resources != nullptr) CheckResources(options, faults);
  if (!options.memory_budget.has_value()) return;
  const size_t budget = *options.memory_budget;
  faults.Add(Within(budget, kMinBudget, size_t{1} << 46), "memory_budget",
             "must be 4 MiB to 64 TiB");
  faults.Add(MemtableBytes(options, budget) +
                     options.block_cache_size.value_or(kMinCache) <=
                 budget,
             "memory_budget",
             "must not be less than write_buffer_size times "
             "max_write_buffer_number, plus block_cache_size");
}

void CheckFileOptions(const DBOptions& options, Faults& faults) {
  faults.Add(options.info_log_level <= LogLevel::kError, "info_log_level",
             "is not a valid level");
  faults.Add(options.keep_log_file_num >= 1, "keep_log_file_num",
             "must be at least 1");
  faults.Add(IsFileMode(options.file_mode), "file_mode",
             "must be 0600 with any of the bits 0066");
}

// Expiry, prefixes and blob files.
void CheckFeatures(const ColumnFamilyOptions& options, Faults& faults) {
  const absl::Duration life = options.expire_after;
  faults.Add(life >= absl::ZeroDuration(), "expire_after",
             "must not be negative");
  faults.Add(life == absl::ZeroDuration() || life == absl::InfiniteDuration() ||
                 options.merge_operator == nullptr,
             "expire_after", "must not be set together with a merge_operator");
  const size_t prefix = options.prefix_extractor.length();
  faults.Add(prefix <= kMiB, "prefix_extractor",
             "must have a length of at most 1 MiB");
  faults.Add(prefix == 0 || options.comparator == nullptr ||
                 KeyOrder(options.comparator).is_stock(),
             "prefix_extractor", "needs one of the two built-in comparators");
  faults.Add(options.min_blob_size == 0 ||
                 options.min_blob_size == Options::kAutoBlobSize ||
                 Within(options.min_blob_size, size_t{16}, kGiB),
             "min_blob_size", "must be auto, 0, or 16 bytes to 1 GiB");
}

// Adds the faults of all families in `column_families` to `own`, which says
// what else is wrong.
absl::Status WithFamilies(const Options& options, absl::Status own) {
  if (options.column_families.empty()) return own;
  std::string text(own.message());
  const Options sized = options.WithSizes();
  for (const auto& [name, family] : options.column_families) {
    const absl::Status status =
        SizedFamilyOptions(sized, family, name).status();
    if (status.ok()) continue;
    absl::StrAppend(&text, text.empty() ? "" : "; ", status.message());
  }
  return text.empty() ? own : absl::InvalidArgumentError(text);
}

}  // namespace

Options Options::WithSizes() const {
  Options result = *this;
  if (resources != nullptr) {
    result.memory_budget = resources->memory_budget();
    result.block_cache_size = resources->first_cache_capacity_;
  }
  const size_t budget =
      result.memory_budget.has_value()
          ? *result.memory_budget
          : std::clamp(static_cast<size_t>(
                           ProcessMemoryLimit(*PosixWithMode(file_mode)) / 4),
                       kMinDerivedBudget, kMaxDerivedBudget);
  const size_t memtables = MemtableBytes(*this, budget);
  result.max_write_buffer_number =
      max_write_buffer_number.value_or(kDefaultWriteBuffers);
  result.write_buffer_size =
      memtables /
      static_cast<size_t>(std::max(1, *result.max_write_buffer_number));
  const size_t taken = memtables + UncountedBytes(budget);
  result.block_cache_size = result.block_cache_size.value_or(
      budget > taken + kMinCache ? budget - taken : kMinCache);
  result.memory_budget = result.memory_budget.value_or(
      std::max(budget, memtables + *result.block_cache_size));
  result.max_open_files = max_open_files.value_or(DerivedFiles());
  return result;
}

absl::Status Options::Validate() const {
  Faults faults;
  faults.Add(!(error_if_exists && !create_if_missing), "error_if_exists",
             "needs create_if_missing: without it no open can succeed");
  faults.Add(lock_wait >= absl::ZeroDuration(), "lock_wait",
             "must not be negative");
  faults.Add(Within<int>(static_cast<int>(wal_recovery_mode), 0, 2),
             "wal_recovery_mode", "is not a valid mode");
  faults.Add(std::count(listeners.begin(), listeners.end(), nullptr) == 0,
             "listeners", "must not be null");
  faults.Add(Within<int>(static_cast<int>(statistics_level), 0, 2),
             "statistics_level", "is not a valid level");
  faults.Add(comparator != nullptr, "comparator", "must not be null");
  faults.Add(comparator == nullptr || !comparator->Name().empty(), "comparator",
             "must have a name");
  faults.Add(merge_operator == nullptr || !merge_operator->Name().empty(),
             "merge_operator", "must have a name");
  CheckMemory(*this, faults);
  faults.Add(Within<int>(static_cast<int>(memtable_rep), 0, 1), "memtable_rep",
             "is not a valid memtable type");
  faults.Add(Within(block_size, size_t{512}, kMiB), "block_size",
             "must be 512 bytes to 1 MiB");
  faults.Add(!compression.empty(), "compression",
             "must name at least one level");
  faults.Add(std::all_of(compression.begin(), compression.end(),
                         [](const Compression& c) {
                           return !c.enabled() || Within(c.level(), -7, 22);
                         }),
             "compression", "must have zstd levels from -7 to 22");
  faults.Add(std::all_of(compression.begin(), compression.end(),
                         [](const Compression& c) {
                           return c.dictionary_bytes() == 0 ||
                                  Within(c.dictionary_bytes(), kKiB,
                                         256 * kKiB);
                         }),
             "compression", "must have dictionaries of 1 to 256 KiB, or none");
  const double bits = filter_policy.bits_per_key();
  faults.Add(bits == 0 || Within(bits, 1.0, 64.0), "filter_policy",
             "must have 1 to 64 bits per key, or none");
  faults.Add(Within(target_file_size_base, 16 * kKiB, 64 * kGiB),
             "target_file_size_base", "must be 16 KiB to 64 GiB");
  faults.Add(
      Within(max_bytes_for_level_base, uint64_t{16 * kKiB}, uint64_t{1} << 50),
      "max_bytes_for_level_base", "must be 16 KiB to 1 PiB");
  faults.Add(std::isfinite(max_bytes_for_level_multiplier) &&
                 Within(max_bytes_for_level_multiplier, 2.0, 100.0),
             "max_bytes_for_level_multiplier", "must be 2 to 100");
  faults.Add(Within(level0_file_num_compaction_trigger, 1, 1000),
             "level0_file_num_compaction_trigger", "must be 1 to 1000");
  faults.Add(level0_stop_writes_trigger > level0_file_num_compaction_trigger &&
                 level0_stop_writes_trigger <= 10000,
             "level0_stop_writes_trigger",
             "must be above level0_file_num_compaction_trigger, at most 10000");
  faults.Add(Within(level0_slowdown_writes_trigger, 1, 10000),
             "level0_slowdown_writes_trigger", "must be 1 to 10000");
  faults.Add(hard_pending_compaction_bytes_limit >=
                 soft_pending_compaction_bytes_limit,
             "hard_pending_compaction_bytes_limit",
             "must not be below soft_pending_compaction_bytes_limit");
  faults.Add(max_total_wal_size == 0 || max_total_wal_size >= 64 * kKiB,
             "max_total_wal_size", "must be 0 or at least 64 KiB");
  faults.Add(max_space_bytes == 0 || max_space_bytes >= kMiB, "max_space_bytes",
             "must be 0 or at least 1 MiB");
  faults.Add(Within(max_open_files.value_or(kMinFiles), kMinFiles, 1 << 30),
             "max_open_files", "must be 64 to 2^30");
  faults.Add(Within(max_background_jobs, 1, 256), "max_background_jobs",
             "must be 1 to 256");
  faults.Add(Within(max_subcompactions, 1, 64) ||
                 max_subcompactions == kAutoSubcompactions,
             "max_subcompactions", "must be 1 to 64");
  faults.Add(ttl >= absl::ZeroDuration() && ttl < absl::InfiniteDuration(),
             "ttl", "must not be negative or infinite");
  faults.Add(max_tombstone_age >= absl::ZeroDuration() &&
                 max_tombstone_age < absl::InfiniteDuration(),
             "max_tombstone_age", "must not be negative or infinite");
  CheckFeatures(*this, faults);
  CheckFileOptions(*this, faults);
  faults.Add(!column_families.contains("default"), "column_families",
             "must not name the default column family, which uses the "
             "top-level options");
  faults.Add(std::all_of(column_families.begin(), column_families.end(),
                         [](const auto& family) {
                           return CheckFamilyName(family.first).ok();
                         }),
             "column_families", "must have names of 1 to 1024 bytes");
  return WithFamilies(*this, faults.Result());
}

}  // namespace lissom

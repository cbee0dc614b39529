// Compression says how the blocks of a table are compressed. A small value
// type.
//
// Auto() packs values from about 200 bytes on, and gives frames to other rows
// and texts. All else is stored as with Zstd(-1):
//
// - data with few repetitions, which zstd decompresses faster (they still get
//   frames if these take a quarter less space, or if all but the repetitions is
//   noise, such as digests),
// - data that frames do not shrink at all,
// - entries above 16 KiB, and values in blob files,
// - tables with less than 512 KiB of entries, and all tables if
//   target_file_size_base is below 1 MiB, because an open table needs 22 KiB of
//   the cache for its dictionary.
//
// After 64 blocks that do not shrink, only each seventh is tried, until one
// does.
//
// Each packed value is compressed alone. Values up to 16 KiB use a dictionary
// that the tables of a column family share, and those up to 256 KiB use zstd.
// If your data change, or a family has several kinds, it gets further
// dictionaries. Each takes 35 KiB of the cache, and counts in
// table_memory_bytes.
//
// Packing may take up to a third more space than frames. Values up to 16 KiB
// keep frames
//
// - if packing would take more than that, because they are much like their
//   neighbours,
// - in all tables that their family writes during CompactRange, which may so
//   make a database smaller,
// - in large flushes of keys that are written in order, because no compaction
//   rewrites these,
// - in a family with ttl and no compaction filter.
//
// Merge operands are never packed, and SstFileWriter and repairs pack nothing.
//
// Each new frame and packed value is decoded and compared with the original. If
// they differ, the block is stored in another way, so nothing is lost. Flushes
// and compactions then write an error to LOG, and count the block in the metric
// frame_check_failures. DB::Open only logs it, and so do repairs and
// SstFileWriter if you set info_log.
//
// A table has two copies of its dictionary. With zstd, the first copy is part
// of the table's first block, so damage to it loses the entries of that block.
// It takes up to four times the dictionary's size, and makes this block slower
// to read if the cache lacks it.
//
// While writes are slowed down, or a call waits for background work, an idle
// background thread helps a flush or a compaction to compress. With a
// rate_limiter none does.
#ifndef LISSOM_COMPRESSION_H_
#define LISSOM_COMPRESSION_H_

#include <cstddef>

namespace lissom {

class Compression {
 public:
  // Stores blocks as they are.
  static constexpr Compression None() { return Compression(false, 0, 0); }

  // Compresses with zstd at `level`, -7 to 22. 0 is zstd's default, level 3,
  // and does not mean "no compression". Negative levels are fast (about 1 GB/s
  // to compress, 4 GB/s to decompress); 1 to 3 are the usual compromise. A
  // block that does not shrink by at least an eighth is stored uncompressed.
  //
  // `dictionary_bytes` is 0 for no dictionary, or 1 KiB to 256 KiB. Then each
  // table gets a dictionary of at most that size, which is made from its own
  // first blocks. Use it for blocks of 4 KiB with many small, similar values; 4
  // to 16 KiB are enough. Larger blocks gain little from a dictionary. A table
  // gets none if it is too small, or if a trial on its own blocks does not make
  // them at least 5 % smaller.
  // Cost of a dictionary of 4 to 16 KiB: 1 to 5 ms for each table that is
  // written. Meanwhile the builder holds blocks of 32 times the dictionary's
  // size (at most 4 MiB) in memory, and another 50 to 500 KiB. An open table
  // needs the dictionary's size and 30 KiB, which are taken from the block
  // cache.
  static constexpr Compression Zstd(int level, size_t dictionary_bytes = 0) {
    return Compression(true, level, dictionary_bytes);
  }

  // Lets lissom choose, by trials on the data. Larger values are *packed*: each
  // is compressed alone and only once, and compactions copy it. All else is
  // stored as with Frames(). Releases up to 0.5.0 refuse a database while it
  // has packed values.
  static constexpr Compression Auto() {
    Compression compression = Frames();
    compression.packs_values_ = true;
    return compression;
  }

  // Lets each table choose, by a trial on its own first blocks. Rows and texts
  // are stored in small frames with a dictionary: they take less space, and a
  // Get that misses the cache decompresses only one frame. All else is stored
  // as with Zstd(-1), and so are small tables, large values and blob files.
  // Each compaction compresses all values again. Releases up to 0.3.0 refuse a
  // database that has had frames.
  static constexpr Compression Frames() {
    Compression compression = Zstd(-1);
    compression.automatic_ = true;
    return compression;
  }

  // Returns false only for None().
  constexpr bool enabled() const { return enabled_; }
  // Returns true for Auto() and Frames().
  constexpr bool automatic() const { return automatic_; }
  // Returns true for Auto().
  constexpr bool packs_values() const { return packs_values_; }
  // Returns the `level` that was given to Zstd(), -1 if automatic(), or 0.
  constexpr int level() const { return level_; }
  // Returns the `dictionary_bytes` that were given to Zstd(), or 0.
  constexpr size_t dictionary_bytes() const { return dictionary_bytes_; }
  // Returns whether both have the same settings.
  friend constexpr bool operator==(Compression, Compression) = default;

 private:
  constexpr Compression(bool enabled, int level, size_t dictionary_bytes)
      : enabled_(enabled), level_(level), dictionary_bytes_(dictionary_bytes) {}
  bool enabled_;
  bool automatic_ = false;
  bool packs_values_ = false;
  int level_;
  size_t dictionary_bytes_;
};

}  // namespace lissom

#endif  // LISSOM_COMPRESSION_H_

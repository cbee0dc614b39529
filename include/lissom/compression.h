// Compression specifies how the blocks of an SSTable are compressed. It is a
// small value type.
//
// Auto() chooses among three formats. Values of about 200 bytes or more are
// packed, which means that each is compressed on its own. Other structured
// records and text are stored in frames, which are small units that are
// compressed with a dictionary. The following data is stored as with Zstd(-1):
//
// - Data with little repetition, which zstd decompresses faster. Such data is
//   still stored in frames if that takes 25% less space, or if the bytes that
//   do not repeat are random, as in digests.
// - Data that frames do not shrink at all.
// - Entries larger than 16 KiB, and values in blob files. If such an entry does
//   not shrink enough, as with numbers in text, Zstd(1) is tried too.
// - Tables with less than 512 KiB of entries, and all tables if
//   target_file_size_base is below 1 MiB, because an open table needs 22 KiB of
//   the block cache for its dictionary. A table with less than 512 KiB still
//   keeps the packed values that a compaction copies into it, if they save four
//   times the space of their dictionaries.
//
// For entries of 320 bytes or more, Auto() uses a fast encoding, which is
// decoded about three times as fast as that of Frames(). It makes text 25% to
// 35% larger, which is still smaller than with LZ4. It is not used if it would
// save less than 33% and take over 50% more space, as for hexadecimal digits,
// nor by compactions that erase data or are short of disk space.
//
// With Auto(), flushes and most compactions compress the data of a table only
// if that saves at least 12.5% with the fast encoding, or 33% with another one.
// After 64 blocks that do not shrink, compression is attempted on only every
// seventh block, and after 512 on every 61st, until one does shrink.
//
// Packed values up to 16 KiB are compressed with a dictionary that the tables
// of a column family share. Larger values up to 256 KiB are packed with zstd.
// If your data changes, or a family holds several kinds of data, the family
// gets additional dictionaries. Each takes 35 KiB of the block cache, and is
// counted in table_memory_bytes.
//
// Packing may take up to 33% more space than frames. Values up to 16 KiB are
// stored in frames instead of being packed in these cases:
//
// - Packing would take 33% more space than frames, or 12.5% more than Zstd(-1),
//   because the values are very similar to their neighbours.
// - The table is written while CompactRange is running on its family.
//   CompactRange can therefore make a database smaller.
// - The table comes from a large flush of keys that were written in order,
//   because no compaction rewrites such tables.
// - The family has a ttl and no compaction filter, because a shared dictionary
//   could then keep pieces of deleted values for longer than the ttl.
//
// Merge operands are never packed, and SstFileWriter and repairs pack nothing.
//
// Each new frame and packed value is decoded and compared with the original. If
// they differ, the block is stored in another format, so nothing is lost.
// Flushes and compactions then write an error to the LOG file, and count the
// block in the metric frame_check_failures. DB::Open only logs the error.
// Repairs and SstFileWriter log it if you set info_log.
//
// A table stores two copies of its dictionary. With zstd, the first copy is
// part of the table's first block, so corruption in that copy loses the entries
// of that block. This copy takes up to four times the dictionary's size, and
// makes the block slower to read when it is not cached.
//
// While writes are slowed down, or a call is waiting for background work, an
// idle background thread helps a flush or a compaction with compression. This
// does not happen if a rate_limiter is set.
#ifndef LISSOM_COMPRESSION_H_
#define LISSOM_COMPRESSION_H_

#include <cstddef>

namespace lissom {

class Compression {
 public:
  // Stores blocks uncompressed.
  static constexpr Compression None() { return Compression(false, 0, 0); }

  // Compresses with zstd at `level`, -7 to 22. Level 0 selects zstd's default,
  // level 3, and does not mean "no compression". Negative levels are fast
  // (about 1 GB/s to compress, 4 GB/s to decompress); 1 to 3 are the usual
  // compromise. A block that does not shrink by at least 12.5% is stored
  // uncompressed.
  //
  // `dictionary_bytes` is 0 for no dictionary, or 1 KiB to 256 KiB. Each table
  // then gets a dictionary of at most that size, which is built from the
  // table's first blocks. Use a dictionary for 4 KiB blocks with many small,
  // similar values; 4 to 16 KiB is enough. Larger blocks gain little from it. A
  // table gets no dictionary if it is too small, or if a trial on its own
  // blocks does not make them at least 5% smaller.
  //
  // Cost: a dictionary of 4 to 16 KiB takes 1 to 5 ms for each table that is
  // written. During that time, the table builder holds blocks totalling 32
  // times the dictionary's size (at most 4 MiB) in memory, plus another 50 to
  // 500 KiB. An open table needs the dictionary's size plus 30 KiB, which is
  // charged to the block cache.
  static constexpr Compression Zstd(int level, size_t dictionary_bytes = 0) {
    return Compression(true, level, dictionary_bytes);
  }

  // Lets lissom choose the format by running trials on the data. Larger values
  // are *packed*: each is compressed on its own and only once, and compactions
  // copy it unchanged. Everything else is stored as with Frames(), except that
  // larger entries get a faster encoding. Choose Frames() if space matters
  // most.
  static constexpr Compression Auto() {
    Compression compression = Frames();
    compression.packs_values_ = true;
    return compression;
  }

  // Chooses the format for each table by running a trial on its first blocks.
  // Structured records and text are stored in small frames with a dictionary.
  // They take less space that way, and a Get that misses the cache decompresses
  // only one frame. Other data, small tables, large values and blob files are
  // stored as with Zstd(-1). Each compaction compresses all values again.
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
  // Returns the `dictionary_bytes` that was given to Zstd(), or 0.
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

package org.rocksdb;

import java.util.ArrayList;
import java.util.List;

/** The calls that set several options. They set what RocksDB's do, so that the getters agree. */
final class Presets {
  private Presets() {}

  static <T extends DBOptionsInterface<T> & MutableDBOptionsInterface<T>> T smallDatabase(
      T options) {
    return options.setMaxFileOpeningThreads(1).setMaxOpenFiles(5000);
  }

  static <T extends MutableColumnFamilyOptionsInterface<T>> T smallFamily(T options) {
    options.setWriteBufferSize(2 << 20).setTargetFileSizeBase(2 << 20);
    options.setMaxBytesForLevelBase(10 << 20).setSoftPendingCompactionBytesLimit(256 << 20);
    return options.setHardPendingCompactionBytesLimit(1 << 30);
  }

  static BlockBasedTableConfig smallTable(Cache cache) {
    return new BlockBasedTableConfig().setBlockCache(cache).setCacheIndexAndFilterBlocks(true);
  }

  static BlockBasedTableConfig pointLookupTable(long cacheMebibytes) {
    Cache cache = new LRUCache(cacheMebibytes << 20);
    return new BlockBasedTableConfig().setBlockCache(cache).setFilterPolicy(new BloomFilter());
  }

  static <T extends ColumnFamilyOptionsInterface<T> & MutableColumnFamilyOptionsInterface<T>>
      T universalStyle(T options, long memtableBytes) {
    options.setMinWriteBufferNumberToMerge(2).setCompactionStyle(CompactionStyle.UNIVERSAL);
    return options.setWriteBufferSize(memtableBytes / 4).setMaxWriteBufferNumber(6);
  }

  static <T extends ColumnFamilyOptionsInterface<T> & MutableColumnFamilyOptionsInterface<T>>
      T levelStyle(T options, long memtableBytes) {
    universalStyle(options, memtableBytes).setCompactionStyle(CompactionStyle.LEVEL);
    options.setTargetFileSizeBase(memtableBytes / 8).setMaxBytesForLevelBase(memtableBytes);
    List<CompressionType> codecs = new ArrayList<>();
    for (int level = 0; level < options.numLevels(); level++) {
      codecs.add(level < 2 ? CompressionType.NO_COMPRESSION : CompressionType.LZ4_COMPRESSION);
    }
    return options.setLevel0FileNumCompactionTrigger(2).setCompressionPerLevel(codecs);
  }

  // It sets fields, because Kafka's subclass calls it and expects none of its setters to run.
  static Options bulkLoad(Options options) {
    options.disableAutoCompactions = true;
    options.level0FileNumCompactionTrigger = 1 << 30;
    options.level0SlowdownWritesTrigger = 1 << 30;
    options.level0StopWritesTrigger = 1 << 30;
    options.softPendingCompactionBytesLimit = 0;
    options.hardPendingCompactionBytesLimit = 0;
    options.maxCompactionBytes = 1L << 60;
    options.numLevels = 2;
    options.maxWriteBufferNumber = 6;
    options.minWriteBufferNumberToMerge = 1;
    options.maxBackgroundFlushes = 4;
    options.maxBackgroundCompactions = 2;
    options.targetFileSizeBase = 256 << 20;
    return options;
  }

  static void oldDatabase(Options options, int major, int minor) {
    int version = 100 * major + minor;
    if (version < 407) {
      options.setMaxFileOpeningThreads(1).setTableCacheNumshardbits(4);
    }
    if (version < 506) {
      options.setDelayedWriteRate(version < 502 ? 2 << 20 : 16 << 20);
    }
    options.setMaxOpenFiles(5000).setWalRecoveryMode(WALRecoveryMode.TolerateCorruptedTailRecords);
  }

  static <T extends ColumnFamilyOptionsInterface<T> & MutableColumnFamilyOptionsInterface<T>>
      T oldFamily(T options, int major, int minor) {
    int version = 100 * major + minor;
    if (version < 407) {
      smallFamily(options).setWriteBufferSize(4 << 20);
      options.setSoftPendingCompactionBytesLimit(0).setHardPendingCompactionBytesLimit(0);
    }
    if (version < 502) {
      options.setLevel0StopWritesTrigger(version < 500 ? 24 : 30);
    }
    if (version < 519) {
      options.setCompactionPriority(CompactionPriority.ByCompensatedSize);
    }
    return options;
  }
}

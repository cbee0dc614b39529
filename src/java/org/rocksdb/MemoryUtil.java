package org.rocksdb;

import java.util.Collections;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.Set;

/** Reports the total memory use of databases and caches. */
public class MemoryUtil {
  /**
   * Returns the approximate memory use by type. Either argument may be null. The result contains
   * only the types that apply to the given arguments.
   */
  public static Map<MemoryUsageType, Long> getApproximateMemoryUsageByType(
      List<RocksDB> databases, Set<Cache> caches) {
    Map<MemoryUsageType, Long> bytes = new EnumMap<>(MemoryUsageType.class);
    for (RocksDB db : databases == null ? Collections.<RocksDB>emptyList() : databases) {
      try (Call call = Call.begin()) {
        Fields in = new Fields(usage(call.use(db.handle)));
        long memtables = bytes.merge(MemoryUsageType.kMemTableTotal, in.number(), Long::sum);
        bytes.put(MemoryUsageType.kMemTableUnFlushed, memtables);
        bytes.merge(MemoryUsageType.kTableReadersTotal, in.number(), Long::sum);
      }
    }
    if (caches != null) {
      caches.forEach(
          cache -> bytes.merge(MemoryUsageType.kCacheTotal, cache.getUsage(), Long::sum));
    }
    return bytes;
  }

  private static native byte[][] usage(long db);
}

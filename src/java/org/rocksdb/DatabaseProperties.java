package org.rocksdb;

import java.util.List;
import java.util.Map;

/** The properties and sizes of a database. Null stands for the default family. */
final class DatabaseProperties {
  private final NativeHandle db;

  DatabaseProperties(NativeHandle db) {
    this.db = db;
  }

  String text(ColumnFamilyHandle family, String name) {
    try (Call call = Call.begin()) {
      return text(call.use(db), call.family(db, family), name);
    }
  }

  long number(ColumnFamilyHandle family, String name) {
    try (Call call = Call.begin()) {
      return number(call.use(db), call.family(db, family), name);
    }
  }

  Map<String, String> map(ColumnFamilyHandle family, String name) {
    try (Call call = Call.begin()) {
      return new Fields(map(call.use(db), call.family(db, family), name)).pairs();
    }
  }

  long sum(String name) {
    try (Call call = Call.begin()) {
      return sum(call.use(db), name);
    }
  }

  long sequence() {
    try (Call call = Call.begin()) {
      return sequence(call.use(db));
    }
  }

  long[] sizes(ColumnFamilyHandle family, List<Range> ranges, List<SizeApproximationFlag> flags) {
    long[] sizes = new long[ranges.size()];
    for (int i = 0; i < sizes.length; i++) {
      if (flags.contains(SizeApproximationFlag.INCLUDE_FILES)) {
        sizes[i] += sizeInTables(family, ranges.get(i));
      }
      if (flags.contains(SizeApproximationFlag.INCLUDE_MEMTABLES)) {
        sizes[i] += sizeInMemtables(family, ranges.get(i)).size;
      }
    }
    return sizes;
  }

  private long sizeInTables(ColumnFamilyHandle family, Range range) {
    try (Call call = Call.begin()) {
      long start = call.bytes(range.start.view());
      return sizeInTables(
          call.use(db), call.family(db, family), start, call.bytes(range.limit.view()));
    }
  }

  RocksDB.CountAndSize sizeInMemtables(ColumnFamilyHandle family, Range range) {
    try (Call call = Call.begin()) {
      long start = call.bytes(range.start.view());
      long limit = call.bytes(range.limit.view());
      long[] both = sizeInMemtables(call.use(db), call.family(db, family), start, limit);
      return new RocksDB.CountAndSize(both[0], both[1]);
    }
  }

  private static native String text(long db, long family, String name);

  private static native long number(long db, long family, String name);

  private static native byte[][] map(long db, long family, String name);

  private static native long sum(long db, String name);

  private static native long sequence(long db);

  private static native long sizeInTables(long db, long family, long start, long limit);

  private static native long[] sizeInMemtables(long db, long family, long start, long limit);
}

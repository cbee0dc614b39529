package org.rocksdb;

import java.util.ArrayList;
import java.util.List;

/** The calls that rewrite or remove the tables of a key range. */
final class TableRanges {
  private TableRanges() {}

  static void clip(NativeHandle db, ColumnFamilyHandle family, byte[] begin, byte[] end) {
    try (Call call = Call.begin()) {
      clip(call.use(db), family.addressIn(call, db), call.bytes(begin), call.bytes(end));
    }
  }

  static void delete(
      NativeHandle db, ColumnFamilyHandle family, List<byte[]> ranges, boolean includesEnd) {
    if (ranges.size() % 2 != 0) {
      throw new IllegalArgumentException("Each range needs two keys");
    }
    for (int i = 0; i < ranges.size(); i += 2) {
      try (Call call = Call.begin()) {
        long begin = call.bytesOrNull(ranges.get(i));
        long end = call.bytesOrNull(ranges.get(i + 1));
        delete(call.use(db), family.addressIn(call, db), begin, end, includesEnd);
      }
    }
  }

  static List<String> compact(
      NativeHandle db,
      CompactionOptions options,
      ColumnFamilyHandle family,
      List<String> files,
      int outputLevel,
      CompactionJobInfo info) {
    options.checkOpen();
    try (Call call = Call.begin()) {
      String[] names = files.toArray(new String[0]);
      byte[][] fields = compact(call.use(db), call.family(db, family), names, outputLevel);
      CompactionJobInfo result = EventReceiver.compaction(new Fields(fields));
      if (info != null) {
        info.assign(result);
      }
      return new ArrayList<>(result.outputFiles());
    }
  }

  private static native void clip(long db, long family, long begin, long end);

  private static native void delete(long db, long family, long begin, long end, boolean withEnd);

  private static native byte[][] compact(long db, long family, String[] names, int outputLevel);
}

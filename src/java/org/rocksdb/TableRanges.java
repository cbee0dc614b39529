package org.rocksdb;

import java.util.ArrayList;
import java.util.List;

/** The calls that rewrite a key range: {@code compactFiles} and {@code clipColumnFamily}. */
final class TableRanges {
  private TableRanges() {}

  static void clip(NativeHandle db, ColumnFamilyHandle family, byte[] begin, byte[] end) {
    try (Call call = Call.begin()) {
      clip(call.use(db), family.addressIn(call, db), call.bytes(begin), call.bytes(end));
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

  private static native byte[][] compact(long db, long family, String[] names, int outputLevel);
}

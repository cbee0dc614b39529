package org.rocksdb;

import java.util.List;
import org.rocksdb.CompactRangeOptions.BottommostLevelCompaction;

/** The calls that flush, compact, check or tune a database. */
final class Upkeep {
  private final NativeHandle db;
  private int pauses; // Guarded by this.

  Upkeep(NativeHandle db) {
    this.db = db;
  }

  void run(NativeHandle.Action action) throws RocksDBException {
    try (Call call = Call.begin()) {
      action.run(call.use(db));
    }
  }

  void flush(FlushOptions options, List<ColumnFamilyHandle> families) {
    options.checkOpen();
    try (Call call = Call.begin()) {
      flush(call.use(db), call.families(db, families), options.waitForFlush());
    }
  }

  void compact(ColumnFamilyHandle family, byte[] begin, byte[] end, CompactRangeOptions options)
      throws RocksDBException {
    boolean forces = false;
    if (options != null) {
      options.checkOpen();
      options.checkServed();
      forces = options.bottommostLevelCompaction().compareTo(BottommostLevelCompaction.kForce) >= 0;
    }
    try (Call call = Call.begin()) {
      compact(
          call.use(db),
          call.family(db, family),
          forces,
          bound(call, begin),
          bound(call, end),
          options == null ? null : options.cancelFlag);
    }
  }

  /** As in RocksDB's jar, an empty key is no bound either. */
  private static long bound(Call call, byte[] key) {
    return key == null || key.length == 0 ? 0 : call.bytes(key);
  }

  synchronized void pause() throws RocksDBException {
    try {
      run(address -> pause(address, true));
    } catch (RocksDBException e) {
      run(address -> pause(address, pauses > 0));
      throw e;
    }
    pauses++;
  }

  synchronized void resume() throws RocksDBException {
    if (pauses == 0) {
      throw Errors.of(Status.Code.InvalidArgument, "Background work is not paused");
    }
    run(address -> pause(address, pauses > 1));
    pauses--;
  }

  void cancel(boolean waits) {
    try (Call call = Call.begin()) {
      cancel(call.use(db), waits);
    }
  }

  void setOptions(ColumnFamilyHandle family, MutableColumnFamilyOptions options)
      throws RocksDBException {
    try (Call call = Call.begin()) {
      setOptions(call.use(db), family.addressIn(call, db), options.getKeys(), options.getValues());
    }
    options.applyTo(family.options);
  }

  void ingest(ColumnFamilyHandle family, List<String> paths, IngestExternalFileOptions options)
      throws RocksDBException {
    options.checkOpen();
    options.checkServed();
    try (Call call = Call.begin()) {
      ingest(
          call.use(db),
          family.addressIn(call, db),
          paths.toArray(new String[0]),
          options.moveFiles(),
          options.allowGlobalSeqNo(),
          options.allowBlockingFlush());
    }
  }

  static native void flushWal(long db, boolean syncs);

  static native void holdFiles(long db);

  static native void releaseFiles(long db, boolean endsAll);

  static native void verify(long db);

  static native void catchUp(long db);

  private static native void flush(long db, long[] families, boolean waits);

  private static native void compact(
      long db, long family, boolean forces, long begin, long end, Object cancelFlag);

  private static native void pause(long db, boolean pauses);

  private static native void cancel(long db, boolean waits);

  private static native void setOptions(long db, long family, String[] names, String[] values);

  private static native void ingest(
      long db, long family, String[] paths, boolean moves, boolean mayOverlap, boolean mayFlush);
}

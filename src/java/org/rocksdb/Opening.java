package org.rocksdb;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.List;
import java.util.Objects;

/** Collects how a database is to be opened, and opens it. */
final class Opening {
  // As in native/databases.cc.
  private enum Mode {
    WRITER,
    READER,
    READER_WITHOUT_LOG,
    LOCKS,
    OPTIMISTIC
  }

  private final DBOptions options;
  private final String path;
  private final List<ColumnFamilyDescriptor> families = new ArrayList<>();
  private final List<ColumnFamilyHandle> handles;
  private Mode mode = Mode.WRITER;
  private long[] ttlSeconds = {}; // Empty unless it is a TtlDB.
  private long[] lockLimits = {};

  Opening(Options options, String path) {
    this(new DBOptions(options), path, onlyDefaultFamily(options), new ArrayList<>());
  }

  Opening(
      DBOptions options,
      String path,
      List<ColumnFamilyDescriptor> families,
      List<ColumnFamilyHandle> handles) {
    options.checkOpen();
    this.options = new DBOptions(options);
    this.path = path;
    families.forEach(family -> this.families.add(family.copy()));
    this.handles = Objects.requireNonNull(handles);
  }

  private static List<ColumnFamilyDescriptor> onlyDefaultFamily(Options options) {
    options.checkOpen();
    return Collections.singletonList(
        new ColumnFamilyDescriptor(
            RocksDB.DEFAULT_COLUMN_FAMILY, new ColumnFamilyOptions(options)));
  }

  Opening readOnly(boolean needsEmptyLog) {
    mode = needsEmptyLog ? Mode.READER_WITHOUT_LOG : Mode.READER;
    return this;
  }

  Opening ttl(List<Integer> secondsOfEachFamily) {
    if (secondsOfEachFamily.size() != families.size()) {
      throw new IllegalArgumentException("Each column family needs one time to live");
    }
    ttlSeconds = secondsOfEachFamily.stream().mapToLong(Integer::longValue).toArray();
    return this;
  }

  Opening locks(TransactionDBOptions how) {
    mode = Mode.LOCKS;
    lockLimits = new long[] {how.defaultLockTimeout, how.transactionLockTimeout, how.maxNumLocks};
    return this;
  }

  Opening optimistic() {
    mode = Mode.OPTIMISTIC;
    return this;
  }

  /** Opens the database, and makes the given object its owner. */
  <T extends RocksDB> T open(T db) throws RocksDBException {
    ColumnFamilyDescriptor defaultFamily = defaultFamily();
    NativeHandle opened = NativeHandle.of("database", openEngine(), Opening::free).striped();
    try {
      try {
        db.isReadOnly = mode == Mode.READER || mode == Mode.READER_WITHOUT_LOG;
        db.attach(opened, path, options, new ColumnFamilyHandle(opened, defaultFamily, true));
        for (ColumnFamilyDescriptor family : families) {
          handles.add(new ColumnFamilyHandle(opened, family, false));
        }
      } finally {
        options.listeners().forEach(listener -> listener.opened(db));
      }
      return db;
    } catch (Throwable e) {
      opened.closeAndWait(RocksDB::closeEngine);
      throw e;
    }
  }

  private ColumnFamilyDescriptor defaultFamily() {
    for (ColumnFamilyDescriptor family : families) {
      if (Arrays.equals(family.getName(), RocksDB.DEFAULT_COLUMN_FAMILY)) {
        return family;
      }
    }
    throw new IllegalArgumentException("The descriptors must include the default column family");
  }

  private long openEngine() throws RocksDBException {
    try (Call call = Call.begin()) {
      byte[][] names = new byte[families.size()][];
      long[] ofFamilies = new long[names.length];
      for (int i = 0; i < names.length; i++) {
        names[i] = families.get(i).getName();
        ofFamilies[i] = call.own(NativeOptions.of(null, families.get(i).getOptions()));
      }
      long ofDatabase = call.own(NativeOptions.of(options, null));
      return open(ofDatabase, path, names, ofFamilies, ttlSeconds, mode.ordinal(), lockLimits);
    } catch (RocksDBException e) {
      protectSnapshotOfZeebe(e);
      throw e;
    }
  }

  /**
   * Zeebe's snapshot store takes any Exception from an open for corruption. It then starts without
   * that snapshot, and later deletes it. Only an Error stops it. The code InvalidArgument means
   * that the files are not corrupt, but have a format that this jar cannot read.
   */
  private void protectSnapshotOfZeebe(RocksDBException e) {
    if (e.getStatus().getCode() == Status.Code.InvalidArgument
        && Arrays.stream(e.getStackTrace())
            .anyMatch(frame -> frame.getClassName().startsWith("io.camunda.zeebe.snapshots."))) {
      throw new Error(
          "lissom cannot open Zeebe's snapshot "
              + path
              + ". Nothing was changed. Start this broker with the jar that wrote the snapshot."
              + " `lissom import` can copy a snapshot of RocksDB, but do not replace the snapshot"
              + " with the copy, because Zeebe discards a snapshot whose files have changed.",
          e);
    }
  }

  static List<byte[]> listFamilies(Options options, String path) throws RocksDBException {
    try (Call call = Call.begin()) {
      return Arrays.asList(list(call.own(NativeOptions.of(options.getEnv())), path));
    }
  }

  static void destroyDatabase(Options options, String path) throws RocksDBException {
    try (Call call = Call.begin()) {
      destroy(call.own(NativeOptions.of(options.getEnv())), path);
    }
  }

  private static native long open(
      long db, String path, byte[][] names, long[] options, long[] ttls, int mode, long[] timeouts);

  private static native byte[][] list(long options, String path);

  private static native void destroy(long options, String path);

  private static native void free(long db);
}

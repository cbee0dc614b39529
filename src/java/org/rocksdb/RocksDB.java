package org.rocksdb;

import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;

/**
 * A lissom database: a sorted map from bytes to bytes that is stored in a directory.
 *
 * <p>It is thread-safe. Closing it also closes its iterators, snapshots, transactions and column
 * family handles. Any later use of them throws IllegalStateException.
 */
public class RocksDB extends RocksObject {
  public static final byte[] DEFAULT_COLUMN_FAMILY = "default".getBytes(StandardCharsets.UTF_8);
  public static final int NOT_FOUND = -1;

  private final Object closeLock; // Null in a view.

  // All are set once, before the program gets the object.
  DBOptions dbOptions;
  ColumnFamilyHandle defaultFamily;
  Writes writes;
  private Reads reads;
  private Upkeep upkeep;
  private DatabaseProperties properties;
  String path;
  boolean isReadOnly;

  /** The version of RocksDB whose API this jar implements. */
  public static class Version {
    private final int[] numbers;

    public Version(byte major, byte minor, byte patch) {
      numbers = new int[] {major, minor, patch};
    }

    public int getMajor() {
      return numbers[0];
    }

    public int getMinor() {
      return numbers[1];
    }

    public int getPatch() {
      return numbers[2];
    }

    @Override
    public String toString() {
      return getMajor() + "." + getMinor() + "." + getPatch();
    }
  }

  RocksDB() {
    closeLock = new Object();
  }

  /** Makes a view of a database. Closing the view does nothing. */
  RocksDB(RocksDB owner) {
    attach(owner.handle, owner.path, owner.dbOptions, owner.defaultFamily);
    upkeep = owner.upkeep;
    closeLock = null;
    disOwnNativeHandle();
  }

  final void attach(NativeHandle opened, String at, DBOptions options, ColumnFamilyHandle family) {
    handle = opened;
    path = at;
    dbOptions = options;
    defaultFamily = family;
    writes = new Writes(opened);
    reads = new Reads(opened);
    upkeep = new Upkeep(opened);
    properties = new DatabaseProperties(opened);
    register();
  }

  /** Loads the native library now, instead of at its first use. */
  public static void loadLibrary() {
    NativeLibraryLoader.load();
  }

  /**
   * Loads the native library from the jar. It ignores the paths, because only that library matches
   * these classes.
   */
  public static void loadLibrary(List<String> paths) {
    NativeLibraryLoader.load();
  }

  public static Version rocksdbVersion() {
    return new Version((byte) 11, (byte) 14, (byte) 0);
  }

  /**
   * Makes all writes durable, and releases the directory. Calls that are waiting in other threads
   * fail. An error is only written to the LOG file; use {@link #closeE} to have it thrown.
   *
   * <p>Closing waits for the database's callbacks. If a callback closes a database, the call
   * therefore returns immediately, and another thread does the work. The exception is a listener
   * that closes a database that has no listeners; that call waits as usual.
   */
  @Override
  public void close() {
    shutDownQuietly();
  }

  /**
   * Closes the database like {@link #close}, but throws any error. The database is closed even
   * then.
   */
  public void closeE() throws RocksDBException {
    shutDown();
  }

  private void shutDownQuietly() {
    try {
      shutDown();
    } catch (RocksDBException e) {
      // LOG has it, and programs do not expect that close throws.
    }
  }

  private void shutDown() throws RocksDBException {
    if (closeLock == null) {
      return;
    }
    boolean isFirst = owningHandle_.getAndSet(false);
    if (!Call.isInCallback() || (!Callbacks.isConfined() && dbOptions.listeners.isEmpty())) {
      // A second caller waits, too: it may be a shutdown hook, after which the process ends.
      synchronized (closeLock) {
        if (handle.isOpen()) {
          upkeep.run(RocksDB::awaitListeners); // They may still use the database.
          try {
            if (!dbOptions.listeners.isEmpty()) {
              upkeep.run(RocksDB::closeEngine); // They may read during the last events.
            }
          } finally {
            handle.closeAndWait(RocksDB::closeEngine);
          }
        }
      }
    } else if (isFirst) {
      Thread closer = new Thread(this::shutDownQuietly, "lissom-close");
      closer.setDaemon(false);
      closer.start();
    }
  }

  public boolean isClosed() {
    return !handle.isOpen() || (closeLock != null && !owningHandle_.get());
  }

  public ColumnFamilyHandle createColumnFamily(ColumnFamilyDescriptor family)
      throws RocksDBException {
    return createFamily(family, 0);
  }

  /**
   * Creates the column families one by one. After an error, the ones that were already created
   * remain.
   */
  public List<ColumnFamilyHandle> createColumnFamilies(List<ColumnFamilyDescriptor> families)
      throws RocksDBException {
    List<ColumnFamilyHandle> handles = new ArrayList<>();
    for (ColumnFamilyDescriptor family : families) {
      handles.add(createFamily(family, 0));
    }
    return handles;
  }

  public List<ColumnFamilyHandle> createColumnFamilies(
      ColumnFamilyOptions options, List<byte[]> names) throws RocksDBException {
    List<ColumnFamilyDescriptor> families = new ArrayList<>();
    names.forEach(name -> families.add(new ColumnFamilyDescriptor(name, options)));
    return createColumnFamilies(families);
  }

  final ColumnFamilyHandle createFamily(ColumnFamilyDescriptor family, int ttlSeconds)
      throws RocksDBException {
    try (Call call = Call.begin()) {
      long options = call.own(NativeOptions.of(null, family.getOptions()));
      createFamily(call.use(handle), options, family.getName(), ttlSeconds);
      return new ColumnFamilyHandle(handle, family.copy(), false);
    }
  }

  /** Removes a column family and all its keys. Only existing iterators can still read it. */
  public void dropColumnFamily(ColumnFamilyHandle family) throws RocksDBException {
    try (Call call = Call.begin()) {
      dropFamily(call.use(handle), family.addressIn(call, handle));
    }
  }

  public void dropColumnFamilies(List<ColumnFamilyHandle> families) throws RocksDBException {
    for (ColumnFamilyHandle family : families) {
      dropColumnFamily(family);
    }
  }

  public void destroyColumnFamilyHandle(ColumnFamilyHandle family) {
    family.handleIn(handle);
    family.close();
  }

  private ColumnFamilyHandle orDefault(ColumnFamilyHandle family) {
    ColumnFamilyHandle chosen = family == null ? defaultFamily : family;
    chosen.handleIn(handle).checkOpen();
    return chosen;
  }

  /** Releases a snapshot. Iterators that were created with it keep working. Null is ignored. */
  public void releaseSnapshot(Snapshot snapshot) {
    if (snapshot != null) {
      snapshot.handleIn(handle).close();
    }
  }

  public void enableAutoCompaction(List<ColumnFamilyHandle> families) throws RocksDBException {
    if (families == null) {
      return;
    }
    for (ColumnFamilyHandle family : families) {
      setOptions(
          family, MutableColumnFamilyOptions.builder().setDisableAutoCompactions(false).build());
    }
  }

  /**
   * Applies maxTotalWalSize, and rejects a change of avoidFlushDuringShutdown. The other options
   * only tune performance; their new values are saved, but do not affect the open database.
   */
  public void setDBOptions(MutableDBOptions options) throws RocksDBException {
    handle.checkOpen();
    DBOptions changed = new DBOptions(dbOptions);
    options.applyTo(changed);
    if (changed.avoidFlushDuringShutdown() != dbOptions.avoidFlushDuringShutdown()) {
      throw Errors.notSupported("a new avoid_flush_during_shutdown for an open database");
    }
    NativeOptions.change(handle, changed);
    options.applyTo(dbOptions);
  }

  private static native void awaitListeners(long db);

  static native void closeEngine(long db) throws RocksDBException;

  private static native void createFamily(long db, long options, byte[] name, int ttlSeconds);

  private static native void dropFamily(long db, long family);
}

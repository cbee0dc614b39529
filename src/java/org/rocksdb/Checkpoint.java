package org.rocksdb;

/** Creates copies of a database that share its SSTables through hard links. */
public class Checkpoint extends RocksObject {
  private final NativeHandle database;

  private Checkpoint(NativeHandle database) {
    this.database = database;
  }

  public static Checkpoint create(RocksDB db) {
    if (db == null) {
      throw new IllegalArgumentException("The database is null");
    }
    db.handle.checkOpen();
    return new Checkpoint(db.handle);
  }

  /**
   * Creates a durable database in a new directory. It contains all writes so far, including writes
   * that skipped the WAL.
   */
  public void createCheckpoint(String path) throws RocksDBException {
    checkOpen();
    try (Call call = Call.begin()) {
      write(call.use(database), path);
    }
  }

  /** Writes the current keys and values of a column family into a new directory. */
  public ExportImportFilesMetaData exportColumnFamily(ColumnFamilyHandle family, String path)
      throws RocksDBException {
    checkOpen();
    return ExportImportFilesMetaData.exportFrom(database, family, path);
  }

  private static native void write(long database, String path) throws RocksDBException;
}

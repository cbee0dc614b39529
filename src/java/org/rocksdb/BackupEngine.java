package org.rocksdb;

import java.util.ArrayList;
import java.util.List;

/**
 * Keeps backups in one directory, in lissom's format. The backups share their SSTables. This class
 * is thread-safe.
 */
public class BackupEngine extends RocksObject {
  private BackupEngine(NativeHandle handle) {
    super(handle);
  }

  /** Opens the backup directory. Databases are restored into the file system of {@code env}. */
  public static BackupEngine open(Env env, BackupEngineOptions options) throws RocksDBException {
    options.checkOpen();
    try (Call call = Call.begin()) {
      long from = call.own(NativeOptions.of(env));
      long to = options.backupEnv == null ? from : call.own(NativeOptions.of(options.backupEnv));
      long backups = create(options.backupDir, to, from, options.destroyOldData);
      return new BackupEngine(NativeHandle.of("BackupEngine", backups, BackupEngine::free));
    }
  }

  /**
   * Creates a durable backup. It contains all writes so far, including writes that skipped the WAL,
   * so you need not flush first.
   */
  public synchronized void createNewBackupWithMetadata(RocksDB db, String metadata, boolean flushes)
      throws RocksDBException {
    try (Call call = Call.begin()) {
      add(call.use(handle), call.use(db.handle), metadata);
    }
  }

  /** Deletes all backups except the {@code keep} newest. */
  public synchronized void purgeOldBackups(int keep) throws RocksDBException {
    try (Call call = Call.begin()) {
      purge(call.use(handle), keep);
    }
  }

  public synchronized void deleteBackup(int id) throws RocksDBException {
    try (Call call = Call.begin()) {
      delete(call.use(handle), id);
    }
  }

  private synchronized List<BackupInfo> list(boolean intact) {
    List<BackupInfo> backups = new ArrayList<>();
    try (Call call = Call.begin()) {
      for (Fields in = new Fields(describe(call.use(handle), intact)); in.hasMore(); ) {
        String text = in.text();
        String metadata = text.isEmpty() ? null : text;
        backups.add(new BackupInfo(in.integer(), in.number(), in.number(), in.integer(), metadata));
      }
    } catch (RocksDBException error) {
      throw new IllegalStateException(error);
    }
    return backups;
  }

  private void restoreTo(long id, String path, String walPath, RestoreOptions options)
      throws RocksDBException {
    try (Call call = Call.begin()) {
      restore(call.use(handle), id, path, walPath, options.keepLogFiles);
    }
  }

  private static native long create(String path, long ofBackups, long ofDatabases, boolean destroys)
      throws RocksDBException;

  private static native void free(long backups);

  private static native void add(long backups, long db, String metadata) throws RocksDBException;

  private static native void purge(long backups, int keep) throws RocksDBException;

  private static native void delete(long backups, long id) throws RocksDBException;

  private static native byte[][] describe(long backups, boolean intact) throws RocksDBException;

  private static native void restore(long backups, long id, String path, String wal, boolean keeps)
      throws RocksDBException;
}

package org.rocksdb;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/** Describes the files of a database. */
final class Metadata {
  private static final int LEVELS = 7;

  private final byte[] familyName;
  private final List<LiveFileMetaData> tables = new ArrayList<>();

  private Metadata(RocksDB db, ColumnFamilyHandle family, boolean ofAll) {
    try (Call call = Call.begin()) {
      Fields in = new Fields(tables(call.use(db.handle), call.family(db.handle, family), ofAll));
      familyName = in.bytes();
      while (in.hasMore()) {
        tables.add(
            new LiveFileMetaData(
                db.path,
                "/" + in.text(),
                in.number(),
                in.number(),
                in.number(),
                in.bytes(),
                in.bytes(),
                in.number(),
                in.number(),
                in.bytes(),
                in.integer()));
      }
    } catch (RocksDBException error) {
      throw new IllegalStateException(error);
    }
    FileChecksums checksums = new FileChecksums(db);
    tables.forEach(table -> table.checksums = checksums);
  }

  static List<LiveFileMetaData> liveTables(RocksDB db) {
    return new Metadata(db, null, true).tables;
  }

  static ColumnFamilyMetaData family(RocksDB db, ColumnFamilyHandle family) {
    Metadata all = new Metadata(db, family, false);
    List<LevelMetaData> levels = new ArrayList<>();
    while (levels.size() < LEVELS) {
      List<SstFileMetaData> its = new ArrayList<>();
      all.tables.stream().filter(table -> table.level() == levels.size()).forEach(its::add);
      levels.add(new LevelMetaData(levels.size(), bytesOf(its), its));
    }
    return new ColumnFamilyMetaData(bytesOf(all.tables), all.tables.size(), all.familyName, levels);
  }

  private static long bytesOf(List<? extends SstFileMetaData> tables) {
    return tables.stream().mapToLong(SstFileMetaData::size).sum();
  }

  static Map<String, TableProperties> tableProperties(RocksDB db, ColumnFamilyHandle family) {
    Map<String, TableProperties> byPath = new HashMap<>();
    for (LiveFileMetaData table : new Metadata(db, family, false).tables) {
      TableProperties its =
          new TableProperties(table.columnFamilyName(), table.size(), table.numEntries());
      its.deletions = table.numDeletions();
      byPath.put(table.path() + table.fileName(), its);
    }
    return byPath;
  }

  static RocksDB.LiveFiles liveFiles(RocksDB db, boolean flushes) throws RocksDBException {
    try (Call call = Call.begin()) {
      Fields in = new Fields(files(call.use(db.handle), flushes));
      return new RocksDB.LiveFiles(in.number(), in.texts());
    }
  }

  static List<LogFile> logs(RocksDB db) {
    List<LogFile> logs = new ArrayList<>();
    try (Call call = Call.begin()) {
      for (Fields in = new Fields(logs(call.use(db.handle))); in.hasMore(); ) {
        WalFileType type = in.flag() ? WalFileType.kAliveLogFile : WalFileType.kArchivedLogFile;
        logs.add(new LogFile("/" + in.text(), in.number(), in.number(), type));
      }
    }
    logs.sort(Comparator.comparingLong(LogFile::logNumber));
    return logs;
  }

  private static native byte[][] logs(long db);

  private static native byte[][] tables(long db, long family, boolean ofAll)
      throws RocksDBException;

  private static native byte[][] files(long db, boolean flushes) throws RocksDBException;
}

package org.rocksdb;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.TreeSet;
import org.junit.jupiter.api.Test;
import org.rocksdb.Status.Code;

/** Tests checkpoints, backups, tables and the feed. Most tests also pass on RocksDB 11.8. */
class CopiesTest extends DatabaseFixture {
  private String valuesIn(String name) throws RocksDBException {
    try (RocksDB copy = RocksDB.open(new Options(), path(name))) {
      return values(copy.newIterator());
    }
  }

  @Test
  void aCheckpointHasUnloggedWrites() throws Exception {
    put("a");
    db.put(write.setDisableWAL(true), KEY, KEY);
    try (Checkpoint checkpoint = Checkpoint.create(db)) {
      checkpoint.createCheckpoint(path("copy"));
      assertFails(Code.InvalidArgument, () -> checkpoint.createCheckpoint(path("copy")));
    }
    put("b");
    assertEquals("a key", valuesIn("copy"));
  }

  @Test
  void backupsAreRestoredAndKeepTheirMetadata() throws Exception {
    Path place = Files.createDirectory(directory.resolve("backups"));
    BackupEngineOptions where = new BackupEngineOptions(place.toString());
    try (BackupEngine backups = BackupEngine.open(Env.getDefault(), where)) {
      for (String key : List.of("a", "b", "c")) {
        put(key);
        backups.createNewBackupWithMetadata(db, key, true);
      }
      backups.createNewBackup(db);
    }
    try (BackupEngine backups = BackupEngine.open(Env.getDefault(), where)) {
      backups.purgeOldBackups(3);
      backups.deleteBackup(3);
      backups.garbageCollect();
      assertFails(Code.NotFound, () -> backups.deleteBackup(1));
      assertEquals(
          List.of("2 b", "4 null"),
          backups.getBackupInfo().stream()
              .map(it -> it.backupId() + " " + it.appMetadata())
              .toList());
      assertEquals(0, backups.getCorruptedBackups().length);
      backups.restoreDbFromBackup(2, path("copy"), path("copy"), new RestoreOptions(false));
      assertEquals("a b", valuesIn("copy"));
      backups.restoreDbFromLatestBackup(path("copy"), path("copy"), new RestoreOptions(false));
      assertEquals("a b c", valuesIn("copy"));
    }
    try (BackupEngine backups =
        BackupEngine.open(Env.getDefault(), where.setDestroyOldData(true))) {
      assertEquals(List.of(), backups.getBackupInfo());
      assertFalse(filesIn(place).toString().contains("metadata"));
    }
  }

  @Test
  void theLiveFilesMakeACopy() throws Exception {
    put("a");
    db.disableFileDeletions();
    RocksDB.LiveFiles live = db.getLiveFiles();
    db.compactRange();
    assertEquals("a", valuesInCopyOf(live));
  }

  @Test
  void unfinishedAndReplacedFilesAreNotLive() throws Exception {
    db.disableFileDeletions();
    for (int i = 0; i < 2; i++) {
      put("a", "b");
      flush();
    }
    db.compactRange();
    for (String unfinished : List.of("900001.sst", "900002.blob")) {
      Files.write(Path.of(path("db"), unfinished), KEY);
    }
    Files.createFile(Path.of(path("db"), "900003.log"));
    List<String> tables = db.getLiveFilesMetaData().stream().map(it -> it.fileName()).toList();
    try (RocksDB reader = RocksDB.openReadOnly(options, path("db"))) {
      for (RocksDB each : List.of(db, reader)) {
        TreeSet<String> names = new TreeSet<>(each.getLiveFiles(false).files);
        assertEquals(tables, names.stream().filter(name -> name.endsWith(".sst")).toList());
        assertFalse(names.stream().anyMatch(name -> name.startsWith("/9")), names.toString());
      }
    }
    assertFalse(db.getSortedWalFiles().stream().anyMatch(log -> log.logNumber() == 900003));
  }

  @Test
  void liveFilesHaveWritesThatWereNotFlushed() throws Exception {
    put("a");
    flush();
    put("b");
    db.disableFileDeletions();
    assertEquals("a b", valuesInCopyOf(db.getLiveFiles(false)));
  }

  private String valuesInCopyOf(RocksDB.LiveFiles live) throws Exception {
    Files.createDirectory(directory.resolve("copy"));
    for (String name : live.files) {
      byte[] all = Files.readAllBytes(Path.of(path("db") + name));
      int size = name.contains("MANIFEST") ? (int) live.manifestFileSize : all.length;
      Files.write(Path.of(path("copy") + name), Arrays.copyOf(all, size));
    }
    return valuesIn("copy");
  }

  @Test
  void aWrittenTableIsReadAndIngested() throws Exception {
    put("b", "d");
    try (SstFileWriter writer = new SstFileWriter(new EnvOptions(), options)) {
      assertFails(Code.InvalidArgument, () -> writer.put(KEY, KEY));
      writer.open(path("table"));
      writer.put(new Slice("a"), new Slice("1"));
      writer.delete(bytes("b"));
      writer.put(direct(bytes("c")), direct(bytes("2")));
      assertFails(Code.InvalidArgument, () -> writer.put(bytes("a"), KEY));
      writer.finish();
      assertEquals(Files.size(directory.resolve("table")), writer.fileSize());
    }
    try (SstFileReader reader = new SstFileReader(options)) {
      reader.open(path("table"));
      reader.verifyChecksum();
      assertEquals(3, reader.getTableProperties().getNumEntries());
      try (SstFileReaderIterator iterator = reader.newIterator(read)) {
        iterator.seek(bytes("b"));
        assertEquals("c2", text(iterator.key()) + text(iterator.value()));
      }
    }
    db.ingestExternalFile(List.of(path("table")), new IngestExternalFileOptions());
    assertEquals("1 2 d", values(db.newIterator()));
  }

  @Test
  void theFeedRepeatsWrites() throws Exception {
    put("a", "b", "c");
    List<Long> sequences = new ArrayList<>();
    try (TransactionLogIterator feed = db.getUpdatesSince(2);
        RocksDB copy = RocksDB.open(options, path("copy"))) {
      for (; feed.isValid(); feed.next()) {
        TransactionLogIterator.BatchResult update = feed.getBatch();
        sequences.add(update.sequenceNumber());
        copy.write(write, update.writeBatch());
      }
      feed.status();
    }
    assertEquals(List.of(2L, 3L), sequences);
    assertEquals("b c", valuesIn("copy"));
  }

  @Test
  void theFeedIsAWalIteratorThatPollsForNewWrites() throws Exception {
    put("a");
    try (WalIterator feed = db.getUpdatesSince(1)) {
      feed.next();
      assertEquals(false, feed.isValid());
      put("b");
      feed.next();
      feed.status();
      WalIterator.BatchResult update = feed.getBatch();
      assertEquals(2, update.sequenceNumber());
      assertEquals(1, update.writeBatch().count());
    }
  }

  @Test
  void listsItsLogsWithThoseThatAreOnlyKept() throws Exception {
    Files.createFile(Path.of(path("db"), "program.log"));
    db.disableFileDeletions();
    put("a");
    flush();
    put("b");
    List<LogFile> logs = db.getSortedWalFiles();
    assertEquals(
        List.of(WalFileType.kArchivedLogFile, WalFileType.kAliveLogFile),
        logs.stream().map(LogFile::type).toList());
    for (LogFile log : logs) {
      assertEquals(String.format("/%06d.log", log.logNumber()), log.pathName());
      assertEquals(Files.size(Path.of(path("db") + log.pathName())), log.sizeFileBytes());
    }
  }

  @Test
  void unfinishedTableStaysOnlyIfItGotNoKey() throws Exception {
    try (SstFileWriter writer = new SstFileWriter(new EnvOptions(), options)) {
      writer.open(path("first"));
      writer.open(path("partial"));
      writer.put(KEY, KEY);
      writer.open(path("last"));
      assertFails(Code.InvalidArgument, writer::finish);
    }
    assertEquals(0, Files.size(directory.resolve("first")));
    assertEquals(0, Files.size(directory.resolve("last")));
    assertFalse(Files.exists(directory.resolve("partial")));
  }
}

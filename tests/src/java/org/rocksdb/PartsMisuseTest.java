package org.rocksdb;

import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.nio.file.Files;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.rocksdb.Status.Code;

/** Misuses indexed batches, checkpoints, backups, tables, the feed and statistics. */
class PartsMisuseTest extends DatabaseFixture {
  private BackupEngine backups() throws RocksDBException {
    return BackupEngine.open(Env.getDefault(), new BackupEngineOptions(directory.toString()));
  }

  @Test
  void nothingUsesAClosedDatabase() throws Exception {
    put("a");
    Checkpoint checkpoint = Checkpoint.create(db);
    TransactionLogIterator feed = db.getUpdatesSince(0);
    try (BackupEngine backups = backups();
        WriteBatchWithIndex batch = new WriteBatchWithIndex()) {
      RocksIterator iterator = batch.newIteratorWithBase(db.newIterator());
      db.close();
      assertAllThrow(
          IllegalStateException.class,
          () -> checkpoint.createCheckpoint(path("copy")),
          feed::next,
          iterator::seekToFirst,
          db::getLiveFilesMetaData,
          () -> backups.createNewBackup(db),
          () -> batch.getFromBatchAndDB(db, read, KEY),
          () -> MemoryUtil.getApproximateMemoryUsageByType(List.of(db), null));
    }
  }

  @Test
  void closedObjectsThrow() throws Exception {
    BackupEngine backups = backups();
    WriteBatchWithIndex batch = new WriteBatchWithIndex();
    RocksIterator base = db.newIterator();
    RocksIterator iterator = batch.newIteratorWithBase(base);
    SstFileWriter writer = new SstFileWriter(new EnvOptions(), options);
    writer.open(path("table"));
    writer.put(KEY, KEY);
    Statistics statistics = new Statistics();
    List.of(backups, batch, writer, statistics).forEach(RocksObject::close);
    assertAllThrow(
        IllegalStateException.class,
        backups::getBackupInfo,
        batch::clear,
        base::seekToFirst,
        iterator::seekToFirst,
        writer::finish,
        statistics::reset);
    assertFalse(Files.exists(directory.resolve("table")));
  }

  @Test
  void iteratorsSurviveTheClearingOfTheirBatch() throws Exception {
    try (WriteBatchWithIndex batch = new WriteBatchWithIndex()) {
      batch.put(KEY, KEY);
      List<RocksIteratorInterface> both =
          List.of(batch.newIterator(), batch.newIteratorWithBase(db.newIterator()));
      both.forEach(RocksIteratorInterface::seekToFirst);
      batch.clear();
      both.forEach(RocksIteratorInterface::next);
      assertTrue(both.stream().noneMatch(RocksIteratorInterface::isValid));
    }
  }

  @Test
  void theFeedReportsAnUnloggedWrite() throws Exception {
    put("a");
    db.put(write.setDisableWAL(true), KEY, KEY);
    put("b");
    TransactionLogIterator feed = db.getUpdatesSince(1);
    feed.next();
    feed.next();
    assertFails(Code.NotFound, feed::status);
    assertThrows(IllegalStateException.class, feed::getBatch);
  }

  @Test
  void aReaderRejectsWhatIsNoTable() throws Exception {
    Files.writeString(directory.resolve("text"), "no table".repeat(100));
    try (SstFileReader reader = new SstFileReader(options)) {
      assertThrows(RocksDBException.class, () -> reader.open(path("text")));
      assertThrows(IllegalStateException.class, () -> reader.newIterator(read));
    }
  }
}

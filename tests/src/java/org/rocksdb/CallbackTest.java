package org.rocksdb;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.Consumer;
import org.junit.jupiter.api.Test;
import org.rocksdb.Status.Code;
import org.rocksdb.util.IntComparator;

/** These tests also pass on RocksDB 11.8. */
class CallbackTest extends DatabaseFixture {
  private final List<String> seen = new CopyOnWriteArrayList<>();

  static Logger logger(Consumer<String> lines) {
    return new Logger(InfoLogLevel.INFO_LEVEL) {
      @Override
      protected void log(InfoLogLevel level, String line) {
        lines.accept(line);
      }
    };
  }

  static byte[] number(int value) {
    return ByteBuffer.allocate(4).putInt(value).array();
  }

  @Test
  void aLoggerGetsTheLinesOfItsLevel() throws Exception {
    LoggerInterface logger = logger(seen::add);
    logger.setInfoLogLevel(InfoLogLevel.ERROR_LEVEL);
    options.setLogger(logger);
    reopen();
    assertEquals(List.of(), seen);
    logger.setInfoLogLevel(InfoLogLevel.INFO_LEVEL);
    put("a");
    flush();
    db.close();
    assertTrue(seen.stream().anyMatch(line -> line.contains("flush")));
  }

  @Test
  void aComparatorOrdersMemtablesAndTables() throws Exception {
    db.close();
    options.setComparator(new IntComparator(new ComparatorOptions())).setWriteBufferSize(64 << 10);
    assertFails(Code.InvalidArgument, this::open);
    db = RocksDB.open(options, path("numbers"));
    TreeMap<Integer, String> model = new TreeMap<>();
    for (int i = 0; i < 5000; i++) {
      int key = i * 7919 % 3001 - 1500;
      model.put(key, "value" + i);
      db.put(number(key), bytes("value" + i));
      if (i % 500 == 0) {
        model.subMap(key, key + 50).clear();
        db.deleteRange(number(key), number(key + 50));
      }
    }
    assertEquals(String.join(" ", model.values()), values(db.newIterator()));
    db.compactRange();
    assertEquals(String.join(" ", model.values()), values(db.newIterator()));
    assertEquals(model.get(-7), text(db.get(number(-7))));
  }

  private final class Recorder extends AbstractEventListener {
    @Override
    public void onMemTableSealed(MemTableInfo memtable) {
      seen.add("sealed " + memtable.getNumEntries());
    }

    @Override
    public void onFlushCompleted(RocksDB its, FlushJobInfo flush) {
      seen.add(flush.getFlushReason() + " " + flush.getTableProperties().getNumEntries());
      seen.add("in " + its.getName() + " " + flush.getColumnFamilyName());
    }

    @Override
    public void onCompactionCompleted(RocksDB its, CompactionJobInfo job) {
      seen.add(job.compactionReason() + " " + job.status().getCode());
    }

    @Override
    public void onTableFileCreated(TableFileCreationInfo table) {
      seen.add("created by " + table.getReason());
    }

    @Override
    public void onTableFileDeleted(TableFileDeletionInfo table) {
      seen.add("deleted " + table.getStatus().getCode());
    }

    @Override
    public void onExternalFileIngested(RocksDB its, ExternalFileIngestionInfo file) {
      seen.add(file.getExternalFilePath());
    }
  }

  @Test
  void aListenerGetsTheEvents() throws Exception {
    options.setListeners(List.of(new Recorder())).setDisableAutoCompactions(true);
    reopen();
    for (int i = 0; i < 2; i++) {
      put("a", "b");
      flush();
    }
    db.compactRange();
    try (SstFileWriter writer = new SstFileWriter(new EnvOptions(), new Options())) {
      writer.open(path("table"));
      writer.put(KEY, KEY);
      writer.finish();
    }
    db.ingestExternalFile(List.of(path("table")), new IngestExternalFileOptions());
    db.close();
    assertEquals(
        Set.of(
            "sealed 2",
            "MANUAL_FLUSH 2",
            "in " + path("db") + " default",
            "kManualCompaction Ok",
            "created by FLUSH",
            "created by COMPACTION",
            "deleted Ok",
            path("table")),
        Set.copyOf(seen));
  }

  @Test
  void aListenerKnowsTheTableWhenFlushReturns() throws Exception {
    options.setListeners(List.of(new Recorder()));
    reopen();
    put("a", "b");
    flush();
    assertEquals(
        List.of("sealed 2", "created by FLUSH", "MANUAL_FLUSH 2"), List.copyOf(seen).subList(0, 3));
  }

  @Test
  void subclassOfOptionsNeedsOnlyTheNewerSetterOfALogger() {
    List<LoggerInterface> given = new ArrayList<>();
    Options adapter =
        new Options() {
          @Override
          public Options setLogger(LoggerInterface logger) {
            given.add(logger);
            return this;
          }
        };
    adapter.setLogger((Logger) null);
    assertEquals(1, given.size());
  }
}

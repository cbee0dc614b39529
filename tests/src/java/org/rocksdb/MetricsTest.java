package org.rocksdb;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.EnumSet;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

/** These tests also pass on RocksDB 11.8. */
class MetricsTest extends DatabaseFixture {
  private Statistics count(Statistics given) throws RocksDBException {
    try (given) {
      options.setStatistics(given);
    }
    reopen();
    return options.statistics();
  }

  @Test
  void statisticsCountAcrossOpensUntilTheyAreReset() throws Exception {
    Statistics statistics = count(new Statistics(EnumSet.of(HistogramType.DB_WRITE)));
    put("key", "other");
    db.get(KEY);
    reopen();
    db.get(bytes("absent"));
    assertEquals(2, statistics.getHistogramData(HistogramType.DB_GET).getCount());
    assertEquals(0, statistics.getHistogramData(HistogramType.DB_WRITE).getCount());
    assertEquals(2, statistics.getAndResetTickerCount(TickerType.NUMBER_KEYS_WRITTEN));
    assertEquals(0, statistics.getTickerCount(TickerType.NUMBER_KEYS_WRITTEN));
    assertEquals(3, statistics.getTickerCount(TickerType.BYTES_READ));
    statistics.reset();
    assertEquals(0, statistics.getHistogramData(HistogramType.DB_GET).getMax());
    db.get(KEY);
    assertTrue(statistics.getHistogramString(HistogramType.DB_GET).startsWith("Count: 1 "));
    assertTrue(statistics.toString().contains("rocksdb.number.keys.read COUNT : 1\n"));
  }

  @Test
  void theConstantsFindTheirFigures() throws Exception {
    Statistics statistics = count(new Statistics());
    for (int i = 0; i < 2; i++) {
      put("a");
      db.put(write.setSync(true), KEY, KEY);
      flush();
      db.get(KEY);
    }
    db.multiGetAsList(List.of(KEY));
    try (RocksIterator iterator = db.newIterator()) {
      iterator.seek(KEY);
    }
    db.compactRange();
    String tickers =
        "GET_HIT_L0 ITER_BYTES_READ NO_ITERATOR_CREATED NO_ITERATOR_DELETED WAL_FILE_BYTES "
            + "NUMBER_MULTIGET_CALLS WAL_FILE_SYNCED COMPACT_READ_BYTES FLUSH_WRITE_BYTES";
    for (String name : tickers.split(" ")) {
      assertTrue(statistics.getTickerCount(TickerType.valueOf(name)) > 0, name);
    }
    for (String name : "COMPACTION_TIME DB_MULTIGET DB_SEEK DB_WRITE FLUSH_TIME".split(" ")) {
      assertTrue(statistics.getHistogramData(HistogramType.valueOf(name)).getCount() > 0, name);
    }
  }

  @Test
  void aCollectorPassesTheFiguresOn() throws Exception {
    Statistics statistics = count(new Statistics());
    put("a");
    CompletableFuture<Long> written = new CompletableFuture<>();
    StatisticsCollectorCallback callback =
        new StatisticsCollectorCallback() {
          @Override
          public void tickerCallback(TickerType type, long count) {
            if (type == TickerType.NUMBER_KEYS_WRITTEN) {
              written.complete(count);
            }
          }

          @Override
          public void histogramCallback(HistogramType type, HistogramData data) {}
        };
    StatisticsCollector collector =
        new StatisticsCollector(List.of(new StatsCollectorInput(statistics, callback)), 1000);
    collector.start();
    assertEquals(1, written.get());
    collector.shutDown(60_000);
  }

  @Test
  void tablesAreDescribed() throws Exception {
    put("a", "c");
    db.delete(bytes("b"));
    Map<MemoryUsageType, Long> memory =
        MemoryUtil.getApproximateMemoryUsageByType(List.of(db), null);
    assertTrue(memory.get(MemoryUsageType.kMemTableTotal) > 0);
    assertNull(memory.get(MemoryUsageType.kCacheTotal));
    flush();
    LiveFileMetaData table = db.getLiveFilesMetaData().get(0);
    String file = table.path() + table.fileName();
    assertEquals(Files.size(Path.of(file)), table.size());
    assertEquals("default", text(table.columnFamilyName()));
    assertEquals("ac", text(table.smallestKey()) + text(table.largestKey()));
    ColumnFamilyMetaData family = db.getColumnFamilyMetaData();
    assertEquals(table.size(), family.size());
    assertEquals(table.fileName(), family.levels().get(table.level()).files().get(0).fileName());
    assertEquals(0, db.getColumnFamilyMetaData(createFamily("other")).fileCount());
    TableProperties properties = db.getPropertiesOfAllTables().get(file);
    assertEquals(2, properties.getNumEntries() - properties.getNumDeletions());
  }

  @Test
  void theOldestSnapshotHasItsTime() throws Exception {
    String name = "rocksdb.oldest-snapshot-time";
    try (RocksDB reader = RocksDB.openReadOnly(path("db"))) {
      for (RocksDB each : List.of(db, reader)) {
        long before = System.currentTimeMillis() / 1000;
        Snapshot snapshot = each.getSnapshot();
        long after = System.currentTimeMillis() / 1000;
        long seconds = each.getLongProperty(name);
        assertTrue(before <= seconds && seconds <= after, seconds + " at " + after);
        each.releaseSnapshot(snapshot);
        assertEquals("0", each.getProperty(name));
      }
    }
  }

  @Test
  void blobFilesAreDescribed() throws Exception {
    options.setEnableBlobFiles(true);
    reopen();
    db.put(KEY, new byte[1000]);
    flush();
    assertEquals(
        "Number of blob files: 1\nTotal size of blob files: "
            + db.getLongProperty("rocksdb.live-blob-file-size")
            + "\nTotal size of garbage in blob files: 0\nBlob file space amplification: 1\n",
        db.getProperty("rocksdb.blob-stats"));
  }

  @Test
  void mapsHaveTheFiguresOfLevelsAndWrites() throws Exception {
    put("a", "b");
    flush();
    Map<String, String> levels = db.getMapProperty("rocksdb.cfstats");
    LiveFileMetaData table = db.getLiveFilesMetaData().get(0);
    assertEquals("1.000000", levels.get("compaction.L" + table.level() + ".NumFiles"));
    assertEquals(table.size() + ".000000", levels.get("compaction.Sum.SizeBytes"));
    Map<String, String> empty = db.getMapProperty(createFamily("empty"), "rocksdb.cfstats");
    assertEquals("0.000000", empty.get("compaction.Sum.NumFiles"));
    assertEquals("2", db.getMapProperty("rocksdb.dbstats").get("db.user_keys_written"));
    assertFails(Status.Code.NotFound, () -> db.getMapProperty("rocksdb.estimate-num-keys"));
  }
}

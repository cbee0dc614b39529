package org.rocksdb;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;
import org.rocksdb.FlinkCompactionFilter.Config;
import org.rocksdb.FlinkCompactionFilter.FlinkCompactionFilterFactory;

/** The numbers of write stalls in the map property rocksdb.cfstats. */
class StallFiguresTest extends DatabaseFixture {
  private final CompletableFuture<Map<String, String>> atFirstStall = new CompletableFuture<>();

  /** Returns all figures, of which the named ones are 1 and the others 0. */
  private static Map<String, String> onceEach(String... names) {
    Map<String, String> figures = new TreeMap<>();
    for (String cause :
        List.of("memtable-limit", "l0-file-count-limit", "pending-compaction-bytes", "total")) {
      figures.put(cause + "-delays", "0");
      figures.put(cause + "-stops", "0");
    }
    List.of(names).forEach(name -> figures.put(name, "1"));
    return figures;
  }

  private Map<String, String> figures(ColumnFamilyHandle family) throws RocksDBException {
    Map<String, String> figures = new TreeMap<>(db.getMapProperty(family, "rocksdb.cfstats"));
    figures.keySet().removeIf(key -> key.startsWith("compaction."));
    return figures;
  }

  private void reopenWithListener() throws RocksDBException {
    AbstractEventListener listener =
        new AbstractEventListener() {
          @Override
          public void onStallConditionsChanged(WriteStallInfo stall) {
            try {
              atFirstStall.complete(figures(null));
            } catch (RocksDBException | IllegalStateException e) {
              atFirstStall.completeExceptionally(e);
            }
          }
        };
    options.setListeners(List.of(listener));
    reopen();
  }

  @Test
  void allAreZeroWithoutAStall() throws Exception {
    put("a");
    flush();
    assertEquals(onceEach(), figures(null));
  }

  @Test
  void stuckCompactionDelaysItsColumnFamily() throws Exception {
    CompletableFuture<Long> time = new CompletableFuture<>();
    FlinkCompactionFilterFactory filters = new FlinkCompactionFilterFactory(time::join);
    filters.configure(Config.createForValue(10, 1));
    options.setCompactionFilterFactory(filters).setLevel0FileNumCompactionTrigger(2);
    options.setLevel0SlowdownWritesTrigger(3).setLevel0StopWritesTrigger(20);
    reopenWithListener();
    try {
      for (int i = 0; i < 10; i++) {
        db.put(KEY, new byte[8]);
        flush();
      }
      assertEquals(onceEach("l0-file-count-limit-delays", "total-delays"), atFirstStall.get());
      assertEquals(onceEach(), figures(createFamily("idle")));
    } finally {
      time.complete(0L);
    }
  }

  @Test
  void slowFlushesStopWrites() throws Exception {
    options.setRateLimiter(new RateLimiter(1000)).setWriteBufferSize(1 << 20);
    options.setAvoidFlushDuringShutdown(true);
    reopenWithListener();
    new Thread(this::writeUntilStalled).start();
    assertEquals(onceEach("memtable-limit-stops", "total-stops"), atFirstStall.get());
  }

  // Each value fills a memtable. The write that is stalled fails when the database is closed.
  private void writeUntilStalled() {
    byte[] value = new byte[3 << 20];
    new Random(1).nextBytes(value);
    try {
      for (int i = 0; !atFirstStall.isDone(); i++) {
        db.put(bytes("key" + i), value);
      }
    } catch (RocksDBException | IllegalStateException e) {
      atFirstStall.completeExceptionally(e);
    }
  }
}

package org.rocksdb;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertSame;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.nio.ByteBuffer;
import java.util.List;
import java.util.Random;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.rocksdb.FlinkCompactionFilter.Config;
import org.rocksdb.FlinkCompactionFilter.FlinkCompactionFilterFactory;
import org.rocksdb.Status.Code;

class CallbackMisuseTest extends DatabaseFixture {
  private final Thread.UncaughtExceptionHandler usual = Thread.getDefaultUncaughtExceptionHandler();
  private final CompletableFuture<Throwable> uncaught = new CompletableFuture<>();

  @BeforeEach
  void catchExceptions() {
    Thread.setDefaultUncaughtExceptionHandler((thread, thrown) -> uncaught.complete(thrown));
  }

  @AfterEach
  void restoreHandler() {
    db.close();
    Thread.setDefaultUncaughtExceptionHandler(usual);
  }

  /** Orders numbers downwards, and runs `each` before each comparison of two different ones. */
  private static final class Descending extends AbstractComparator {
    private final Runnable each;

    Descending(Runnable each) {
      super(new ComparatorOptions());
      this.each = each;
    }

    @Override
    public String name() {
      return "descending";
    }

    @Override
    public int compare(ByteBuffer a, ByteBuffer b) {
      if (!a.equals(b)) {
        each.run();
      }
      return Integer.compare(b.getInt(), a.getInt());
    }
  }

  private static final class AfterFlush extends AbstractEventListener {
    private final Consumer<RocksDB> action;

    AfterFlush(Consumer<RocksDB> action) {
      super(EnabledEventCallback.ON_FLUSH_COMPLETED);
      this.action = action;
    }

    @Override
    public void onFlushCompleted(RocksDB its, FlushJobInfo flush) {
      action.accept(its);
    }
  }

  @Test
  void aKeyThatTheComparatorCannotReadIsNotWritten() throws Exception {
    ColumnFamilyOptions order = new ColumnFamilyOptions();
    try (AbstractComparator closedEarly = new Descending(() -> {})) {
      order.setComparator(closedEarly);
    }
    ColumnFamilyHandle family = db.createColumnFamily(new ColumnFamilyDescriptor(KEY, order));
    WriteBatch batch = new WriteBatch();
    batch.put(family, KEY, KEY);
    assertTrue(
        assertFails(Code.IOError, () -> db.put(family, KEY, KEY)).contains("BufferUnderflow"));
    assertFails(Code.IOError, () -> db.write(write, batch));
    assertFails(Code.IOError, () -> db.deleteRange(family, new byte[4], KEY));
    db.put(family, CallbackTest.number(1), bytes("1"));
    db.put(family, CallbackTest.number(2), bytes("2"));
    assertEquals("2 1", values(db.newIterator(family)));
  }

  @Test
  void aKeyThatTheComparatorCannotReadFailsOnlyItsRead() throws Exception {
    options.setComparator(new Descending(() -> {}));
    try (OptimisticTransactionDB numbers = OptimisticTransactionDB.open(options, path("numbers"))) {
      numbers.put(CallbackTest.number(1), bytes("1"));
      assertFails(Code.IOError, () -> numbers.get(KEY));
      assertFails(Code.IOError, () -> numbers.get(KEY, new byte[1]));
      assertFails(Code.IOError, () -> numbers.keyExists(KEY));
      assertFails(Code.IOError, () -> numbers.keyMayExist(KEY, null));
      assertFails(Code.IOError, () -> numbers.multiGetAsList(List.of(KEY)));
      assertFails(Code.IOError, () -> numbers.beginTransaction(write).get(read, KEY));
      RocksIterator iterator = numbers.newIterator();
      iterator.seek(new byte[0]);
      assertFails(Code.IOError, iterator::status);
      assertEquals("1", values(numbers.newIterator()));
    }
  }

  @Test
  void aComparatorMayThrowAtAnyTimeWithoutHarmToTheData() throws Exception {
    AtomicLong calls = new AtomicLong();
    assertFalse(failsWith(calls::incrementAndGet, "count"));
    long seed = Long.parseLong(System.getenv().getOrDefault("LISSOM_SEED", "" + System.nanoTime()));
    System.out.println("LISSOM_SEED=" + seed);
    Random random = new Random(seed);
    for (int round = 0; round < 60; round++) {
      AtomicLong left = new AtomicLong(random.nextLong(calls.get()));
      boolean lasts = random.nextBoolean();
      Runnable each =
          () -> {
            long before = left.getAndDecrement();
            if (before == 0 || lasts && before < 0) {
              throw new IllegalStateException("broken");
            }
          };
      assertEquals(failsWith(each, "round" + round), left.get() < 0);
    }
  }

  /** Returns whether a call has failed. Checks that all acknowledged writes are there, in order. */
  private boolean failsWith(Runnable each, String name) throws RocksDBException {
    TreeMap<Integer, String> model = new TreeMap<>();
    int key = 0;
    boolean hasFailed = false;
    try (RocksDB first = RocksDB.open(options.setComparator(new Descending(each)), path(name))) {
      for (int i = 1; i <= 130; i++) {
        key = i * 37 % 101;
        first.put(CallbackTest.number(key), bytes("" + i));
        model.put(key, "" + i);
        if (i % 60 == 0) {
          first.compactRange();
        } else if (i % 20 == 0) {
          first.flush(new FlushOptions());
        }
      }
      assertEquals(String.join(" ", model.descendingMap().values()), values(first.newIterator()));
      first.closeE();
    } catch (RocksDBException error) {
      hasFailed = true;
    }
    try (RocksDB again =
        RocksDB.open(options.setComparator(new Descending(() -> {})), path(name))) {
      again.delete(CallbackTest.number(key)); // A failed write may or may not be there.
      model.remove(key);
      assertEquals(String.join(" ", model.descendingMap().values()), values(again.newIterator()));
      again.verifyChecksum();
    }
    return hasFailed;
  }

  @Test
  void aFilterThatThrowsFailsItsCompactionAndRemovesNothing() throws Exception {
    AtomicInteger divisor = new AtomicInteger();
    try (FlinkCompactionFilterFactory closedEarly =
        new FlinkCompactionFilterFactory(() -> 100 / divisor.get())) {
      closedEarly.configure(Config.createForValue(1, 1));
      options.setCompactionFilterFactory(closedEarly);
    }
    reopen();
    db.put(KEY, new byte[8]);
    assertTrue(assertFails(Code.IOError, db::compactRange).contains("ArithmeticException"));
    assertNotNull(db.get(KEY));
    divisor.set(1);
    db.compactRange();
    assertNull(db.get(KEY));
  }

  @Test
  void aLoggerThatCallsADatabaseGetsAnException() throws Exception {
    options.setLogger(CallbackTest.logger(line -> db.getSnapshot()));
    reopen();
    put("a");
    flush();
    assertTrue(uncaught.get().getMessage().contains("must not call a database"));
    assertEquals("a", values(db.newIterator()));
  }

  @Test
  void aListenerThatThrowsKeepsNoOtherFromClosingTheDatabase() throws Exception {
    CompletableFuture<RocksDB> closed = new CompletableFuture<>();
    Consumer<RocksDB> close =
        its -> {
          its.close();
          closed.complete(its);
        };
    options.setListeners(
        List.of(new AfterFlush(its -> Integer.parseInt("x")), new AfterFlush(close)));
    reopen();
    put("a");
    db.flush(new FlushOptions().setWaitForFlush(false));
    assertEquals(NumberFormatException.class, uncaught.get().getClass());
    assertSame(db, closed.get());
    for (Thread thread : Thread.getAllStackTraces().keySet()) {
      if (thread.getName().equals("lissom-close")) {
        thread.join();
      }
    }
    open();
    assertEquals("a", values(db.newIterator()));
  }

  @Test
  void aListenerReadsWhileItsDatabaseCloses() throws Exception {
    CompletableFuture<RocksDB> flushed = new CompletableFuture<>();
    CompletableFuture<String> value = new CompletableFuture<>();
    Consumer<RocksDB> readAtClose =
        its -> {
          flushed.complete(its);
          try {
            while (acceptsWrites(its)) {
              Thread.yield();
            }
            value.complete(text(its.get(KEY)));
          } catch (RocksDBException | RuntimeException error) {
            value.completeExceptionally(error);
          }
        };
    options.setListeners(List.of(new AfterFlush(readAtClose)));
    reopen();
    db.put(KEY, KEY);
    db.flush(new FlushOptions().setWaitForFlush(false));
    flushed.get().close(); // It gives the listener some seconds before it rejects writes.
    assertEquals("key", value.get());
  }

  private static boolean acceptsWrites(RocksDB db) {
    try {
      db.syncWal();
      return true;
    } catch (RocksDBException closing) {
      return false;
    }
  }

  @Test
  void aListenerHasClosedAnotherDatabaseWhenTheCallReturns() throws Exception {
    CompletableFuture<String> result = new CompletableFuture<>();
    Consumer<RocksDB> useOther =
        its -> {
          try {
            for (int i = 0; i < 5; i++) {
              try (RocksDB other = RocksDB.open(path("other"))) {
                other.put(write.setDisableWAL(true), KEY, KEY);
              }
            }
            result.complete("");
          } catch (RocksDBException error) {
            result.complete(error.getMessage());
          }
        };
    options.setListeners(List.of(new AfterFlush(useOther)));
    reopen();
    put("a");
    flush();
    assertEquals("", result.get());
  }

  @Test
  void theJvmEndsWhileCallbacksRun() throws Exception {
    for (String how : List.of("return", "exit", "callback")) {
      assertEquals(new ChildJvm(0, ""), ChildJvm.run(directory, Exiting.class.getName(), how));
      try (RocksDB left =
          RocksDB.open(options.setComparator(new Descending(() -> {})), path(how))) {
        left.verifyChecksum();
        assertNotNull(left.get(new byte[4]));
      }
    }
  }

  static final class Exiting {
    public static void main(String[] how) throws RocksDBException {
      Options all = new Options().setCreateIfMissing(true).setWriteBufferSize(64 << 10);
      FlinkCompactionFilterFactory filters = new FlinkCompactionFilterFactory(() -> 0);
      filters.configure(Config.createForValue(1, 1));
      all.setCompactionFilterFactory(filters).setComparator(new Descending(() -> {}));
      all.setLogger(
          new Logger(all) {
            @Override
            protected void log(InfoLogLevel level, String line) {}
          });
      all.setListeners(List.of(new AfterFlush(its -> exitIf(how[0].equals("callback")))));
      RocksDB db = RocksDB.open(all, how[0]);
      for (int i = 0; i < 5000; i++) {
        db.put(ByteBuffer.allocate(4).putInt(i * 7919 % 5003).array(), new byte[200]);
      }
      db.flush(new FlushOptions().setWaitForFlush(false));
      exitIf(how[0].equals("exit"));
    }

    private static void exitIf(boolean condition) {
      if (condition) {
        System.exit(0);
      }
    }
  }
}

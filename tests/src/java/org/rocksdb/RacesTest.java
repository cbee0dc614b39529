package org.rocksdb;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.lang.management.BufferPoolMXBean;
import java.lang.management.ManagementFactory;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.List;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Semaphore;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.function.Executable;

class RacesTest extends DatabaseFixture {
  /** Repeats a call on a new thread until it throws, and completes with what it has thrown. */
  private static final class Repeater extends CompletableFuture<Throwable> {
    final Semaphore successes = new Semaphore(0);
    final Thread thread;

    Repeater(Executable call) {
      thread = new Thread(() -> repeat(call));
      thread.setDaemon(true);
      thread.start();
    }

    private void repeat(Executable call) {
      try {
        while (true) {
          call.execute();
          successes.release();
        }
      } catch (Throwable e) {
        complete(e);
        successes.release(1000);
      }
    }

    void awaitNative(String method) {
      while (Arrays.stream(thread.getStackTrace())
          .noneMatch(at -> at.isNativeMethod() && at.getMethodName().equals(method))) {
        assertFalse(isDone(), () -> join().toString());
      }
    }

    void assertEndedByClose() {
      if (join() instanceof RocksDBException error) {
        assertEquals(
            Status.Code.ShutdownInProgress, error.getStatus().getCode(), error.getMessage());
      } else {
        assertTrue(
            join().toString().matches(".*IllegalStateException: The .* is closed"),
            join().toString());
      }
    }
  }

  private static void closeBeside(Runnable close, Executable... calls) throws Exception {
    List<Repeater> threads = Arrays.stream(calls).map(Repeater::new).toList();
    for (Repeater each : threads) {
      each.successes.acquire(2);
    }
    close.run();
    threads.forEach(Repeater::assertEndedByClose);
  }

  @Test
  void closeBesideCallsGivesRightAnswersOrExceptions() throws Exception {
    put("a", "key");
    List<byte[]> keys = Collections.nCopies(500, KEY);
    for (int round = 0; round < 40; round++) {
      closeBeside(
          db::close,
          () -> put("key"),
          () -> assertArrayEquals(KEY, db.get(KEY)),
          () -> assertArrayEquals(keys.toArray(), db.multiGetAsList(keys).toArray()),
          () -> assertEquals("a key", values(db.newIterator())),
          () -> db.releaseSnapshot(db.getSnapshot()),
          () -> db.getAggregatedLongProperty("rocksdb.estimate-num-keys"));
      open();
    }
  }

  @Test
  void partsCanBeClosedBesideTheirCalls() throws Exception {
    for (int round = 0; round < 40; round++) {
      ColumnFamilyHandle family = createFamily("family" + round);
      db.put(family, KEY, KEY);
      RocksIterator iterator = db.newIterator(family);
      read.setSnapshot(db.getSnapshot());
      closeBeside(
          () -> db.releaseSnapshot(read.snapshot()),
          () -> assertArrayEquals(KEY, db.get(family, read, KEY)));
      closeBeside(family::close, () -> assertArrayEquals(KEY, db.get(family, KEY)));
      closeBeside(iterator::close, iterator::refresh);
    }
    assertEquals(0, db.getLongProperty("rocksdb.num-snapshots"));
  }

  @Test
  void iteratorRejectsSecondThread() throws Exception {
    RocksIterator iterator = db.newIterator();
    Repeater[] both = {new Repeater(iterator::refresh), new Repeater(iterator::refresh)};
    assertTrue(CompletableFuture.anyOf(both).join().toString().contains("not thread-safe"));
    iterator.close();
    CompletableFuture.allOf(both).join();
  }

  @Test
  void closeEndsWaitForLock() throws Exception {
    close();
    TransactionDB locking =
        TransactionDB.open(
            options, new TransactionDBOptions().setDefaultLockTimeout(-1), path("db"));
    db = locking;
    locking.beginTransaction(write).put(KEY, bytes("uncommitted"));
    Repeater writer = new Repeater(() -> put("key"));
    writer.awaitNative("writeRecord");
    close();
    writer.assertEndedByClose();
    open();
    assertNotEquals("uncommitted", text(db.get(KEY)));
  }

  @Test
  void closeEndsStalledWriteAndSlowCompaction() throws Exception {
    options.setRateLimiter(new RateLimiter(1000)).setWriteBufferSize(1 << 20);
    reopen();
    Random random = new Random(1);
    byte[] key = new byte[10_000];
    write.setNoSlowdown(true);
    Executable put =
        () -> {
          random.nextBytes(key);
          db.put(write, key, key);
        };
    assertInstanceOf(RocksDBException.class, new Repeater(put).join());
    write.setNoSlowdown(false);
    Repeater writer = new Repeater(put);
    Repeater compactor = new Repeater(db::compactRange);
    writer.awaitNative("writeRecord");
    compactor.awaitNative("compact");
    close();
    writer.assertEndedByClose();
    compactor.assertEndedByClose();
  }

  @Test
  void listenerCanCloseItsDatabase() throws Exception {
    options.setListeners(
        List.of(
            new AbstractEventListener() {
              @Override
              public void onFlushCompleted(RocksDB view, FlushJobInfo job) {
                db.close();
              }
            }));
    reopen();
    put("key");
    new Repeater(this::flush).assertEndedByClose();
    close(); // It waits for the close that has begun.
    db = RocksDB.open(path("db"));
    assertArrayEquals(KEY, db.get(KEY));
  }

  @Test
  void lastCallFreesChildAndThenParent() {
    List<Long> freed = new ArrayList<>();
    NativeHandle parent = NativeHandle.of("parent", 1, freed::add).striped();
    try (Call call = Call.begin()) {
      call.use(parent);
      call.useAlone(NativeHandle.of("child", 2, freed::add, parent));
      parent.close();
      assertFalse(NativeHandle.of("late child", 3, freed::add, parent).isOpen());
      assertEquals(List.of(3L), freed);
    }
    assertEquals(List.of(3L, 2L, 1L), freed);
  }

  @Test
  void callsBeyondThePoolTakeNoMoreDirectMemory() throws Exception {
    BufferPoolMXBean direct =
        ManagementFactory.getPlatformMXBeans(BufferPoolMXBean.class).stream()
            .filter(pool -> pool.getName().equals("direct"))
            .findAny()
            .orElseThrow();
    List<Call> waiting = Stream.generate(Call::begin).limit(300).toList();
    put("key");
    long before = direct.getCount();
    for (int i = 0; i < 100; i++) {
      assertArrayEquals(KEY, db.get(KEY));
    }
    long added = direct.getCount() - before;
    waiting.forEach(Call::close);
    assertTrue(added <= 0, added + " new buffers");
  }
}

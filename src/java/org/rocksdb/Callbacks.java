package org.rocksdb;

import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Supplier;

/**
 * Runs a program's callbacks. The engine may hold locks while it calls a logger, a comparator or a
 * filter, so a call of a database from there throws instead of hanging.
 */
final class Callbacks {
  // It is nearly always 0, and so spares other calls the ThreadLocal.
  private static final AtomicInteger CONFINED_THREADS = new AtomicInteger();
  private static final ThreadLocal<Boolean> IS_CONFINED = new ThreadLocal<>();
  private static final long HANDLER_WAIT_MILLIS = 1000;
  // The last handler of uncaught exceptions that has not returned in that time.
  private static volatile Thread slowHandler;

  private Callbacks() {}

  /** Runs a callback that must not call a database. */
  static <T> T confined(Supplier<T> callback) {
    Boolean before = IS_CONFINED.get();
    CONFINED_THREADS.incrementAndGet();
    try {
      IS_CONFINED.set(true);
      return callback.get();
    } finally {
      CONFINED_THREADS.decrementAndGet();
      IS_CONFINED.set(before);
    }
  }

  static boolean isConfined() {
    return CONFINED_THREADS.get() != 0 && IS_CONFINED.get() != null;
  }

  static void checkMayCall() {
    if (isConfined()) {
      throw new IllegalStateException(
          "A logger, a comparator or a compaction filter must not call a database");
    }
  }

  /** Runs a callback for which no call waits. Its exception counts as an uncaught one. */
  static Void reporting(Runnable callback) {
    try {
      callback.run();
    } catch (Throwable thrown) {
      report(thrown);
    }
    return null;
  }

  /**
   * Calls the handler on another thread, and waits only briefly. A handler often calls System.exit,
   * which waits for the shutdown hooks. A hook that closes the database waits for this callback.
   */
  private static void report(Throwable thrown) {
    Thread thread = Thread.currentThread();
    Thread.UncaughtExceptionHandler handler = thread.getUncaughtExceptionHandler();
    Runnable handle = () -> handler.uncaughtException(thread, thrown);
    Thread runner = new Thread(handle, "lissom-uncaught-exception");
    runner.setUncaughtExceptionHandler((its, failure) -> {}); // The JVM ignores these, too.
    try {
      runner.start();
    } catch (OutOfMemoryError noThread) {
      handle.run();
      return;
    }
    Thread earlier = slowHandler;
    if (earlier != null && earlier.isAlive()) {
      return; // Otherwise each remaining event would delay the close.
    }
    try {
      runner.join(HANDLER_WAIT_MILLIS);
    } catch (InterruptedException e) {
      thread.interrupt();
    }
    slowHandler = runner.isAlive() ? runner : null;
  }
}

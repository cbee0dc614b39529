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
      Thread thread = Thread.currentThread();
      thread.getUncaughtExceptionHandler().uncaughtException(thread, thrown);
    }
    return null;
  }
}

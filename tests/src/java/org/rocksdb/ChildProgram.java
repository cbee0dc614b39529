package org.rocksdb;

import java.lang.ref.WeakReference;
import java.lang.reflect.Field;
import java.net.URL;
import java.net.URLClassLoader;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CountDownLatch;

/** What the tests run in a JVM of its own. Its database is the directory "child". */
public final class ChildProgram {
  private static final byte[] KEY = {'k', 'e', 'y'};

  private ChildProgram() {}

  /** The argument names what to do. */
  public static void main(String[] arguments) throws Exception {
    switch (arguments[0]) {
      case "write" -> write();
      case "loaders" -> useClassLoaders();
      case "retry" -> retryAsFlinkDoes();
      case "handler" -> exitInHandler();
      case "direct" -> closeWithoutDirectMemory();
      default -> endWhileBusy(arguments[0]);
    }
  }

  /** Is public for the other class loaders. */
  public static void write() throws RocksDBException {
    try (RocksDB db = RocksDB.open("child")) {
      db.put(KEY, KEY);
    }
  }

  private static void useClassLoaders() throws Exception {
    write();
    WeakReference<ClassLoader> first = writeInNewLoader();
    while (first.get() != null) {
      System.gc();
    }
    writeInNewLoader();
    try (RocksDB db = RocksDB.open("child")) {
      System.out.print(db.getLatestSequenceNumber());
      writeInNewLoader();
    } catch (ReflectiveOperationException e) {
      System.out.print(e.getCause().getMessage().contains("LOCK") ? " locked" : e.getCause());
    }
  }

  private static WeakReference<ClassLoader> writeInNewLoader() throws Exception {
    URL[] places = {
      ChildJvm.placeOf(RocksDB.class).toUri().toURL(),
      ChildJvm.placeOf(ChildProgram.class).toUri().toURL()
    };
    try (URLClassLoader loader = new URLClassLoader(places, null)) {
      loader.loadClass(ChildProgram.class.getName()).getMethod("write").invoke(null);
      return new WeakReference<>(loader);
    }
  }

  private static void retryAsFlinkDoes() throws Exception {
    try {
      write();
    } catch (UnsatisfiedLinkError e) {
      System.out.println(e.getMessage());
    }
    Thread.currentThread().interrupt();
    NativeLibraryLoader.getInstance().loadLibrary(".");
    Field flag = NativeLibraryLoader.class.getDeclaredField("initialized");
    flag.setAccessible(true);
    flag.setBoolean(null, false);
    RocksDB.loadLibrary();
    write();
  }

  private static void exitInHandler() throws Exception {
    Thread.setDefaultUncaughtExceptionHandler((thread, thrown) -> System.exit(3));
    CountDownLatch written = new CountDownLatch(1);
    Options options = new Options().setCreateIfMissing(true);
    options.setListeners(
        List.of(
            new AbstractEventListener() {
              @Override
              public void onFlushCompleted(RocksDB db, FlushJobInfo job) {
                try {
                  written.await();
                } catch (InterruptedException e) {
                  throw new AssertionError(e);
                }
                throw new IllegalStateException("The listener has failed");
              }
            }));
    RocksDB db = RocksDB.open(options, "child");
    Runtime.getRuntime().addShutdownHook(new Thread(db::close));
    db.put(new byte[0], KEY);
    db.flush(new FlushOptions().setWaitForFlush(false));
    db.put(new WriteOptions().setDisableWAL(true), KEY, KEY);
    written.countDown();
    Thread.currentThread().join();
  }

  private static void closeWithoutDirectMemory() throws Exception {
    RocksDB db = RocksDB.open("child");
    db.put(new WriteOptions().setDisableWAL(true), KEY, KEY);
    List<ByteBuffer> all = new ArrayList<>();
    try {
      while (true) {
        all.add(ByteBuffer.allocateDirect(1024));
      }
    } catch (OutOfMemoryError expected) {
      Thread closer = new Thread(db::close);
      closer.start();
      closer.join();
    }
    all.clear(); // The buffers must be reachable until here.
  }

  private static void endWhileBusy(String how) throws Exception {
    CountDownLatch flushes = new CountDownLatch(5);
    Options options = new Options().setCreateIfMissing(true);
    options.setListeners(
        List.of(
            new AbstractEventListener() {
              @Override
              public void onFlushCompleted(RocksDB db, FlushJobInfo job) {
                flushes.countDown();
              }
            }));
    RocksDB db = RocksDB.open(options, "child");
    for (int i = 0; i < 3; i++) {
      Thread writer = new Thread(() -> writeAndFlush(db));
      writer.setDaemon(true);
      writer.start();
    }
    flushes.await();
    if (how.equals("hook")) {
      Runtime.getRuntime().addShutdownHook(new Thread(db::close));
    }
    if (!how.equals("return")) {
      System.exit(0);
    }
  }

  private static void writeAndFlush(RocksDB db) {
    try {
      while (true) {
        db.put(KEY, KEY);
        db.newIterator().seekToFirst();
        db.flush(new FlushOptions().setWaitForFlush(false));
      }
    } catch (RocksDBException | IllegalStateException e) {
      if (!db.isClosed()) {
        throw new AssertionError(e);
      }
    }
  }
}

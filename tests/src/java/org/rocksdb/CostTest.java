package org.rocksdb;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.IOException;
import java.lang.management.ManagementFactory;
import java.lang.management.ThreadMXBean;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.function.Executable;

/** The time and the memory that some calls take. */
class CostTest extends DatabaseFixture {
  @Test
  void numberCostsFarLessThanAllMetrics() throws Throwable {
    put("a");
    try (RocksDB reader = RocksDB.openReadOnly(path("db"))) {
      for (RocksDB each : List.of(db, reader)) {
        long all = minNanos(() -> each.getMapProperty("rocksdb.dbstats"));
        for (String name : List.of("rocksdb.size-all-mem-tables", "rocksdb.estimate-num-keys")) {
          long one = minNanos(() -> each.getLongProperty(name));
          assertTrue(2 * one < all, name + " takes " + one + " ns, and all take " + all);
        }
      }
    }
  }

  private static long minNanos(Executable call) throws Throwable {
    ThreadMXBean threads = ManagementFactory.getThreadMXBean();
    long min = Long.MAX_VALUE;
    for (int round = 0; round < 50; round++) {
      long start = threads.getCurrentThreadCpuTime();
      for (int i = 0; i < 100; i++) {
        call.execute();
      }
      min = Math.min(min, (threads.getCurrentThreadCpuTime() - start) / 100);
    }
    return min;
  }

  @Test
  @EnabledOnOs(OS.LINUX)
  void batchOf50MegabytesIsInMemoryAboutTwice() throws Exception {
    assertPeakGrowsByLess(150, "batch");
  }

  @Test
  @EnabledOnOs(OS.LINUX)
  void countOfKeysKeepsNoCopies() throws Exception {
    assertPeakGrowsByLess(10, "keys");
  }

  private void assertPeakGrowsByLess(int mebibytes, String work) throws Exception {
    ChildJvm child = ChildJvm.run(directory, "-Xmn4m", Child.class.getName(), work);
    assertEquals(0, child.exitCode(), child.output());
    assertTrue(Integer.parseInt(child.output()) < mebibytes, child.output() + " MiB");
  }

  /** Prints by how many MiB some work raises the peak of its resident memory. */
  static final class Child {
    private Child() {}

    public static void main(String[] arguments) throws Exception {
      Options options = new Options().setCreateIfMissing(true);
      System.out.println(arguments[0].equals("batch") ? writeBatch(options) : countKeys(options));
    }

    private static long writeBatch(Options options) throws Exception {
      try (RocksDB db = RocksDB.open(options, "child")) {
        long before = peakMebibytes();
        WriteBatch batch = new WriteBatch();
        byte[] value = new byte[1000];
        for (int i = 0; i < 50_000; i++) {
          batch.put(ByteBuffer.allocate(4).putInt(i).array(), value);
        }
        db.write(new WriteOptions(), batch);
        return peakMebibytes() - before;
      }
    }

    private static long countKeys(Options options) throws Exception {
      try (OptimisticTransactionDB db = OptimisticTransactionDB.open(options, "child")) {
        Transaction txn = db.beginTransaction(new WriteOptions());
        byte[] key = new byte[10_000];
        long start = peakMebibytes();
        for (int i = 0; i < 3000; i++) {
          txn.getForUpdate(new ReadOptions(), key, true);
        }
        long ofReads = peakMebibytes() - start;
        for (int i = 0; i < 3000; i++) {
          txn.put(ByteBuffer.wrap(key).putInt(i).array(), new byte[0]);
        }
        long before = peakMebibytes();
        if (txn.getNumKeys() != 3000) {
          throw new AssertionError(txn.getNumKeys());
        }
        return ofReads + peakMebibytes() - before;
      }
    }

    private static long peakMebibytes() throws IOException {
      String status = Files.readString(Path.of("/proc/self/status"));
      return Long.parseLong(status.replaceAll("(?s).*VmHWM:\\s*(\\d+).*", "$1")) / 1024;
    }
  }
}

package org.rocksdb;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.util.List;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.rocksdb.FlinkCompactionFilter.Config;
import org.rocksdb.FlinkCompactionFilter.FlinkCompactionFilterFactory;

/** These tests also pass on Flink's forks of RocksDB 6.20 and 8.10. */
class ExpiryTest extends DatabaseFixture {
  private final AtomicLong now = new AtomicLong(110);
  private final FlinkCompactionFilterFactory filters = new FlinkCompactionFilterFactory(now::get);

  @BeforeEach
  void setFilters() throws RocksDBException {
    options.setCompactionFilterFactory(filters);
    reopen();
  }

  private static byte[] stamp(long time) {
    return ByteBuffer.allocate(8).putLong(time).array();
  }

  private byte[] compacted() throws RocksDBException {
    db.compactRange();
    return db.get(KEY);
  }

  @Test
  void valuesExpireOnceTheFilterIsConfigured() throws Exception {
    db.put(KEY, stamp(100));
    db.put(bytes("late"), stamp(Long.MAX_VALUE - 1));
    put("short");
    assertNotNull(compacted());
    filters.configure(Config.createForValue(10, 1000));
    now.set(109);
    assertNotNull(compacted());
    now.set(110);
    assertNull(compacted());
    assertNotNull(db.get(bytes("late")));
    assertNotNull(db.get(bytes("short")));
    assertThrows(IllegalStateException.class, () -> filters.configure(Config.createForMap(1, 1)));
  }

  @Test
  void theTimeOfAMapEntryFollowsItsFirstByte() throws Exception {
    filters.configure(Config.createForMap(10, 0));
    db.put(KEY, ByteBuffer.allocate(9).putLong(1, 101).array());
    assertNotNull(compacted());
    now.set(111);
    assertNull(compacted());
  }

  @Test
  void aListOfEqualElementsLosesTheExpiredOnes() throws Exception {
    checkList(Config.createForFixedElementList(10, 1000, 9));
  }

  @Test
  void anyOtherListIsReadInJava() throws Exception {
    checkList(
        Config.createForList(
            10,
            1000,
            () ->
                (list, ttl, time) -> {
                  int offset = 0;
                  while (offset < list.length
                      && ByteBuffer.wrap(list).getLong(offset) + ttl <= time) {
                    offset += 9;
                  }
                  return offset;
                }));
  }

  @Test
  void expiredOperandsLeaveAListBeforeTheyAreMerged() throws Exception {
    filters.configure(Config.createForFixedElementList(10, 1000, 9));
    db.put(KEY, stamp(101));
    flush();
    db.merge(KEY, stamp(99));
    assertArrayEquals(stamp(101), compacted());
  }

  private void checkList(Config config) throws RocksDBException {
    filters.configure(config);
    for (long time = 99; time <= 101; time++) {
      db.merge(KEY, stamp(time));
    }
    assertArrayEquals(stamp(101), compacted());
    db.merge(KEY, stamp(102));
    now.set(112);
    assertNull(compacted());
  }

  @Test
  void aSingleFilterRemovesEmptyValues() throws Exception {
    options.setCompactionFilter(new RemoveEmptyValueCompactionFilter());
    reopen();
    put("a");
    db.put(KEY, new byte[0]);
    assertNull(compacted());
    assertEquals("a", values(db.newIterator()));
  }

  @Test
  void eachFamilyOfATtlDatabaseHasItsOwnTime() throws Exception {
    try (TtlDB timed = TtlDB.open(new Options().setCreateIfMissing(true), path("timed"), 1, false);
        ColumnFamilyHandle lasting =
            timed.createColumnFamilyWithTtl(new ColumnFamilyDescriptor(KEY), 1000)) {
      timed.put(lasting, KEY, KEY);
      timed.put(KEY, KEY);
      while (timed.get(KEY) != null) {
        Thread.sleep(100); // Java cannot replace the clock.
        timed.compactRange();
      }
      timed.compactRange(lasting);
      assertEquals("key", text(timed.get(lasting, KEY)));
    }
  }

  @Test
  void familyWithATtlAndAnOperatorRefusesOnlyMerges() throws Exception {
    ColumnFamilyDescriptor family =
        new ColumnFamilyDescriptor(KEY, new ColumnFamilyOptions(options));
    try (TtlDB timed = TtlDB.open(options, path("timed"), 1000, false);
        ColumnFamilyHandle lasting = timed.createColumnFamily(family);
        WriteBatch batch = new WriteBatch()) {
      timed.put(KEY, KEY);
      assertTrue(
          assertFails(Status.Code.NotSupported, () -> timed.merge(KEY, KEY)).contains("TTL"));
      batch.merge(KEY, KEY);
      assertThrows(RocksDBException.class, () -> timed.write(write, batch));
      assertArrayEquals(KEY, timed.get(KEY));
      timed.merge(lasting, KEY, KEY);
      assertArrayEquals(KEY, timed.get(lasting, KEY));
    }
  }

  @Test
  void aTtlDatabaseRemovesTheWriteTimesOfIngestedValues() throws Exception {
    ByteBuffer stamped = ByteBuffer.allocate(KEY.length + 4).order(ByteOrder.LITTLE_ENDIAN);
    stamped.put(KEY).putInt((int) (System.currentTimeMillis() / 1000));
    try (SstFileWriter writer = new SstFileWriter(new EnvOptions(), options)) {
      writer.open(path("table"));
      writer.put(KEY, stamped.array());
      writer.finish();
    }
    List<String> files = List.of(path("table"));
    try (TtlDB timed = TtlDB.open(options, path("timed"), 1000, false);
        ColumnFamilyHandle lasting = timed.createColumnFamily(new ColumnFamilyDescriptor(KEY))) {
      for (ColumnFamilyHandle family : List.of(timed.getDefaultColumnFamily(), lasting)) {
        timed.ingestExternalFile(family, files, new IngestExternalFileOptions());
        assertArrayEquals(KEY, timed.get(family, KEY));
      }
    }
    db.ingestExternalFile(files, new IngestExternalFileOptions());
    assertArrayEquals(stamped.array(), db.get(KEY));
  }
}

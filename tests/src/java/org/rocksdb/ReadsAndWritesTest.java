package org.rocksdb;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.lang.management.ManagementFactory;
import java.nio.ByteBuffer;
import java.nio.ReadOnlyBufferException;
import java.util.Arrays;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class ReadsAndWritesTest extends DatabaseFixture {
  @Test
  void offsetsSelectPartsOfArrays() throws Exception {
    byte[] all = bytes("..key..value");
    db.put(all, 2, 3, all, 7, 5);
    db.merge(write, all, 2, 3, all, 7, 1);
    assertEquals("value,v", text(db.get(all, 2, 3)));
    byte[] target = bytes("_____");
    assertEquals(7, db.get(all, 2, 3, target, 1, 3));
    assertEquals("_val_", text(target));
    db.delete(all, 2, 3);
    assertEquals(RocksDB.NOT_FOUND, db.get(KEY, target));
  }

  @Test
  void buffersMoveAsInRocksDb() throws Exception {
    ByteBuffer both = direct(bytes(".key")).position(1);
    db.put(write, both, both);
    assertEquals(4, both.position());
    ByteBuffer target = ByteBuffer.allocateDirect(9).position(2);
    assertEquals(3, db.get(read, both.position(1), target));
    assertEquals(List.of(4, 2, 5), List.of(both.position(), target.position(), target.limit()));
    assertEquals(3, db.get(read, direct(KEY), target.position(3)));
    assertEquals("ke", text(target));
    db.delete(write, direct(KEY));
    assertEquals(RocksDB.NOT_FOUND, db.get(read, direct(KEY), target));
    assertEquals("ke", text(target));
  }

  @Test
  void failedWriteLeavesItsBuffersForAnotherTry() throws Exception {
    ByteBuffer key = direct(KEY);
    write.setSync(true).setDisableWAL(true);
    assertFails(Status.Code.InvalidArgument, () -> db.put(write, key, key));
    assertEquals("key", text(key));
  }

  @ParameterizedTest
  @ValueSource(
      ints = {0, 512, 513, 1024, 1025, 3966, 3967, 4092, 4093, 7936, 7937, 32767, 20 << 20})
  void bytesOfEverySizeCrossInEveryWay(int size) throws Exception {
    byte[] value = new byte[size];
    new Random(size).nextBytes(value);
    byte[] key = Arrays.copyOf(value, Math.min(size, 70_000));
    db.put(key, value);
    assertArrayEquals(value, db.multiGetAsList(List.of(key)).get(0));
    for (ByteBuffer source :
        List.of(direct(value), ByteBuffer.wrap(value), ByteBuffer.wrap(value).asReadOnlyBuffer())) {
      db.delete(key);
      db.put(write, direct(key), source);
      assertArrayEquals(value, db.get(read, key));
    }
    ByteBuffer target = ByteBuffer.allocateDirect(size);
    assertEquals(size, db.get(read, direct(key), target));
    assertEquals(ByteBuffer.wrap(value), target);
    try (RocksIterator iterator = db.newIterator(read.setIterateLowerBound(new Slice(key)))) {
      iterator.seek(key);
      assertArrayEquals(key, iterator.key());
      byte[] copy = new byte[size];
      assertEquals(size, iterator.value(copy));
      assertArrayEquals(value, copy);
    }
  }

  @Test
  void multiGetReadsSeveralFamilies() throws Exception {
    ColumnFamilyHandle other = createFamily("other");
    db.put(other, KEY, bytes("value"));
    List<ColumnFamilyHandle> families = List.of(db.getDefaultColumnFamily(), other);
    List<byte[]> values = db.multiGetAsList(families, List.of(KEY, KEY));
    assertArrayEquals(new byte[][] {null, bytes("value")}, values.toArray());
    List<ByteBuffer> targets = List.of(direct(KEY), direct(KEY));
    List<ByteBufferGetStatus> found =
        db.multiGetByteBuffers(families, List.of(direct(KEY), direct(KEY)), targets);
    assertEquals(Status.Code.NotFound, found.get(0).status.getCode());
    assertNull(found.get(0).value);
    assertEquals(5, found.get(1).requiredSize);
    assertEquals("val", text(found.get(1).value));
    assertEquals(Status.Code.Ok, found.get(1).status.getCode());
    put("key");
    found = db.multiGetByteBuffers(List.of(), List.of(direct(KEY), direct(KEY)), targets);
    assertEquals("key", text(found.get(1).value));
  }

  @Test
  void multiGetsAbortTheKeysAfterTheLimitOnTheirSize() throws Exception {
    put("key");
    ReadOptions limited = new ReadOptions().setValueSizeSoftLimit(3);
    assertEquals(2, db.multiGetAsList(limited, List.of(KEY, KEY)).size());
    assertFails(Status.Code.Aborted, () -> db.multiGetAsList(limited, List.of(KEY, KEY, KEY)));
    List<ByteBuffer> keys = List.of(direct(KEY), direct(KEY));
    List<ByteBuffer> targets = List.of(direct(KEY), direct(KEY));
    List<ByteBufferGetStatus> found =
        db.multiGetByteBuffers(limited.setValueSizeSoftLimit(2), keys, targets);
    assertEquals("key", text(found.get(0).value));
    assertEquals(Status.Code.Aborted, found.get(1).status.getCode());
  }

  @Test
  void existenceIsToldWithAndWithoutTheValue() throws Exception {
    put("key");
    Holder<byte[]> holder = new Holder<>();
    assertTrue(db.keyMayExist(KEY, holder));
    assertArrayEquals(KEY, holder.getValue());
    assertFalse(db.keyMayExist(KEY, 0, 2, holder));
    assertNull(holder.getValue());
    ByteBuffer key = direct(KEY);
    assertTrue(db.keyExists(key));
    assertFalse(db.keyExists(KEY, 1, 2));
    ByteBuffer value = ByteBuffer.allocateDirect(8);
    assertEquals(
        new KeyMayExist(KeyMayExist.KeyMayExistEnum.kExistsWithValue, 3),
        db.keyMayExist(key, value));
    assertEquals("key", text(value));
    assertFalse(key.hasRemaining());
    assertTrue(db.keyMayExist(key.rewind()));
    assertFalse(key.hasRemaining());
  }

  @Test
  void snapshotLastsUntilItIsReleased() throws Exception {
    put("a", "key", "z");
    Snapshot snapshot = db.getSnapshot();
    snapshot.close();
    assertEquals(3, snapshot.getSequenceNumber());
    db.deleteRange(bytes("a"), bytes("z"));
    assertArrayEquals(KEY, db.get(read.setSnapshot(snapshot), KEY));
    RocksIterator iterator = db.newIterator(read);
    db.releaseSnapshot(snapshot);
    db.compactRange();
    assertEquals("a key z", values(iterator));
    assertEquals("z", values(db.newIterator()));
    assertEquals(0, db.getLongProperty("rocksdb.num-snapshots"));
  }

  @Test
  void timestampsAreRefused() {
    read.setTimestamp(new Slice("now"));
    assertFails(Status.Code.NotSupported, () -> db.get(read, KEY));
    assertFails(Status.Code.NotSupported, () -> db.multiGetAsList(read, List.of(KEY)));
    assertAllThrow(UnsupportedOperationException.class, () -> db.newIterator(read));
  }

  @Test
  void largeValuesGoStraightToTheirTargets() throws Exception {
    byte[] value = new byte[1 << 20];
    new Random(1).nextBytes(value);
    db.put(KEY, value);
    ByteBuffer start = ByteBuffer.wrap(value, 0, 5000);
    byte[] array = new byte[5005];
    List<ByteBuffer> targets =
        List.of(ByteBuffer.allocateDirect(5004), ByteBuffer.allocate(5005).position(1).slice());
    var threads = (com.sun.management.ThreadMXBean) ManagementFactory.getThreadMXBean();
    try (RocksIterator iterator = db.newIterator()) {
      iterator.seekToFirst();
      long before = threads.getCurrentThreadAllocatedBytes();
      assertTrue(db.keyMayExist(KEY, null));
      assertEquals(value.length, db.get(KEY, 0, 3, array, 2, 5000));
      assertEquals(start, ByteBuffer.wrap(array, 2, 5000));
      assertArrayEquals(new byte[3], Arrays.copyOfRange(array, 5002, 5005));
      for (ByteBuffer target : targets) {
        assertEquals(value.length, db.get(read, direct(KEY), target.limit(5002).position(2)));
        assertEquals(start, target);
        assertEquals(value.length, iterator.value(target.limit(5003).position(3)));
        assertEquals(start, target);
        assertEquals(0, target.clear().get(5003));
      }
      assertEquals(value.length, iterator.value(ByteBuffer.allocateDirect(0)));
      assertTrue(threads.getCurrentThreadAllocatedBytes() - before < value.length);
      ByteBuffer fixed = ByteBuffer.allocateDirect(9).asReadOnlyBuffer();
      assertAllThrow(
          ReadOnlyBufferException.class,
          () -> db.get(read, direct(KEY), fixed),
          () -> iterator.value(fixed));
    }
  }

  @Test
  void hotCallsAllocateNothing() throws Exception {
    var threads = (com.sun.management.ThreadMXBean) ManagementFactory.getThreadMXBean();
    byte[] value = new byte[200];
    put("key");
    try (RocksIterator iterator = db.newIterator()) {
      long before = threads.getCurrentThreadAllocatedBytes();
      for (int i = 0; i < 50_000; i++) {
        db.put(write, KEY, value);
        db.get(read, KEY, value);
        iterator.seek(KEY);
      }
      assertEquals(0, (threads.getCurrentThreadAllocatedBytes() - before) / 50_000, 4);
    }
  }
}

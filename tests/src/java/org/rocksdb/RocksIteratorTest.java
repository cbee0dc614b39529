package org.rocksdb;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import org.junit.jupiter.api.Test;

class RocksIteratorTest extends DatabaseFixture {
  @Test
  void movesBothWaysWithinItsBounds() throws Exception {
    put("a", "bb", "dd", "e");
    read.setIterateLowerBound(new Slice("b")).setIterateUpperBound(new Slice(bytes(".e"), 1));
    try (RocksIterator iterator = db.newIterator(read)) {
      assertFalse(iterator.isValid());
      iterator.seekToLast();
      iterator.key()[0] = 0;
      assertEquals("dd", text(iterator.key()));
      iterator.seekForPrev(direct(bytes("c")));
      ByteBuffer target = ByteBuffer.allocateDirect(2).position(1);
      assertEquals(2, iterator.value(target));
      assertEquals("b", text(target));
      iterator.prev();
      assertFalse(iterator.isValid());
      assertEquals("bb dd", values(iterator));
    }
  }

  @Test
  void followsTheBytesOfDirectBounds() throws Exception {
    put("a", "b", "c");
    ByteBuffer bound = direct(bytes("b"));
    RocksIterator iterator = db.newIterator(read.setIterateUpperBound(new DirectSlice(bound, 1)));
    iterator.seekToLast();
    assertEquals("a", text(iterator.key()));
    bound.put(0, (byte) 'c');
    assertEquals("a b", values(iterator));
  }

  @Test
  void followsDirectBoundsAfterWritesAndOverABatch() throws Exception {
    put("a", "c");
    ByteBuffer bound = direct(bytes("b"));
    ByteBuffer batchBound = direct(bytes("b"));
    RocksIterator base = db.newIterator(read.setIterateUpperBound(new DirectSlice(bound, 1)));
    try (WriteBatchWithIndex batch = new WriteBatchWithIndex(true);
        ReadOptions own = new ReadOptions().setIterateUpperBound(new DirectSlice(batchBound, 1))) {
      batch.put(bytes("b"), bytes("b"));
      batch.put(bytes("d"), bytes("d"));
      RocksIterator iterator = batch.newIteratorWithBase(base, own);
      iterator.seekToLast();
      assertEquals("a", text(iterator.key()));
      put("aa");
      bound.put(0, (byte) 'z');
      batchBound.put(0, (byte) 'c');
      assertEquals("a b c", values(iterator));
    }
  }

  @Test
  void refreshShowsThePresentOrSomeSnapshot() throws Exception {
    List<RocksIterator> iterators =
        db.newIterators(Collections.nCopies(3, db.getDefaultColumnFamily()));
    put("a");
    Snapshot snapshot = db.getSnapshot();
    put("b");
    iterators.get(1).refresh(snapshot);
    iterators.get(2).refresh();
    assertEquals("", values(iterators.get(0)));
    assertEquals("a", values(iterators.get(1)));
    assertEquals("a b", values(iterators.get(2)));
    db.releaseSnapshot(snapshot);
  }

  @Test
  void damageNeverPassesForAbsentKeys() throws Exception {
    put("key");
    flush();
    close();
    Path table =
        filesIn(directory.resolve("db")).stream()
            .filter(file -> file.toString().endsWith(".sst"))
            .findAny()
            .orElseThrow();
    byte[] content = Files.readAllBytes(table);
    content[3] ^= 1;
    Files.write(table, content);
    options.setParanoidChecks(false);
    open();
    assertFails(Status.Code.Corruption, () -> values(db.newIterator()));
    assertFails(Status.Code.Corruption, () -> db.multiGetAsList(List.of(KEY)));
    assertFails(Status.Code.Corruption, () -> db.keyExists(KEY));
    assertFails(Status.Code.Corruption, db::verifyChecksum);
    RocksIterator unchecked = db.newIterator();
    unchecked.seekToFirst();
    assertFalse(unchecked.isValid());
    assertInstanceOf(
        RocksDBException.class,
        assertThrows(IllegalStateException.class, unchecked::close).getCause());
  }

  @Test
  void slicesCompareUnsignedBytes() {
    Slice slice = new Slice(new byte[] {'a', 'b', -1});
    assertTrue(slice.compare(new Slice("abc")) > 0);
    assertTrue(slice.startsWith(new DirectSlice(direct(bytes("ab\0c")))));
    slice.removePrefix(1);
    assertEquals("62FF", slice.toString(true));
    assertEquals(new Slice(slice.data()), slice);
  }

  @Test
  void subclassOfASliceLearnsOfItsClose() {
    List<Long> closed = new ArrayList<>();
    Slice slice =
        new Slice(KEY) {
          @Override
          protected void disposeInternal() {
            super.disposeInternal();
            closed.add(getNativeHandle());
          }
        };
    slice.close();
    slice.close();
    assertEquals(1, closed.size());
  }
}

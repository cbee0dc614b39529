package org.rocksdb;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertNull;

import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.rocksdb.Status.Code;
import org.rocksdb.util.ReverseBytewiseComparator;

/** These tests also pass on RocksDB 11.8. */
class IndexedBatchTest extends DatabaseFixture {
  private static WriteBatchWithIndex filled(WriteBatchWithIndex batch) throws RocksDBException {
    batch.put(bytes("c"), bytes("1"));
    batch.put(bytes("c"), bytes("2"));
    batch.merge(bytes("a"), bytes("3"));
    batch.merge(bytes("a"), bytes("4"));
    batch.delete(bytes("b"));
    return batch;
  }

  private static String records(WriteBatchWithIndex batch) {
    List<String> all = new ArrayList<>();
    try (batch;
        WBWIRocksIterator iterator = batch.newIterator()) {
      for (iterator.seekToLast(); iterator.isValid(); iterator.prev()) {
        WBWIRocksIterator.WriteEntry entry = iterator.entry();
        boolean deletes = entry.getType() == WBWIRocksIterator.WriteType.DELETE;
        all.add(0, text(entry.getKey().data()) + (deletes ? "" : text(entry.getValue().data())));
      }
    }
    return String.join(" ", all);
  }

  @Test
  void isReadAloneAndOnTopOfADatabase() throws Exception {
    put("a", "b", "d");
    try (WriteBatchWithIndex batch = filled(new WriteBatchWithIndex(true))) {
      assertEquals("2", text(batch.getFromBatch(new DBOptions(), bytes("c"))));
      assertNull(batch.getFromBatch(new DBOptions(), bytes("d")));
      assertFails(Code.MergeInProgress, () -> batch.getFromBatch(new DBOptions(), bytes("a")));
      assertEquals("a,3,4", text(batch.getFromBatchAndDB(db, read, bytes("a"))));
      assertEquals(
          "a,3,4 2 d",
          values(batch.newIteratorWithBase(db.getDefaultColumnFamily(), db.newIterator())));
      db.write(write, batch);
    }
    assertEquals("a,3,4 2 d", values(db.newIterator()));
  }

  @Test
  void sharesItsRecordsWithItsPlainBatch() throws Exception {
    try (WriteBatchWithIndex batch = new WriteBatchWithIndex()) {
      WriteBatch plain = batch.getWriteBatch();
      batch.put(bytes("a"), bytes("a"));
      plain.put(KEY, KEY);
      assertEquals(2, batch.count());
      assertEquals(26, plain.getDataSize());
      db.write(write, plain);
    }
    assertEquals("a key", values(db.newIterator()));
  }

  @Test
  void showsItsRecordsInOrder() throws Exception {
    assertEquals("a4 a3 b c2 c1", records(filled(new WriteBatchWithIndex())));
    assertEquals("a4 a3 b c2", records(filled(new WriteBatchWithIndex(true))));
    AbstractComparator reverse = new ReverseBytewiseComparator(new ComparatorOptions());
    assertEquals("c2 b a4 a3", records(filled(new WriteBatchWithIndex(reverse, 0, true))));
  }

  @Test
  void asksItsComparatorWhichKeysAreEqual() throws Exception {
    AbstractComparator ignoresCase =
        new AbstractComparator(new ComparatorOptions()) {
          @Override
          public String name() {
            return "test.IgnoresCase";
          }

          @Override
          public int compare(ByteBuffer a, ByteBuffer b) {
            return (a.get(a.position()) | 0x20) - (b.get(b.position()) | 0x20);
          }
        };
    try (WriteBatchWithIndex batch = new WriteBatchWithIndex(ignoresCase, 0, true);
        DBOptions options = new DBOptions()) {
      batch.put(bytes("a"), bytes("old"));
      batch.put(bytes("A"), bytes("new"));
      assertArrayEquals(bytes("new"), batch.getFromBatch(options, bytes("a")));
    }
  }

  @Test
  void deletionHasNoValue() throws Exception {
    try (WriteBatchWithIndex batch = filled(new WriteBatchWithIndex());
        WBWIRocksIterator iterator = batch.newIterator()) {
      iterator.seek(bytes("b"));
      WBWIRocksIterator.WriteEntry entry = iterator.entry();
      assertNull(entry.getValue());
      var type = WBWIRocksIterator.WriteType.DELETE;
      var same = new WBWIRocksIterator.WriteEntry(type, new DirectSlice("b"), DirectSlice.NONE);
      assertEquals(same, entry);
      assertEquals(same.hashCode(), entry.hashCode());
      assertNull(same.getValue());
      assertNotEquals(new WBWIRocksIterator.WriteEntry(type, new DirectSlice("c"), null), entry);
    }
  }

  @Test
  void seeksItsRecords() throws Exception {
    try (WriteBatchWithIndex batch = filled(new WriteBatchWithIndex(true));
        WBWIRocksIterator iterator = batch.newIterator()) {
      iterator.seek(bytes("aa"));
      assertEquals("b", text(iterator.entry().getKey().data()));
      iterator.seekForPrev(bytes("bb"));
      iterator.next();
      assertEquals("c", text(iterator.entry().getKey().data()));
      iterator.next();
      assertFalse(iterator.isValid());
    }
  }

  @Test
  void goesOnAfterARollbackAndAfterItsLimit() throws Exception {
    ColumnFamilyHandle family = createFamily("other");
    try (WriteBatchWithIndex batch = new WriteBatchWithIndex()) {
      batch.put(family, KEY, KEY);
      batch.setSavePoint();
      filled(batch).rollbackToSavePoint();
      assertFails(Code.NotFound, batch::popSavePoint);
      batch.setMaxBytes(50);
      assertFails(Code.Aborted, () -> batch.put(KEY, new byte[50]));
      assertFails(Code.NotSupported, () -> batch.deleteRange(KEY, KEY));
      assertEquals(1, batch.count());
      assertEquals("key", text(batch.getFromBatchAndDB(db, family, read, KEY)));
      batch.clear();
      assertNull(batch.getFromBatchAndDB(db, family, read, KEY));
    }
  }
}

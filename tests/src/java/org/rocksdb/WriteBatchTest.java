package org.rocksdb;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.util.Arrays;
import java.util.List;
import org.junit.jupiter.api.Test;

class WriteBatchTest extends DatabaseFixture {
  private final WriteBatch batch = new WriteBatch();

  @Test
  void hasTheBytesOfRocksDb() throws Exception {
    batch.put(bytes("k"), bytes("v"));
    batch.delete(createFamily("other"), bytes("d"));
    assertEquals("\0\0\0\0\0\0\0\0\2\0\0\0\1\1k\1v\4\1\1d", text(batch.data()));
    db.write(write, batch);
    assertEquals(db.getLatestSequenceNumber() - 1, batch.data()[0]);
    batch.clear();
    assertArrayEquals(new byte[12], batch.data());
  }

  @Test
  void handlerSeesEveryKindOfChange() throws Exception {
    ColumnFamilyHandle other = createFamily("other");
    batch.put(KEY, new byte[70_000]);
    batch.put(other, direct(KEY), direct(KEY));
    batch.merge(other, KEY, KEY);
    batch.delete(KEY);
    batch.singleDelete(other, KEY);
    batch.deleteRange(other, KEY, bytes("z"));
    batch.putLogData(KEY);
    assertEquals(6, batch.count());
    BatchRecorder recorder = new BatchRecorder();
    new WriteBatch(batch.data()).iterate(recorder);
    assertEquals(
        List.of(
            "put 0 70000", "put 1 3", "merge 1", "delete 0", "single 1", "range 1 z", "log key"),
        recorder.seen);
  }

  @Test
  void savePointsUndoChanges() throws Exception {
    batch.put(KEY, KEY);
    batch.setSavePoint();
    batch.delete(KEY);
    batch.setSavePoint();
    batch.popSavePoint();
    assertTrue(batch.hasDelete());
    batch.rollbackToSavePoint();
    assertFalse(batch.hasDelete());
    assertFails(Status.Code.NotFound, batch::rollbackToSavePoint);
    db.write(write, batch);
    assertArrayEquals(KEY, db.get(KEY));
  }

  @Test
  void changeBeyondTheLimitLeavesTheRestUsable() throws Exception {
    batch.setMaxBytes(21);
    batch.put(KEY, KEY);
    assertFails(Status.Code.Aborted, () -> batch.delete(KEY));
    db.write(write, batch);
    assertArrayEquals(KEY, db.get(KEY));
  }

  @Test
  void largeBatchBehavesAsOne() throws Exception {
    byte[] value = new byte[1 << 20];
    WriteBatchWithIndex same = new WriteBatchWithIndex();
    for (AbstractWriteBatch each : List.of(batch, same)) {
      each.delete(KEY);
      for (int i = 0; i < 20; i++) {
        if (i == 10) {
          each.setSavePoint();
        } else if (i == 15) {
          each.rollbackToSavePoint();
        }
        each.put(bytes("" + i), value);
      }
    }
    assertArrayEquals(same.getWriteBatch().data(), batch.data());
    same.close();
    assertEquals(16, batch.count());
    assertTrue(batch.hasDelete());
    batch.setMaxBytes(batch.getDataSize() + value.length);
    assertFails(Status.Code.Aborted, () -> batch.put(KEY, value));
    db.write(write, batch);
    assertEquals(16, db.getLatestSequenceNumber());
    assertEquals(1, batch.data()[0]);
    for (int i = 0; i < 20; i++) {
      assertArrayEquals(i / 5 == 2 ? null : value, db.get(bytes("" + i)));
    }
    ColumnFamilyHandle dropped = createFamily("dropped");
    batch.delete(dropped, KEY);
    db.dropColumnFamily(dropped);
    long sequence = db.getLatestSequenceNumber();
    assertFails(Status.Code.InvalidArgument, () -> db.write(write, batch));
    assertEquals(sequence, db.getLatestSequenceNumber());
    batch.clear();
    assertArrayEquals(new byte[12], batch.data());
  }

  @Test
  void truncatedBytesWriteNothing() throws Exception {
    batch.put(KEY, KEY);
    batch.put(KEY, new byte[130]);
    for (int size = 0; size < batch.getDataSize(); size++) {
      WriteBatch cut = new WriteBatch(Arrays.copyOf(batch.data(), size));
      assertFails(Status.Code.Corruption, () -> db.write(write, cut));
      assertFails(Status.Code.Corruption, () -> cut.iterate(new BatchRecorder()));
    }
    assertNull(db.get(KEY));
  }
}

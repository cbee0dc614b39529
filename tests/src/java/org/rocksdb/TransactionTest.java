package org.rocksdb;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertSame;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.lang.management.ManagementFactory;
import java.lang.management.ThreadMXBean;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.FutureTask;
import org.junit.jupiter.api.Test;
import org.rocksdb.Status.Code;

/** Most of these tests also pass on RocksDB 11.8. */
class TransactionTest extends TransactionFixture {
  @Test
  void staysWithinTheLimitsOnLocksAndOnItsSize() throws Exception {
    TransactionDBOptions locks = new TransactionDBOptions().setMaxNumLocks(1);
    TransactionOptions how = new TransactionOptions().setMaxWriteBatchSize(28);
    try (TransactionDB limited = TransactionDB.open(options, locks, path("limited"));
        Transaction small = limited.beginTransaction(write, how)) {
      small.put(A, A);
      RocksDBException error = assertThrows(RocksDBException.class, () -> small.put(B, B));
      assertEquals(Status.SubCode.LockLimit, error.getStatus().getSubCode());
      assertFails(Code.Aborted, () -> small.put(A, new byte[7]));
      small.put(A, new byte[6]);
      small.commit();
      assertEquals(6, limited.get(A).length);
    }
  }

  @Test
  void onlyAMultiGetOfOneFamilyHasALimitOnItsSize() throws Exception {
    put("a", "b");
    ColumnFamilyHandle family = db.getDefaultColumnFamily();
    List<byte[]> keys = List.of(A, B);
    assertEquals(2, txn.multiGetAsList(read.setValueSizeSoftLimit(1), family, keys).size());
    read.setValueSizeSoftLimit(0);
    assertEquals("b", text(txn.multiGetAsList(read, keys).get(1)));
    assertFails(Code.Aborted, () -> txn.multiGetAsList(read, family, keys));
  }

  @Test
  void showsItsChangesToOthersOnlyAfterTheCommit() throws Exception {
    put("a", "b");
    txn.merge(A, B);
    txn.delete(B);
    txn.put(new byte[][] {bytes("k"), bytes("ey")}, new byte[][] {B, A});
    txn.putLogData(A);
    assertEquals("a,b", text(txn.get(read, A)));
    assertArrayEquals(new byte[][] {null, bytes("ba")}, txn.multiGet(read, new byte[][] {B, KEY}));
    assertEquals("a,b ba", values(txn.getIterator(read)));
    assertEquals("a b", values(db.newIterator()));
    assertEquals(3, txn.getWriteBatch().count());
    txn.commit();
    assertEquals(Transaction.TransactionState.COMMITTED, txn.getState());
    assertFails(Code.InvalidArgument, txn::commit);
    assertFails(Code.InvalidArgument, txn::rollback);
    reopen();
    assertEquals("a,b ba", values(db.newIterator()));
  }

  @Test
  void locksKeysUntilItEnds() throws Exception {
    ColumnFamilyHandle family = createFamily("other");
    txn.multiGetForUpdateAsList(read, List.of(family), List.of(KEY));
    try (Transaction other = locking.beginTransaction(write)) {
      other.setLockTimeout(1);
      other.put(KEY, A);
      RocksDBException error =
          assertThrows(RocksDBException.class, () -> other.put(family, KEY, A));
      assertEquals("TimedOut(LockTimeout)", error.getStatus().getCodeString());
      assertFails(Code.TimedOut, () -> db.put(family, KEY, A));
      txn.rollback();
      assertEquals(Transaction.TransactionState.STARTED, txn.getState());
      other.put(family, KEY, B);
      other.commit();
    }
    assertEquals("b", text(db.get(family, KEY)));
  }

  @Test
  void validatesAgainstItsCurrentSnapshot() throws Exception {
    assertNull(txn.getSnapshot());
    txn.setSnapshot();
    put("a", "b");
    assertNull(txn.get(new ReadOptions().setSnapshot(txn.getSnapshot()), A));
    assertFails(Code.Busy, () -> txn.put(A, B));
    txn.setSavePoint();
    txn.setSnapshot();
    txn.put(A, B);
    txn.rollbackToSavePoint();
    assertFails(Code.NotFound, txn::rollbackToSavePoint);
    assertFails(Code.Busy, () -> txn.getForUpdate(read, B, true));
    txn.clearSnapshot();
    txn.put(B, KEY);
    txn.commit();
    assertEquals("a key", values(db.newIterator()));
  }

  @Test
  void findsAConflictOfAKeyThatWasLockedBeforeARollbackToASavePoint() throws Exception {
    txn.setSnapshot();
    put("a");
    txn.setSavePoint();
    txn.setSnapshot();
    txn.put(A, B);
    txn.rollbackToSavePoint();
    assertFails(Code.Busy, () -> txn.put(A, B));
  }

  @Test
  void skipsValidationOnlyWhereItIsAskedTo() throws Exception {
    txn.setSnapshot();
    put("a", "b");
    assertEquals("a", text(txn.getForUpdate(read, db.getDefaultColumnFamily(), A, true, false)));
    assertFails(Code.Busy, () -> txn.put(A, KEY));
    txn.putUntracked(B, KEY);
    txn.commit();
    assertEquals("a key", values(db.newIterator()));
  }

  @Test
  void takesASnapshotWithTheNextChange() throws Exception {
    List<Long> taken = new ArrayList<>();
    txn.setSnapshotOnNextOperation(
        new AbstractTransactionNotifier() {
          @Override
          public void snapshotCreated(Snapshot snapshot) {
            taken.add(snapshot.getSequenceNumber());
          }
        });
    put("a");
    txn.put(A, B);
    put("b");
    assertFails(Code.Busy, () -> txn.put(B, A));
    assertEquals(List.of(1L), taken);
  }

  @Test
  void readsIntoBuffers() throws Exception {
    ByteBuffer key = direct(KEY);
    txn.put(key, direct(bytes("value")));
    assertEquals(0, key.remaining());
    ByteBuffer value = ByteBuffer.allocateDirect(10).position(2);
    assertEquals(5, txn.get(read, key.flip(), value).requiredSize);
    assertEquals(List.of(0, 7, 10), List.of(key.remaining(), value.position(), value.limit()));
    byte[] part = new byte[2];
    assertEquals(5, txn.getForUpdate(read, KEY, part, true).requiredSize);
    assertEquals("va", text(part));
    assertEquals(Code.NotFound, txn.get(read, A, part).status.getCode());
  }

  @Test
  void countsItsChanges() throws Exception {
    try (WriteBatch batch = new WriteBatch()) {
      batch.put(A, A);
      batch.put(A, B);
      batch.delete(B);
      txn.rebuildFromWriteBatch(batch);
    }
    txn.getForUpdate(read, KEY, true);
    assertEquals(
        List.of(3L, 2L, 1L, 0L),
        List.of(txn.getNumKeys(), txn.getNumPuts(), txn.getNumDeletes(), txn.getNumMerges()));
    assertSame(txn, locking.beginTransaction(write, txn));
    assertEquals(0, txn.getNumKeys());
    put("a");
  }

  @Test
  void countsWithoutReadingAllItsChangesAgain() throws Exception {
    ThreadMXBean threads = ManagementFactory.getThreadMXBean();
    long start = threads.getCurrentThreadCpuTime();
    for (int i = 0; i < 20_000; i++) {
      txn.put(bytes("" + i), A);
    }
    assertEquals(40_000, txn.getNumKeys() + txn.getNumPuts());
    txn.setSavePoint();
    long filled = threads.getCurrentThreadCpuTime();
    for (int i = 1; i <= 500; i++) {
      txn.put(bytes("more" + i), A);
      assertEquals(40_000 + 2 * i, txn.getNumKeys() + txn.getNumPuts());
    }
    assertTrue(threads.getCurrentThreadCpuTime() - filled < filled - start);
    txn.rollbackToSavePoint();
    assertEquals(20_000, txn.getNumPuts());
    txn.rollback();
    txn.put(A, A);
    assertEquals(2, txn.getNumKeys() + txn.getNumPuts());
  }

  @Test
  void countsTheKeysOfEachFamily() throws Exception {
    ColumnFamilyHandle family = createFamily("other");
    for (int i = 0; i < 100; i++) {
      txn.put(bytes("k" + i), A);
      txn.put(family, bytes("k" + i), A);
    }
    assertEquals(200, txn.getNumKeys());
  }

  @Test
  void hasAUniqueName() throws Exception {
    txn.setName("first");
    try (Transaction other = locking.beginTransaction(write)) {
      assertFails(Code.InvalidArgument, () -> other.setName("first"));
    }
    try (Transaction found = locking.getTransactionByName("first")) {
      assertEquals(txn.getNativeHandle(), found.getNativeHandle());
    }
    txn.commit();
    assertNull(locking.getTransactionByName("first"));
  }

  @Test
  void cannotBeCommittedOnceItHasExpired() throws Exception {
    locking.beginTransaction(write, new TransactionOptions().setExpiration(0), txn);
    assertFails(Code.Expired, txn::commit);
  }

  @Test
  void anOptimisticOneFindsItsConflictInTheCommit() throws Exception {
    try (OptimisticTransactionDB other = OptimisticTransactionDB.open(options, path("other"));
        Transaction own =
            other.beginTransaction(
                write, new OptimisticTransactionOptions().setSetSnapshot(true))) {
      other.getBaseDB().put(A, A);
      own.put(A, B);
      assertFails(Code.Busy, own::commit);
      own.rollback();
      own.clearSnapshot();
      own.put(A, KEY);
      own.commit();
      assertEquals("key", text(other.get(A)));
    }
  }

  @Test
  void losesNoUpdateOfSeveralThreads() throws Exception {
    db.put(KEY, new byte[0]);
    List<FutureTask<Void>> tasks = new ArrayList<>();
    for (int i = 0; i < 4; i++) {
      tasks.add(new FutureTask<>(this::growTheValue));
      new Thread(tasks.get(i)).start();
    }
    for (FutureTask<Void> task : tasks) {
      task.get();
    }
    assertEquals(4 * 200, db.get(KEY).length);
  }

  private Void growTheValue() throws RocksDBException {
    for (int i = 0; i < 200; i++) {
      try (Transaction own = locking.beginTransaction(write)) {
        own.setLockTimeout(-1);
        own.setSnapshot();
        own.clearSnapshot();
        own.put(KEY, new byte[own.getForUpdate(read, KEY, true).length + 1]);
        own.commit();
      }
    }
    return null;
  }

  @Test
  void commitsWithChangesToItsWriteOptions() throws Exception {
    try (WriteOptions its = txn.getWriteOptions()) {
      its.setSync(true);
    }
    assertTrue(txn.getWriteOptions().sync());
    txn.put(A, A);
    String before = db.getMapProperty("rocksdb.dbstats").get("db.wal_syncs");
    txn.commit();
    assertNotEquals(before, db.getMapProperty("rocksdb.dbstats").get("db.wal_syncs"));
    assertFalse(write.sync());
  }
}

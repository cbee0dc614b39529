package org.rocksdb;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;

import java.util.Arrays;
import java.util.List;
import java.util.concurrent.FutureTask;
import org.junit.jupiter.api.Test;
import org.rocksdb.Status.Code;

class TransactionMisuseTest extends TransactionFixture {
  @Test
  void takesItsPartsAlongWhenItIsClosed() throws Exception {
    txn.setSnapshot();
    txn.put(A, A);
    read.setSnapshot(txn.getSnapshot());
    RocksIterator iterator = txn.getIterator();
    WriteBatchWithIndex batch = txn.getWriteBatch();
    WBWIRocksIterator records = batch.newIterator();
    txn.close();
    assertAllThrow(
        IllegalStateException.class,
        txn::commit,
        txn::getSnapshot,
        iterator::seekToFirst,
        batch::count,
        records::seekToFirst,
        () -> db.get(read, A),
        () -> locking.beginTransaction(write, txn));
    assertEquals(0, db.getLongProperty("rocksdb.num-snapshots"));
    assertNull(db.get(A));
  }

  @Test
  void rejectsNullAndThePartsOfAnotherDatabase() throws Exception {
    try (TransactionDB other =
        TransactionDB.open(options, new TransactionDBOptions(), path("other"))) {
      read.setSnapshot(other.getSnapshot());
      assertAllThrow(
          IllegalArgumentException.class,
          () -> txn.put(other.getDefaultColumnFamily(), A, A),
          () -> txn.get(read, A),
          () -> txn.multiGetAsList(read, List.of(), List.of(A)),
          () -> other.beginTransaction(write, txn));
    }
    assertAllThrow(
        NullPointerException.class,
        () -> txn.put(A, null),
        () -> txn.multiGet(new ReadOptions(), new byte[1][]),
        () -> locking.beginTransaction(null));
    assertEquals(0, txn.getNumKeys());
  }

  @Test
  void goesOnAfterARefusal() throws Exception {
    txn.put(A, A);
    assertFails(Code.NotSupported, txn::prepare);
    assertFails(Code.NotSupported, () -> txn.getWriteBatch().put(B, B));
    assertAllThrow(
        UnsupportedOperationException.class,
        () -> txn.setLockTimeout(5),
        txn.getWriteBatch()::clear);
    txn.commit();
    assertEquals("a", values(db.newIterator()));
  }

  @Test
  void oneThatWaitsForALockRefusesASecondThreadAndEndsWithItsDatabase() throws Exception {
    txn.put(A, A);
    Transaction waiter = locking.beginTransaction(write);
    waiter.setLockTimeout(-1);
    FutureTask<Void> waiting =
        new FutureTask<>(() -> {
          waiter.put(A, B);
          waiter.commit();
          return null;
        });
    Thread thread = new Thread(waiting);
    thread.start();
    while (Arrays.stream(thread.getStackTrace())
        .noneMatch(it -> it.getMethodName().equals("write"))) {
      Thread.yield();
    }
    assertThrows(IllegalStateException.class, waiter::rollback);
    db.close();
    thread.join();
    assertAllThrow(IllegalStateException.class, txn::commit, waiter::commit);
  }
}

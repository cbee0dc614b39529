package org.rocksdb;

import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;

/** Gives each test a database with locks, and a transaction. */
abstract class TransactionFixture extends DatabaseFixture {
  static final byte[] A = bytes("a");
  static final byte[] B = bytes("b");

  TransactionDB locking;
  Transaction txn;

  @BeforeEach
  @Override
  void open() throws RocksDBException {
    TransactionDBOptions locks =
        new TransactionDBOptions().setTransactionLockTimeout(10).setDefaultLockTimeout(10);
    locking = TransactionDB.open(options, locks, path("db"));
    db = locking;
    txn = locking.beginTransaction(write);
  }

  @AfterEach
  @Override
  void close() {
    txn.close();
    db.close();
  }
}

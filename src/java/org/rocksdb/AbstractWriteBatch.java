package org.rocksdb;

import java.util.Objects;

/** The base class of plain and indexed batches. */
public abstract class AbstractWriteBatch extends RocksObject implements WriteBatchInterface {
  // The kinds of records, as in src/rocksdb/write/batch.h. The first three have a value.
  static final int PUT = 0;
  static final int MERGE = 1;
  static final int DELETE_RANGE = 2;
  static final int DELETE = 3;
  static final int SINGLE_DELETE = 4;
  static final int LOG_DATA = 5;

  AbstractWriteBatch() {}

  AbstractWriteBatch(NativeHandle handle) {
    super(handle);
  }

  /** Null stands for the default family, and for the value of a record that has none. */
  abstract void add(int kind, ColumnFamilyHandle family, byte[] key, byte[] value)
      throws RocksDBException;

  abstract void writeTo(RocksDB db, WriteOptions options) throws RocksDBException;

  private void addPair(int kind, ColumnFamilyHandle family, byte[] key, byte[] value)
      throws RocksDBException {
    add(kind, family, key, Objects.requireNonNull(value));
  }
}

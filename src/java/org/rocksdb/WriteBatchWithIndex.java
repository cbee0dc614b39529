package org.rocksdb;

import java.util.function.LongConsumer;

/**
 * A batch that can be read, alone or on top of a database. Several threads may read it as long as
 * none modifies it; otherwise a call throws IllegalStateException. Closing the batch closes its
 * iterators.
 */
public class WriteBatchWithIndex extends AbstractWriteBatch {
  final boolean overwrites;
  final ColumnFamilyOptions fallback; // Has the order for calls without a family. May be null.
  final NativeHandle owner; // Its own handle, or that of the transaction whose changes it shows.
  private NativeHandle iterated; // The database of its last iterator. Guarded by this.

  /**
   * Creates an empty batch. The comparator and {@code overwrites} affect only a {@link
   * WBWIRocksIterator}.
   */
  public WriteBatchWithIndex(AbstractComparator comparator, int reservedBytes, boolean overwrites) {
    NativeLibraryLoader.load();
    this.overwrites = overwrites;
    fallback = comparator == null ? null : new ColumnFamilyOptions().setComparator(comparator);
    handle = NativeHandle.of("batch", create(0, overwrites), WriteBatchWithIndex::free);
    owner = handle;
  }

  WriteBatchWithIndex(NativeHandle transaction, long address, RocksDB db) {
    super(NativeHandle.of("batch", address, unused -> {}, transaction));
    overwrites = true;
    fallback = db.defaultFamily.options;
    owner = transaction;
    iterated = db.handle;
    disOwnNativeHandle();
  }

  /** Returns the address for a call. A call that is not alone must only read. */
  final long enter(Call call, boolean isAlone) {
    long address = isAlone ? call.useAlone(owner) : call.use(owner);
    return owner == handle ? address : call.use(handle);
  }

  // The function may throw RocksDBException where the public method declares it.
  private void change(LongConsumer function) {
    if (owner != handle) {
      throw Errors.unsupported("changes through Transaction.getWriteBatch");
    }
    try (Call call = Call.begin()) {
      function.accept(enter(call, true));
    }
  }

  @Override
  final void add(int kind, ColumnFamilyHandle family, byte[] key, byte[] value)
      throws RocksDBException {
    if (kind == DELETE_RANGE) {
      throw Errors.notSupported("WriteBatchWithIndex.deleteRange");
    }
    if (owner != handle) {
      throw Errors.notSupported("changes through Transaction.getWriteBatch");
    }
    int id = family == null ? 0 : family.getID();
    try (Call call = Call.begin()) {
      append(enter(call, true), kind, id, call.bytes(key), call.bytesOrNull(value));
    }
  }

  @Override
  final void writeTo(RocksDB db, WriteOptions options) {
    byte[] all = data();
    db.writes.write(options, null, all, all.length);
  }

  @Override
  public int count() {
    try (Call call = Call.begin()) {
      return countRecords(enter(call, false));
    }
  }

  final long dataSize() {
    try (Call call = Call.begin()) {
      return size(enter(call, false));
    }
  }

  final byte[] data() {
    try (Call call = Call.begin()) {
      return bytes(enter(call, false));
    }
  }

  private byte[] read(NativeHandle db, ReadOptions options, ColumnFamilyHandle family, byte[] key)
      throws RocksDBException {
    NativeHandle of = db == null && family != null ? family.database : db;
    try (Call call = Call.begin()) {
      long batch = enterWith(call, of, false);
      long below = db == null ? 0 : call.use(db);
      long in = family == null ? 0 : call.use(family.handleIn(of));
      long read = call.servedOptions(of, options);
      return call.result(lookUp(batch, below, read, in, call.bytes(key), call.room()));
    }
  }

  private RocksIterator iterate(
      ColumnFamilyHandle family, RocksIterator base, ReadOptions options) {
    if (base.batch != null) {
      throw Errors.unsupported("a base iterator that already shows a batch or a transaction");
    }
    NativeHandle db = base.parent.handle;
    try (Call call = Call.begin()) {
      long batch = enterWith(call, db, true);
      putOver(
          batch, call.useAlone(base.handle), call.family(db, family), call.options(db, options));
      return base.over(owner);
    }
  }

  // A read for another database may sort the index anew, while an iterator is moving in it.
  private synchronized long enterWith(Call call, NativeHandle db, boolean iterates) {
    if (db == null || db == iterated) {
      return enter(call, false);
    }
    if (iterates && iterated != null && iterated.isOpen()) {
      throw Errors.unsupported("iterators of one WriteBatchWithIndex over two open databases");
    }
    long address = enter(call, iterated != null);
    iterated = iterates ? db : iterated;
    return address;
  }

  private static native long create(long reservedBytes, boolean overwrites);

  private static native void free(long batch);

  private static native void append(long batch, int kind, int family, long key, long value);

  private static native void limit(long batch, long bytes);

  private static native long size(long batch);

  private static native byte[] bytes(long batch);

  private static native byte[] lookUp(long batch, long db, long read, long in, long key, long room);

  private static native int countRecords(long batch);

  private static native void removeAll(long batch);

  private static native void save(long batch);

  private static native void revert(long batch);

  private static native void pop(long batch);

  private static native long putOver(long batch, long base, long family, long options);
}

package org.rocksdb;

import java.util.Objects;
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
   * Creates an empty batch. The comparator is for calls that name neither a database nor a column
   * family, and {@code overwrites} affects only a {@link WBWIRocksIterator}.
   */
  @SuppressWarnings("this-escape") // register() calls nothing that a subclass can override.
  public WriteBatchWithIndex(AbstractComparator comparator, int reservedBytes, boolean overwrites) {
    NativeLibraryLoader.load();
    this.overwrites = overwrites;
    fallback = comparator == null ? null : new ColumnFamilyOptions().setComparator(comparator);
    handle = NativeHandle.of("batch", createWithOrder(fallback), WriteBatchWithIndex::free);
    owner = handle;
    register();
  }

  WriteBatchWithIndex(NativeHandle transaction, long address, RocksDB db) {
    super(NativeHandle.of("batch", address, unused -> {}, transaction));
    overwrites = true;
    fallback = db.defaultFamily.options;
    owner = transaction;
    iterated = db.handle;
    register();
    disOwnNativeHandle();
  }

  private static long createWithOrder(ColumnFamilyOptions order) {
    if (order == null) return create(0);
    try (Call call = Call.begin()) {
      return create(call.own(NativeOptions.of(null, order)));
    } catch (RocksDBException error) {
      throw new IllegalStateException(error);
    }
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
    add(kind, family, key, key.length, value, value == null ? 0 : value.length);
  }

  private void add(
      int kind, ColumnFamilyHandle family, byte[] key, int keySize, byte[] value, int valueSize)
      throws RocksDBException {
    if (kind == DELETE_RANGE) {
      throw Errors.notSupported("WriteBatchWithIndex.deleteRange");
    }
    if (owner != handle) {
      throw Errors.notSupported("changes through Transaction.getWriteBatch");
    }
    int id = family == null ? 0 : family.getID();
    try (Call call = Call.begin()) {
      long valueBytes = value == null ? 0 : call.bytes(value, 0, valueSize);
      append(enter(call, true), kind, id, call.bytes(key, 0, keySize), valueBytes);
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

  private byte[] read(
      NativeHandle db, ReadOptions options, ColumnFamilyHandle family, byte[] key, int keySize)
      throws RocksDBException {
    NativeHandle of = db == null && family != null ? family.database : db;
    try (Call call = Call.begin()) {
      long batch = enterWith(call, of, false);
      long below = db == null ? 0 : call.use(db);
      long in = family == null ? 0 : call.use(family.handleIn(of));
      long read = call.servedOptions(of, options);
      return call.result(lookUp(batch, below, read, in, call.bytes(key, 0, keySize), call.room()));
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
      return base.over(owner, options);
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

  // Zeebe finds the next three methods by reflection, so they must keep the names and the
  // parameters that they have in RocksDB, where only the last one is static. See Identities.

  private void put(long batch, byte[] key, int keySize, byte[] value, int valueSize, long family)
      throws RocksDBException {
    ColumnFamilyHandle in = Identities.find(ColumnFamilyHandle.class, family);
    Identities.find(WriteBatchWithIndex.class, batch)
        .add(PUT, in, key, keySize, Objects.requireNonNull(value), valueSize);
  }

  private void delete(long batch, byte[] key, int keySize, long family) throws RocksDBException {
    ColumnFamilyHandle in = Identities.find(ColumnFamilyHandle.class, family);
    Identities.find(WriteBatchWithIndex.class, batch).add(DELETE, in, key, keySize, null, 0);
  }

  private static byte[] getFromBatchAndDB(
      long batch, long db, long options, byte[] key, int keySize, long family)
      throws RocksDBException {
    NativeHandle below = Identities.find(RocksDB.class, db).handle;
    ReadOptions read = Identities.find(ReadOptions.class, options);
    ColumnFamilyHandle in = Identities.find(ColumnFamilyHandle.class, family);
    return Identities.find(WriteBatchWithIndex.class, batch).read(below, read, in, key, keySize);
  }

  private static native long create(long order);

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

package org.rocksdb;

import java.io.ByteArrayOutputStream;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.LongConsumer;

/**
 * Changes several keys atomically. Closing a transaction rolls it back, and closes its iterators
 * and snapshots. If two threads modify it at the same time, one of them gets an
 * IllegalStateException.
 *
 * <p>Each key that the transaction changes or reads for update is guarded against other writes
 * until the transaction ends, and all locks are exclusive. A call may therefore fail with Busy or
 * TimedOut where it would succeed on RocksDB, but no conflict is missed.
 */
public class Transaction extends RocksObject {
  private static final byte[] NOTHING = {};
  private static final AtomicLong LAST_ID = new AtomicLong();

  private final RocksDB db;
  private final TransactionDB locking; // Null if the transaction is optimistic.
  private Run run;

  /** The state since the last beginTransaction. Views of the transaction share it. */
  private static final class Run {
    final long startNanos = System.nanoTime();
    final TransactionSnapshots snapshots = new TransactionSnapshots();
    long id;
    long logNumber;
    boolean detectsDeadlocks;
    String name = "";
    final WriteOptions write = new CommitOptions();
    WriteBatchWithIndex batch; // Made when it is asked for.
    volatile TransactionState state = TransactionState.STARTED;
  }

  Transaction(RocksDB db) {
    this(db, newIdentity());
    register();
  }

  private Transaction(RocksDB db, long identity) {
    super(identity);
    this.db = db;
    locking = db instanceof TransactionDB ? (TransactionDB) db : null;
  }

  final synchronized Transaction begin(RocksDB of, WriteOptions write, TransactionOptions options) {
    checkOpen();
    options.checkOpen();
    Run next = new Run();
    next.write.copy(write);
    next.id = locking == null ? 0 : LAST_ID.incrementAndGet();
    next.detectsDeadlocks = options.deadlockDetect;
    try (Call call = Call.begin()) {
      if (handle != null) {
        call.useAlone(handleIn(of.handle));
        handle.close();
      }
      long address =
          create(
              call.use(db.handle),
              Call.options(write),
              options.lockTimeout,
              options.expiration,
              options.maxWriteBatchSize);
      run = next;
      handle = NativeHandle.of("transaction", address, it -> release(it, next), db.handle);
    }
    if (options.setSnapshot) {
      setSnapshot();
    }
    return this;
  }

  private void release(long address, Run ended) {
    free(address);
    ended.snapshots.releaseAllBut(null);
    releaseName(ended);
  }

  static Transaction viewOf(Transaction owner) {
    if (owner == null) {
      return null;
    }
    Transaction view = new Transaction(owner.db, owner.nativeHandle_);
    view.handle = owner.handle;
    view.run = owner.run;
    view.disOwnNativeHandle();
    return view;
  }

  private Run run() {
    handle.checkOpen();
    return run;
  }

  /**
   * Sets a snapshot for conflict checks. From now on, any later write to a key is a conflict, even
   * if it happens before the transaction guards that key.
   */
  public void setSnapshot() {
    changeSnapshot(it -> run.snapshots.replace(Snapshot.of(db.handle)));
  }

  /**
   * Makes the next change or getForUpdate set the snapshot, and call the notifier if there is one.
   */
  public void setSnapshotOnNextOperation(AbstractTransactionNotifier notifier) {
    changeSnapshot(it -> run.snapshots.set(run.snapshots.current, true, notifier));
  }

  private void changeSnapshot(LongConsumer change) {
    try (Call call = Call.begin()) {
      long address = call.useAlone(handle);
      change.accept(address);
      useSnapshot(address, call.snapshot(db.handle, run.snapshots.current));
    }
  }

  private void setSnapshotIfWanted() {
    if (run.snapshots.isWanted) {
      AbstractTransactionNotifier notifier = run.snapshots.notifier;
      setSnapshot();
      if (notifier != null) {
        notifier.snapshotCreated(getSnapshot());
      }
    }
  }

  private void end(boolean commits) throws RocksDBException {
    try (Call call = Call.begin()) {
      long address = call.useAlone(handle);
      require(run.state == TransactionState.STARTED, "The transaction has already been committed");
      finish(address, Call.options(run.write), commits);
      run.snapshots.releaseAllBut(run.snapshots.current);
      if (commits && locking != null) {
        run.state = TransactionState.COMMITTED;
        releaseName(run);
      }
    }
  }

  public void setSavePoint() throws RocksDBException {
    try (Call call = Call.begin()) {
      save(call.useAlone(handle));
      run.snapshots.save();
    }
  }

  /**
   * Restores the changes and the snapshot to their state at the last save point. Locks are not
   * released.
   */
  public void rollbackToSavePoint() throws RocksDBException {
    changeSnapshot(address -> {
      revert(address); // It may throw RocksDBException.
      run.snapshots.revert();
    });
  }

  private byte[] read(ReadOptions options, ColumnFamilyHandle family, byte[] key)
      throws RocksDBException {
    try (Call call = Call.begin()) {
      return read(call, options, family, call.bytes(key));
    }
  }

  private byte[] read(Call call, ReadOptions options, ColumnFamilyHandle family, long key)
      throws RocksDBException {
    long address = call.use(handle);
    long read = call.servedOptions(db.handle, options);
    return call.result(lookUp(address, read, call.family(db.handle, family), key, call.room()));
  }

  private byte[] readForUpdate(
      ReadOptions options, ColumnFamilyHandle family, byte[] key, boolean validates)
      throws RocksDBException {
    setSnapshotIfWanted();
    try (Call call = Call.begin()) {
      long address = call.useAlone(handle);
      long read = call.servedOptions(db.handle, options);
      long in = call.family(db.handle, family);
      return call.result(lock(address, read, in, call.bytes(key), validates, call.room()));
    }
  }

  private byte[][] readAll(
      ReadOptions options, List<ColumnFamilyHandle> families, byte[][] keys, boolean forUpdate)
      throws RocksDBException {
    if (families != null && families.size() != keys.length) {
      throw new IllegalArgumentException("Each key needs one column family");
    }
    if (forUpdate) {
      byte[][] values = new byte[keys.length][];
      for (int i = 0; i < keys.length; i++) {
        values[i] =
            readForUpdate(options, families == null ? null : families.get(i), keys[i], true);
      }
      return values;
    }
    try (Call call = Call.begin()) {
      long address = call.use(handle);
      long[] in = families == null ? new long[0] : call.families(db.handle, families);
      return lookUpAll(address, call.servedOptions(db.handle, options), in, keys);
    }
  }

  // Unlike RocksDB.get, a transaction moves the position behind the value.
  private static GetStatus fill(ByteBuffer target, byte[] value) {
    if (value == null) {
      return new GetStatus(Status.NOT_FOUND, 0);
    }
    target.put(value, 0, Math.min(value.length, target.remaining()));
    return new GetStatus(Status.OK, value.length);
  }

  private RocksIterator iterate(ReadOptions options, ColumnFamilyHandle family) {
    NativeHandle own = handle;
    try (Call call = Call.begin()) {
      long address = call.use(own);
      long read = call.options(db.handle, options);
      long made = createIterator(address, read, call.family(db.handle, family));
      return new RocksIterator(db, made, own).following(options);
    }
  }

  private void change(
      int kind, ColumnFamilyHandle family, byte[] key, byte[] value, boolean validates)
      throws RocksDBException {
    setSnapshotIfWanted();
    try (Call call = Call.begin()) {
      change(call, kind, family, call.bytes(key), call.bytes(value), validates);
    }
  }

  /** Requires: the caller has called {@link #setSnapshotIfWanted}. */
  private void change(
      Call call, int kind, ColumnFamilyHandle family, long key, long value, boolean validates)
      throws RocksDBException {
    write(call.useAlone(handle), kind, call.family(db.handle, family), key, value, validates);
  }

  private void change(
      int kind, ColumnFamilyHandle family, ByteBuffer key, ByteBuffer value, boolean validates)
      throws RocksDBException {
    change(kind, family, Call.copyOf(key), Call.copyOf(value), validates);
    Call.consume(key);
    Call.consume(value);
  }

  private static byte[] join(byte[][] parts) {
    ByteArrayOutputStream whole = new ByteArrayOutputStream();
    for (byte[] part : parts) {
      whole.write(part, 0, part.length);
    }
    return whole.toByteArray();
  }

  public void putLogData(byte[] data) {
    try (Call call = Call.begin()) {
      log(call.useAlone(handle), call.bytes(data));
    } catch (RocksDBException error) {
      throw new IllegalStateException(error);
    }
  }

  /** Adds the changes of a batch. */
  public void rebuildFromWriteBatch(WriteBatch changes) throws RocksDBException {
    setSnapshotIfWanted();
    try (Call call = Call.begin()) {
      addBatch(call.useAlone(handle), call.bytes(changes.data()));
    }
  }

  /** Returns a read-only view of the changes, which need not be closed. */
  public synchronized WriteBatchWithIndex getWriteBatch() {
    try (Call call = Call.begin()) {
      long address = batch(call.use(handle));
      if (run.batch == null) {
        run.batch = new WriteBatchWithIndex(handle, address, db);
      }
      return run.batch;
    }
  }

  /**
   * Sets how many milliseconds a call waits for a lock. This method throws once the transaction has
   * locked a key or set a save point.
   */
  public void setLockTimeout(long millis) {
    try (Call call = Call.begin()) {
      long address = call.useAlone(handle);
      if (locking != null && !changeTimeout(address, millis)) {
        throw Errors.unsupported("Transaction.setLockTimeout after the first lock or save point");
      }
    }
  }

  private long count(int kind) {
    try (Call call = Call.begin()) {
      return countChanges(call.use(handle), kind);
    }
  }

  /** Returns the number of distinct keys that the transaction has changed or read for update. */
  public long getNumKeys() {
    try (Call call = Call.begin()) {
      return countKeys(call.use(handle));
    }
  }

  /** Names a pessimistic transaction, for {@link TransactionDB#getTransactionByName}. */
  public void setName(String name) throws RocksDBException {
    try (Call call = Call.begin()) {
      call.useAlone(handle);
      require(locking != null, "An optimistic transaction has no name");
      require(run.state == TransactionState.STARTED, "The transaction has ended");
      require(run.name.isEmpty(), "The transaction already has a name");
      require(!name.isEmpty() && name.length() <= 512, "A name must have 1 to 512 characters");
      require(locking.named.putIfAbsent(name, viewOf(this)) == null, "The name must be unique");
      run.name = name;
    }
  }

  private void releaseName(Run ended) {
    if (!ended.name.isEmpty()) {
      locking.named.computeIfPresent(ended.name, (name, view) -> view.run == ended ? null : view);
    }
  }

  private static void require(boolean condition, String message) throws RocksDBException {
    if (!condition) {
      throw Errors.of(Status.Code.InvalidArgument, message);
    }
  }

  // Zeebe finds the next three methods by reflection, so they must keep the names, the parameters
  // and the modifier "static" that they have in RocksDB. See Identities.

  private static byte[] get(
      long transaction, long options, byte[] key, int keyOffset, int keySize, long family)
      throws RocksDBException {
    Transaction self = Identities.find(Transaction.class, transaction);
    ReadOptions read = Identities.find(ReadOptions.class, options);
    ColumnFamilyHandle in = Identities.find(ColumnFamilyHandle.class, family);
    try (Call call = Call.begin()) {
      return self.read(call, read, in, call.bytes(key, keyOffset, keySize));
    }
  }

  private static void put(
      long transaction,
      byte[] key,
      int keyOffset,
      int keySize,
      byte[] value,
      int valueOffset,
      int valueSize,
      long family,
      boolean isTracked)
      throws RocksDBException {
    Transaction self = Identities.find(Transaction.class, transaction);
    ColumnFamilyHandle in = Identities.find(ColumnFamilyHandle.class, family);
    self.setSnapshotIfWanted();
    try (Call call = Call.begin()) {
      long keyBytes = call.bytes(key, keyOffset, keySize);
      long valueBytes = call.bytes(value, valueOffset, valueSize);
      self.change(call, WriteBatch.PUT, in, keyBytes, valueBytes, !isTracked);
    }
  }

  private static void delete(
      long transaction, byte[] key, int keySize, long family, boolean isTracked)
      throws RocksDBException {
    Transaction self = Identities.find(Transaction.class, transaction);
    ColumnFamilyHandle in = Identities.find(ColumnFamilyHandle.class, family);
    self.setSnapshotIfWanted();
    try (Call call = Call.begin()) {
      long keyBytes = call.bytes(key, 0, keySize);
      self.change(call, WriteBatch.DELETE, in, keyBytes, call.bytes(NOTHING), !isTracked);
    }
  }

  private static native long create(
      long db, long write, long lockTimeout, long expiration, long maxBatchBytes);

  private static native void free(long it);

  private static native void useSnapshot(long it, long snapshot);

  private static native void write(
      long it, int kind, long in, long key, long value, boolean checks);

  private static native void log(long it, long data) throws RocksDBException;

  private static native void addBatch(long it, long bytes);

  private static native byte[] lookUp(long it, long options, long family, long key, long room);

  private static native byte[][] lookUpAll(long it, long options, long[] families, byte[][] keys);

  private static native byte[] lock(
      long it, long read, long in, long key, boolean checks, long room);

  private static native void finish(long it, long write, boolean commits);

  private static native void save(long it);

  private static native void revert(long it);

  private static native boolean changeTimeout(long it, long millis);

  private static native long countChanges(long it, int kind);

  private static native long countKeys(long it);

  private static native long batch(long it);

  private static native long createIterator(long it, long options, long family);
}

package org.rocksdb;

/**
 * The state of a database at one point in time, for use with {@link ReadOptions#setSnapshot}.
 * Release it with {@link RocksDB#releaseSnapshot}; closing it does not release it.
 */
public class Snapshot extends RocksObject {
  private final long sequence;

  Snapshot(NativeHandle handle, long sequence) {
    super(handle);
    this.sequence = sequence;
    disOwnNativeHandle();
  }

  static Snapshot of(NativeHandle database) {
    try (Call call = Call.begin()) {
      long address = create(call.use(database));
      if (address == 0) {
        database.checkOpen();
        throw new OutOfMemoryError("lissom has no native memory for a snapshot");
      }
      long sequence = sequenceOf(address);
      return new Snapshot(NativeHandle.of("snapshot", address, Snapshot::free, database), sequence);
    }
  }

  public long getSequenceNumber() {
    return sequence;
  }

  private static native long create(long db);

  private static native long sequenceOf(long snapshot);

  private static native void free(long snapshot);
}

package org.rocksdb;

/**
 * A state of a database, for {@link ReadOptions#setSnapshot}. {@link RocksDB#releaseSnapshot} ends
 * it; closing it does not.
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

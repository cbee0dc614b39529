package org.rocksdb;

import java.nio.ByteBuffer;
import java.nio.ByteOrder;

/**
 * Iterates over the batches in a database's WAL. An ingestion, or a write that skipped the WAL,
 * ends the iteration with an error, so call {@link #status} after the last batch.
 */
public class WalIterator extends RocksObject {
  private byte[] batch; // Null at the end.
  private RocksDBException error;

  WalIterator(RocksDB db, long sequence) throws RocksDBException {
    try (Call call = Call.begin()) {
      long feed = create(call.use(db.handle), sequence, 0);
      handle = NativeHandle.of("log iterator", feed, WalIterator::free, db.handle);
      batch = read(call.useAlone(handle));
    }
  }

  public boolean isValid() {
    handle.checkOpen();
    return batch != null;
  }

  /**
   * Moves to the next batch. At the end of the WAL, it checks whether a new batch has been written.
   */
  public void next() {
    try (Call call = Call.begin()) {
      long feed = call.useAlone(handle);
      batch = null;
      status();
      advance(feed);
      batch = read(feed);
    } catch (RocksDBException failure) {
      error = failure;
    }
  }

  public void status() throws RocksDBException {
    handle.checkOpen();
    if (error != null) {
      throw error;
    }
  }

  public BatchResult getBatch() {
    if (!isValid()) {
      throw new IllegalStateException("The log iterator is not at a batch", error);
    }
    long sequence = ByteBuffer.wrap(batch).order(ByteOrder.LITTLE_ENDIAN).getLong();
    return new BatchResult(sequence, new WriteBatch(batch));
  }

  private static native long create(long db, long sequence, long unused) throws RocksDBException;

  private static native void free(long feed);

  private static native void advance(long feed) throws RocksDBException;

  private static native byte[] read(long feed);
}

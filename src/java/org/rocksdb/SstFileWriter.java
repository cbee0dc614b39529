package org.rocksdb;

/**
 * Writes a table for {@link RocksDB#ingestExternalFile}, in lissom's format. Keys must ascend. A
 * file that is not finished is removed, but one that got no key stays as an empty file.
 */
public class SstFileWriter extends RocksObject {
  public SstFileWriter(EnvOptions env, Options options) {
    try (Call call = Call.begin()) {
      long given = call.own(NativeOptions.of(options));
      handle = NativeHandle.of("SstFileWriter", create(given), SstFileWriter::free);
    } catch (RocksDBException refusal) {
      throw new UnsupportedOperationException(refusal.getMessage(), refusal);
    }
  }

  /** Begins a file, and replaces one that has this path. */
  public void open(String path) throws RocksDBException {
    try (Call call = Call.begin()) {
      begin(call.useAlone(handle), path);
    }
  }

  private void write(byte[] key, byte[] value) throws RocksDBException {
    try (Call call = Call.begin()) {
      append(call.useAlone(handle), call.bytes(key), call.bytesOrNull(value));
    }
  }

  /** Completes the file, and makes it durable. */
  public void finish() throws RocksDBException {
    try (Call call = Call.begin()) {
      complete(call.useAlone(handle));
    }
  }

  public long fileSize() throws RocksDBException {
    try (Call call = Call.begin()) {
      return size(call.useAlone(handle));
    }
  }

  private static native long create(long options);

  private static native void free(long writer);

  private static native void begin(long writer, String path) throws RocksDBException;

  private static native void append(long writer, long key, long value) throws RocksDBException;

  private static native void complete(long writer) throws RocksDBException;

  private static native long size(long writer);
}

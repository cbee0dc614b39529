package org.rocksdb;

/**
 * Writes an SSTable for {@link RocksDB#ingestExternalFile}, in lissom's format. Keys must be added
 * in ascending order. An unfinished file is removed, except that a file to which no key was added
 * remains as an empty file.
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

  /** Starts a new file, replacing any existing file at this path. */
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

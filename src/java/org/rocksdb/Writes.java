package org.rocksdb;

import java.nio.ByteBuffer;

/** The writes of a database. The kinds are those of {@link AbstractWriteBatch}. */
final class Writes {
  static final WriteOptions DEFAULTS = new WriteOptions();

  private final NativeHandle db;

  Writes(NativeHandle db) {
    this.db = db;
  }

  void delete(ColumnFamilyHandle family, WriteOptions options, byte[] key, int offset, int size) {
    write(WriteBatch.DELETE, family, options, key, offset, size, key, 0, 0);
  }

  void write(int kind, ColumnFamilyHandle family, WriteOptions options, byte[] key, byte[] value) {
    write(kind, family, options, key, 0, key.length, value, 0, value.length);
  }

  void write(
      int kind,
      ColumnFamilyHandle family,
      WriteOptions options,
      byte[] key,
      int offset,
      int size,
      byte[] value,
      int valueOffset,
      int valueSize) {
    try (Call call = Call.begin()) {
      long packedKey = call.bytes(key, offset, size);
      send(call, kind, family, options, packedKey, call.bytes(value, valueOffset, valueSize));
    }
  }

  void write(
      int kind, ColumnFamilyHandle family, WriteOptions options, ByteBuffer key, ByteBuffer value) {
    try (Call call = Call.begin()) {
      send(call, kind, family, options, call.bytes(key), call.bytes(value));
    }
    Call.consume(key);
    Call.consume(value);
  }

  private void send(
      Call call, int kind, ColumnFamilyHandle family, WriteOptions options, long key, long value) {
    writeRecord(call.use(db), Call.options(options), family.addressIn(call, db), kind, key, value);
  }

  /**
   * Writes the earlier batches, which may be null, and the last one as one. Returns its sequence
   * number, or 0 if that is not known.
   */
  long write(WriteOptions options, byte[][] earlier, byte[] last, int size) {
    try (Call call = Call.begin()) {
      return writeBatch(call.use(db), Call.options(options), earlier, last, size);
    }
  }

  private static native void writeRecord(
      long db, long options, long family, int kind, long key, long value);

  private static native long writeBatch(
      long db, long options, Object earlier, byte[] last, int size);
}

package org.rocksdb;

import java.nio.ByteBuffer;
import java.nio.ByteOrder;

/** Reads the records of a batch. src/rocksdb/write/batch.h describes the bytes. */
final class BatchReader {
  static final int HEADER_BYTES = 12;
  // The index is the kind.
  static final byte[] TAGS = {1, 2, 15, 0, 7, 3};
  static final byte[] TAGS_WITH_FAMILY = {5, 6, 14, 4, 8, 3};
  private static final byte PADDING_TAG = 13;

  int kind;
  private final ByteBuffer rest;
  private int changesLeft;
  private int family;
  private byte[] key;
  private byte[] value;

  BatchReader(byte[] bytes, int size) {
    rest = ByteBuffer.wrap(bytes, Long.BYTES, size - Long.BYTES).order(ByteOrder.LITTLE_ENDIAN);
    changesLeft = rest.getInt();
  }

  /** Moves to the next record, and returns false if there is none. */
  boolean next() throws RocksDBException {
    while (rest.hasRemaining()) {
      byte tag = rest.get();
      if (tag != PADDING_TAG) {
        kind = kindOf(tag);
        family = tag == TAGS[kind] ? 0 : varint();
        key = sized();
        value = kind <= WriteBatch.DELETE_RANGE ? sized() : null;
        changesLeft -= kind == WriteBatch.LOG_DATA ? 0 : 1;
        return true;
      }
    }
    if (changesLeft != 0) {
      throw malformed();
    }
    return false;
  }

  void show(WriteBatch.Handler handler) throws RocksDBException {
    if (kind == WriteBatch.PUT) {
      handler.put(family, key, value);
    } else if (kind == WriteBatch.MERGE) {
      handler.merge(family, key, value);
    } else if (kind == WriteBatch.DELETE_RANGE) {
      handler.deleteRange(family, key, value);
    } else if (kind == WriteBatch.DELETE) {
      handler.delete(family, key);
    } else if (kind == WriteBatch.SINGLE_DELETE) {
      handler.singleDelete(family, key);
    } else {
      handler.logData(key);
    }
  }

  private static int kindOf(byte tag) throws RocksDBException {
    for (int kind = 0; kind < TAGS.length; kind++) {
      if (tag == TAGS[kind] || tag == TAGS_WITH_FAMILY[kind]) {
        return kind;
      }
    }
    throw Errors.notSupported("a record with the tag " + tag + " in a batch");
  }

  private int varint() throws RocksDBException {
    int number = 0;
    for (int shift = 0; shift < Integer.SIZE && rest.hasRemaining(); shift += 7) {
      byte part = rest.get();
      number |= (part & 0x7f) << shift;
      if (part >= 0) {
        return number;
      }
    }
    throw malformed();
  }

  private byte[] sized() throws RocksDBException {
    int size = varint();
    if (size < 0 || size > rest.remaining()) {
      throw malformed();
    }
    byte[] bytes = new byte[size];
    rest.get(bytes);
    return bytes;
  }

  private static RocksDBException malformed() {
    return Errors.of(Status.Code.Corruption, "The bytes are not a batch");
  }
}

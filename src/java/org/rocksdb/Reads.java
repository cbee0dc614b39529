package org.rocksdb;

import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.rocksdb.KeyMayExist.KeyMayExistEnum;

/** The reads of single keys of a database. Null stands for the default options. */
final class Reads {
  private static final Status OVER_LIMIT =
      new Status(Status.Code.Aborted, Status.SubCode.None, "The values exceed valueSizeSoftLimit");

  private final NativeHandle db;

  Reads(NativeHandle db) {
    this.db = db;
  }

  byte[] get(ColumnFamilyHandle family, ReadOptions options, byte[] key, int offset, int size)
      throws RocksDBException {
    try (Call call = Call.begin()) {
      return call.result(
          get(
              call.use(db),
              call.servedOptions(db, options),
              family.addressIn(call, db),
              call.bytes(key, offset, size),
              call.room()));
    }
  }

  int get(
      ColumnFamilyHandle family,
      ReadOptions options,
      byte[] key,
      int offset,
      int size,
      byte[] value,
      int valueOffset,
      int capacity)
      throws RocksDBException {
    Errors.checkBounds(valueOffset, capacity, value.length);
    try (Call call = Call.begin()) {
      readInto(call, family, options, call.bytes(key, offset, size), value, valueOffset, capacity);
      return call.resultIn(value, valueOffset, capacity);
    }
  }

  int get(ColumnFamilyHandle family, ReadOptions options, ByteBuffer key, ByteBuffer value)
      throws RocksDBException {
    Object target = Call.targetOf(value);
    try (Call call = Call.begin()) {
      readInto(
          call, family, options, call.bytes(key), target, Call.offsetOf(value), value.remaining());
      int size = call.resultIn(value);
      Call.consume(key);
      return size;
    }
  }

  private void readInto(
      Call call,
      ColumnFamilyHandle family,
      ReadOptions options,
      long key,
      Object target,
      int offset,
      int capacity)
      throws RocksDBException {
    long address = call.use(db);
    long read = call.servedOptions(db, options);
    getInto(address, read, family.addressIn(call, db), key, call.room(), target, offset, capacity);
  }

  List<byte[]> getAll(ReadOptions options, List<ColumnFamilyHandle> families, List<byte[]> keys)
      throws RocksDBException {
    return checkLimit(options, readAll(options, families, keys));
  }

  /** Returns the values, or throws if valueSizeSoftLimit excludes one of them. */
  static List<byte[]> checkLimit(ReadOptions options, List<byte[]> values) throws RocksDBException {
    if (countWithinLimit(options, values) < values.size()) {
      throw new RocksDBException(OVER_LIMIT.getState(), OVER_LIMIT);
    }
    return values;
  }

  /** The value that exceeds valueSizeSoftLimit is the last one that counts as read. */
  private static int countWithinLimit(ReadOptions options, List<byte[]> values) {
    long left = options == null ? -1 : options.valueSizeSoftLimit;
    if (left < 0) {
      return values.size();
    }
    int count = 0;
    while (count < values.size() && left >= 0) {
      byte[] value = values.get(count++);
      left -= value == null ? 0 : value.length;
    }
    return count;
  }

  private List<byte[]> readAll(
      ReadOptions options, List<ColumnFamilyHandle> families, List<byte[]> keys)
      throws RocksDBException {
    if (families.size() != keys.size()) {
      throw new IllegalArgumentException("Each key needs one column family");
    }
    try (Call call = Call.begin()) {
      byte[][] array = keys.toArray(new byte[0][]);
      return Arrays.asList(
          getAll(
              call.use(db), call.servedOptions(db, options), call.families(db, families), array));
    }
  }

  Map<byte[], byte[]> getMap(
      ReadOptions options, List<ColumnFamilyHandle> families, List<byte[]> keys)
      throws RocksDBException {
    List<byte[]> values = getAll(options, families, keys);
    Map<byte[], byte[]> found = new HashMap<>();
    int index = 0;
    for (byte[] key : keys) {
      found.put(key, values.get(index++));
    }
    found.values().removeIf(Objects::isNull);
    return found;
  }

  List<ByteBufferGetStatus> getAll(
      ReadOptions options,
      List<ColumnFamilyHandle> given,
      List<ByteBuffer> keys,
      List<ByteBuffer> targets)
      throws RocksDBException {
    if (targets.size() != keys.size()) {
      throw new IllegalArgumentException("Each key needs one buffer for its value");
    }
    List<byte[]> arrays = new ArrayList<>();
    keys.forEach(key -> arrays.add(Call.copyOf(key)));
    List<ColumnFamilyHandle> families =
        given.size() == 1 ? Collections.nCopies(keys.size(), given.get(0)) : given;
    List<byte[]> values = readAll(options, families, arrays);
    int count = countWithinLimit(options, values);
    List<ByteBufferGetStatus> results = new ArrayList<>();
    for (ByteBuffer target : targets) {
      results.add(
          results.size() < count
              ? deliver(values.get(results.size()), target)
              : new ByteBufferGetStatus(OVER_LIMIT, 0, null));
    }
    return results;
  }

  private static ByteBufferGetStatus deliver(byte[] value, ByteBuffer target) {
    if (value == null) {
      return new ByteBufferGetStatus(Status.NOT_FOUND, 0, null);
    }
    target.clear();
    int size = Call.fill(target, value);
    return new ByteBufferGetStatus(Status.OK, size, target);
  }

  boolean exists(ColumnFamilyHandle family, ReadOptions options, ByteBuffer key) {
    try (Call call = Call.begin()) {
      return exists(
          call.use(db), call.options(db, options), call.family(db, family), call.bytes(key));
    }
  }

  boolean mayExist(
      ColumnFamilyHandle family, ReadOptions options, ByteBuffer key, Holder<byte[]> value) {
    try (Call call = Call.begin()) {
      long address = call.use(db);
      long read = call.options(db, options);
      byte[][] found =
          getFromMemory(address, read, call.family(db, family), call.bytes(key), value != null);
      if (value != null) {
        value.setValue(found.length == 0 ? null : found[0]);
      }
      Call.consume(key);
      return found.length != 0;
    }
  }

  KeyMayExist mayExistInto(
      ColumnFamilyHandle family, ReadOptions options, ByteBuffer key, ByteBuffer target) {
    Holder<byte[]> value = new Holder<>();
    boolean mayExist = mayExist(family, options, key, value);
    if (value.getValue() != null) {
      return new KeyMayExist(KeyMayExistEnum.kExistsWithValue, Call.fill(target, value.getValue()));
    }
    target.limit(target.position());
    return new KeyMayExist(
        mayExist ? KeyMayExistEnum.kExistsWithoutValue : KeyMayExistEnum.kNotExist, 0);
  }

  private static native byte[] get(long db, long options, long family, long key, long room);

  private static native void getInto(
      long db, long options, long family, long key, long room, Object to, int offset, int capacity);

  private static native byte[][] getAll(long db, long options, long[] families, byte[][] keys);

  private static native boolean exists(long db, long options, long family, long key);

  private static native byte[][] getFromMemory(
      long db, long options, long family, long key, boolean wantsValue);
}

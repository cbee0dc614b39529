package org.rocksdb;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.rocksdb.util.BytewiseComparator;
import org.rocksdb.util.ReverseBytewiseComparator;

/** The two bytewise comparators shorten keys exactly as RocksDB's do. */
class ShortKeysTest {
  @Test
  void agreeWithRocksDbOnAllShortKeys() throws Exception {
    List<byte[]> keys = new ArrayList<>(List.of(new byte[0]));
    for (int i = 0; keys.get(i).length < 3; i++) {
      for (byte last : new byte[] {0, 1, 127, -128, -1}) {
        keys.add(ByteBuffer.allocate(keys.get(i).length + 1).put(keys.get(i)).put(last).array());
      }
    }
    for (Class<?> type : List.of(BytewiseComparator.class, ReverseBytewiseComparator.class)) {
      Object ours = create(type, ComparatorOptions.class);
      Object theirs =
          create(ReferenceJars.latest(type), ReferenceJars.latest(ComparatorOptions.class));
      for (byte[] start : keys) {
        for (byte[] limit : keys) {
          assertEquals(shortened(theirs, start, limit), shortened(ours, start, limit));
        }
      }
    }
  }

  private static Object create(Class<?> type, Class<?> options) throws Exception {
    return type.getConstructor(options).newInstance(options.getConstructor().newInstance());
  }

  /** Returns the separator and the successor. */
  private static List<ByteBuffer> shortened(Object order, byte[] start, byte[] limit)
      throws Exception {
    ByteBuffer separator = ByteBuffer.wrap(start.clone());
    ByteBuffer successor = ByteBuffer.wrap(start.clone());
    Class<?> type = order.getClass().getSuperclass();
    var separate = type.getMethod("findShortestSeparator", ByteBuffer.class, ByteBuffer.class);
    separate.invoke(order, separator, ByteBuffer.wrap(limit));
    type.getMethod("findShortSuccessor", ByteBuffer.class).invoke(order, successor);
    return List.of(separator, successor);
  }
}

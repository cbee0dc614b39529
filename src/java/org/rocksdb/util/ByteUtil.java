package org.rocksdb.util;

import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;

/** Byte utilities for comparators. */
public class ByteUtil {
  public static byte[] bytes(String text) {
    return text.getBytes(StandardCharsets.UTF_8);
  }

  /**
   * Compares {@code count} unsigned bytes starting at index 0, regardless of the buffers'
   * positions.
   */
  public static int memcmp(ByteBuffer a, ByteBuffer b, int count) {
    int order = 0;
    for (int i = 0; i < count && order == 0; i++) {
      order = Byte.toUnsignedInt(a.get(i)) - Byte.toUnsignedInt(b.get(i));
    }
    return order;
  }

  static int compare(ByteBuffer a, ByteBuffer b) {
    int order = memcmp(a, b, Math.min(a.remaining(), b.remaining()));
    return order != 0 ? order : Integer.compare(a.remaining(), b.remaining());
  }
}

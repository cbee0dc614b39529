package org.rocksdb.util;

import java.nio.ByteBuffer;

/** Shortens keys for the two bytewise comparators. A key begins at its buffer's position. */
final class ShortKeys {
  private ShortKeys() {}

  /** Turns {@code start} into a short key that is at least as large, and below {@code limit}. */
  static void separate(ByteBuffer start, ByteBuffer limit) {
    int index = firstDifference(start, limit);
    if (index < 0 || byteAt(start, index) > byteAt(limit, index)) {
      return;
    }
    // If the first different byte cannot grow, the result would be the limit itself.
    boolean canGrow =
        index + 1 < limit.remaining() || byteAt(start, index) + 1 < byteAt(limit, index);
    cutAfterIncrement(start, canGrow ? index : index + 1);
  }

  static void separateInReverse(ByteBuffer start, ByteBuffer limit) {
    int index = firstDifference(start, limit);
    if (index >= 0 && byteAt(start, index) > byteAt(limit, index)) {
      start.limit(start.position() + index + 1);
    }
  }

  /** Increments the first byte at or after {@code from} that can grow, and ends the key there. */
  static void cutAfterIncrement(ByteBuffer key, int from) {
    for (int index = from; index < key.remaining(); index++) {
      if (byteAt(key, index) != 0xff) {
        key.put(key.position() + index, (byte) (byteAt(key, index) + 1));
        key.limit(key.position() + index + 1);
        return;
      }
    }
  }

  /** Returns -1 if one key is a prefix of the other. */
  private static int firstDifference(ByteBuffer a, ByteBuffer b) {
    for (int index = 0; index < Math.min(a.remaining(), b.remaining()); index++) {
      if (byteAt(a, index) != byteAt(b, index)) {
        return index;
      }
    }
    return -1;
  }

  private static int byteAt(ByteBuffer key, int index) {
    return key.get(key.position() + index) & 0xff;
  }
}

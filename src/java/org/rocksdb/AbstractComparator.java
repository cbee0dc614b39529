package org.rocksdb;

import java.nio.ByteBuffer;

/**
 * A total order of keys. Only equal bytes may be equal keys. It must be thread-safe, and must not
 * call a database.
 *
 * <p>A write, a get or a seek first compares each key with itself, and only fails if that throws.
 * After any other exception the database refuses all reads and writes until it is opened again, as
 * after a crash.
 */
public abstract class AbstractComparator extends RocksCallbackObject {
  AbstractComparator() {}

  protected AbstractComparator(ComparatorOptions options) {}

  /**
   * Returns the name of the order. A database opens only with the name that it was created with.
   */
  public abstract String name();

  public abstract int compare(ByteBuffer a, ByteBuffer b);

  /** Is never called, because it only makes indexes smaller. */
  public void findShortestSeparator(ByteBuffer start, ByteBuffer limit) {}

  /** Is never called, because it only makes indexes smaller. */
  public void findShortSuccessor(ByteBuffer key) {}

  /** Returns false: each key is a copy on the heap, which the comparator may keep or change. */
  public final boolean usingDirectBuffers() {
    return false;
  }

  final void attachTo(long options) {
    attach(this, name(), options);
  }

  /** Native code calls this. */
  final int compareForDatabase(byte[] a, byte[] b) {
    return Callbacks.confined(() -> compare(ByteBuffer.wrap(a), ByteBuffer.wrap(b)));
  }

  private static native void attach(Object comparator, String name, long options);
}

package org.rocksdb;

import java.nio.ByteBuffer;

/**
 * Defines a total order of keys. Keys that compare equal are the same key, even if their bytes
 * differ; do not set a Bloom filter if that can happen. A comparator must be thread-safe, and must
 * not call a database.
 *
 * <p>A write, a get or a seek first compares each key with itself. If that comparison throws, only
 * that call fails. After an exception at any other time, the database rejects all reads and writes
 * until it is reopened, as after a crash.
 */
public abstract class AbstractComparator extends RocksCallbackObject {
  AbstractComparator() {}

  protected AbstractComparator(ComparatorOptions options) {}

  /**
   * Returns the name of the order. A database can be opened only with a comparator that has the
   * same name as the one it was created with.
   */
  public abstract String name();

  public abstract int compare(ByteBuffer a, ByteBuffer b);

  /** lissom never calls this method, whose only purpose is to make indexes smaller. */
  public void findShortestSeparator(ByteBuffer start, ByteBuffer limit) {}

  /** lissom never calls this method, whose only purpose is to make indexes smaller. */
  public void findShortSuccessor(ByteBuffer key) {}

  /**
   * Returns false, because each key is a copy on the heap that the comparator may keep or modify.
   */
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

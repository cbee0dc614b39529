package org.rocksdb;

/** The base of slices. */
public abstract class RocksMutableObject extends AbstractNativeReference {
  private final long identity = RocksObject.newIdentity();
  private volatile boolean isClosed;

  protected RocksMutableObject() {}

  /** Returns a number that tells objects apart. Native code cannot use it. */
  protected long getNativeHandle() {
    return identity;
  }

  @Override
  protected boolean isOwningHandle() {
    return !isClosed;
  }

  @Override
  public final synchronized void close() {
    if (!isClosed) {
      isClosed = true;
      disposeInternal();
    }
  }

  /** Tells a subclass of the first close. */
  protected void disposeInternal() {}
}

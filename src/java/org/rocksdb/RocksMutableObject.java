package org.rocksdb;

/** The base class of slices. */
public abstract class RocksMutableObject extends AbstractNativeReference {
  private final long identity = RocksObject.newIdentity();
  private volatile boolean isClosed;

  protected RocksMutableObject() {}

  /** Returns a number that identifies this object. Native code cannot use it. */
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

  /** Called when the object is closed for the first time. Subclasses may override it. */
  protected void disposeInternal() {}
}

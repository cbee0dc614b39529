package org.rocksdb;

/** An object that must be closed when it is no longer needed. */
public abstract class AbstractNativeReference implements AutoCloseable {
  protected abstract boolean isOwningHandle();

  /** Releases what the object holds. Closing it again does nothing. */
  @Override
  public abstract void close();

  /** Does the same as {@link #close}. */
  public final void dispose() {
    close();
  }
}

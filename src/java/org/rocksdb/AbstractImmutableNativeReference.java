package org.rocksdb;

import java.util.concurrent.atomic.AtomicBoolean;

/** An object that starts out open, and can be closed once. */
public abstract class AbstractImmutableNativeReference extends AbstractNativeReference {
  /**
   * Whether this object is still open. The flag is a separate object, so that a Mockito spy, which
   * copies this object field by field, shares the flag with the original.
   */
  protected final AtomicBoolean owningHandle_;

  protected AbstractImmutableNativeReference(boolean owningHandle) {
    owningHandle_ = new AtomicBoolean(owningHandle);
  }

  /** Returns whether {@link #close} still has something to release. */
  @Override
  public boolean isOwningHandle() {
    return owningHandle_.get();
  }

  protected final void disOwnNativeHandle() {
    owningHandle_.set(false);
  }

  @Override
  public void close() {
    if (owningHandle_.compareAndSet(true, false)) {
      disposeInternal();
    }
  }

  protected abstract void disposeInternal();

  /** Throws IllegalStateException after {@link #close}. A mock has no flag, and counts as open. */
  final void checkOpen() {
    if (owningHandle_ != null && !owningHandle_.get()) {
      throw new IllegalStateException("The " + getClass().getSimpleName() + " is closed");
    }
  }
}

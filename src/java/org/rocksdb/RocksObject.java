package org.rocksdb;

import java.util.concurrent.ThreadLocalRandom;

/**
 * The base class of most classes in this package. Some are plain Java values, and some own a native
 * object.
 */
public abstract class RocksObject extends AbstractImmutableNativeReference {
  /** A number that identifies this object. It is not a native address. */
  protected final long nativeHandle_;

  /** Null for a plain value. It is set before the program gets the object. */
  NativeHandle handle;

  private boolean isRegistered;

  protected RocksObject(long nativeHandle) {
    super(true);
    nativeHandle_ = nativeHandle;
  }

  RocksObject() {
    this(newIdentity());
  }

  RocksObject(NativeHandle handle) {
    this();
    this.handle = handle;
  }

  static long newIdentity() {
    return ThreadLocalRandom.current().nextLong() >>> 1;
  }

  /** Lets {@link Identities} find this object until it is closed. */
  final void register() {
    isRegistered = true;
    Identities.add(this);
  }

  /** Returns a number that identifies this object. Native code cannot use it. */
  public long getNativeHandle() {
    return nativeHandle_;
  }

  @Override
  public boolean isOwningHandle() {
    return super.isOwningHandle() && (handle == null || handle.isOpen());
  }

  /** Returns the handle. Throws unless the object belongs to this database. */
  final NativeHandle handleIn(NativeHandle database) {
    if (!handle.descendsFrom(database)) {
      throw new IllegalArgumentException(
          "The " + getClass().getSimpleName() + " belongs to another database");
    }
    return handle;
  }

  @Override
  protected void disposeInternal() {
    disposeInternal(nativeHandle_);
    if (isRegistered) {
      Identities.remove(nativeHandle_);
    }
  }

  protected void disposeInternal(long nativeHandle) {
    if (handle != null) {
      handle.close();
    }
  }
}

package org.rocksdb;

/** The base class of the callbacks that programs implement and a database calls. */
public abstract class RocksCallbackObject extends AbstractImmutableNativeReference {
  /** A number that identifies this object. It is not a native address. */
  protected final long nativeHandle_ = RocksObject.newIdentity();

  protected RocksCallbackObject(long... nativeParameterHandles) {
    super(true);
  }

  protected long initializeNative(long... nativeParameterHandles) {
    return nativeHandle_;
  }

  /** Does nothing, because a database keeps its callbacks for as long as it needs them. */
  @Override
  protected void disposeInternal() {}
}

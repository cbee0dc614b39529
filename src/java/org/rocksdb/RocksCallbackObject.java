package org.rocksdb;

/** The base of the classes that programs extend in order to be called by a database. */
public abstract class RocksCallbackObject extends AbstractImmutableNativeReference {
  /** Tells objects apart. It is no address. */
  protected final long nativeHandle_ = RocksObject.newIdentity();

  protected RocksCallbackObject(long... nativeParameterHandles) {
    super(true);
  }

  protected long initializeNative(long... nativeParameterHandles) {
    return nativeHandle_;
  }

  /** Does nothing: a database keeps its callbacks for as long as it needs them. */
  @Override
  protected void disposeInternal() {}
}

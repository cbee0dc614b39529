package org.rocksdb;

/** The base class of the iterators over a database and over an indexed batch. */
public abstract class AbstractRocksIterator<P extends RocksObject> extends RocksObject
    implements RocksIteratorInterface {
  final P parent;

  AbstractRocksIterator(P parent, NativeHandle handle) {
    super(handle);
    this.parent = parent;
  }
}

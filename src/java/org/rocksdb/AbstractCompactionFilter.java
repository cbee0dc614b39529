package org.rocksdb;

import java.util.function.Supplier;

/**
 * Has compactions remove or change values. Filters are native code, so there are only {@link
 * RemoveEmptyValueCompactionFilter} and {@link FlinkCompactionFilter}.
 */
public abstract class AbstractCompactionFilter<T extends AbstractSlice<?>> extends RocksObject {
  private final Supplier<FilterRule> rules;

  /** A filter from this constructor is refused when a database is opened with it. */
  protected AbstractCompactionFilter(long nativeHandle) {
    this(null);
  }

  AbstractCompactionFilter(Supplier<FilterRule> rules) {
    this.rules = rules;
  }

  final void attachTo(long options) throws RocksDBException {
    checkServed();
    attach(this, options);
  }

  /** Native code calls this. Returns a FilterRule, or null if all values stay. */
  final Object ruleForCompaction(boolean isManual) throws RocksDBException {
    checkServed();
    return rules.get();
  }

  private void checkServed() throws RocksDBException {
    if (rules == null) {
      throw Errors.notSupported("the native compaction filter " + getClass().getName());
    }
  }

  static native void attach(Object source, long options);
}

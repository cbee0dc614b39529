package org.rocksdb;

import java.util.function.Supplier;

/**
 * Lets compactions remove or change values. Filters are implemented in native code, so the only
 * ones available are {@link RemoveEmptyValueCompactionFilter} and {@link FlinkCompactionFilter}.
 */
public abstract class AbstractCompactionFilter<T extends AbstractSlice<?>> extends RocksObject {
  private final Supplier<FilterRule> rules;

  /** Opening a database fails with a filter that was created by this constructor. */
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
  final Object ruleForCompaction(boolean isFull, boolean isManual) throws RocksDBException {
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

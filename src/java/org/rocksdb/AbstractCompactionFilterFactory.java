package org.rocksdb;

/**
 * Creates a filter for each compaction. If the factory throws, that compaction fails and changes
 * nothing. The factory must be thread-safe, and must not call a database.
 */
public abstract class AbstractCompactionFilterFactory<T extends AbstractCompactionFilter<?>>
    extends RocksCallbackObject {
  /** Returns the filter, or null to keep all values. */
  public abstract T createCompactionFilter(AbstractCompactionFilter.Context context);

  public abstract String name();

  final void attachTo(long options) {
    AbstractCompactionFilter.attach(this, options);
  }

  /** Native code calls this. */
  final Object ruleForCompaction(boolean isFull, boolean isManual) throws RocksDBException {
    AbstractCompactionFilter.Context context =
        new AbstractCompactionFilter.Context(isFull, isManual);
    T filter = Callbacks.confined(() -> createCompactionFilter(context));
    return filter == null ? null : filter.ruleForCompaction(isFull, isManual);
  }
}

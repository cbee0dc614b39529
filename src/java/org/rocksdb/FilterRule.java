package org.rocksdb;

/** Tells native/compaction_filters.cc what one compaction shall remove. */
interface FilterRule {
  FilterRule EMPTY_VALUES = () -> new long[0];

  /** Returns the numbers for the filter of expired state, or none for that of empty values. */
  long[] settings();
}

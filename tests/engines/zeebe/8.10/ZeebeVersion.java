package io.lissom.engines;

import io.camunda.zeebe.db.AccessMetricsConfiguration;
import io.camunda.zeebe.db.ColumnFamily;
import io.camunda.zeebe.db.DbKey;
import io.camunda.zeebe.db.impl.DbString;
import io.camunda.zeebe.db.impl.rocksdb.RocksDBSnapshotFileInfoProvider;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/** The calls that differ between the versions of Zeebe, for version 8.10. */
final class ZeebeVersion {
  private ZeebeVersion() {}

  static AccessMetricsConfiguration accessMetrics() {
    return new AccessMetricsConfiguration(AccessMetricsConfiguration.Kind.NONE);
  }

  static RocksDBSnapshotFileInfoProvider checksumProvider() {
    return new RocksDBSnapshotFileInfoProvider();
  }

  /** Returns at most {@code count} values, beginning at the last key up to {@code start}. */
  static <K extends DbKey> Optional<List<String>> valuesBackwards(
      ColumnFamily<K, DbString> family, K start, int count) {
    List<String> values = new ArrayList<>();
    family.whileTrueReverse(
        start, (key, value) -> values.add(value.toString()) && values.size() < count);
    return Optional.of(values);
  }
}

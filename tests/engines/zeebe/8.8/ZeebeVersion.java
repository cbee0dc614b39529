package io.lissom.engines;

import io.camunda.zeebe.db.AccessMetricsConfiguration;
import io.camunda.zeebe.db.ColumnFamily;
import io.camunda.zeebe.db.DbKey;
import io.camunda.zeebe.db.impl.DbString;
import io.camunda.zeebe.db.impl.rocksdb.ChecksumProviderRocksDBImpl;
import java.util.List;
import java.util.Optional;

/** The calls that differ between the versions of Zeebe, for version 8.8. */
final class ZeebeVersion {
  private ZeebeVersion() {}

  static AccessMetricsConfiguration accessMetrics() {
    return new AccessMetricsConfiguration(AccessMetricsConfiguration.Kind.NONE, 1);
  }

  static ChecksumProviderRocksDBImpl checksumProvider() {
    return new ChecksumProviderRocksDBImpl();
  }

  /** Returns nothing, because this version cannot iterate backwards. */
  static <K extends DbKey> Optional<List<String>> valuesBackwards(
      ColumnFamily<K, DbString> family, K start, int count) {
    return Optional.empty();
  }
}

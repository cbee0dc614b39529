package org.rocksdb;

import java.util.EnumSet;
import java.util.HashMap;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.atomic.AtomicReference;

/**
 * Aggregates the counters and latencies of all databases that are opened with it. Statistics that
 * lissom does not track are 0. This class is thread-safe.
 */
public class Statistics extends RocksObject {
  // The names that are not just those of their constants, in lower case and with dots.
  private static final Map<Enum<?>, String> NAMES = new HashMap<>();

  static {
    NAMES.put(TickerType.GET_HIT_L0, "l0.hit");
    NAMES.put(TickerType.GET_HIT_L1, "l1.hit");
    NAMES.put(TickerType.GET_HIT_L2_AND_UP, "l2andup.hit");
    NAMES.put(TickerType.ITER_BYTES_READ, "db.iter.bytes.read");
    NAMES.put(TickerType.NO_ITERATOR_CREATED, "num.iterator.created");
    NAMES.put(TickerType.NO_ITERATOR_DELETED, "num.iterator.deleted");
    NAMES.put(TickerType.NUMBER_MULTIGET_CALLS, "number.multiget.get");
    NAMES.put(TickerType.WAL_FILE_BYTES, "wal.bytes");
    NAMES.put(TickerType.WAL_FILE_SYNCED, "wal.synced");
    NAMES.put(HistogramType.COMPACTION_TIME, "compaction.times.micros");
    NAMES.put(HistogramType.DB_GET, "db.get.micros");
    NAMES.put(HistogramType.DB_MULTIGET, "db.multiget.micros");
    NAMES.put(HistogramType.DB_SEEK, "db.seek.micros");
    NAMES.put(HistogramType.DB_WRITE, "db.write.micros");
    NAMES.put(HistogramType.FLUSH_TIME, "db.flush.micros");
  }

  private final Resource counts;
  private final Set<HistogramType> ignored;
  private final AtomicReference<StatsLevel> level;

  public Statistics() {
    this(EnumSet.noneOf(HistogramType.class));
  }

  /** Creates statistics in which the given histograms stay empty. */
  public Statistics(EnumSet<HistogramType> ignored) {
    this(
        new Resource(Statistics::create, Statistics::free),
        ignored.clone(),
        new AtomicReference<>(StatsLevel.EXCEPT_DETAILED_TIMERS));
  }

  private Statistics(
      Resource counts, Set<HistogramType> ignored, AtomicReference<StatsLevel> level) {
    this.counts = counts;
    this.ignored = ignored;
    this.level = level;
  }

  /** Returns another view of the same figures, which is closed on its own. */
  final Statistics share() {
    return new Statistics(counts, ignored, level);
  }

  final void attachTo(long options) {
    counts.run(it -> attach(it, options));
  }

  public StatsLevel statsLevel() {
    return level.get();
  }

  /** Sets the level. lissom measures the same statistics at all three levels. */
  public void setStatsLevel(StatsLevel level) {
    this.level.set(Objects.requireNonNull(level));
  }

  public long getTickerCount(TickerType type) {
    checkOpen();
    return counts.get(it -> ticker(it, nameOf(type), false));
  }

  public long getAndResetTickerCount(TickerType type) {
    checkOpen();
    return counts.get(it -> ticker(it, nameOf(type), true));
  }

  public HistogramData getHistogramData(HistogramType type) {
    checkOpen();
    String name = ignored.contains(type) ? "" : nameOf(type);
    try (Call call = Call.begin()) {
      Fields in = new Fields(histogram(counts.addressFor(call), name));
      long count = in.number();
      double sum = micros(in);
      double mean = sum / Math.max(count, 1);
      return new HistogramData(
          micros(in),
          micros(in),
          micros(in),
          mean,
          micros(in),
          micros(in),
          count,
          (long) Math.ceil(sum),
          micros(in));
    }
  }

  public String getHistogramString(HistogramType type) {
    HistogramData data = getHistogramData(type);
    return String.format(
        Locale.ROOT,
        "Count: %d Average: %.4f  StdDev: %.2f\nMin: %.0f  Median: %.4f  Max: %.0f\n"
            + "Percentiles: P50: %5$.2f P95: %.2f P99: %.2f\n",
        data.getCount(),
        data.getAverage(),
        data.getStandardDeviation(),
        data.getMin(),
        data.getMedian(),
        data.getMax(),
        data.getPercentile95(),
        data.getPercentile99());
  }

  /**
   * Resets all statistics to 0. Once a histogram gets a new sample, its percentiles, minimum,
   * maximum and standard deviation include the earlier samples again.
   */
  public void reset() throws RocksDBException {
    checkOpen();
    counts.run(Statistics::resetAll);
  }

  @Override
  public String toString() {
    try (Call call = Call.begin()) {
      return text(counts.addressFor(call));
    }
  }

  private static String nameOf(Enum<?> type) {
    return NAMES.getOrDefault(type, type.name().toLowerCase(Locale.ROOT).replace('_', '.'));
  }

  private static double micros(Fields nanos) {
    return nanos.number() / 1000.0;
  }

  private static native long create();

  private static native void free(long counts);

  private static native void attach(long counts, long options);

  private static native long ticker(long counts, String name, boolean resets);

  private static native byte[][] histogram(long counts, String name);

  private static native void resetAll(long counts);

  private static native String text(long counts);
}

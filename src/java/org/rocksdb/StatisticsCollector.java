package org.rocksdb;

import java.util.EnumSet;
import java.util.List;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;

/**
 * Periodically passes all values of some {@link Statistics} objects to callbacks, on its own
 * thread.
 */
public class StatisticsCollector {
  private final ScheduledExecutorService timer = Executors.newSingleThreadScheduledExecutor();
  private final List<StatsCollectorInput> inputs;
  private final int intervalMillis;

  public StatisticsCollector(List<StatsCollectorInput> inputs, int intervalMillis) {
    this.inputs = inputs;
    this.intervalMillis = Math.max(intervalMillis, 1);
  }

  public void start() {
    Runnable round = () -> Callbacks.reporting(() -> inputs.forEach(StatisticsCollector::collect));
    timer.scheduleWithFixedDelay(round, 0, intervalMillis, TimeUnit.MILLISECONDS);
  }

  /** Stops the collector, and waits at most {@code timeoutMillis} for its last round to finish. */
  public void shutDown(int timeoutMillis) throws InterruptedException {
    timer.shutdownNow();
    timer.awaitTermination(timeoutMillis, TimeUnit.MILLISECONDS);
  }

  private static void collect(StatsCollectorInput input) {
    for (TickerType type : EnumSet.complementOf(EnumSet.of(TickerType.TICKER_ENUM_MAX))) {
      input.getCallback().tickerCallback(type, input.getStatistics().getTickerCount(type));
    }
    for (HistogramType type : EnumSet.complementOf(EnumSet.of(HistogramType.HISTOGRAM_ENUM_MAX))) {
      input.getCallback().histogramCallback(type, input.getStatistics().getHistogramData(type));
    }
  }
}

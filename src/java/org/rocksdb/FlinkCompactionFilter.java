package org.rocksdb;

import java.util.Objects;
import java.util.function.Supplier;

/**
 * Removes Flink's expired state during compactions. Elements that were merged into a list are
 * filtered once a compaction combines them with the beginning of that list.
 */
public class FlinkCompactionFilter extends AbstractCompactionFilter<Slice> {
  public FlinkCompactionFilter(ConfigHolder holder, TimeProvider clock) {
    super(() -> holder.newRule(clock));
  }

  /** Creates a filter. It writes nothing to the logger. */
  public FlinkCompactionFilter(ConfigHolder holder, TimeProvider clock, Logger logger) {
    this(holder, clock);
  }

  /**
   * Creates the filters for one column family. They keep all values until the factory is
   * configured.
   */
  public static class FlinkCompactionFilterFactory
      extends AbstractCompactionFilterFactory<FlinkCompactionFilter> {
    private final ConfigHolder holder = new ConfigHolder();
    private final TimeProvider clock;
    private final Logger logger;

    public FlinkCompactionFilterFactory(TimeProvider clock) {
      this(clock, null);
    }

    /** Creates a factory. The logger may be null, and is closed together with the factory. */
    public FlinkCompactionFilterFactory(TimeProvider clock, Logger logger) {
      this.clock = clock;
      this.logger = logger;
    }

    /** Configures the filters. Throws IllegalStateException if it was called before. */
    public void configure(Config config) {
      checkOpen();
      holder.set(Objects.requireNonNull(config));
    }

    @Override
    public FlinkCompactionFilter createCompactionFilter(Context context) {
      return new FlinkCompactionFilter(holder, clock);
    }

    @Override
    public String name() {
      return "FlinkCompactionFilterFactory";
    }

    @Override
    protected void disposeInternal() {
      if (logger != null) {
        logger.close();
      }
    }
  }

  private static final class ConfigHolder {
    private Config config;
    private ClassLoader loader;

    synchronized void set(Config first) {
      if (config != null) {
        throw new IllegalStateException("The filter is already configured");
      }
      config = first;
      loader = Thread.currentThread().getContextClassLoader();
    }

    synchronized FilterRule newRule(TimeProvider clock) {
      boolean isOff = config == null || config.type == StateType.Disabled;
      return isOff ? null : new Expiry(config, clock, loader);
    }
  }

  /** Answers the questions of one native filter. */
  private static final class Expiry implements FilterRule {
    private final Config config;
    private final TimeProvider clock;
    private final ClassLoader loader;
    private ListElementFilter lists;

    Expiry(Config config, TimeProvider clock, ClassLoader loader) {
      this.config = config;
      this.clock = clock;
      this.loader = loader;
    }

    @Override
    public long[] settings() {
      return new long[] {config.timeOffset, config.ttl, config.valuesPerTime, config.elementBytes};
    }

    long now() {
      return inJob(clock::currentTimestamp);
    }

    int expiredBytes(byte[] list, long now) {
      if (lists == null) {
        lists = inJob(config.lists::createListElementFilter);
      }
      return inJob(() -> lists.nextUnexpiredOffset(list, config.ttl, now));
    }

    // All jobs share the threads that compact, and each job has a class loader of its own.
    private <T> T inJob(Supplier<T> callback) {
      Thread thread = Thread.currentThread();
      ClassLoader before = thread.getContextClassLoader();
      thread.setContextClassLoader(loader);
      try {
        return Callbacks.confined(callback);
      } finally {
        thread.setContextClassLoader(before);
      }
    }
  }
}

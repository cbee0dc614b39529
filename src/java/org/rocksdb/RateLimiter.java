package org.rocksdb;

/**
 * Limits how fast flushes and compactions write. The lowest rate is 1 KiB per second. Reads are not
 * limited.
 */
public class RateLimiter extends RocksObject {
  public static final long DEFAULT_REFILL_PERIOD_MICROS = 100_000;
  public static final int DEFAULT_FAIRNESS = 10;
  public static final RateLimiterMode DEFAULT_MODE = RateLimiterMode.WRITES_ONLY;
  public static final boolean DEFAULT_AUTOTUNE = false;

  final Resource resource;
  final boolean limitsWrites;
  private final long refillMicros;
  private long bytesPerSecond; // Guarded by this.

  private RateLimiter(RateLimiterMode mode, long bytesPerSecond, long refillMicros, int fairness) {
    this.bytesPerSecond = bytesPerSecond;
    this.refillMicros = refillMicros;
    limitsWrites = mode != RateLimiterMode.READS_ONLY;
    resource = new Resource(() -> Resource.newLimiter(bytesPerSecond, refillMicros, fairness));
  }

  public synchronized void setBytesPerSecond(long rate) {
    checkOpen();
    resource.run(it -> Resource.setRate(it, Math.max(rate, 0)));
    bytesPerSecond = rate;
  }

  public synchronized long getBytesPerSecond() {
    return bytesPerSecond;
  }

  /** Returns the number of bytes that the rate allows in one period. */
  public synchronized long getSingleBurstBytes() {
    return (long) ((double) bytesPerSecond * refillMicros / 1e6);
  }

  /** Waits until the rate allows this many bytes. Use it for the program's own writes. */
  public void request(long bytes) {
    checkOpen();
    resource.run(it -> Resource.request(it, Math.max(bytes, 0)));
  }

  public long getTotalBytesThrough() {
    checkOpen();
    return resource.get(Resource::grantedBytes);
  }

  public long getTotalRequests() {
    checkOpen();
    return resource.get(Resource::grantedRequests);
  }
}

package org.rocksdb;

import java.lang.ref.PhantomReference;
import java.lang.ref.ReferenceQueue;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.LongConsumer;
import java.util.function.LongSupplier;
import java.util.function.LongUnaryOperator;

/**
 * A native object that databases share, such as a cache. It is thread-safe.
 *
 * <p>A program may close a cache while options still refer to it, and need not close those options.
 * So the native object is made at its first use, and freed once nothing in Java refers to it. It is
 * small by then: the memory of a cache ends with the last database that uses it.
 */
final class Resource {
  private static final ReferenceQueue<Resource> UNREACHABLE = new ReferenceQueue<>();
  private static final Map<PhantomReference<Resource>, NativeHandle> HANDLES =
      new ConcurrentHashMap<>();

  private final LongSupplier create;
  private final LongConsumer free;
  private NativeHandle handle; // Guarded by this.

  Resource(LongSupplier create) {
    this(create, Resource::free);
  }

  Resource(LongSupplier create, LongConsumer free) {
    this.create = create;
    this.free = free;
  }

  /** Calls a native function with the address. */
  long get(LongUnaryOperator function) {
    try (Call call = Call.begin()) {
      return function.applyAsLong(addressFor(call));
    }
  }

  void run(LongConsumer function) {
    try (Call call = Call.begin()) {
      function.accept(addressFor(call));
    }
  }

  void attachTo(long options) {
    run(it -> attach(it, options));
  }

  /** Frees the object early. Open databases keep their share. */
  void close() {
    run(it -> handle.close());
  }

  // The lock also keeps this reachable until the call is counted.
  synchronized long addressFor(Call call) {
    if (handle == null) {
      for (Object gone = UNREACHABLE.poll(); gone != null; gone = UNREACHABLE.poll()) {
        HANDLES.remove(gone).close();
      }
      // Only the files of an Env are closed while a program can still reach them.
      handle = NativeHandle.of("Env", create.getAsLong(), free);
      HANDLES.put(new PhantomReference<>(this, UNREACHABLE), handle);
    }
    return call.use(handle);
  }

  private static native void attach(long resource, long options);

  private static native void free(long resource);

  static native long newCache(long bytes);

  static native long usageOfCache(long cache);

  static native long newDefaultCaches();

  static native long newMemtableLimit(long cache, long bytes);

  static native long newLimiter(long bytesPerSecond, long refillMicros, int fairness);

  static native void setRate(long limiter, long bytesPerSecond);

  static native void request(long limiter, long bytes);

  static native long grantedBytes(long limiter);

  static native long grantedRequests(long limiter);

  static native long newFileManager();

  static native void limitFiles(long manager, long bytes);

  static native long bytesOfFiles(long manager);

  static native long newMemoryFiles();

  static native void setPoolThreads(boolean forFlushes, int threads);
}

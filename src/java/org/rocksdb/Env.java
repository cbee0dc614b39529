package org.rocksdb;

/**
 * An environment, which determines where files are stored. All environments in a process share the
 * same background threads.
 */
public abstract class Env extends RocksObject {
  private static final int[] THREADS = {0, 1, 1, 0, 0}; // For each priority. Guarded by itself.

  final Resource files; // Null: those of the operating system.

  Env(Resource files) {
    this.files = files;
  }

  /** Returns the environment of the operating system. Closing it does nothing. */
  public static Env getDefault() {
    return RocksEnv.INSTANCE;
  }

  /** Sets the number of threads for compactions. */
  public Env setBackgroundThreads(int threads) {
    return setBackgroundThreads(threads, Priority.LOW);
  }

  /** Sets the size of a thread pool. lissom has only the pools LOW and HIGH. */
  public Env setBackgroundThreads(int threads, Priority pool) {
    NativeLibraryLoader.load();
    synchronized (THREADS) {
      if (pool == Priority.LOW || pool == Priority.HIGH) {
        Resource.setPoolThreads(pool == Priority.HIGH, threads);
      }
      THREADS[pool.ordinal()] = Math.max(threads, 0);
    }
    return this;
  }

  /** Returns the number of threads that was last set for this pool. */
  public int getBackgroundThreads(Priority pool) {
    synchronized (THREADS) {
      return THREADS[pool.ordinal()];
    }
  }

  public Env incBackgroundThreadsIfNeeded(int threads, Priority pool) {
    synchronized (THREADS) {
      return threads > getBackgroundThreads(pool) ? setBackgroundThreads(threads, pool) : this;
    }
  }

  /** Has no effect. */
  public Env lowerThreadPoolIOPriority(Priority pool) {
    return this;
  }

  /** Has no effect. */
  public Env lowerThreadPoolCPUPriority(Priority pool) {
    return this;
  }
}

package org.rocksdb;

import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLongFieldUpdater;
import java.util.concurrent.atomic.AtomicReferenceArray;
import java.util.concurrent.locks.LockSupport;
import java.util.function.LongConsumer;

/**
 * Owns a native object. Its address is only to be had through a {@link Call}.
 *
 * <p>The handle counts running calls and children. Once it is closed it refuses new calls, closes
 * its children, and whoever brings the count to zero frees the object. So a child is always freed
 * before its parents, and nothing but {@link #closeAndWait} ever waits. It is thread-safe.
 */
final class NativeHandle implements AutoCloseable {
  // The state is the sum of these.
  private static final long CLOSED = 1;
  static final long EXCLUSIVE_CALL = 2;
  static final long SHARED_CALL = 4;
  private static final long CHILD = 1L << 32;

  private static final long ANY_CALL = CHILD - EXCLUSIVE_CALL;
  private static final int STRIPES = 32;
  private static final long MAX_WAIT_NANOS = TimeUnit.MILLISECONDS.toNanos(500);
  private static final long POLL_NANOS = TimeUnit.MICROSECONDS.toNanos(200);
  private static final AtomicLongFieldUpdater<NativeHandle> STATE =
      AtomicLongFieldUpdater.newUpdater(NativeHandle.class, "state");

  private final String name;
  private final long address;
  private final NativeHandle[] parents;
  private final LongConsumer free;
  private volatile long state;
  private Set<NativeHandle> children; // Guarded by this. Null: there never was one.
  private AtomicReferenceArray<NativeHandle> stripes;

  private NativeHandle(String name, long address, LongConsumer free, NativeHandle[] parents) {
    this.name = name;
    this.address = address;
    this.free = free;
    this.parents = parents;
  }

  /** The name is for messages. Requires: the caller's {@link Call} uses all parents. */
  static NativeHandle of(String name, long address, LongConsumer free, NativeHandle... parents) {
    NativeHandle handle = new NativeHandle(name, address, free, parents);
    handle.state = CHILD; // One parent must not free it before the next has adopted it.
    for (NativeHandle parent : parents) {
      if (!parent.adopt(handle)) {
        handle.close();
      }
    }
    handle.leave(CHILD);
    return handle;
  }

  /** Returns a handle that owns this one, and has one more parent. Requires: as for {@link #of}. */
  NativeHandle withParent(NativeHandle parent) {
    return of(name, address, unused -> close(), this, parent);
  }

  /**
   * Has threads count their calls in different children, so that they do not compete for one cache
   * line. Requires: the handle is new, and never gets an exclusive call.
   */
  NativeHandle striped() {
    stripes = new AtomicReferenceArray<>(STRIPES);
    return this;
  }

  /** Returns the handle in which the call with this number is counted. */
  NativeHandle stripe(int number) {
    if (stripes == null) {
      return this;
    }
    int index = number & (STRIPES - 1);
    if (stripes.get(index) == null) {
      enter(SHARED_CALL);
      try {
        stripes.set(index, of(name, address, unused -> {}, this));
      } finally {
        leave(SHARED_CALL);
      }
    }
    return stripes.get(index);
  }

  boolean descendsFrom(NativeHandle ancestor) {
    for (NativeHandle parent : parents) {
      if (parent == ancestor || parent.descendsFrom(ancestor)) {
        return true;
      }
    }
    return false;
  }

  boolean isOpen() {
    return (state & CLOSED) == 0;
  }

  void checkOpen() {
    if (!isOpen()) {
      for (NativeHandle parent : parents) {
        parent.checkOpen(); // The message names the cause.
      }
      throw new IllegalStateException("The " + name + " is closed");
    }
  }

  /** Counts a call of this kind, and returns the address. */
  long enter(long kind) {
    long obstacles = CLOSED | (kind == EXCLUSIVE_CALL ? ANY_CALL : EXCLUSIVE_CALL);
    for (long seen = state; (seen & obstacles) == 0; seen = state) {
      if (STATE.compareAndSet(this, seen, seen + kind)) {
        return address;
      }
    }
    checkOpen();
    throw new IllegalStateException(
        "The " + name + " is not thread-safe, and another call uses it");
  }

  void leave(long kind) {
    if (STATE.addAndGet(this, -kind) == CLOSED) {
      try {
        free.accept(address);
      } finally {
        for (NativeHandle parent : parents) {
          parent.forget(this);
        }
      }
    }
  }

  @Override
  public void close() {
    if (beginClosing()) {
      leave(CHILD);
    }
  }

  /** A native function that takes only the object. */
  interface Action {
    void run(long address) throws RocksDBException;
  }

  /**
   * Closes the handle, stops the running calls, waits for them, and frees the object on this
   * thread. Requires: it has no parent, and does not wait for a callback that runs on this thread.
   *
   * <p>The wait is bounded, because a StackOverflowError can keep any code from running, including
   * the code that ends a call. After the bound, the last call frees the object if it ever ends. So
   * {@code stop} must do everything that matters except freeing memory.
   */
  void closeAndWait(Action stop) throws RocksDBException {
    if (!beginClosing()) {
      return;
    }
    try {
      stop.run(address);
    } finally {
      long begin = System.nanoTime();
      while (state != CLOSED + CHILD && System.nanoTime() - begin < MAX_WAIT_NANOS) {
        LockSupport.parkNanos(POLL_NANOS);
      }
      leave(CHILD);
    }
  }

  /** Returns false if it was closed before. Otherwise the caller now counts as a child. */
  private boolean beginClosing() {
    List<NativeHandle> open;
    synchronized (this) {
      if (!isOpen()) {
        return false;
      }
      STATE.addAndGet(this, CLOSED + CHILD);
      if (children == null) {
        return true;
      }
      open = new ArrayList<>(children);
    }
    open.forEach(NativeHandle::close);
    return true;
  }

  private synchronized boolean adopt(NativeHandle child) {
    if (children == null) {
      children = new HashSet<>();
    }
    children.add(child);
    STATE.addAndGet(this, CHILD);
    return isOpen();
  }

  private void forget(NativeHandle child) {
    synchronized (this) {
      children.remove(child);
    }
    leave(CHILD);
  }
}

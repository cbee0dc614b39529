package org.rocksdb;

import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.ReadOnlyBufferException;
import java.util.Arrays;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.atomic.AtomicIntegerFieldUpdater;
import java.util.concurrent.atomic.AtomicReferenceArray;

/**
 * Makes the arguments of a native function, and keeps them valid until it is closed.
 *
 * <pre>
 * try (Call call = Call.begin()) {
 *   put(call.use(handle), Call.options(options), call.family(handle, family), call.bytes(key), ...
 * }
 * </pre>
 *
 * <p>Small arguments and results cross in a direct buffer, because each JNI function for arrays
 * costs more than a copy. native/arguments.h is the other side. Calls come from a pool in which a
 * thread nearly always finds the same one. Unlike a ThreadLocal, the pool is bounded with virtual
 * threads, and does not keep a class loader alive.
 */
final class Call implements AutoCloseable {
  private static final int ROOM_BYTES = 4096; // For results. The arguments follow.
  private static final int BUFFER_BYTES = 3 * 4096;
  private static final int POOL_SIZE = 256;
  private static final AtomicReferenceArray<Call> POOL = new AtomicReferenceArray<>(POOL_SIZE);
  // For more calls at once than the pool has. Only a collection would free their buffers.
  private static final Queue<Call> SPARES = new ConcurrentLinkedQueue<>();
  private static final AtomicIntegerFieldUpdater<Call> TAKEN =
      AtomicIntegerFieldUpdater.newUpdater(Call.class, "taken");

  private final int number;
  // Null until a call needs it, so that closing works when direct memory is used up.
  private ByteBuffer buffer;
  private long start;
  private volatile int taken = 1;
  private int end = ROOM_BYTES;
  private NativeHandle[] handles = new NativeHandle[8];
  private long[] kinds = new long[8];
  private int handleCount;

  private Call(int number) {
    NativeLibraryLoader.load();
    this.number = number;
  }

  private void ensureBuffer() {
    if (buffer == null) {
      ByteBuffer made = ByteBuffer.allocateDirect(BUFFER_BYTES).order(ByteOrder.nativeOrder());
      start = addressOf(made);
      buffer = made;
    }
  }

  /** Also loads the native library if that is still to do. */
  @SuppressWarnings("deprecation") // Java 8 lacks Thread.threadId.
  static Call begin() {
    Callbacks.checkMayCall();
    int first = (int) Thread.currentThread().getId();
    for (int i = 0; i < POOL_SIZE; i++) {
      int index = (first + i) & (POOL_SIZE - 1);
      Call call = POOL.get(index);
      if (call == null) {
        call = new Call(index);
        POOL.set(index, call);
        return call;
      }
      if (call.taken == 0 && TAKEN.compareAndSet(call, 0, 1)) {
        return call;
      }
    }
    Call spare = SPARES.poll();
    return spare != null ? spare : new Call(POOL_SIZE);
  }

  /** Returns the address of an object that other calls may use at the same time. */
  long use(NativeHandle handle) {
    return enter(handle.stripe(number), NativeHandle.SHARED_CALL);
  }

  /** Returns the address of an object. Throws if another call uses it. */
  long useAlone(NativeHandle handle) {
    return enter(handle, NativeHandle.EXCLUSIVE_CALL);
  }

  /** Returns the address of an object, which is freed at the end of this call. */
  long own(NativeHandle handle) {
    try (NativeHandle owned = handle) {
      return use(owned);
    }
  }

  private long enter(NativeHandle handle, long kind) {
    if (handleCount == handles.length) {
      kinds = Arrays.copyOf(kinds, 2 * handleCount);
      handles = Arrays.copyOf(handles, 2 * handleCount);
    }
    long address = handle.enter(kind);
    kinds[handleCount] = kind;
    handles[handleCount++] = handle;
    return address;
  }

  /** Returns a {@code rocksdb_column_family_handle_t*}. Null is the default family. */
  long family(NativeHandle database, ColumnFamilyHandle family) {
    return family == null ? 0 : family.addressIn(this, database);
  }

  /** Returns the same for each family, none of which may be null. */
  long[] families(NativeHandle database, List<ColumnFamilyHandle> families) {
    ColumnFamilyHandle[] each = families.toArray(new ColumnFamilyHandle[0]);
    long[] addresses = new long[each.length];
    for (int i = 0; i < each.length; i++) {
      boolean repeats = i > 0 && each[i] == each[i - 1];
      addresses[i] = repeats ? addresses[i - 1] : each[i].addressIn(this, database);
    }
    return addresses;
  }

  /** Returns a {@code const rocksdb_snapshot_t*}, which may be null. */
  long snapshot(NativeHandle database, Snapshot snapshot) {
    return snapshot == null ? 0 : use(snapshot.handleIn(database));
  }

  /** Returns a {@code const rocksdb_writeoptions_t*}. */
  static long options(WriteOptions options) {
    options.checkOpen();
    return bit(0, options.sync())
        | bit(1, options.disableWAL())
        | bit(2, options.noSlowdown())
        | bit(3, options.ignoreMissingColumnFamilies())
        | bit(4, options.lowPri());
  }

  /** Returns a {@code const rocksdb_readoptions_t*}. Null stands for the defaults. */
  long options(NativeHandle database, ReadOptions options) {
    if (options == null) {
      return 0;
    }
    options.checkOpen();
    if (options.refusal() != null) {
      throw Errors.unsupported(options.refusal());
    }
    long lower = bound(options.iterateLowerBound);
    long upper = bound(options.iterateUpperBound);
    ensureBuffer();
    int at = end;
    buffer.position(at);
    buffer.putLong(flagsOf(options)).putLong(options.readTier().getValue());
    buffer.putLong(options.readaheadSize()).putLong(options.maxSkippableInternalKeys());
    buffer.putLong(options.deadline()).putLong(snapshot(database, options.snapshot));
    end = buffer.putLong(lower).putLong(upper).position();
    return start + at;
  }

  /** The same for a method that declares RocksDBException, which a refusal then is. */
  long servedOptions(NativeHandle database, ReadOptions options) throws RocksDBException {
    if (options != null) {
      options.checkServed();
    }
    return options(database, options);
  }

  private static long flagsOf(ReadOptions options) {
    return bit(0, options.verifyChecksums())
        | bit(1, options.fillCache())
        | bit(2, options.tailing())
        | bit(3, options.prefixSameAsStart())
        | bit(4, options.totalOrderSeek())
        | bit(5, options.ignoreRangeDeletions());
  }

  private static long bit(int index, boolean isSet) {
    return isSet ? 1L << index : 0;
  }

  long bound(AbstractSlice<?> slice) {
    return slice == null ? 0 : bytes(slice.view());
  }

  /** Returns a {@code std::string_view}, which has no data if the array is null. */
  long bytesOrNull(byte[] array) {
    return array == null ? 0 : bytes(array);
  }

  /** Returns a {@code std::string_view}. */
  long bytes(byte[] array) {
    return bytes(array, 0, array.length);
  }

  long bytes(byte[] array, int offset, int size) {
    Errors.checkBounds(offset, size, array.length);
    if (!fits(size)) {
      return own(NativeHandle.of("copy", copyArray(array, offset, size), Call::free));
    }
    long address = reserve(size);
    buffer.put(array, offset, size);
    return address;
  }

  /** Takes the remaining bytes of a buffer of any kind, and leaves its position. */
  long bytes(ByteBuffer source) {
    ByteBuffer rest = source.slice();
    int size = rest.remaining();
    if (fits(size)) {
      long address = reserve(size);
      buffer.put(rest);
      return address;
    }
    if (rest.isDirect()) {
      return own(NativeHandle.of("copy", copyBuffer(rest), Call::free));
    }
    return rest.hasArray() ? bytes(rest.array(), rest.arrayOffset(), size) : bytes(copyOf(rest));
  }

  private boolean fits(int size) {
    return size <= BUFFER_BYTES - 256 - end; // The rest is kept for options.
  }

  private long reserve(int size) {
    ensureBuffer();
    int at = end;
    end += Integer.BYTES + size;
    buffer.putInt(at, size).position(at + Integer.BYTES);
    return start + at;
  }

  /** Returns a {@code Room*}, in which a native function leaves a small result. */
  long room() {
    ensureBuffer();
    return start;
  }

  /** Returns the bytes that were given to the room, or null. Takes the function's result. */
  byte[] result(byte[] returned) {
    int size = buffer.getInt(0);
    if (returned != null || size < 0) {
      return returned;
    }
    byte[] result = new byte[size];
    copyRoom(result, 0, size);
    return result;
  }

  /**
   * Completes {@code Room::GiveInto}, which has copied a large result itself. Returns the whole
   * size, or -1 without a result.
   */
  int resultIn(byte[] target, int offset, int capacity) {
    int size = buffer.getInt(0);
    if (size > 0 && size <= ROOM_BYTES - Integer.BYTES) {
      copyRoom(target, offset, Math.min(size, capacity));
    }
    return size;
  }

  /** The same in the manner of {@link #fill}. */
  int resultIn(ByteBuffer target) {
    int size = buffer.getInt(0);
    if (size < 0) {
      return size;
    }
    int count = Math.min(size, target.remaining());
    if (size <= ROOM_BYTES - Integer.BYTES) {
      ByteBuffer source = buffer.duplicate();
      source.position(Integer.BYTES).limit(Integer.BYTES + count);
      target.duplicate().put(source);
    }
    target.limit(target.position() + count);
    return size;
  }

  /** Returns the target for {@code Room::GiveInto}. */
  static Object targetOf(ByteBuffer target) {
    if (target.isReadOnly()) {
      throw new ReadOnlyBufferException();
    }
    return target.isDirect() ? target : target.array();
  }

  /** Returns where the position of the buffer is in that target. */
  static int offsetOf(ByteBuffer target) {
    return target.position() + (target.isDirect() ? 0 : target.arrayOffset());
  }

  void copyRoom(byte[] target, int offset, int size) {
    buffer.position(Integer.BYTES);
    buffer.get(target, offset, size);
  }

  /** Returns the remaining bytes of a buffer, and leaves its position. */
  static byte[] copyOf(ByteBuffer source) {
    byte[] bytes = new byte[source.remaining()];
    source.duplicate().get(bytes);
    return bytes;
  }

  /** Marks a buffer as read. This comes after the success, so that a call can be repeated. */
  static void consume(ByteBuffer source) {
    source.position(source.limit());
  }

  /**
   * Copies as much of a value as fits to the position of a buffer, which stays, and sets the limit
   * behind the copy. Returns the whole size, or -1 if the value is null.
   */
  static int fill(ByteBuffer target, byte[] value) {
    return value == null ? RocksDB.NOT_FOUND : fill(target, value, 0, value.length);
  }

  static int fill(ByteBuffer target, byte[] array, int offset, int size) {
    int position = target.position();
    target.put(array, offset, Math.min(size, target.remaining())).flip().position(position);
    return size;
  }

  @Override
  public void close() {
    while (handleCount > 0) {
      NativeHandle handle = handles[--handleCount];
      handles[handleCount] = null;
      handle.leave(kinds[handleCount]);
    }
    end = ROOM_BYTES;
    TAKEN.lazySet(this, 0);
    if (number == POOL_SIZE) {
      SPARES.add(this);
    }
  }

  /** Returns whether native code has called the Java code that runs on this thread. */
  static native boolean isInCallback();

  private static native long addressOf(Object directBuffer);

  private static native long copyArray(byte[] array, int offset, int size);

  private static native long copyBuffer(Object directBuffer);

  private static native void free(long copy);
}

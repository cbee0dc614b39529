package org.rocksdb;

import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;

/**
 * Iterates over the keys of a column family as they were when the iterator was created. Only one
 * thread at a time may use it.
 *
 * <p>An error ends the iteration as if there were no more keys, so call {@link #status} afterwards.
 * If the program never does, {@link #close} throws the error, so that an incomplete scan cannot go
 * unnoticed.
 */
public class RocksIterator extends AbstractRocksIterator<RocksDB> {
  // The moves, as in native/iterators.cc.
  private static final int NEXT = 0;
  private static final int PREV = 1;
  private static final int FIRST = 2;
  private static final int LAST = 3;
  private static final int SEEK = 4;
  private static final int SEEK_FOR_PREV = 5;

  // A move brings the key and the value along, unless they exceed a kilobyte. It returns their
  // sizes in the two halves of an int.
  private static final int AT_NO_ENTRY = -1;
  private static final int LEFT_OUT = 0x7fff;

  final NativeHandle batch; // Or the transaction that it also reads. Null: none.
  private byte[] entry = {};
  private int sizes = AT_NO_ENTRY;
  private RocksDBException unreported;
  // The options for the database and for the batch. Each is null unless a bound is a DirectSlice.
  private ReadOptions changingBounds;
  private ReadOptions changingBatchBounds;

  /** Requires: the caller's {@link Call} uses the database and the batch. */
  RocksIterator(RocksDB db, long address, NativeHandle batch) {
    this(db, NativeHandle.of("iterator", address, RocksIterator::free, parents(db, batch)), batch);
  }

  private RocksIterator(RocksDB db, NativeHandle handle, NativeHandle batch) {
    super(db, handle);
    this.batch = batch;
  }

  private static NativeHandle[] parents(RocksDB db, NativeHandle batch) {
    return batch == null ? new NativeHandle[] {db.handle} : new NativeHandle[] {batch, db.handle};
  }

  static RocksIterator of(RocksDB db, ColumnFamilyHandle family, ReadOptions options) {
    NativeHandle of = db.handle;
    try (Call call = Call.begin()) {
      long address = create(call.use(of), call.options(of, options), family.addressIn(call, of));
      return new RocksIterator(db, address, null).following(options);
    }
  }

  static List<RocksIterator> ofAll(
      RocksDB db, List<ColumnFamilyHandle> families, ReadOptions given) {
    families.forEach(family -> family.handleIn(db.handle).checkOpen());
    Snapshot moment = Snapshot.of(db.handle);
    try (ReadOptions options = given == null ? new ReadOptions() : new ReadOptions(given)) {
      if (options.snapshot == null) {
        options.snapshot = moment;
      }
      List<RocksIterator> iterators = new ArrayList<>();
      families.forEach(family -> iterators.add(of(db, family, options)));
      return iterators;
    } finally {
      moment.handle.close();
    }
  }

  /** Makes it look at its bounds again with each move, if a program can change their bytes. */
  final RocksIterator following(ReadOptions options) {
    changingBounds = copyIfBoundsMayChange(options);
    changingBatchBounds = batch == null ? null : changingBounds;
    return this;
  }

  private static ReadOptions copyIfBoundsMayChange(ReadOptions options) {
    if (options == null
        || !(options.iterateLowerBound instanceof DirectSlice
            || options.iterateUpperBound instanceof DirectSlice)) {
      return null;
    }
    ReadOptions copy = new ReadOptions(options);
    copy.close(); // This removes it from Identities. Its fields stay readable.
    return copy;
  }

  /** Returns the iterator that takes over, now that the native one also reads a batch. */
  final RocksIterator over(NativeHandle added, ReadOptions options) {
    RocksIterator next = new RocksIterator(parent, handle.withParent(added), added);
    handle = NativeHandle.of("base iterator", 0, unused -> {});
    handle.close();
    next.changingBounds = changingBounds;
    next.changingBatchBounds = copyIfBoundsMayChange(options);
    return next;
  }

  private long enter(Call call) {
    if (batch != null) {
      call.use(batch);
    }
    return call.useAlone(handle);
  }

  private void move(int move, byte[] target) {
    try (Call call = Call.begin()) {
      long address = enter(call);
      sizes = AT_NO_ENTRY;
      keep(
          call,
          move(
              address,
              move,
              call.bytesOrNull(target),
              lowerBound(call, changingBounds),
              upperBound(call, changingBounds),
              lowerBound(call, changingBatchBounds),
              upperBound(call, changingBatchBounds),
              call.room()));
    } catch (RocksDBException e) {
      Status.Code code = e.getStatus().getCode();
      // The program has asked for these two in its options.
      if (code != Status.Code.Incomplete && code != Status.Code.TimedOut) {
        unreported = e;
      }
      handle.checkOpen();
    }
  }

  private static long lowerBound(Call call, ReadOptions options) {
    return options == null ? 0 : call.bound(options.iterateLowerBound);
  }

  private static long upperBound(Call call, ReadOptions options) {
    return options == null ? 0 : call.bound(options.iterateUpperBound);
  }

  private void keep(Call call, int brought) {
    if (brought != AT_NO_ENTRY) {
      int size = (brought >> 16) % LEFT_OUT + (brought & LEFT_OUT) % LEFT_OUT;
      if (size > entry.length) {
        entry = new byte[size + size / 4];
      }
      call.copyRoom(entry, 0, size);
    }
    sizes = brought;
  }

  @Override
  public boolean isValid() {
    handle.checkOpen();
    return sizes != AT_NO_ENTRY;
  }

  private int keptSize(boolean isValue) {
    handle.checkOpen();
    return (isValue ? sizes : sizes >> 16) & LEFT_OUT;
  }

  private byte[] part(boolean isValue) {
    int size = keptSize(isValue);
    if (size != LEFT_OUT) {
      int offset = isValue ? sizes >> 16 : 0;
      return Arrays.copyOfRange(entry, offset, offset + size);
    }
    try (Call call = Call.begin()) {
      return call.result(fetch(enter(call), isValue, call.room()));
    }
  }

  private int part(boolean isValue, ByteBuffer target) {
    int size = keptSize(isValue);
    if (size != LEFT_OUT) {
      return Call.fill(target, entry, isValue ? sizes >> 16 : 0, size);
    }
    Object to = Call.targetOf(target);
    try (Call call = Call.begin()) {
      fetchInto(enter(call), isValue, call.room(), to, Call.offsetOf(target), target.remaining());
      return call.resultIn(target);
    }
  }

  @Override
  public void status() throws RocksDBException {
    handle.checkOpen();
    if (sizes == AT_NO_ENTRY) {
      try (Call call = Call.begin()) {
        checkStatus(enter(call));
      } catch (RocksDBException e) {
        unreported = null;
        throw e;
      }
    }
  }

  @Override
  public void refresh(Snapshot snapshot) throws RocksDBException {
    try (Call call = Call.begin()) {
      refreshTo(enter(call), call.snapshot(parent.handle, snapshot));
      sizes = AT_NO_ENTRY;
    }
  }

  @Override
  protected void disposeInternal() {
    boolean wasOpen = handle.isOpen();
    handle.close();
    if (wasOpen && unreported != null) {
      throw new IllegalStateException(
          "A scan has ended early, and status() was not called: " + unreported.getMessage(),
          unreported);
    }
  }

  private static native long create(long db, long options, long family);

  private static native int move(
      long iterator,
      int move,
      long target,
      long lower,
      long upper,
      long batchLower,
      long batchUpper,
      long room)
      throws RocksDBException;

  private static native byte[] fetch(long iterator, boolean isValue, long room);

  private static native void fetchInto(
      long iterator, boolean isValue, long room, Object target, int offset, int capacity);

  private static native void checkStatus(long iterator) throws RocksDBException;

  private static native void refreshTo(long iterator, long snapshot);

  private static native void free(long iterator);
}

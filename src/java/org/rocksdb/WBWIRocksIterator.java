package org.rocksdb;

import java.util.ArrayList;
import java.util.Collections;
import java.util.List;

/**
 * Iterates over the records of a {@link WriteBatchWithIndex} in key order, with the newest record
 * of each key first. No other thread may use the batch while the iterator moves.
 */
public class WBWIRocksIterator extends AbstractRocksIterator<WriteBatchWithIndex> {
  // The index is the kind of a record.
  private static final WriteType[] TYPES = {
    WriteType.PUT,
    WriteType.MERGE,
    WriteType.DELETE_RANGE,
    WriteType.DELETE,
    WriteType.SINGLE_DELETE
  };

  private final List<WriteEntry> records = new ArrayList<>(); // Of the current key.
  private byte[] key;
  private int index;

  WBWIRocksIterator(WriteBatchWithIndex batch, ColumnFamilyHandle family) {
    super(batch, null);
    ColumnFamilyOptions order = batch.fallback;
    try (Call call = Call.begin()) {
      batch.enter(call, false);
      long named = family == null ? 0 : call.use(family.handle);
      long address = create(named, order == null ? 0 : call.own(NativeOptions.of(null, order)));
      handle = NativeHandle.of("iterator", address, WBWIRocksIterator::free, batch.handle);
    } catch (RocksDBException error) {
      throw new IllegalStateException(error);
    }
  }

  @Override
  public boolean isValid() {
    handle.checkOpen();
    return !records.isEmpty();
  }

  /** Returns a copy of the current record. */
  public WriteEntry entry() {
    if (!isValid()) {
      throw new IllegalStateException("The iterator is not at a record");
    }
    return records.get(index);
  }

  private void step(boolean forward) {
    index += forward ? 1 : -1;
    if (isValid() && (index < 0 || index >= records.size())) {
      move(key, forward, false);
    }
  }

  private void move(byte[] from, boolean forward, boolean inclusive) {
    try (Call call = Call.begin()) {
      long family = call.useAlone(handle);
      long batch = parent.enter(call, true); // The index may be sorted anew.
      records.clear();
      keep(new Fields(find(batch, family, call.bytesOrNull(from), forward, inclusive)));
      index = forward ? 0 : records.size() - 1;
    } catch (RocksDBException error) {
      throw new IllegalStateException(error);
    }
  }

  private void keep(Fields in) {
    while (in.hasMore()) {
      int kind = in.integer();
      key = in.bytes();
      DirectSlice value = new DirectSlice(in.bytes());
      if (parent.overwrites && kind != WriteBatch.MERGE && !records.isEmpty()) {
        records.remove(records.size() - 1);
      }
      boolean hasValue = kind <= WriteBatch.MERGE;
      records.add(new WriteEntry(TYPES[kind], new DirectSlice(key), hasValue ? value : null));
    }
    Collections.reverse(records);
  }

  private static native long create(long family, long fallback);

  private static native void free(long family);

  private static native byte[][] find(
      long batch, long family, long from, boolean forward, boolean inclusive)
      throws RocksDBException;
}

package org.rocksdb;

import java.lang.ref.Reference;
import java.lang.ref.ReferenceQueue;
import java.lang.ref.WeakReference;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;

/**
 * Finds an object by the number in its field {@code nativeHandle_}. It is thread-safe.
 *
 * <p>Zeebe reads that field by reflection, and passes the numbers to private methods of RocksDB's
 * classes. Our versions of these methods look the objects up here, and then run the same checks as
 * the public methods. A number is random and is never used as an address, so a wrong or outdated
 * one finds nothing.
 *
 * <p>The references are weak, because many programs never close their ReadOptions.
 */
final class Identities {
  private static final Map<Long, Entry> ENTRIES = new ConcurrentHashMap<>();
  private static final ReferenceQueue<RocksObject> COLLECTED = new ReferenceQueue<>();

  private Identities() {}

  private static final class Entry extends WeakReference<RocksObject> {
    final Long identity;

    Entry(RocksObject object) {
      super(object, COLLECTED);
      identity = object.nativeHandle_;
    }
  }

  static void add(RocksObject object) {
    for (Reference<?> gone = COLLECTED.poll(); gone != null; gone = COLLECTED.poll()) {
      ENTRIES.remove(((Entry) gone).identity);
    }
    Entry entry = new Entry(object);
    ENTRIES.put(entry.identity, entry);
  }

  static void remove(long identity) {
    ENTRIES.remove(identity);
  }

  /**
   * Returns the object, or throws IllegalStateException. The object may be closed, for example
   * together with its database; using it then throws.
   */
  static <T extends RocksObject> T find(Class<T> type, long identity) {
    Entry entry = ENTRIES.get(identity);
    RocksObject object = entry == null ? null : entry.get();
    if (!type.isInstance(object)) {
      throw new IllegalStateException(
          "No open " + type.getSimpleName() + " has the native handle " + identity);
    }
    return type.cast(object);
  }
}

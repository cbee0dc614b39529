package compare;

import java.nio.ByteBuffer;
import java.util.List;
import java.util.function.Supplier;
import org.rocksdb.ColumnFamilyHandle;
import org.rocksdb.Holder;
import org.rocksdb.ReadOptions;
import org.rocksdb.RocksDB;
import org.rocksdb.RocksDBException;
import org.rocksdb.RocksIterator;
import org.rocksdb.Slice;
import org.rocksdb.Snapshot;

/** The reads of a database. */
record Reads(Script s, Store<?> store, RocksDB db, ReadOptions options) {
  Reads(Store<?> store) {
    this(store.script, store, store.db, store.readOptions);
  }

  void any() throws RocksDBException {
    s.repeat(3, this::get, this::getInto, this::multiGet, this::exists, this::iterate);
  }

  /** Reads a snapshot, and an iterator, while the database changes. */
  void beside(Script.Action change) throws RocksDBException {
    Snapshot snapshot = db.getSnapshot();
    RocksIterator it = db.newIterator(store.family());
    try (ReadOptions old = new ReadOptions().setSnapshot(snapshot)) {
      s.repeat(8, change, new Reads(s, store, db, old)::any);
      s.run("refresh", () -> {}, it::refresh, () -> it.refresh(snapshot));
      Iterators.walk(s, it);
    }
    db.releaseSnapshot(snapshot);
  }

  private void get() {
    s.ask(
        "get",
        () -> db.get(s.key()),
        () -> db.get(options, s.key()),
        () -> db.get(store.family(), s.key()),
        () -> db.get(store.family(), options, s.key()),
        () -> db.get(s.word(4), s.noted(s.below(5) - 1), 2),
        () -> db.get(options, s.word(4), 1, 2),
        () -> db.get(store.family(), s.word(4), 2, 1),
        () -> db.get(store.family(), options, s.word(4), 1, 2));
  }

  private void getInto() {
    boolean direct = s.flag();
    s.ask(
        "getInto",
        () -> db.get(s.key(), s.room()),
        () -> db.get(options, s.key(), s.room()),
        () -> db.get(store.family(), s.key(), s.room()),
        () -> db.get(store.family(), options, s.key(), s.room()),
        () -> db.get(s.word(4), 1, 2, s.bytes(9), 3, 5),
        () -> db.get(options, s.word(4), 1, 2, s.bytes(9), 3, 5),
        () -> db.get(store.family(), s.word(4), 2, 1, s.bytes(9), 3, 6),
        () -> db.get(store.family(), options, s.word(4), 1, 2, s.bytes(9), 3, 5),
        () -> db.get(options, s.buffer(direct, s.key()), s.buffer(direct, s.room())),
        () -> db.get(store.family(), options, s.direct(s.key()), s.direct(s.room())));
  }

  private void multiGet() {
    int count = 1 + s.below(4);
    var families = Script.several(count, store::family);
    var keys = Script.several(count, s::key);
    Supplier<List<ByteBuffer>> buffers = () -> keys.stream().map(this::fromStart).toList();
    Supplier<List<ByteBuffer>> rooms =
        () -> Script.several(count, () -> s.noted(ByteBuffer.allocateDirect(1 + s.below(14))));
    s.ask(
        "multiGet",
        () -> db.multiGetAsList(keys),
        () -> db.multiGetAsList(options, keys),
        () -> db.multiGetAsList(families, keys),
        () -> db.multiGetAsList(options, families, keys),
        () -> db.multiGetAsList(Script.several(count + 1, store::family), keys),
        () -> db.multiGetByteBuffers(buffers.get(), rooms.get()),
        () -> db.multiGetByteBuffers(options, buffers.get(), rooms.get()),
        () -> db.multiGetByteBuffers(families.subList(0, 1), buffers.get(), rooms.get()),
        () -> db.multiGetByteBuffers(options, families, buffers.get(), rooms.get()));
  }

  /** keyMayExist may say anything of an absent key. */
  private void exists() {
    byte[] key = s.key();
    ByteBuffer buffer = fromStart(key);
    s.ask(
        "exists",
        () -> db.keyExists(key),
        () -> db.keyExists(store.family(), options, s.word(4), 1, 2),
        () -> db.keyExists(store.family(), options, buffer),
        () -> db.keyMayExist(key, new Holder<>()) && db.keyExists(key),
        () -> db.keyMayExist(options, buffer) && db.keyExists(options, key));
  }

  /**
   * For the calls in which RocksDB takes a key's limit for its length, and so reads a wrong key.
   */
  private ByteBuffer fromStart(byte[] key) {
    return s.noted(s.direct(key).slice());
  }

  private void iterate() {
    ColumnFamilyHandle family = store.family();
    List<byte[]> range = store.range(family);
    try (Slice lower = new Slice(range.get(0));
        Slice upper = new Slice(range.get(1));
        ReadOptions bounded = new ReadOptions(options)) {
      if (s.flag()) bounded.setIterateLowerBound(lower);
      if (s.flag()) bounded.setIterateUpperBound(upper);
      Iterators.walk(s, db.newIterator(family, bounded));
    }
  }
}

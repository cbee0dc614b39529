package compare;

import java.util.List;
import org.rocksdb.ColumnFamilyHandle;
import org.rocksdb.FlushOptions;
import org.rocksdb.RocksDB;
import org.rocksdb.RocksDBException;
import org.rocksdb.WriteOptions;

/** The single writes of a database, and the calls that move its data into tables. */
record Writes(Script s, Store<?> store, RocksDB db, WriteOptions options) {
  Writes(Store<?> store) {
    this(store.script, store, store.db, store.writeOptions);
  }

  void any() throws RocksDBException {
    s.repeat(5, this::put, this::put, this::merge, this::delete);
    if (s.below(4) == 0) s.repeat(1, this::deleteRange, this::singleDelete, this::upkeep);
  }

  void put() {
    boolean direct = s.flag();
    s.run(
        "put",
        () -> db.put(s.key(), s.value()),
        () -> db.put(options, s.key(), s.value()),
        () -> db.put(store.family(), s.key(), s.value()),
        () -> db.put(store.family(), options, s.key(), s.value()),
        () -> db.put(s.word(4), 1, 2, s.bytes(9), 3, s.noted(s.below(9) - 1)),
        () -> db.put(options, s.word(4), 1, 2, s.bytes(9), 3, 5),
        () -> db.put(store.family(), s.word(4), 2, 1, s.bytes(9), 3, 6),
        () -> db.put(store.family(), options, s.word(4), 1, 2, s.bytes(9), 3, 5),
        () -> db.put(options, s.buffer(direct, s.key()), s.buffer(direct, s.value())),
        () -> db.put(store.family(), options, s.direct(s.key()), s.direct(s.value())));
  }

  void delete() {
    s.run(
        "delete",
        () -> db.delete(s.key()),
        () -> db.delete(options, s.key()),
        () -> db.delete(store.family(), s.key()),
        () -> db.delete(store.family(), options, s.key()),
        () -> db.delete(s.word(4), 1, 2),
        () -> db.delete(store.family(), options, s.word(4), 2, 1),
        () -> db.delete(options, s.direct(s.key())),
        () -> db.delete(store.family(), options, s.direct(s.key())));
  }

  void upkeep() {
    try (FlushOptions flush = new FlushOptions().setWaitForFlush(true)) {
      s.run(
          "upkeep",
          () -> db.flush(flush),
          () -> db.flush(flush, store.family()),
          () -> db.flush(flush, store.families),
          db::compactRange,
          () -> db.compactRange(store.family(), s.key(), null),
          () -> db.flushWal(s.flag()),
          db::syncWal,
          db::verifyChecksum);
    }
  }

  private void merge() {
    boolean direct = s.flag();
    s.run(
        "merge",
        () -> db.merge(s.key(), s.value()),
        () -> db.merge(store.family(), s.key(), s.value()),
        () -> db.merge(options, s.word(4), 1, 2, s.bytes(9), 3, 5),
        () -> db.merge(store.family(), options, s.word(4), 2, 1, s.bytes(9), 3, 6),
        () -> db.merge(options, s.buffer(direct, s.key()), s.buffer(direct, s.value())),
        () -> db.merge(store.family(), options, s.direct(s.key()), s.direct(s.value())));
  }

  /** It is defined only for a key that was put once. */
  private void singleDelete() {
    byte[] key = s.bytes(16);
    s.run("put once", () -> db.put(key, s.value()));
    s.run(
        "singleDelete",
        () -> db.singleDelete(key),
        () -> db.singleDelete(store.family(), options, key));
  }

  private void deleteRange() {
    ColumnFamilyHandle family = store.family();
    List<byte[]> range = store.range(family);
    s.run(
        "deleteRange",
        () -> db.deleteRange(family, range.get(0), range.get(1)),
        () -> db.deleteRange(family, options, range.get(0), range.get(1)),
        () -> db.deleteRange(range.get(0), range.get(0)));
  }
}

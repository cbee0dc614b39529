package compare;

import java.util.List;
import org.rocksdb.AbstractWriteBatch;
import org.rocksdb.ColumnFamilyHandle;
import org.rocksdb.RocksDBException;
import org.rocksdb.WriteBatch;
import org.rocksdb.WriteBatchWithIndex;

/** Fills, reads and writes batches, with an index and without. */
record Batches(Script s, Store<?> store) {
  void plain() throws RocksDBException {
    try (WriteBatch batch = new WriteBatch()) {
      s.repeat(s.below(12), () -> change(batch));
      // Only now, because RocksDB's put of buffers does not report that it has failed.
      if (s.below(3) == 0) batch.setMaxBytes(batch.getDataSize() + s.below(20));
      s.run("batch.put", () -> batch.put(s.key(), s.value()));
      if (s.below(4) == 0) {
        ColumnFamilyHandle family = store.family();
        List<byte[]> range = store.range(family);
        s.run("batch.deleteRange", () -> batch.deleteRange(family, range.get(0), range.get(1)));
      }
      s.ask("batch.data", () -> List.of(batch.count(), batch.getDataSize(), batch.data()));
      s.ask(
          "batch.has",
          () ->
              List.of(batch.hasPut(), batch.hasDelete(), batch.hasMerge(), batch.hasDeleteRange()));
      try (WriteBatch copy = new WriteBatch(batch.data())) {
        s.run("batch.write", () -> store.db.write(store.writeOptions, s.flag() ? batch : copy));
      }
    }
  }

  void indexed() throws RocksDBException {
    try (WriteBatchWithIndex batch = new WriteBatchWithIndex(true)) {
      s.repeat(s.below(40), () -> change(batch), () -> read(batch));
      ColumnFamilyHandle family = store.family();
      Iterators.walk(s, batch.newIteratorWithBase(family, store.db.newIterator(family)));
      s.run("indexed.write", () -> store.db.write(store.writeOptions, batch));
    }
  }

  private void change(AbstractWriteBatch batch) {
    s.run(
        "batch.change",
        () -> batch.put(s.key(), s.value()),
        () -> batch.put(store.family(), s.key(), s.value()),
        () -> batch.put(s.direct(s.key()), s.direct(s.value())),
        () -> batch.put(store.family(), s.direct(s.key()), s.direct(s.value())),
        () -> batch.merge(s.key(), s.value()),
        () -> batch.merge(store.family(), s.key(), s.value()),
        () -> batch.delete(s.key()),
        () -> batch.delete(store.family(), s.key()),
        () -> batch.putLogData(s.value()));
    if (s.below(4) == 0) {
      s.run(
          "batch.undo",
          batch::setSavePoint,
          batch::setSavePoint,
          batch::rollbackToSavePoint,
          batch::popSavePoint,
          batch::clear);
    }
  }

  private void read(WriteBatchWithIndex batch) {
    s.ask(
        "indexed.get",
        batch::count,
        () -> batch.getFromBatch(store.family(), store.options, s.key()),
        () -> batch.getFromBatchAndDB(store.db, store.readOptions, s.key()),
        () -> batch.getFromBatchAndDB(store.db, store.family(), store.readOptions, s.key()));
  }
}

package compare;

import java.util.List;
import java.util.function.Supplier;
import org.rocksdb.ReadOptions;
import org.rocksdb.RocksDBException;
import org.rocksdb.Transaction;

/**
 * The calls of one transaction. They avoid what lissom's locks are documented to do differently:
 * all locks are exclusive, and only a transaction without a rival rolls back to a save point.
 */
record Transactions(Script s, Store<?> store, Transaction txn) {
  /** Runs pairs of transactions beside plain writes, and single ones with save points. */
  static void run(Store<?> store, Supplier<Transaction> begin) throws RocksDBException {
    Script s = store.script;
    for (int i = 0; i < 8; i++) {
      var first = new Transactions(s, store, begin.get());
      var second = new Transactions(s, store, begin.get());
      s.repeat(30, first::any, second::any, new Writes(store)::put);
      first.end();
      s.repeat(5, second::any);
      second.end();
      var alone = new Transactions(s, store, begin.get());
      s.repeat(20, alone::any, alone::write, alone::savePoint, alone::multiGetWithoutRival);
      alone.end();
      new Reads(store).any();
    }
  }

  private void any() throws RocksDBException {
    s.repeat(1, this::write, this::write, this::get, this::getForUpdate, this::iterate);
  }

  private void write() {
    boolean direct = s.flag();
    s.run(
        "txn.write",
        () -> txn.put(s.key(), s.value()),
        () -> txn.put(store.family(), s.key(), s.value()),
        () -> txn.put(s.buffer(direct, s.key()), s.buffer(direct, s.value())),
        () -> txn.put(new byte[][] {s.word(1), s.word(1)}, new byte[][] {s.value(), s.value()}),
        () -> txn.merge(store.family(), s.key(), s.value()),
        () -> txn.merge(store.family(), s.direct(s.key()), s.direct(s.value())),
        () -> txn.delete(s.key()),
        () -> txn.delete(store.family(), s.key()));
  }

  private void get() {
    try (ReadOptions options = new ReadOptions().setSnapshot(s.flag() ? txn.getSnapshot() : null)) {
      s.ask(
          "txn.get",
          () -> txn.get(options, s.key()),
          () -> txn.get(options, store.family(), s.key()),
          () -> txn.get(options, store.family(), s.key(), s.room()),
          () -> txn.get(options, s.direct(s.key()), s.direct(s.room())),
          () ->
              txn.multiGetAsList(
                  options, Script.several(3, store::family), Script.several(3, s::key)));
    }
  }

  private void getForUpdate() {
    ReadOptions options = store.readOptions;
    s.ask(
        "txn.getForUpdate",
        () -> txn.getForUpdate(options, s.key(), true),
        () -> txn.getForUpdate(options, store.family(), s.key(), true),
        () -> txn.getForUpdate(options, s.key(), s.room(), true),
        () -> txn.getForUpdate(options, s.direct(s.key()), s.direct(s.room()), true));
  }

  /** RocksDB returns null for a key that it cannot lock, where lissom throws. */
  private void multiGetWithoutRival() {
    s.ask(
        "txn.multiGetForUpdate",
        () -> txn.multiGetForUpdateAsList(store.readOptions, Script.several(2, s::key)));
  }

  private void iterate() {
    Iterators.walk(s, txn.getIterator(store.readOptions, store.family()));
  }

  private void savePoint() {
    s.run("txn.savePoint", txn::setSavePoint, txn::rollbackToSavePoint);
  }

  private void end() {
    s.ask("txn.counts", () -> List.of(txn.getNumPuts(), txn.getNumDeletes(), txn.getNumMerges()));
    s.run("txn.end", txn::commit, txn::commit, txn::rollback);
    txn.close();
  }
}

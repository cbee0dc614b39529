package compare;

import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import org.rocksdb.ColumnFamilyOptions;
import org.rocksdb.OptimisticTransactionDB;
import org.rocksdb.OptimisticTransactionOptions;
import org.rocksdb.RocksDB;
import org.rocksdb.RocksDBException;
import org.rocksdb.TransactionDB;
import org.rocksdb.TransactionDBOptions;
import org.rocksdb.TransactionOptions;
import org.rocksdb.TtlDB;
import org.rocksdb.UInt64AddOperator;

/**
 * Makes random calls and prints their answers, which must be the same on RocksDB's jar and on
 * lissom's. The arguments are an empty directory, a seed, and the number of rounds.
 */
public final class RandomCalls {
  private interface Scenario {
    void run(Script script, String path) throws RocksDBException;
  }

  private RandomCalls() {}

  public static void main(String[] args) throws RocksDBException {
    RocksDB.loadLibrary();
    Random seeds = new Random(Long.parseLong(args[1]));
    for (int round = 0; round < Integer.parseInt(args[2]); round++) {
      for (var scenario : scenarios().entrySet()) {
        // With a seed and a directory of its own, a difference does not spread to the next one.
        String name = scenario.getKey() + round;
        scenario
            .getValue()
            .run(new Script(seeds.nextLong(), name, System.out), args[0] + "/" + name);
      }
    }
  }

  private static Map<String, Scenario> scenarios() {
    Map<String, Scenario> all = new LinkedHashMap<>();
    all.put("plain", RandomCalls::plain);
    all.put("batches", RandomCalls::batches);
    all.put("counters", RandomCalls::counters);
    all.put("ttl", RandomCalls::ttl);
    all.put("locking", RandomCalls::locking);
    all.put("optimistic", RandomCalls::optimistic);
    all.put("readers", (s, path) -> new Copies(s, path).readers());
    all.put("checkpoints", (s, path) -> new Copies(s, path).checkpoints());
    all.put("backups", (s, path) -> new Copies(s, path).backups());
    all.put("ingestion", (s, path) -> new Copies(s, path).ingestion());
    all.put("opens", (s, path) -> new Management(s, path).opens());
    all.put("families", (s, path) -> new Management(s, path).families());
    all.put("options", (s, path) -> new Management(s, path).savedOptions());
    all.put("properties", (s, path) -> new Management(s, path).properties());
    return all;
  }

  private static void plain(Script s, String path) throws RocksDBException {
    for (int opens = 0; opens < 2; opens++) {
      try (var store = new Store<>(s, path, RocksDB::open)) {
        Reads reads = new Reads(store);
        Writes writes = new Writes(store);
        s.repeat(40, reads::any, writes::any, () -> reads.beside(writes::any));
      }
    }
  }

  private static void batches(Script s, String path) throws RocksDBException {
    try (var store = new Store<>(s, path, RocksDB::open)) {
      Batches batches = new Batches(s, store);
      s.repeat(50, batches::plain, batches::indexed, new Reads(store)::any);
    }
  }

  private static void counters(Script s, String path) throws RocksDBException {
    var options = new ColumnFamilyOptions().setMergeOperator(new UInt64AddOperator());
    try (var store = new Store<>(s, path, RocksDB::open, options)) {
      Script.Action add =
          () -> s.run("add", () -> store.db.merge(store.family(), s.word(1), s.bytes(8)));
      s.repeat(60, add, add, new Writes(store)::delete, new Reads(store)::any);
      new Writes(store).upkeep();
    }
  }

  /** Nothing expires here, because RocksDB leaves open when an expired value goes. */
  private static void ttl(Script s, String path) throws RocksDBException {
    Store.Opener<TtlDB> opener =
        (o, p, d, h) -> TtlDB.open(o, p, d, h, List.of(86400, 0, 3600), false);
    for (int opens = 0; opens < 2; opens++) {
      try (var store = new Store<>(s, path, opener, new ColumnFamilyOptions())) {
        Writes writes = new Writes(store);
        s.repeat(60, writes::put, writes::put, writes::delete, new Reads(store)::any);
        writes.upkeep();
      }
    }
  }

  /**
   * Both rivals have a snapshot or neither, so that no key is both locked and changed. That has two
   * right errors.
   */
  private static void locking(Script s, String path) throws RocksDBException {
    try (var locks =
            new TransactionDBOptions().setDefaultLockTimeout(1).setTransactionLockTimeout(1);
        var options = new TransactionOptions().setSetSnapshot(s.flag());
        var store =
            new Store<TransactionDB>(
                s, path, (o, p, d, h) -> TransactionDB.open(o, locks, p, d, h))) {
      Transactions.run(store, () -> store.db.beginTransaction(store.writeOptions, options));
    }
  }

  private static void optimistic(Script s, String path) throws RocksDBException {
    try (var options = new OptimisticTransactionOptions();
        var store = new Store<OptimisticTransactionDB>(s, path, OptimisticTransactionDB::open)) {
      Transactions.run(
          store,
          () -> store.db.beginTransaction(store.writeOptions, options.setSetSnapshot(s.flag())));
    }
  }
}

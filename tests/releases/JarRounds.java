import static java.nio.charset.StandardCharsets.UTF_8;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.TreeMap;
import org.rocksdb.BackupEngine;
import org.rocksdb.BackupEngineOptions;
import org.rocksdb.BuiltinComparator;
import org.rocksdb.Checkpoint;
import org.rocksdb.ColumnFamilyDescriptor;
import org.rocksdb.ColumnFamilyHandle;
import org.rocksdb.ColumnFamilyOptions;
import org.rocksdb.ConfigOptions;
import org.rocksdb.DBOptions;
import org.rocksdb.Env;
import org.rocksdb.FlushOptions;
import org.rocksdb.OptionsUtil;
import org.rocksdb.RestoreOptions;
import org.rocksdb.RocksDB;
import org.rocksdb.RocksDBException;
import org.rocksdb.RocksIterator;
import org.rocksdb.StringAppendOperator;
import org.rocksdb.TransactionDB;
import org.rocksdb.TransactionDBOptions;
import org.rocksdb.TtlDB;
import org.rocksdb.WriteBatch;
import org.rocksdb.WriteOptions;

/**
 * Checks what earlier runs wrote into a directory, and writes more: JarRounds DIRECTORY ROUND.
 *
 * <p>check.sh compiles it once against the jar of a release, and changes the jar between rounds.
 * The first round is 0. The writes of a round depend only on its number, so each run can compute
 * what the databases, their checkpoints and their backups must contain. Do not adapt this program
 * to a change of the jar, because it stands for the programs of users.
 */
public final class JarRounds implements AutoCloseable {
  private enum Kind {
    PLAIN,
    TTL,
    TRANSACTIONS
  }

  /** A change of one key. The value of a delete is null. */
  private record Change(String family, String key, String value) {}

  private static final List<String> FAMILIES = List.of("default", "reverse", "append");
  private static final int KEYS = 3000;
  private static final int TTL_SECONDS = 30 * 365 * 24 * 3600;

  private final String path;
  private final RocksDB db;
  private final Map<String, ColumnFamilyHandle> handles = new TreeMap<>();

  /** Only a new database gets options from this program. An existing one must have saved them. */
  private JarRounds(Kind kind, String path, boolean create) throws RocksDBException {
    this.path = path;
    DBOptions options = new DBOptions();
    List<ColumnFamilyDescriptor> families = new ArrayList<>();
    if (create) {
      options.setCreateIfMissing(true).setCreateMissingColumnFamilies(true);
      FAMILIES.forEach(
          name -> families.add(new ColumnFamilyDescriptor(bytes(name), optionsOf(name))));
    } else {
      OptionsUtil.loadLatestOptions(new ConfigOptions(), path, options, families);
    }
    List<ColumnFamilyHandle> opened = new ArrayList<>();
    // A column family with a TTL does not support merges.
    List<Integer> ttls =
        families.stream().map(it -> text(it.getName()).equals("append") ? 0 : TTL_SECONDS).toList();
    db =
        switch (kind) {
          case PLAIN -> RocksDB.open(options, path, families, opened);
          case TTL -> TtlDB.open(options, path, families, opened, ttls, false);
          case TRANSACTIONS ->
              TransactionDB.open(options, new TransactionDBOptions(), path, families, opened);
        };
    for (ColumnFamilyHandle handle : opened) {
      handles.put(text(handle.getName()), handle);
    }
  }

  public static void main(String[] arguments) throws Exception {
    RocksDB.loadLibrary();
    int round = Integer.parseInt(arguments[1]);
    for (Kind kind : Kind.values()) {
      String path = arguments[0] + "/" + kind;
      Files.createDirectories(Path.of(path + "-backups"));
      try (BackupEngine backups =
          BackupEngine.open(Env.getDefault(), new BackupEngineOptions(path + "-backups"))) {
        if (round > 0) checkCopies(kind, path, backups, round);
        try (JarRounds store = new JarRounds(kind, path, round == 0)) {
          store.check(round);
          store.write(round);
          store.check(round + 1);
          backups.createNewBackup(store.db, false);
          try (Checkpoint checkpoint = Checkpoint.create(store.db)) {
            checkpoint.createCheckpoint(path + "-checkpoint" + (round + 1));
          }
        }
      }
    }
  }

  private static void checkCopies(Kind kind, String path, BackupEngine backups, int rounds)
      throws RocksDBException {
    String restored = path + "-restored" + rounds;
    backups.restoreDbFromLatestBackup(restored, restored, new RestoreOptions(false));
    for (String copy : List.of(restored, path + "-checkpoint" + rounds)) {
      try (JarRounds store = new JarRounds(kind, copy, false)) {
        store.check(rounds);
        for (ColumnFamilyHandle handle : store.handles.values()) {
          store.db.compactRange(handle);
        }
        store.check(rounds);
      }
    }
  }

  private static ColumnFamilyOptions optionsOf(String family) {
    ColumnFamilyOptions options = new ColumnFamilyOptions();
    return switch (family) {
      case "reverse" -> options.setComparator(BuiltinComparator.REVERSE_BYTEWISE_COMPARATOR);
      case "append" -> options.setMergeOperator(new StringAppendOperator(';'));
      default -> options;
    };
  }

  private static List<Change> changesOf(int round) {
    Random random = new Random(round);
    List<Change> changes = new ArrayList<>();
    for (int i = 0; i < KEYS; i++) {
      for (String family : FAMILIES) {
        // The records of the default column family are long enough to be packed.
        String value = record(random, family.equals("default") ? 20 : 1);
        String key = "key" + random.nextInt(KEYS);
        changes.add(new Change(family, key, random.nextInt(10) == 0 ? null : value));
      }
    }
    return changes;
  }

  private static String record(Random random, int fields) {
    StringBuilder record = new StringBuilder();
    for (int field = 1; field <= fields; field++) {
      record.append("field").append(field * 7919).append("_of_record=");
      record.append(random.nextInt(1000)).append(' ');
    }
    return record.toString();
  }

  /** Flushes most of the changes, and writes the rest to the WAL afterwards. */
  private void write(int round) throws RocksDBException {
    List<Change> changes = changesOf(round);
    int flushed = changes.size() - 300;
    apply(changes.subList(0, flushed));
    db.flush(new FlushOptions(), new ArrayList<>(handles.values()));
    apply(changes.subList(flushed, changes.size()));
  }

  private void apply(List<Change> changes) throws RocksDBException {
    try (WriteBatch batch = new WriteBatch()) {
      for (Change change : changes) {
        ColumnFamilyHandle handle = handles.get(change.family());
        if (change.value() == null) {
          batch.delete(handle, bytes(change.key()));
        } else if (change.family().equals("append")) {
          batch.merge(handle, bytes(change.key()), bytes(change.value()));
        } else {
          batch.put(handle, bytes(change.key()), bytes(change.value()));
        }
      }
      db.write(new WriteOptions(), batch);
    }
  }

  private static Map<String, String> modelOf(String family, int rounds) {
    Comparator<String> order = Comparator.naturalOrder();
    Map<String, String> model = new TreeMap<>(family.equals("reverse") ? order.reversed() : order);
    for (int round = 0; round < rounds; round++) {
      for (Change change : changesOf(round)) {
        if (!change.family().equals(family)) continue;
        if (change.value() == null) {
          model.remove(change.key());
        } else if (family.equals("append")) {
          model.merge(change.key(), change.value(), (old, operand) -> old + ";" + operand);
        } else {
          model.put(change.key(), change.value());
        }
      }
    }
    return model;
  }

  /** Throws unless scans and gets find exactly what the first rounds wrote. */
  private void check(int rounds) throws RocksDBException {
    for (String family : FAMILIES) {
      Map<String, String> model = modelOf(family, rounds);
      List<Map.Entry<String, String>> scanned = new ArrayList<>();
      try (RocksIterator iterator = db.newIterator(handles.get(family))) {
        for (iterator.seekToFirst(); iterator.isValid(); iterator.next()) {
          scanned.add(Map.entry(text(iterator.key()), text(iterator.value())));
        }
        iterator.status();
      }
      Map<String, String> found = new TreeMap<>();
      for (int n = 0; n < KEYS; n++) {
        byte[] value = db.get(handles.get(family), bytes("key" + n));
        if (value != null) found.put("key" + n, text(value));
      }
      if (!scanned.equals(List.copyOf(model.entrySet())) || !found.equals(model)) {
        throw new AssertionError(path + ": " + family + " is wrong after " + rounds + " rounds");
      }
    }
  }

  @Override
  public void close() throws RocksDBException {
    db.closeE();
  }

  private static byte[] bytes(String text) {
    return text.getBytes(UTF_8);
  }

  private static String text(byte[] bytes) {
    return new String(bytes, UTF_8);
  }
}

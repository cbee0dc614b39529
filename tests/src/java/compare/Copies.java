package compare;

import java.io.File;
import java.util.Arrays;
import java.util.List;
import org.rocksdb.BackupEngine;
import org.rocksdb.BackupEngineOptions;
import org.rocksdb.Checkpoint;
import org.rocksdb.Env;
import org.rocksdb.EnvOptions;
import org.rocksdb.IngestExternalFileOptions;
import org.rocksdb.Options;
import org.rocksdb.RestoreOptions;
import org.rocksdb.RocksDB;
import org.rocksdb.RocksDBException;
import org.rocksdb.Slice;
import org.rocksdb.SstFileWriter;

/** The scenarios with more than one directory. Their other paths begin with {@code path}. */
record Copies(Script s, String path) {
  void readers() throws RocksDBException {
    try (var primary = open(path);
        var secondary =
            new Store<>(s, path, (o, p, d, h) -> RocksDB.openAsSecondary(o, p, p + "-own", d, h))) {
      for (int i = 0; i < 3; i++) {
        s.repeat(20, new Writes(primary)::put, new Writes(primary)::delete);
        secondary.printAll();
        s.run("catch up", secondary.db::tryCatchUpWithPrimary);
        s.repeat(5, new Reads(secondary)::any, new Writes(secondary)::put);
      }
      s.repeat(10, new Writes(primary)::any);
    }
    try (var reader = new Store<>(s, path, RocksDB::openReadOnly)) {
      s.repeat(20, new Reads(reader)::any, new Writes(reader)::put, new Writes(reader)::delete);
    }
  }

  void checkpoints() throws RocksDBException {
    try (var store = open(path);
        Checkpoint checkpoint = Checkpoint.create(store.db)) {
      store.writeOptions.setDisableWAL(s.flag());
      for (int i = 0; i < 3; i++) {
        String copy = path + "-" + s.below(3);
        s.repeat(8, new Writes(store)::any);
        s.run("checkpoint", () -> checkpoint.createCheckpoint(copy));
        new Writes(store).any();
        open(copy).close();
      }
    }
  }

  void backups() throws RocksDBException {
    File folder = new File(path + "-backups");
    s.ask("mkdir", folder::mkdir);
    try (var store = open(path);
        var options = new BackupEngineOptions(folder.getPath());
        var engine = BackupEngine.open(Env.getDefault(), options)) {
      for (int i = 0; i < 6; i++) {
        s.repeat(4, new Writes(store)::any);
        s.run(
            "backup",
            () -> engine.createNewBackup(store.db, s.flag()),
            () -> engine.createNewBackupWithMetadata(store.db, "note " + s.below(9), s.flag()),
            () -> engine.deleteBackup(s.noted(1 + s.below(4))),
            () -> engine.purgeOldBackups(s.noted(s.below(4))));
        s.ask(
            "backups",
            () ->
                engine.getBackupInfo().stream()
                    .map(b -> b.backupId() + " " + b.appMetadata())
                    .toList());
        restore(engine, path + "-restored");
      }
    }
  }

  void ingestion() throws RocksDBException {
    try (var store = open(path);
        var options = new IngestExternalFileOptions()) {
      for (int i = 0; i < 4; i++) {
        String table = path + "-" + i + ".sst";
        s.repeat(3, new Writes(store)::any);
        if (!writeTable(table)) continue;
        options.setMoveFiles(s.flag());
        s.run(
            "ingest",
            () -> store.db.ingestExternalFile(List.of(table), options),
            () -> store.db.ingestExternalFile(store.families.get(1), List.of(table), options),
            () -> store.db.ingestExternalFile(List.of(table, table + ".absent"), options));
        s.ask("table is left", new File(table)::exists);
        store.printAll();
      }
    }
  }

  private Store<RocksDB> open(String directory) throws RocksDBException {
    return new Store<>(s, directory, RocksDB::open);
  }

  private void restore(BackupEngine engine, String to) throws RocksDBException {
    try (var options = new RestoreOptions(false)) {
      if (s.run(
          "restore",
          () -> engine.restoreDbFromLatestBackup(to, to, options),
          () -> engine.restoreDbFromBackup(s.noted(1 + s.below(4)), to, to, options))) {
        open(to).close();
      }
    }
  }

  /** Some tables are empty, and some keys come twice. Both are errors. */
  private boolean writeTable(String table) throws RocksDBException {
    try (var env = new EnvOptions();
        var options = new Options();
        var writer = new SstFileWriter(env, options)) {
      writer.open(table);
      for (byte[] key :
          Script.several(s.below(12), s::key).stream().sorted(Arrays::compareUnsigned).toList()) {
        s.run(
            "table.add",
            () -> writer.put(key, s.value()),
            () -> writer.put(s.direct(key), s.direct(s.value())),
            () -> writer.put(new Slice(key), new Slice(s.value())),
            () -> writer.delete(key));
      }
      return s.run("table.finish", writer::finish);
    }
  }
}

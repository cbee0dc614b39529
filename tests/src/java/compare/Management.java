package compare;

import java.util.ArrayList;
import java.util.List;
import org.rocksdb.BlockBasedTableConfig;
import org.rocksdb.ColumnFamilyDescriptor;
import org.rocksdb.ColumnFamilyHandle;
import org.rocksdb.ColumnFamilyOptions;
import org.rocksdb.CompactionStyle;
import org.rocksdb.CompressionType;
import org.rocksdb.ConfigOptions;
import org.rocksdb.DBOptions;
import org.rocksdb.MutableColumnFamilyOptions;
import org.rocksdb.MutableDBOptions;
import org.rocksdb.Options;
import org.rocksdb.OptionsUtil;
import org.rocksdb.RocksDB;
import org.rocksdb.RocksDBException;
import org.rocksdb.Snapshot;

/** The scenarios about opens, families, saved options and properties. */
record Management(Script s, String path) {
  void opens() throws RocksDBException {
    for (int i = 0; i < 10; i++) {
      try (Options options =
          new Options().setCreateIfMissing(s.flag()).setErrorIfExists(s.flag())) {
        s.run(
            "open",
            () -> RocksDB.open(options, path).close(),
            () -> RocksDB.openReadOnly(path).close(),
            () -> new Store<>(s, path, RocksDB::open).close(),
            () -> RocksDB.destroyDB(path, options),
            this::openTwice);
        s.ask("families", () -> RocksDB.listColumnFamilies(options, path));
      }
    }
  }

  void families() throws RocksDBException {
    try (var store = new Store<>(s, path, RocksDB::open);
        Options options = new Options()) {
      for (int i = 0; i < 8; i++) {
        var descriptor = new ColumnFamilyDescriptor(new byte[] {(byte) ('n' + s.below(5))});
        s.run("create", () -> store.families.add(store.db.createColumnFamily(descriptor)));
        s.repeat(8, new Writes(store)::put, new Reads(store)::any);
        s.ask(
            "name", () -> store.family().getName(), () -> store.family().getDescriptor().getName());
        if (store.families.size() > 3 && s.flag()) {
          try (ColumnFamilyHandle family = store.families.remove(3)) {
            s.run("drop", () -> store.db.dropColumnFamily(family));
            s.run(
                "drop wrongly",
                () -> store.db.dropColumnFamily(family),
                () -> store.db.dropColumnFamily(store.families.get(0)));
          }
        }
        s.ask("families", () -> RocksDB.listColumnFamilies(options, path));
      }
    }
  }

  void savedOptions() throws RocksDBException {
    s.ask("load", this::loadOptions);
    var table = new BlockBasedTableConfig().setBlockSize(1024 << s.below(6));
    var options =
        new ColumnFamilyOptions()
            .setWriteBufferSize((1 + s.below(64)) << 20)
            .setMaxWriteBufferNumber(2 + s.below(4))
            .setCompressionType(
                s.oneOf(
                    List.of(
                        CompressionType.NO_COMPRESSION,
                        CompressionType.LZ4_COMPRESSION,
                        CompressionType.ZSTD_COMPRESSION)))
            .setCompactionStyle(s.oneOf(List.of(CompactionStyle.LEVEL, CompactionStyle.UNIVERSAL)))
            .setTableFormatConfig(table);
    try (var store = new Store<>(s, path, RocksDB::open, options)) {
      for (int i = 0; i < 3; i++) {
        var ofFamily =
            MutableColumnFamilyOptions.builder()
                .setWriteBufferSize((1 + s.below(64)) << 20)
                .setDisableAutoCompactions(s.flag());
        var ofDatabase = MutableDBOptions.builder().setMaxBackgroundJobs(2 + s.below(4));
        s.run(
            "setOptions",
            () -> store.db.setOptions(store.family(), ofFamily.build()),
            () -> store.db.setDBOptions(ofDatabase.build()));
        s.ask(
            "getOptions",
            () -> store.db.getOptions(store.family()).writeBufferSize(),
            () -> store.db.getDBOptions().maxBackgroundJobs());
      }
    }
    s.ask("load", this::loadOptions);
  }

  /** Only these properties are exact. The others are estimates, or describe the files. */
  void properties() throws RocksDBException {
    var names =
        List.of(
            "num-snapshots",
            "num-entries-active-mem-table",
            "num-deletes-active-mem-table",
            "num-immutable-mem-table",
            "background-errors",
            "is-write-stopped",
            "no-such-property");
    try (var store = new Store<>(s, path, RocksDB::open)) {
      RocksDB db = store.db;
      for (int i = 0; i < 20; i++) {
        List<Snapshot> snapshots = Script.several(s.below(3), db::getSnapshot);
        long before = db.getLatestSequenceNumber();
        s.repeat(3, new Writes(store)::put, new Writes(store)::delete);
        s.ask("sequence", () -> db.getLatestSequenceNumber() - before);
        String name = "rocksdb." + s.oneOf(names);
        s.ask(
            "property",
            () -> db.getProperty(name),
            () -> db.getProperty(store.family(), name),
            () -> db.getLongProperty(store.family(), name),
            () -> db.getAggregatedLongProperty(name));
        snapshots.forEach(db::releaseSnapshot);
      }
    }
  }

  private void openTwice() throws RocksDBException {
    try (RocksDB db = RocksDB.open(path)) {
      RocksDB.open(db.getName()).close();
    }
  }

  private List<Object> loadOptions() throws RocksDBException {
    try (var config = new ConfigOptions();
        var options = new DBOptions()) {
      List<ColumnFamilyDescriptor> families = new ArrayList<>();
      OptionsUtil.loadLatestOptions(config, path, options, families);
      List<Object> values =
          new ArrayList<>(List.of(options.createIfMissing(), options.maxBackgroundJobs()));
      for (ColumnFamilyDescriptor family : families) {
        ColumnFamilyOptions saved = family.getOptions();
        values.add(
            List.of(
                family.getName(),
                saved.writeBufferSize(),
                saved.maxWriteBufferNumber(),
                saved.compressionType(),
                saved.compactionStyle(),
                saved.disableAutoCompactions(),
                ((BlockBasedTableConfig) saved.tableFormatConfig()).blockSize()));
      }
      return values;
    }
  }
}

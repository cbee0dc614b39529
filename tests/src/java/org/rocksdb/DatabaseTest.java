package org.rocksdb;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.IOException;
import java.lang.management.ManagementFactory;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.function.Executable;

class DatabaseTest extends DatabaseFixture {
  @Test
  void opensWithNegativeValuesOfUnsignedOptions() throws Exception {
    options.setStatsDumpPeriodSec(-1).setStatsPersistPeriodSec(-1);
    options.setMaxSubcompactions(-1).setBloomLocality(-1);
    reopen();
    DBOptions saved = new DBOptions();
    OptionsUtil.loadLatestOptions(new ConfigOptions(), path("db"), saved, new ArrayList<>());
    assertEquals(-1, saved.statsDumpPeriodSec());
  }

  @Test
  void familiesHaveAnyBytesInTheirNamesAndKeepUnloggedWrites() throws Exception {
    byte[] name = {0, -1, 7};
    db.put(
        db.createColumnFamily(new ColumnFamilyDescriptor(name)),
        write.setDisableWAL(true),
        KEY,
        KEY);
    db.dropColumnFamily(createFamily("gone"));
    db.closeE();
    assertFails(Status.Code.InvalidArgument, this::open);
    List<ColumnFamilyDescriptor> families =
        RocksDB.listColumnFamilies(options, path("db")).stream()
            .map(ColumnFamilyDescriptor::new)
            .toList();
    List<ColumnFamilyHandle> handles = new ArrayList<>();
    db = RocksDB.open(path("db"), families, handles);
    assertEquals(2, handles.size());
    assertEquals(db.getDefaultColumnFamily(), handles.get(0));
    assertArrayEquals(name, handles.get(1).getName());
    assertArrayEquals(KEY, db.get(handles.get(1), KEY));
  }

  @Test
  void thereAreNoFamiliesWithoutSomeDatabase() throws Exception {
    assertFails(Status.Code.IOError, () -> RocksDB.open(path("db")));
    close();
    RocksDB.destroyDB(path("db"), options);
    assertEquals(List.of(), filesIn(directory));
    assertEquals(List.of(), RocksDB.listColumnFamilies(options, path("db")));
    assertEquals(List.of(), RocksDB.listColumnFamilies(options, directory.toString()));
    assertFails(Status.Code.InvalidArgument, () -> RocksDB.open(new Options(), path("db")));
  }

  @Test
  void directoryOfRocksDbIsRefusedUnchanged() throws Exception {
    Path old = Files.createDirectory(directory.resolve("old"));
    String jar = System.getProperty("lissom.rocksdb.jars").split(":")[0];
    String classPath = jar + ":" + ChildJvm.placeOf(ChildProgram.class);
    assertEquals(
        0, ChildJvm.run(old, "-cp", classPath, ChildProgram.class.getName(), "write").exitCode());
    String path = path("old/child");
    List<String> before = contentsOf(path);
    for (Executable call :
        List.<Executable>of(
            () -> RocksDB.open(options, path),
            () -> RocksDB.openReadOnly(path),
            () -> RocksDB.listColumnFamilies(options, path))) {
      String message = assertFails(Status.Code.InvalidArgument, call);
      assertTrue(message.matches(".*lissom import.*Kafka.*Flink.*Spark.*"), message);
    }
    assertThrows(RocksDBException.class, () -> RocksDB.destroyDB(path, options));
    assertEquals(before, contentsOf(path));
  }

  private static List<String> contentsOf(String path) throws IOException {
    List<String> contents = new ArrayList<>();
    for (Path file : filesIn(Path.of(path))) {
      contents.add(file + " " + Arrays.hashCode(Files.readAllBytes(file)));
    }
    return contents;
  }

  @Test
  void secondaryCatchesUpAndCannotWrite() throws Exception {
    try (RocksDB reader = RocksDB.openAsSecondary(options, path("db"), path("own"))) {
      put("key");
      assertNull(reader.get(KEY));
      reader.tryCatchUpWithPrimary();
      assertArrayEquals(KEY, reader.get(KEY));
      assertFails(Status.Code.NotSupported, () -> reader.delete(KEY));
    }
  }

  @Test
  void ingestionOfMissingFileIsAnIoError() {
    List<String> files = List.of(path("missing.sst"));
    assertFails(
        Status.Code.IOError, () -> db.ingestExternalFile(files, new IngestExternalFileOptions()));
  }

  @Test
  void anAggregatedPropertyCountsEachCacheOnce() throws Exception {
    String capacity = "rocksdb.block-cache-capacity";
    String usage = "rocksdb.block-cache-usage";
    Cache cache = new LRUCache(8 << 20);
    ColumnFamilyOptions cached =
        new ColumnFamilyOptions()
            .setTableFormatConfig(new BlockBasedTableConfig().setBlockCache(cache));
    ColumnFamilyHandle family =
        db.createColumnFamilies(cached, List.of(bytes("a"), bytes("b"))).get(1);
    db.put(family, KEY, KEY);
    db.flush(new FlushOptions(), family);
    db.get(family, KEY);
    assertTrue(cache.getUsage() > 0);
    assertEquals(db.getLongProperty(capacity) + (8 << 20), db.getAggregatedLongProperty(capacity));
    assertEquals(db.getLongProperty(usage) + cache.getUsage(), db.getAggregatedLongProperty(usage));
  }

  @Test
  void propertiesAndSizesFollowTheData() throws Exception {
    put("a", "b", "x");
    db.put(createFamily("other"), KEY, KEY);
    assertEquals("3", db.getProperty("rocksdb.estimate-num-keys"));
    assertEquals(4, db.getAggregatedLongProperty("rocksdb.estimate-num-keys"));
    assertFails(Status.Code.NotFound, () -> db.getLongProperty("rocksdb.nothing"));
    List<Range> all = List.of(new Range(new Slice("a"), new Slice("z")));
    assertEquals(0, db.getApproximateSizes(all, SizeApproximationFlag.INCLUDE_FILES)[0]);
    assertEquals(
        2, db.getApproximateMemTableStats(new Range(new Slice("a"), new Slice("c"))).count);
    flush();
    assertTrue(db.getApproximateSizes(all, SizeApproximationFlag.INCLUDE_FILES)[0] > 0);
    assertEquals(0, db.getApproximateSizes(all, SizeApproximationFlag.INCLUDE_MEMTABLES)[0]);
  }

  @Test
  void canceledCompactionsFailAndFilesInRangesAreDeleted() throws Exception {
    put("b", "c");
    CompactRangeOptions how = new CompactRangeOptions().setCanceled(true);
    ColumnFamilyHandle family = db.getDefaultColumnFamily();
    assertFails(Status.Code.Incomplete, () -> db.compactRange(family, null, null, how));
    db.compactRange(family, null, null, how.setCanceled(false));
    db.deleteFilesInRanges(family, List.of(bytes("a"), bytes("c")), false);
    assertEquals("b c", values(db.newIterator()));
    db.deleteFilesInRanges(family, Arrays.asList(null, bytes("c")), true);
    assertEquals("", values(db.newIterator()));
  }

  @Test
  void compactionsWaitWhileTheyArePausedOrDisabled() throws Exception {
    db.pauseBackgroundWork();
    for (int i = 0; i < 12; i++) {
      put("a", "z");
      flush();
    }
    db.setOptions(MutableColumnFamilyOptions.builder().setDisableAutoCompactions(true).build());
    db.continueBackgroundWork();
    assertFails(Status.Code.InvalidArgument, db::continueBackgroundWork);
    assertTrue(db.getOptions().disableAutoCompactions());
    assertEquals("12", db.getProperty("rocksdb.num-files-at-level0"));
    db.enableAutoCompaction(List.of(db.getDefaultColumnFamily()));
    while (db.getProperty("rocksdb.num-files-at-level0").equals("12")) {
      Thread.yield();
    }
    assertFalse(db.getDefaultColumnFamily().getDescriptor().getOptions().disableAutoCompactions());
  }

  @Test
  void hundredDatabasesKeepTheirKeysAndLeaveNoDescriptors() throws Exception {
    var system =
        (com.sun.management.UnixOperatingSystemMXBean) ManagementFactory.getOperatingSystemMXBean();
    long descriptors = system.getOpenFileDescriptorCount();
    List<RocksDB> all = new ArrayList<>();
    for (int i = 0; i < 100; i++) {
      all.add(RocksDB.open(options, path("db" + i)));
      all.get(i).put(KEY, bytes(path("db" + i)));
    }
    for (RocksDB each : all) {
      RocksIterator leftOpen = each.newIterator();
      leftOpen.seek(KEY);
      assertEquals(each.getName(), text(leftOpen.value()));
      each.closeE();
    }
    assertTrue(system.getOpenFileDescriptorCount() < descriptors + 10);
  }

  @Test
  void opensWithTheSavedOptionsOfBinaryNames() throws Exception {
    byte[] name = {1, 0, -1, '\n'};
    db.put(db.createColumnFamily(new ColumnFamilyDescriptor(name)), KEY, KEY);
    close();
    DBOptions loaded = new DBOptions();
    List<ColumnFamilyDescriptor> families = new ArrayList<>();
    OptionsUtil.loadLatestOptions(new ConfigOptions(), path("db"), loaded, families);
    assertArrayEquals(name, families.get(1).getName());
    List<ColumnFamilyHandle> handles = new ArrayList<>();
    db = RocksDB.open(loaded, path("db"), families, handles);
    assertArrayEquals(KEY, db.get(handles.get(1), KEY));
  }

  @Test
  void acceptsCallsThatChangeNothing() throws Exception {
    assertEquals(List.of(), options.setListeners(null).listeners());
    db.enableAutoCompaction(null);
    db.setPerfLevel(PerfLevel.ENABLE_COUNT);
    assertEquals(PerfLevel.DISABLE, db.getPerfLevel());
  }
}

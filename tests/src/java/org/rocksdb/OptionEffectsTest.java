package org.rocksdb;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertSame;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.lang.reflect.Method;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Properties;
import java.util.zip.CRC32C;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Options, and the objects in them, reach the engine. */
class OptionEffectsTest {
  private static final byte[] KEY = {1};

  @TempDir Path directory;
  private final Options options = new Options().setCreateIfMissing(true);

  private RocksDB open(String name) throws RocksDBException {
    return RocksDB.open(options, directory.resolve(name).toString());
  }

  /** Writes a table of 1 MB that compresses well. */
  private static void fill(RocksDB db) throws RocksDBException {
    for (int i = 0; i < 1000; i++) {
      db.put(("key" + i).getBytes(UTF_8), new byte[1000]);
    }
    db.flush(new FlushOptions());
  }

  private void assertEngineHas(String... lines) throws Exception {
    open("db").close();
    List<String> all = Files.readAllLines(directory.resolve("db/OPTIONS"));
    for (String line : lines) {
      assertTrue(all.contains(line), line + " is not in " + all);
    }
  }

  @Test
  void valuesReachTheEngineAsTheyWereWhenSet() throws Exception {
    BlockBasedTableConfig table = new BlockBasedTableConfig().setBlockSize(9000);
    try (Filter filter = new BloomFilter(17);
        CompressionOptions codec = new CompressionOptions().setLevel(9).setWindowBits(3)) {
      options.setTableFormatConfig(table.setFilterPolicy(filter)).setCompressionOptions(codec);
      table.setBlockSize(1);
      codec.setLevel(1);
    }
    assertSame(table, options.tableFormatConfig());
    options.setWriteBufferSize(3_000_001).setMaxOpenFiles(77).setLevelZeroStopWritesTrigger(55);
    options
        .setCompressionType(CompressionType.ZSTD_COMPRESSION)
        .setEnableBlobFiles(true)
        .setMinBlobSize(333);
    assertEngineHas(
        "block_size = 9000",
        "write_buffer_size = 3000001",
        "max_open_files = 77",
        "level0_stop_writes_trigger = 55",
        "min_blob_size = 333",
        "compression = zstd:9",
        "filter_policy = bloom:17");
  }

  @Test
  void logNamesWhatOnlyTunes() throws Exception {
    options.setBloomLocality(3).setTableFormatConfig(new PlainTableConfig());
    open("db").close();
    assertTrue(Files.readString(directory.resolve("db/LOG")).contains("ignored: bloom_locality"));
  }

  @Test
  void refusedOptionFailsTheCallThatUsesIt() throws Exception {
    try (RocksDB db = open("db")) {
      ReadOptions read = new ReadOptions().setTimestamp(new Slice(KEY));
      Exception error =
          assertThrows(UnsupportedOperationException.class, () -> db.newIterator(read));
      assertTrue(error.getMessage().contains("ReadOptions.setTimestamp"));
      assertNull(db.get(read.setTimestamp(null), KEY));
      var behind = new IngestExternalFileOptions().setIngestBehind(true);
      error =
          assertThrows(
              RocksDBException.class, () -> db.ingestExternalFile(List.of("table"), behind));
      assertTrue(error.getMessage().contains("setIngestBehind"));
    }
  }

  /** Also shows that the saved options bring the operator back. */
  private String merged(String... operands) throws Exception {
    String path = Files.createTempDirectory(directory, "merge").toString();
    try (RocksDB db = open(path)) {
      db.put(KEY, operands[0].getBytes(UTF_8));
      db.flush(new FlushOptions());
      for (int i = 1; i < operands.length; i++) {
        db.merge(KEY, operands[i].getBytes(UTF_8));
      }
      db.flush(new FlushOptions());
    }
    DBOptions loaded = new DBOptions();
    List<ColumnFamilyDescriptor> families = new ArrayList<>();
    String file = path + "/" + OptionsUtil.getLatestOptionsFileName(path, Env.getDefault());
    OptionsUtil.loadOptionsFromFile(new ConfigOptions(), file, loaded, families);
    try (RocksDB db = RocksDB.open(loaded, path, families, new ArrayList<>())) {
      return new String(db.get(KEY), UTF_8);
    }
  }

  @Test
  void mergeOperatorsWork() throws Exception {
    for (String delimiter : List.of("", ";", " }=", "\0", "\u00e9")) {
      try (MergeOperator operator = new StringAppendOperator(delimiter)) {
        options.setMergeOperator(operator);
      }
      assertEquals(String.join(delimiter, "a", "", "c"), merged("a", "", "c"));
    }
    Map<String, String> results =
        Map.of(
            "stringappend",
            "a,cd,b",
            "stringappendtest",
            "a,cd,b",
            "max",
            "cd",
            "put",
            "b",
            "bytesxor",
            "`d");
    for (String name : results.keySet()) {
      options.setMergeOperatorName(name);
      assertEquals(results.get(name), merged("a", "cd", "b"), name);
    }
    options.setMergeOperator(new UInt64AddOperator());
    assertEquals("bbbbbbbc", merged("11111111", "11111112"));
  }

  @Test
  void databasesShareACacheAndAManagerThatWasClosed() throws Exception {
    Cache cache = new LRUCache(50 << 20);
    try (WriteBufferManager manager = new WriteBufferManager(16 << 20, cache)) {
      options
          .setWriteBufferManager(manager)
          .setTableFormatConfig(new BlockBasedTableConfig().setBlockCache(cache));
    }
    assertEquals(0, cache.getUsage());
    try (RocksDB first = open("first")) {
      first.put(KEY, new byte[2 << 20]);
      first.put(KEY, KEY); // The usage lags behind by one write.
      assertTrue(cache.getUsage() >= 2 << 20, cache.getUsage() + " bytes");
      cache.close();
      assertThrows(IllegalStateException.class, cache::getUsage);
      try (RocksDB second = open("second")) {
        assertTrue(second.getLongProperty("rocksdb.block-cache-usage") >= 2 << 20);
        assertEquals(50 << 20, second.getLongProperty("rocksdb.block-cache-capacity"));
      }
    }
  }

  @Test
  void rateLimiterCountsFlushesAndMakesRequestsWait() throws Exception {
    RateLimiter limiter = new RateLimiter(1 << 30);
    options.setRateLimiter(limiter).setCompressionType(CompressionType.NO_COMPRESSION);
    try (RocksDB db = open("db")) {
      fill(db);
    }
    assertTrue(limiter.getTotalBytesThrough() >= 1_000_000);
    limiter.setBytesPerSecond(100_000);
    assertEquals(10_000, limiter.getSingleBurstBytes());
    long requests = limiter.getTotalRequests();
    long start = System.nanoTime();
    limiter.request(40_000);
    assertTrue(System.nanoTime() - start >= 200_000_000);
    assertEquals(requests + 1, limiter.getTotalRequests());
  }

  @Test
  void fileManagerEndsGrowthAtItsLimit() throws Exception {
    SstFileManager manager = new SstFileManager(Env.getDefault());
    options.setSstFileManager(manager);
    try (RocksDB db = open("db")) {
      fill(db);
      assertEquals(db.getLongProperty("rocksdb.total-sst-files-size"), manager.getTotalSize());
      assertFalse(manager.isMaxAllowedSpaceReached());
      manager.setMaxAllowedSpaceUsage(1);
      assertTrue(manager.isMaxAllowedSpaceReached());
      assertThrows(RocksDBException.class, () -> db.put(KEY, KEY));
    }
  }

  @Test
  void filesInMemoryLastUntilTheirEnvAndDatabaseAreClosed() throws Exception {
    Env env = new RocksMemEnv(Env.getDefault());
    options.setEnv(env);
    try (RocksDB db = open("db")) {
      db.put(KEY, KEY);
    }
    try (RocksDB db = open("db")) {
      env.close();
      fill(db);
      assertArrayEquals(KEY, db.get(KEY));
    }
    assertFalse(Files.exists(directory.resolve("db")));
    assertThrows(IllegalStateException.class, () -> open("db"));
  }

  @Test
  void propertiesBecomeOptionsOrNull() throws Exception {
    Properties properties = new Properties();
    assertThrows(IllegalArgumentException.class, () -> DBOptions.getDBOptionsFromProps(properties));
    properties.putAll(
        Map.of(
            "write_buffer_size",
            "3M",
            "compression",
            "kZSTD",
            "compression_opts",
            "{level=7}",
            "block_based_table_factory",
            "{block_size=9000;block_cache=1M;filter_policy=bloomfilter:12:false}"));
    assertNull(DBOptions.getDBOptionsFromProps(properties));
    options.copy(ColumnFamilyOptions.getColumnFamilyOptionsFromProps(properties));
    assertEquals(3 << 20, options.writeBufferSize());
    assertEngineHas("block_size = 9000", "compression = zstd:7", "filter_policy = bloom:12");
    properties.put("tomato", "1");
    assertNull(ColumnFamilyOptions.getColumnFamilyOptionsFromProps(properties));
    ConfigOptions lenient = new ConfigOptions().setIgnoreUnknownOptions(true);
    assertNotNull(ColumnFamilyOptions.getColumnFamilyOptionsFromProps(lenient, properties));
  }

  @Test
  void onlyAnExplicitFalseOrZeroTurnsAutomaticBlobFilesOff() throws Exception {
    options.setPeriodicCompactionSeconds(30 * 24 * 3600); // Flink sets this by default.
    assertEngineHas("min_blob_size = auto");
    options.setMinBlobSize(0);
    assertEngineHas("min_blob_size = 0");
    options.setMinBlobSize(100);
    assertEngineHas("min_blob_size = auto");
    options.setEnableBlobFiles(false);
    assertEngineHas("min_blob_size = 0");
    List<ColumnFamilyDescriptor> families = new ArrayList<>();
    OptionsUtil.loadLatestOptions(
        new ConfigOptions(), directory.resolve("db").toString(), new DBOptions(), families);
    options.copy(families.get(0).getOptions());
    assertEngineHas("min_blob_size = 0");
  }

  @Test
  void defaultsThatWereReadBackKeepAutomaticBlobFiles() throws Exception {
    Path file = directory.resolve("options.ini");
    Files.writeString(file, "[CFOptions \"default\"]\nenable_blob_files=false\nmin_blob_size=0\n");
    List<ColumnFamilyDescriptor> families = new ArrayList<>();
    OptionsUtil.loadOptionsFromFile(
        new ConfigOptions(), file.toString(), new DBOptions(), families);
    options.copy(families.get(0).getOptions());
    Path saved = directory.resolve("db/OPTIONS");
    try (RocksDB db = open("db")) {
      assertFalse(db.getOptions().enableBlobFiles());
      db.setOptions(db.getOptions().setWriteBufferSize(1 << 20).build());
      assertTrue(Files.readAllLines(saved).contains("min_blob_size = auto"));
      db.setOptions(db.getOptions().setEnableBlobFiles(false).build());
      assertTrue(Files.readAllLines(saved).contains("min_blob_size = 0"));
    }
  }

  @Test
  void wrongTextsAreRejected() {
    for (String text :
        List.of(
            "ttl",
            "ttl=x",
            "ttl=1.5",
            "ttl={1",
            "ttl=99999999T",
            "tomato=1",
            "compression=kTomato",
            "enable_blob_files=yes")) {
      assertThrows(
          IllegalArgumentException.class, () -> MutableColumnFamilyOptions.parse(text), text);
    }
    var lenient = MutableColumnFamilyOptions.parse("a={b=1;c=2}; ttl = 2k;", true);
    assertEquals("ttl=2048", lenient.build().toString());
    assertEquals(1, lenient.getUnknown().size());
  }

  @Test
  void aWriteBufferManagerKeepsItsFlushPolicy() throws Exception {
    Cache cache = new LRUCache(8 << 20);
    assertEquals(
        WriteBufferManagerFlushPolicy.FLUSH_OLDEST,
        new WriteBufferManager(1 << 20, cache).flushPolicy());
    WriteBufferManager manager =
        new WriteBufferManager(1 << 20, cache, true, WriteBufferManagerFlushPolicy.FLUSH_LARGEST);
    assertEquals(WriteBufferManagerFlushPolicy.FLUSH_LARGEST, manager.flushPolicy());
    options.setWriteBufferManager(manager);
    try (RocksDB db = open("db")) {
      manager.setFlushPolicy(WriteBufferManagerFlushPolicy.FLUSH_LARGEST_ACROSS_DBS);
      fill(db);
    }
    assertEquals(WriteBufferManagerFlushPolicy.FLUSH_LARGEST_ACROSS_DBS, manager.flushPolicy());
  }

  @Test
  void parsesEscapedColons() {
    for (String times : List.of("01\\:00-05\\:30", "01:00-05:30")) {
      var parsed = MutableDBOptions.parse("daily_offpeak_time_utc=" + times);
      assertEquals("01:00-05:30", parsed.dailyOffpeakTimeUTC());
    }
  }

  @Test
  void negativeRateLimitOfABackupMeansNoLimit() {
    BackupEngineOptions backup = new BackupEngineOptions(directory.toString());
    assertEquals(7, backup.setBackupRateLimit(7).backupRateLimit());
    assertEquals(8, backup.setRestoreRateLimit(8).restoreRateLimit());
    assertEquals(0, backup.setBackupRateLimit(-5).backupRateLimit());
    assertEquals(0, backup.setRestoreRateLimit(-5).restoreRateLimit());
  }

  @Test
  void readsAFileOfOptionsThatRocksDbWrote() throws Exception {
    Class<?> type = ReferenceJars.latest(Options.class);
    Object theirs = type.getConstructor().newInstance();
    type.getMethod("setCreateIfMissing", boolean.class).invoke(theirs, true);
    type.getMethod("setWriteBufferSize", long.class).invoke(theirs, 3_000_001);
    type.getMethod("setMergeOperatorName", String.class).invoke(theirs, "stringappend");
    Method open = ReferenceJars.latest(RocksDB.class).getMethod("open", type, String.class);
    ((AutoCloseable) open.invoke(null, theirs, directory.toString())).close();
    DBOptions database = new DBOptions();
    List<ColumnFamilyDescriptor> families = new ArrayList<>();
    try (var files = Files.newDirectoryStream(directory, "OPTIONS-*")) {
      OptionsUtil.loadOptionsFromFile(
          new ConfigOptions(), files.iterator().next().toString(), database, families);
    }
    options.copy(new Options(database, families.get(0).getOptions()));
    assertEngineHas("write_buffer_size = 3000001");
    assertEquals("a,b", merged("a", "b"));
  }

  @Test
  void aNewLimitOnTheWalTakesEffect() throws Exception {
    try (RocksDB db = open("db")) {
      db.setDBOptions(MutableDBOptions.builder().setMaxTotalWalSize(3 << 20).build());
    }
    String saved = Files.readString(directory.resolve("db/OPTIONS"));
    assertTrue(saved.contains("max_total_wal_size = 3 MiB"), saved);
  }

  @Test
  void filesHaveChecksumsIfTheWriterHasAFactoryForThem() throws Exception {
    try (RocksDB db = open("plain")) {
      fill(db);
      assertArrayEquals(new byte[0], db.getLiveFilesMetaData().get(0).fileChecksum());
    }
    Properties properties = new Properties();
    properties.put("create_if_missing", "true");
    properties.put("file_checksum_gen_factory", "FileChecksumGenCrc32cFactory");
    Options summed =
        new Options(DBOptions.getDBOptionsFromProps(properties), new ColumnFamilyOptions());
    String path = directory.resolve("summed").toString();
    try (RocksDB writer = RocksDB.open(summed, path)) {
      fill(writer);
      LiveFileMetaData table = writer.getLiveFilesMetaData().get(0);
      CRC32C checksum = new CRC32C();
      checksum.update(Files.readAllBytes(Path.of(path + table.fileName())));
      byte[] expected = ByteBuffer.allocate(4).putInt((int) checksum.getValue()).array();
      assertArrayEquals(expected, table.fileChecksum());
      try (RocksDB reader = RocksDB.openReadOnly(path)) {
        assertArrayEquals(expected, reader.getLiveFilesMetaData().get(0).fileChecksum());
      }
    }
  }
}

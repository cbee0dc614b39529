package org.rocksdb;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * Opens what released jars wrote. The README of tests/testdata/released describes the samples.
 *
 * <p>Keys and values are strings with one character for each byte. The name of a column family says
 * which comparator, merge operator or TTL it has.
 */
@Timeout(value = 120, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
class ReleasedDataTest {
  private static final Path RELEASED = Path.of(System.getProperty("lissom.released.data"));
  private static final Path JAR_0_6 = RELEASED.resolve("format-0.6/jar");
  private static final Path JAR_0_7 = RELEASED.resolve("format-0.7/jar");
  private static final Path JAR_0_8 = RELEASED.resolve("format-0.8/jar");
  private static final Map<String, Integer> TTL_SECONDS =
      Map.of("long", 60 * 365 * 24 * 3600, "short", 5);
  private static final Set<String> WITHOUT_OPERATOR =
      Set.of("default", "reverse", "by-length", "long", "short");
  private static final Comparator<String> SHORTER_FIRST =
      (a, b) -> a.length() == b.length() ? a.compareTo(b) : a.length() - b.length();
  private static final String WORD_DELIMITER = " \u00e4 ";

  static {
    RocksDB.loadLibrary();
  }

  @TempDir Path directory;
  private final Map<String, ColumnFamilyHandle> families = new TreeMap<>();
  private RocksDB db;

  static Stream<Path> samples() throws IOException {
    List<Path> samples = new ArrayList<>();
    for (Path folder : List.of(JAR_0_6, JAR_0_7, JAR_0_8)) {
      for (String line : Files.readAllLines(folder.resolve("expected.txt"))) {
        samples.add(folder.resolve(line.split(" ")[0]));
      }
    }
    return samples.stream().distinct();
  }

  @ParameterizedTest
  @MethodSource("samples")
  void aSampleKeepsItsEntriesAndAcceptsWrites(Path sample) throws Exception {
    Map<String, String> expected = expectedDigests(sample);
    String path = copyOrRestore(sample);

    openWithSavedOptions(sample, path);
    assertDigests(expected);
    close();

    openWithOwnOptions(sample, path);
    for (ColumnFamilyHandle family : families.values()) {
      db.compactRange(family);
    }
    assertDigests(expected);
    for (String family : families.keySet()) {
      // Values with a TTL of 5 seconds could expire during the check.
      if (!family.equals("short")) assertAcceptsWrites(family);
    }
  }

  @Test
  void aFileOfSstFileWriterIsIngested() throws Exception {
    Path sample = JAR_0_6.resolve("operators-killed");
    openWithOwnOptions(sample, copyOrRestore(sample));
    Map<String, String> model = modelOf("reverse");
    Path file = Files.copy(sample.resolveSibling("reverse.sst"), directory.resolve("reverse.sst"));
    db.ingestExternalFile(
        families.get("reverse"), List.of(file.toString()), new IngestExternalFileOptions());
    for (int n = 100; n < 1000; n++) {
      model.put("key" + n, "value " + n);
    }
    assertEquals(List.copyOf(model.entrySet()), scan("reverse"));
  }

  @AfterEach
  void close() throws RocksDBException {
    if (db != null) db.closeE();
    db = null;
    families.clear();
  }

  private static String nameOf(Path sample) {
    return sample.getFileName().toString();
  }

  /** Returns "COUNT HASH" for each column family. */
  private static Map<String, String> expectedDigests(Path sample) throws IOException {
    Map<String, String> digests = new TreeMap<>();
    for (String line : Files.readAllLines(sample.resolveSibling("expected.txt"))) {
      String[] words = line.split(" ");
      if (words[0].equals(nameOf(sample))) digests.put(words[1], words[2] + " " + words[3]);
    }
    return digests;
  }

  /** Returns the path of a database that the test may change. */
  private String copyOrRestore(Path sample) throws IOException, RocksDBException {
    try (Stream<Path> files = Files.walk(sample)) {
      for (Path file : files.toList()) {
        Files.copy(file, directory.resolve(sample.getParent().relativize(file)));
      }
    }
    String copy = directory.resolve(nameOf(sample)).toString();
    if (!nameOf(sample).endsWith("-backups")) return copy;
    String restored = directory.resolve("restored").toString();
    try (BackupEngine backups =
        BackupEngine.open(Env.getDefault(), new BackupEngineOptions(copy))) {
      assertEquals(
          List.of("monday"),
          backups.getBackupInfo().stream().map(BackupInfo::appMetadata).toList());
      backups.restoreDbFromLatestBackup(restored, restored, new RestoreOptions(false));
    }
    return restored;
  }

  private void openWithSavedOptions(Path sample, String path) throws RocksDBException {
    DBOptions options = new DBOptions();
    List<ColumnFamilyDescriptor> saved = new ArrayList<>();
    OptionsUtil.loadLatestOptions(new ConfigOptions(), path, options, saved);
    for (ColumnFamilyDescriptor family : saved) {
      String name = text(family.getName());
      assertEquals(writeBufferSizeOf(name), family.getOptions().writeBufferSize(), name);
      // A comparator that is written in Java cannot be saved.
      if (name.equals("by-length")) family.getOptions().setComparator(new ShorterFirst());
    }
    open(sample, path, options, saved);
  }

  private void openWithOwnOptions(Path sample, String path) throws IOException, RocksDBException {
    List<ColumnFamilyDescriptor> own = new ArrayList<>();
    for (String name : expectedDigests(sample).keySet()) {
      int position = name.equals("default") ? 0 : own.size();
      own.add(position, new ColumnFamilyDescriptor(bytes(name), optionsOf(name)));
    }
    open(sample, path, new DBOptions(), own);
  }

  private void open(
      Path sample, String path, DBOptions options, List<ColumnFamilyDescriptor> descriptors)
      throws RocksDBException {
    List<ColumnFamilyHandle> handles = new ArrayList<>();
    if (nameOf(sample).startsWith("ttl-")) {
      List<Integer> ttls =
          descriptors.stream().map(it -> TTL_SECONDS.getOrDefault(text(it.getName()), 0)).toList();
      db = TtlDB.open(options, path, descriptors, handles, ttls, false);
    } else if (nameOf(sample).startsWith("transactions-")) {
      db = TransactionDB.open(options, new TransactionDBOptions(), path, descriptors, handles);
    } else {
      db = RocksDB.open(options, path, descriptors, handles);
    }
    for (ColumnFamilyHandle handle : handles) {
      families.put(text(handle.getName()), handle);
    }
  }

  private static long writeBufferSizeOf(String family) {
    return 4 * 1024 * 1024 + family.length();
  }

  private static ColumnFamilyOptions optionsOf(String family) {
    ColumnFamilyOptions options = new ColumnFamilyOptions();
    options.setWriteBufferSize(writeBufferSizeOf(family));
    return switch (family) {
      case "long", "short" -> options;
      case "default" -> options.useCappedPrefixExtractor(5);
      case "reverse" -> options.setComparator(BuiltinComparator.REVERSE_BYTEWISE_COMPARATOR);
      case "by-length" -> options.setComparator(new ShorterFirst());
      case "uint64add" -> options.setMergeOperator(new UInt64AddOperator());
      case "append-word" -> options.setMergeOperator(new StringAppendOperator(WORD_DELIMITER));
      case "append-nothing" -> options.setMergeOperator(new StringAppendOperator(""));
      default -> options.setMergeOperatorName(family);
    };
  }

  private void assertDigests(Map<String, String> expected) throws Exception {
    assertEquals(expected.keySet(), families.keySet());
    for (String family : families.keySet()) {
      assertEquals(expected.get(family), digest(scan(family)), family);
      assertEquals(modelOf(family), getAllKeys(family), family);
    }
  }

  private static String digest(List<Map.Entry<String, String>> entries)
      throws NoSuchAlgorithmException {
    StringBuilder all = new StringBuilder();
    for (Map.Entry<String, String> entry : entries) {
      all.append(entry.getKey().length()).append(' ').append(entry.getValue().length());
      all.append(' ').append(entry.getKey()).append(entry.getValue());
    }
    byte[] hash = MessageDigest.getInstance("SHA-256").digest(bytes(all.toString()));
    return entries.size() + " " + HexFormat.of().formatHex(hash).substring(0, 24);
  }

  /** Deletes, overwrites or merges into old and new keys, and compares the result with a model. */
  private void assertAcceptsWrites(String family) throws RocksDBException {
    Map<String, String> model = modelOf(family);
    assertFalse(model.isEmpty(), family);
    ColumnFamilyHandle handle = families.get(family);
    try (WriteBatch batch = new WriteBatch()) {
      for (int n = 2; n < 200; n++) {
        String key = "key" + n;
        String value = encode(n * 37L - 500);
        if (n % 5 == 0) {
          batch.delete(handle, bytes(key));
          model.remove(key);
        } else if (n % 5 == 1 || WITHOUT_OPERATOR.contains(family)) {
          batch.put(handle, bytes(key), bytes(value));
          model.put(key, value);
        } else {
          batch.merge(handle, bytes(key), bytes(value));
          model.merge(key, value, (old, operand) -> merged(family, old, operand));
        }
      }
      write(batch);
    }
    assertEquals(List.copyOf(model.entrySet()), scan(family), family);
  }

  private void write(WriteBatch batch) throws RocksDBException {
    if (db instanceof TransactionDB transactions) {
      try (Transaction transaction = transactions.beginTransaction(new WriteOptions())) {
        transaction.rebuildFromWriteBatch(batch);
        transaction.commit();
      }
    } else {
      db.write(new WriteOptions(), batch);
    }
  }

  private static String merged(String family, String old, String operand) {
    return switch (family) {
      case "uint64add" -> encode(decode(old) + decode(operand));
      case "stringappend" -> old + "," + operand;
      case "append-word" -> old + text(DatabaseFixture.bytes(WORD_DELIMITER)) + operand;
      case "append-nothing" -> old + operand;
      case "max" -> old.compareTo(operand) < 0 ? operand : old;
      case "put" -> operand;
      case "bytesxor" -> xor(old, operand);
      default -> throw new AssertionError(family + " has no merge operator");
    };
  }

  private static String xor(String a, String b) {
    if (a.length() < b.length()) return xor(b, a);
    char[] result = a.toCharArray();
    for (int i = 0; i < b.length(); i++) {
      result[i] ^= b.charAt(i);
    }
    return new String(result);
  }

  private List<Map.Entry<String, String>> scan(String family) throws RocksDBException {
    List<Map.Entry<String, String>> entries = new ArrayList<>();
    try (RocksIterator iterator = db.newIterator(families.get(family))) {
      iterator.seekToFirst();
      while (iterator.isValid()) {
        entries.add(Map.entry(text(iterator.key()), text(iterator.value())));
        iterator.next();
      }
      iterator.status();
    }
    return entries;
  }

  /** Returns the current entries in a map that has the order of the column family. */
  private Map<String, String> modelOf(String family) throws RocksDBException {
    Comparator<String> order = Comparator.naturalOrder();
    if (family.equals("reverse")) order = order.reversed();
    if (family.equals("by-length")) order = SHORTER_FIRST;
    Map<String, String> model = new TreeMap<>(order);
    scan(family).forEach(entry -> model.put(entry.getKey(), entry.getValue()));
    return model;
  }

  /** Reads each key that the release may have written, including those that it deleted. */
  private Map<String, String> getAllKeys(String family) throws RocksDBException {
    List<String> keys = new ArrayList<>(List.of("", "\0\u00ff"));
    for (int n = 2; n < 1200; n++) {
      keys.add("key" + n);
    }
    Map<String, String> found = new HashMap<>();
    for (String key : keys) {
      byte[] value = db.get(families.get(family), bytes(key));
      if (value != null) found.put(key, text(value));
    }
    return found;
  }

  private static byte[] bytes(String text) {
    return text.getBytes(ISO_8859_1);
  }

  private static String text(byte[] bytes) {
    return new String(bytes, ISO_8859_1);
  }

  private static String encode(long number) {
    ByteBuffer buffer = ByteBuffer.allocate(Long.BYTES).order(ByteOrder.LITTLE_ENDIAN);
    return text(buffer.putLong(number).array());
  }

  private static long decode(String value) {
    return ByteBuffer.wrap(bytes(value)).order(ByteOrder.LITTLE_ENDIAN).getLong();
  }

  private static final class ShorterFirst extends AbstractComparator {
    ShorterFirst() {
      super(new ComparatorOptions());
    }

    @Override
    public String name() {
      return "released.by-length";
    }

    @Override
    public int compare(ByteBuffer a, ByteBuffer b) {
      return SHORTER_FIRST.compare(copyOf(a), copyOf(b));
    }

    private static String copyOf(ByteBuffer key) {
      byte[] bytes = new byte[key.remaining()];
      key.get(key.position(), bytes);
      return text(bytes);
    }
  }
}

package org.rocksdb;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.function.Executable;
import org.junit.jupiter.api.io.TempDir;

/** Gives each test an open database, whose merges append with a comma. */
@Timeout(value = 120, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
abstract class DatabaseFixture {
  static final byte[] KEY = bytes("key");

  static {
    RocksDB.loadLibrary();
  }

  @TempDir Path directory;
  final Options options =
      new Options().setCreateIfMissing(true).setMergeOperator(new StringAppendOperator());
  final ReadOptions read = new ReadOptions();
  final WriteOptions write = new WriteOptions();
  RocksDB db;

  @BeforeEach
  void open() throws RocksDBException {
    db = RocksDB.open(options, path("db"));
  }

  @AfterEach
  void close() {
    db.close();
  }

  void reopen() throws RocksDBException {
    close();
    open();
  }

  String path(String name) {
    return directory.resolve(name).toString();
  }

  ColumnFamilyHandle createFamily(String name) throws RocksDBException {
    return db.createColumnFamily(new ColumnFamilyDescriptor(bytes(name)));
  }

  /** Writes each key with itself as its value. */
  void put(String... keys) throws RocksDBException {
    for (String key : keys) {
      db.put(bytes(key), bytes(key));
    }
  }

  void flush() throws RocksDBException {
    db.flush(new FlushOptions());
  }

  static byte[] bytes(String text) {
    return text.getBytes(UTF_8);
  }

  static String text(byte[] bytes) {
    return bytes == null ? null : new String(bytes, UTF_8);
  }

  static String text(ByteBuffer buffer) {
    return UTF_8.decode(buffer.duplicate()).toString();
  }

  static ByteBuffer direct(byte[] bytes) {
    return ByteBuffer.allocateDirect(bytes.length).put(bytes).flip();
  }

  /** Returns all values with spaces between them, and closes the iterator. */
  static String values(RocksIterator iterator) throws RocksDBException {
    try (iterator) {
      List<String> values = new ArrayList<>();
      for (iterator.seekToFirst(); iterator.isValid(); iterator.next()) {
        values.add(text(iterator.value()));
      }
      iterator.status();
      return String.join(" ", values);
    }
  }

  static String assertFails(Status.Code code, Executable call) {
    RocksDBException error = assertThrows(RocksDBException.class, call);
    assertEquals(code, error.getStatus().getCode(), error.getMessage());
    return error.getMessage();
  }

  static void assertAllThrow(Class<? extends Throwable> type, Executable... calls) {
    for (int i = 0; i < calls.length; i++) {
      assertThrows(type, calls[i], "call " + i);
    }
  }

  static List<Path> filesIn(Path directory) throws IOException {
    try (Stream<Path> files = Files.list(directory)) {
      return files.sorted().toList();
    }
  }
}

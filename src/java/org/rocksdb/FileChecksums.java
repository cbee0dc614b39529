package org.rocksdb;

import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Paths;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.Map;
import java.util.zip.Checksum;

/**
 * The whole-file checksums of {@code file_checksum_gen_factory}. lissom stores a checksum for each
 * block instead, so this class reads a file when its checksum is first asked for.
 */
final class FileChecksums {
  private final RocksDB db;
  private final Map<String, Integer> byPath = new HashMap<>(); // Guarded by this.
  private Boolean isEnabled; // Null until the first call. Guarded by this.

  FileChecksums(RocksDB db) {
    this.db = db;
  }

  /** Returns the file's CRC32C in big-endian order, or no bytes if the option is not set. */
  synchronized byte[] of(String path) {
    if (isEnabled == null) {
      isEnabled = hasFactory(db.dbOptions) || (db.isReadOnly && hasFactory(optionsOfWriter()));
    }
    if (!isEnabled) {
      return new byte[0];
    }
    if (db.dbOptions.env.files != null) {
      throw Errors.unsupported("fileChecksum in a database in memory");
    }
    int checksum = byPath.computeIfAbsent(path, FileChecksums::compute);
    return ByteBuffer.allocate(Integer.BYTES).putInt(checksum).array();
  }

  private static boolean hasFactory(DBOptions options) {
    return options.databaseTexts.getOrDefault("file_checksum_gen_factory", "").contains("Crc32c");
  }

  private DBOptions optionsOfWriter() {
    DBOptions saved = new DBOptions();
    try {
      OptionsUtil.loadLatestOptions(db.path, db.dbOptions.env, saved, new ArrayList<>(), true);
    } catch (RocksDBException error) {
      throw new IllegalStateException(error);
    }
    return saved;
  }

  private static int compute(String path) {
    Checksum checksum = newCrc32c();
    byte[] buffer = new byte[1 << 16];
    try (InputStream in = Files.newInputStream(Paths.get(path))) {
      for (int size = in.read(buffer); size >= 0; size = in.read(buffer)) {
        checksum.update(buffer, 0, size);
      }
    } catch (IOException error) {
      throw new UncheckedIOException(error);
    }
    return (int) checksum.getValue();
  }

  /** The jar is compiled for Java 8, which lacks this class. */
  private static Checksum newCrc32c() {
    try {
      return (Checksum) Class.forName("java.util.zip.CRC32C").getConstructor().newInstance();
    } catch (ReflectiveOperationException error) {
      throw Errors.unsupported("fileChecksum before Java 9");
    }
  }
}

package org.rocksdb;

import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.util.Collections;
import java.util.List;

/**
 * Reads an SSTable that an {@link SstFileWriter} has written. A database's own SSTables are not
 * supported. The reader copies the table into a temporary database in {@code java.io.tmpdir}, which
 * {@link #close} removes.
 */
public class SstFileReader extends RocksObject {
  private final Options options = new Options();
  private RocksDB copy;

  public SstFileReader(Options given) {
    options.setCreateIfMissing(true).setDisableAutoCompactions(true).setEnv(given.getEnv());
    options.comparator = given.comparator;
    options.comparatorName = given.comparatorName;
  }

  /** Opens an SSTable, and verifies all its checksums. */
  public synchronized void open(String path) throws RocksDBException {
    checkOpen();
    removeCopy();
    try {
      copy = RocksDB.open(options, Files.createTempDirectory("lissom-table").toString());
      copy.ingestExternalFile(Collections.singletonList(path), new IngestExternalFileOptions());
    } catch (IOException error) {
      throw Errors.of(Status.Code.IOError, error.toString());
    } catch (RocksDBException | RuntimeException error) {
      removeCopy();
      throw error;
    }
  }

  public SstFileReaderIterator newIterator(ReadOptions read) {
    return new SstFileReaderIterator(this, copy().newIterator(read));
  }

  /** Verifies nothing further, because {@link #open} has already verified all checksums. */
  public void verifyChecksum() throws RocksDBException {
    copy();
  }

  public TableProperties getTableProperties() throws RocksDBException {
    List<LiveFileMetaData> parts = copy().getLiveFilesMetaData();
    long bytes = parts.stream().mapToLong(SstFileMetaData::size).sum();
    long entries = parts.stream().mapToLong(SstFileMetaData::numEntries).sum();
    TableProperties properties = new TableProperties(new byte[0], bytes, entries);
    properties.deletions = parts.stream().mapToLong(SstFileMetaData::numDeletions).sum();
    return properties;
  }

  private synchronized RocksDB copy() {
    if (copy == null) {
      throw new IllegalStateException("The SstFileReader has no open table");
    }
    return copy;
  }

  private synchronized void removeCopy() throws RocksDBException {
    RocksDB old = copy;
    copy = null;
    if (old != null) {
      old.close();
      RocksDB.destroyDB(old.path, options);
      new File(old.path).delete(); // It is still there if the Env is in memory.
    }
  }

  @Override
  protected void disposeInternal() {
    try {
      removeCopy();
    } catch (RocksDBException error) {
      throw new IllegalStateException(error);
    }
  }
}

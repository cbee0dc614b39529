package org.rocksdb;

/** Adds up the tables and blob files of open databases, and ends their growth at a limit. */
public final class SstFileManager extends RocksObject {
  public static final long RATE_BYTES_PER_SEC_DEFAULT = 0;
  public static final boolean DELETE_EXISTING_TRASH_DEFAULT = true;
  public static final double MAX_TRASH_DB_RATION_DEFAULT = 0.25;
  public static final long BYTES_MAX_DELETE_CHUNK_DEFAULT = 64 << 20;

  final Resource resource = new Resource(Resource::newFileManager);
  private long maxBytes; // Guarded by this.

  /** From this size on, puts and merges fail, but not deletes. 0 is no limit. */
  public synchronized void setMaxAllowedSpaceUsage(long bytes) {
    checkOpen();
    resource.run(it -> Resource.limitFiles(it, bytes));
    maxBytes = bytes;
  }

  public synchronized boolean isMaxAllowedSpaceReached() {
    return getTotalSize() >= maxBytes && maxBytes > 0;
  }

  /** The same as {@link #isMaxAllowedSpaceReached}, because compactions reserve no space. */
  public boolean isMaxAllowedSpaceReachedIncludingCompactions() {
    return isMaxAllowedSpaceReached();
  }

  public long getTotalSize() {
    checkOpen();
    return resource.get(Resource::bytesOfFiles);
  }
}

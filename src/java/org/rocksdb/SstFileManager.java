package org.rocksdb;

/**
 * Tracks the total size of the SSTables and blob files of open databases, and stops their growth at
 * a limit.
 */
public final class SstFileManager extends RocksObject {
  public static final long RATE_BYTES_PER_SEC_DEFAULT = 0;
  public static final boolean DELETE_EXISTING_TRASH_DEFAULT = true;
  public static final double MAX_TRASH_DB_RATION_DEFAULT = 0.25;
  public static final long BYTES_MAX_DELETE_CHUNK_DEFAULT = 64 << 20;

  final Resource resource = new Resource(Resource::newFileManager);
  private long maxBytes; // Guarded by this.

  /**
   * Sets the total size at which puts and merges start to fail. Deletes are still accepted. 0 means
   * no limit.
   */
  public synchronized void setMaxAllowedSpaceUsage(long bytes) {
    checkOpen();
    resource.run(it -> Resource.limitFiles(it, bytes));
    maxBytes = bytes;
  }

  public synchronized boolean isMaxAllowedSpaceReached() {
    return getTotalSize() >= maxBytes && maxBytes > 0;
  }

  /**
   * Returns the same as {@link #isMaxAllowedSpaceReached}, because compactions reserve no space.
   */
  public boolean isMaxAllowedSpaceReachedIncludingCompactions() {
    return isMaxAllowedSpaceReached();
  }

  public long getTotalSize() {
    checkOpen();
    return resource.get(Resource::bytesOfFiles);
  }
}

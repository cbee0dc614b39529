package org.rocksdb;

import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;

/**
 * A group of changes that a database applies atomically. They are kept on the Java heap, in
 * RocksDB's format. This class is thread-safe.
 *
 * <p>A large batch is stored as a series of pieces, each with its own header and count, so that
 * neither growing it nor writing it copies the whole batch at once. No new piece is started while a
 * save point exists.
 */
public class WriteBatch extends AbstractWriteBatch {
  private static final int COUNT_OFFSET = 8;
  private static final int MAX_ARRAY_BYTES = Integer.MAX_VALUE - 32;
  private static final int MAX_FRAME_BYTES = 16; // A tag and three varints.
  private static final int MAX_RESERVED_BYTES = 1 << 16;
  // With Java's own header, such an array fills whole regions of the collector.
  private static final int PIECE_BYTES = (4 << 20) - 64;

  private final List<int[]> savePoints = new ArrayList<>(); // A size and a count of the last piece.
  private ByteBuffer bytes; // The last piece, up to the position. It has the sequence number.
  private byte[][] earlier; // The other pieces, or null.
  private int earlierBytes; // Without their headers.
  private int earlierCount;
  private long maxBytes;

  public WriteBatch() {
    this(0);
  }

  /**
   * Creates an empty batch. It reserves only a little memory, because programs often request
   * megabytes for just a few changes.
   */
  public WriteBatch(int reservedBytes) {
    setBytes(
        new byte[Math.max(128, Math.min(reservedBytes, MAX_RESERVED_BYTES))],
        BatchReader.HEADER_BYTES);
  }

  /**
   * Creates a batch from a copy of bytes that {@link #data} returned. The bytes are validated when
   * they are used.
   */
  public WriteBatch(byte[] data) {
    int size = Math.max(data.length, BatchReader.HEADER_BYTES);
    setBytes(Arrays.copyOf(data, size), size);
    if (data.length < size) {
      bytes.putInt(COUNT_OFFSET, -1); // So it stays malformed.
    }
  }

  private void setBytes(byte[] array, int size) {
    bytes = ByteBuffer.wrap(array).order(ByteOrder.LITTLE_ENDIAN);
    bytes.position(size);
  }

  private int size() {
    checkOpen();
    return earlierBytes + bytes.position();
  }

  @Override
  synchronized void add(int kind, ColumnFamilyHandle family, byte[] key, byte[] value)
      throws RocksDBException {
    reserve((long) MAX_FRAME_BYTES + key.length + (value == null ? 0 : value.length));
    int start = bytes.position();
    if (family == null || family.id == 0) {
      bytes.put(BatchReader.TAGS[kind]);
    } else {
      bytes.put(BatchReader.TAGS_WITH_FAMILY[kind]);
      putVarint(family.id);
    }
    putVarint(key.length).put(key);
    if (value != null) {
      putVarint(value.length).put(value);
    }
    if (maxBytes > 0 && size() > maxBytes) {
      bytes.position(start);
      throw tooLarge(maxBytes);
    }
    if (kind != LOG_DATA) {
      bytes.putInt(COUNT_OFFSET, bytes.getInt(COUNT_OFFSET) + 1);
    }
  }

  private void reserve(long more) throws RocksDBException {
    if (size() + more > MAX_ARRAY_BYTES) {
      throw tooLarge(MAX_ARRAY_BYTES);
    }
    if (bytes.position() + more > PIECE_BYTES
        && bytes.getInt(COUNT_OFFSET) > 0
        && savePoints.isEmpty()) {
      beginPiece();
    }
    long size = bytes.position() + more;
    if (size > bytes.capacity()) {
      long capacity = Math.min(Math.max(size, 2L * bytes.capacity()), MAX_ARRAY_BYTES);
      setBytes(Arrays.copyOf(bytes.array(), (int) capacity), bytes.position());
    }
  }

  private void beginPiece() {
    byte[][] pieces = earlier == null ? new byte[1][] : Arrays.copyOf(earlier, earlier.length + 1);
    pieces[pieces.length - 1] = Arrays.copyOf(bytes.array(), bytes.position());
    earlier = pieces;
    earlierBytes += bytes.position() - BatchReader.HEADER_BYTES;
    earlierCount = count();
    bytes.putInt(COUNT_OFFSET, 0).position(BatchReader.HEADER_BYTES);
  }

  private static RocksDBException tooLarge(long limit) {
    String message = "Memory limit reached: the batch would exceed " + limit + " bytes";
    return new RocksDBException(
        new Status(Status.Code.Aborted, Status.SubCode.MemoryLimit, message));
  }

  private ByteBuffer putVarint(int number) {
    int rest = number;
    for (; rest >>> 7 != 0; rest >>>= 7) {
      bytes.put((byte) (rest | 0x80));
    }
    return bytes.put((byte) rest);
  }

  @Override
  synchronized void writeTo(RocksDB db, WriteOptions options) {
    checkOpen();
    bytes.putLong(0, db.writes.write(options, earlier, bytes.array(), bytes.position()));
  }

  @Override
  public synchronized int count() {
    checkOpen();
    return earlierCount + bytes.getInt(COUNT_OFFSET);
  }

  public synchronized long getDataSize() {
    return size();
  }

  public synchronized byte[] data() throws RocksDBException {
    int header = BatchReader.HEADER_BYTES;
    ByteBuffer all = ByteBuffer.allocate(size()).order(ByteOrder.LITTLE_ENDIAN);
    all.putLong(bytes.getLong(0)).putInt(count());
    for (int i = 0; earlier != null && i < earlier.length; i++) {
      all.put(earlier[i], header, earlier[i].length - header);
    }
    return all.put(bytes.array(), header, bytes.position() - header).array();
  }

  @Override
  public synchronized void clear() {
    checkOpen();
    bytes.clear();
    bytes.putLong(0).putInt(0);
    earlier = null;
    earlierBytes = 0;
    earlierCount = 0;
    savePoints.clear();
  }

  @Override
  public synchronized void setMaxBytes(long maxBytes) {
    this.maxBytes = maxBytes;
  }

  @Override
  public synchronized void setSavePoint() {
    checkOpen();
    savePoints.add(new int[] {bytes.position(), bytes.getInt(COUNT_OFFSET)});
  }

  @Override
  public synchronized void rollbackToSavePoint() throws RocksDBException {
    int[] point = takeSavePoint();
    bytes.putInt(COUNT_OFFSET, point[1]).position(point[0]);
  }

  @Override
  public synchronized void popSavePoint() throws RocksDBException {
    takeSavePoint();
  }

  private int[] takeSavePoint() throws RocksDBException {
    checkOpen();
    if (savePoints.isEmpty()) {
      throw Errors.of(Status.Code.NotFound, "The batch has no save point");
    }
    return savePoints.remove(savePoints.size() - 1);
  }

  /** Passes each change that is currently in the batch to the handler, in order. */
  public void iterate(Handler handler) throws RocksDBException {
    byte[] copy = data();
    BatchReader reader = new BatchReader(copy, copy.length);
    while (handler.shouldContinue() && reader.next()) {
      reader.show(handler);
    }
  }

  synchronized boolean has(int kind) {
    try {
      BatchReader reader = new BatchReader(earlier == null ? bytes.array() : data(), size());
      while (reader.next()) {
        if (reader.kind == kind) {
          return true;
        }
      }
      return false;
    } catch (RocksDBException e) {
      throw new IllegalStateException(e.getMessage(), e);
    }
  }
}

package org.rocksdb;

import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;

/** A slice that shares the bytes of a buffer, starting at index 0 regardless of its position. */
public class DirectSlice extends AbstractSlice<ByteBuffer> {
  public static final DirectSlice NONE = new DirectSlice(new byte[0]);

  public DirectSlice(String text) {
    this(text.getBytes(StandardCharsets.UTF_8));
  }

  public DirectSlice(ByteBuffer data, int size) {
    super(data.duplicate());
    if (!data.isDirect()) {
      throw new IllegalArgumentException("The buffer of a DirectSlice must be direct");
    }
    bytes.clear().limit(size);
  }

  /** Creates a slice that ends before the first zero byte in the buffer. */
  public DirectSlice(ByteBuffer data) {
    this(data, data.capacity());
    int size = 0;
    while (size < bytes.limit() && bytes.get(size) != 0) {
      size++;
    }
    bytes.limit(size);
  }

  DirectSlice(byte[] data) {
    super(ByteBuffer.wrap(data));
  }

  @Override
  protected final ByteBuffer data0(long nativeHandle) {
    return view();
  }

  public byte get(int offset) {
    return view().get(offset);
  }

  public void setLength(int size) {
    Errors.checkBounds(bytes.position(), size, bytes.capacity());
    bytes.limit(bytes.position() + size);
  }
}

package org.rocksdb;

import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;

/** A slice that has its own copy of the bytes. */
public class Slice extends AbstractSlice<byte[]> {
  public Slice(String text) {
    this(text.getBytes(StandardCharsets.UTF_8));
  }

  public Slice(byte[] data) {
    this(data, 0);
  }

  public Slice(byte[] data, int offset) {
    super(ByteBuffer.wrap(data.clone(), offset, data.length - offset));
  }

  @Override
  protected final byte[] data0(long nativeHandle) {
    return Call.copyOf(bytes);
  }
}

package org.rocksdb;

import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import org.rocksdb.util.ByteUtil;

/** A sequence of bytes, such as an iterator bound. It stays readable after it is closed. */
public abstract class AbstractSlice<T> extends RocksMutableObject {
  /** The slice is from its position to its limit. */
  final ByteBuffer bytes;

  AbstractSlice(ByteBuffer bytes) {
    this.bytes = bytes;
  }

  final ByteBuffer view() {
    return bytes.slice();
  }

  final Slice toSlice() {
    return new Slice(Call.copyOf(bytes));
  }

  public T data() {
    return data0(0);
  }

  protected abstract T data0(long nativeHandle);

  public void removePrefix(int size) {
    Errors.checkBounds(0, size, size());
    bytes.position(bytes.position() + size);
  }

  public void clear() {
    bytes.limit(bytes.position());
  }

  public int size() {
    return bytes.remaining();
  }

  public boolean empty() {
    return size() == 0;
  }

  /** Compares the bytes as unsigned numbers. */
  public int compare(AbstractSlice<?> other) {
    int order = ByteUtil.memcmp(view(), other.view(), Math.min(size(), other.size()));
    return order != 0 ? order : Integer.compare(size(), other.size());
  }

  public boolean startsWith(AbstractSlice<?> prefix) {
    return prefix != null
        && prefix.size() <= size()
        && view().limit(prefix.size()).equals(prefix.bytes);
  }

  /** Returns the bytes as hexadecimal digits if {@code hex} is true, or else decoded as UTF-8. */
  public String toString(boolean hex) {
    if (!hex) {
      return StandardCharsets.UTF_8.decode(view()).toString();
    }
    StringBuilder digits = new StringBuilder();
    for (byte each : Call.copyOf(bytes)) {
      digits.append(String.format("%02X", each));
    }
    return digits.toString();
  }

  @Override
  public String toString() {
    return toString(false);
  }

  @Override
  public boolean equals(Object other) {
    return other instanceof AbstractSlice && bytes.equals(((AbstractSlice<?>) other).bytes);
  }

  @Override
  public int hashCode() {
    return toString().hashCode();
  }
}

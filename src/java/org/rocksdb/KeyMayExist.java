package org.rocksdb;

import java.util.Objects;

/** What is known about a key without reading the disk, and the whole size of its value. */
public class KeyMayExist {
  public final KeyMayExistEnum exists;
  public final int valueLength;

  public KeyMayExist(KeyMayExistEnum exists, int valueLength) {
    this.exists = exists;
    this.valueLength = valueLength;
  }

  @Override
  public boolean equals(Object other) {
    return other instanceof KeyMayExist
        && exists == ((KeyMayExist) other).exists
        && valueLength == ((KeyMayExist) other).valueLength;
  }

  @Override
  public int hashCode() {
    return Objects.hash(exists, valueLength);
  }
}

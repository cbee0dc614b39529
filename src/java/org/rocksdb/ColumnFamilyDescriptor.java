package org.rocksdb;

import java.util.Arrays;

/** The name of a column family, and the options with which to open or create it. */
public class ColumnFamilyDescriptor {
  private final byte[] name;
  private final ColumnFamilyOptions options;

  public ColumnFamilyDescriptor(byte[] name) {
    this(name, new ColumnFamilyOptions());
  }

  public ColumnFamilyDescriptor(byte[] name, ColumnFamilyOptions options) {
    this.name = name;
    this.options = options;
  }

  public byte[] getName() {
    return name;
  }

  public ColumnFamilyOptions getOptions() {
    return options;
  }

  public byte[] columnFamilyName() {
    return name;
  }

  public ColumnFamilyOptions columnFamilyOptions() {
    return options;
  }

  final ColumnFamilyDescriptor copy() {
    getOptions().checkOpen();
    return new ColumnFamilyDescriptor(getName().clone(), new ColumnFamilyOptions(getOptions()));
  }

  @Override
  public boolean equals(Object other) {
    return other instanceof ColumnFamilyDescriptor
        && Arrays.equals(name, ((ColumnFamilyDescriptor) other).name)
        && options == ((ColumnFamilyDescriptor) other).options;
  }

  @Override
  public int hashCode() {
    return Arrays.hashCode(name);
  }
}

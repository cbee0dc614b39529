package org.rocksdb;

/** Receives an additional result of a call. */
public class Holder<T> {
  private T value;

  public Holder() {}

  public Holder(T value) {
    this.value = value;
  }

  public T getValue() {
    return value;
  }

  public void setValue(T value) {
    this.value = value;
  }
}

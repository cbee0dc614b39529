package org.rocksdb;

/** An error of a database. Decide by its {@link #getStatus status}, not by its message. */
public class RocksDBException extends Exception {
  private static final long serialVersionUID = 1L;

  private final Status status;

  public RocksDBException(String message) {
    this(message, null);
  }

  public RocksDBException(String message, Status status) {
    super(message);
    this.status = status;
  }

  public RocksDBException(Status status) {
    this(status.getState() == null ? status.getCodeString() : status.getState(), status);
  }

  /** Returns the status. Only an exception that a program has made may lack one. */
  public Status getStatus() {
    return status;
  }
}

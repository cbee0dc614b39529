package org.rocksdb;

/** An error from a database. Handle it by its {@link #getStatus status}, not by its message. */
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

  /** Returns the status. It can be null only if the program created the exception itself. */
  public Status getStatus() {
    return status;
  }
}

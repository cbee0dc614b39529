package org.rocksdb;

/** Makes the exceptions for wrong arguments, and for what is not served. */
final class Errors {
  private Errors() {}

  /** For a method that declares RocksDBException. */
  static RocksDBException notSupported(String what) {
    return of(Status.Code.NotSupported, refusal(what));
  }

  /** For any other method. */
  static UnsupportedOperationException unsupported(String what) {
    return new UnsupportedOperationException(refusal(what));
  }

  private static String refusal(String what) {
    return "lissom does not support " + what;
  }

  static RocksDBException of(Status.Code code, String message) {
    return new RocksDBException(new Status(code, Status.SubCode.None, message));
  }

  /** Native code calls this with the text of an error. */
  static RocksDBException parse(String text) {
    return new RocksDBException(Status.parse(text));
  }

  static void checkBounds(int offset, int size, int capacity) {
    if (offset < 0 || size < 0 || size > capacity - offset) {
      throw new IndexOutOfBoundsException(
          "offset(" + offset + "), len(" + size + "), size(" + capacity + ")");
    }
  }
}

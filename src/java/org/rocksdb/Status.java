package org.rocksdb;

import java.io.Serializable;

/** The outcome of a call: a code, and a human-readable message. */
public class Status implements Serializable {
  private static final long serialVersionUID = 1L;
  private static final byte UNDEFINED = 0x7f;

  static final Status OK = new Status(Code.Ok, SubCode.None, null);
  static final Status NOT_FOUND = new Status(Code.NotFound, SubCode.None, null);

  /** The kind of outcome. */
  public enum Code {
    Ok("OK"),
    NotFound("NotFound"),
    Corruption("Corruption"),
    NotSupported("Not implemented"),
    InvalidArgument("Invalid argument"),
    IOError("IO error"),
    MergeInProgress("Merge in progress"),
    Incomplete("Result incomplete"),
    ShutdownInProgress("Shutdown in progress"),
    TimedOut("Operation timed out"),
    Aborted("Operation aborted"),
    Busy("Resource busy"),
    Expired("Operation expired"),
    TryAgain("Operation failed. Try again."),
    Undefined("Undefined");

    private final String prefix;

    Code(String words) {
      prefix = words + ": ";
    }

    public static Code getCode(byte value) {
      return withValue(values(), value);
    }

    public byte getValue() {
      return this == Undefined ? UNDEFINED : (byte) ordinal();
    }
  }

  /** The cause of an error, for codes that can have several causes. */
  public enum SubCode {
    None(null),
    MutexTimeout(null),
    LockTimeout("Timeout waiting to lock key"),
    LockLimit("Failed to acquire lock due to max_num_locks limit"),
    NoSpace("No space left on device"),
    Deadlock("Deadlock"),
    StaleFile(null),
    MemoryLimit("the batch has reached its max_bytes"),
    Undefined(null);

    private final String prefix;

    SubCode(String prefix) {
      this.prefix = prefix;
    }

    public static SubCode getSubCode(byte value) {
      return withValue(values(), value);
    }

    public byte getValue() {
      return this == Undefined ? UNDEFINED : (byte) ordinal();
    }
  }

  /** Reads an error of RocksDB's C functions, whose fixed prefixes stand for the codes. */
  static Status parse(String whole) {
    // Those functions take each error of a callback for a failed merge, and so for damage.
    String text = whole.substring(Math.max(whole.indexOf("IO error: a callback has thrown"), 0));
    for (Code code : Code.values()) {
      if (text.startsWith(code.prefix)) {
        String state = text.substring(code.prefix.length());
        return new Status(code, subCodeOf(state), state);
      }
    }
    return new Status(Code.Undefined, SubCode.None, text);
  }

  private static SubCode subCodeOf(String state) {
    for (SubCode subCode : SubCode.values()) {
      if (subCode.prefix != null && state.startsWith(subCode.prefix)) {
        return subCode;
      }
    }
    return SubCode.None;
  }

  private static <T> T withValue(T[] constants, byte value) {
    int last = constants.length - 1;
    if (value != UNDEFINED && (value < 0 || value >= last)) {
      throw new IllegalArgumentException("No code has the value " + value);
    }
    return constants[Math.min(value, last)];
  }

  /** Returns the names of both codes, such as {@code TimedOut(LockTimeout)}. */
  public String getCodeString() {
    boolean hasCause = getSubCode() != null && getSubCode() != SubCode.None;
    return getCode() + (hasCause ? "(" + getSubCode() + ")" : "");
  }
}

package org.rocksdb;

import java.nio.charset.StandardCharsets;

/** Appends each operand to the value, after a delimiter. The default delimiter is a comma. */
public class StringAppendOperator extends MergeOperator {
  public StringAppendOperator() {
    this(',');
  }

  /** Uses the given delimiter. As in RocksDB, only the low byte of the character is used. */
  public StringAppendOperator(char delimiter) {
    super(nameFor((byte) delimiter));
  }

  public StringAppendOperator(String delimiter) {
    super(nameFor(delimiter.getBytes(StandardCharsets.UTF_8)));
  }

  private static String nameFor(byte... delimiter) {
    StringBuilder name = new StringBuilder("lissom.StringAppend:");
    for (byte part : delimiter) {
      name.append(String.format("%02x", part));
    }
    return name.toString();
  }
}

package org.rocksdb;

import java.math.BigDecimal;
import java.math.BigInteger;
import java.util.Arrays;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Properties;
import java.util.StringJoiner;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Writes and reads options as RocksDB's text, such as {@code ttl=60;use_fsync=true}. A wrong text
 * throws IllegalArgumentException.
 */
final class OptionText {
  private static final int NO_CODEC = 255; // Java has 127 for it.

  private OptionText() {}

  static String of(Object value) {
    if (value instanceof Long) {
      return Long.toUnsignedString((Long) value);
    }
    if (value instanceof Enum) {
      return of(
          value == CompressionType.DISABLE_COMPRESSION_OPTION
              ? NO_CODEC
              : ((Enum<?>) value).ordinal());
    }
    if (value instanceof int[]) {
      return of(Arrays.stream((int[]) value).boxed().collect(Collectors.toList()));
    }
    if (value instanceof List) {
      return ((List<?>) value).stream().map(OptionText::of).collect(Collectors.joining(":"));
    }
    return String.valueOf(value);
  }

  static String toText(String text) {
    return text;
  }

  static boolean toBoolean(String text) {
    if (!text.matches("(?i)true|false|0|1")) {
      throw new IllegalArgumentException(text + " is neither true nor false");
    }
    return text.equals("1") || Boolean.parseBoolean(text);
  }

  static double toDouble(String text) {
    return Double.parseDouble(text);
  }

  static int toInt(String text) {
    return toWhole(text, Integer.SIZE).intValue();
  }

  static long toLong(String text) {
    return toWhole(text, Long.SIZE).longValue();
  }

  /** The number may be unsigned, and may end with K, M, G or T. */
  private static BigInteger toWhole(String text, int bits) {
    if (text.matches("(?i)[-+]?\\d+(\\.0*)?[KMGT]?")) {
      int unit = "KMGT".indexOf(Character.toUpperCase(text.charAt(text.length() - 1))) + 1;
      String digits = unit == 0 ? text : text.substring(0, text.length() - 1);
      BigInteger number = new BigDecimal(digits).toBigInteger().shiftLeft(10 * unit);
      if (number.bitLength() <= (number.signum() < 0 ? bits - 1 : bits)) {
        return number;
      }
    }
    throw new NumberFormatException(text + " is not an integer of " + bits + " bits");
  }

  /** Takes the name in Java, the name in C++, or the number. */
  static <E extends Enum<E>> E toEnum(E[] constants, String text) {
    NativeLibraryLoader.load();
    String number = text.matches("\\d+") ? text : of(NativeOptions.numberOfWord(text));
    for (E constant : constants) {
      if (constant.name().equals(text) || of(constant).equals(number)) {
        return constant;
      }
    }
    throw new IllegalArgumentException(text + " is not one of " + Arrays.toString(constants));
  }

  static int[] toInts(String text) {
    return items(text).mapToInt(OptionText::toInt).toArray();
  }

  static List<CompressionType> toCompressions(String text) {
    return items(text).map(it -> toEnum(CompressionType.values(), it)).collect(Collectors.toList());
  }

  private static Stream<String> items(String text) {
    return Arrays.stream(text.split("[:,{}\\s]")).filter(it -> !it.isEmpty());
  }

  /** Splits at each semicolon outside of braces. */
  static Map<String, String> fields(String text) {
    Map<String, String> fields = new LinkedHashMap<>();
    int depth = 0;
    int start = 0;
    for (int end = 0; end <= text.length() && depth >= 0; end++) {
      char next = end < text.length() ? text.charAt(end) : ';';
      depth += (next == '{' ? 1 : 0) - (next == '}' ? 1 : 0);
      if (next == ';' && depth == 0) {
        addField(text.substring(start, end), fields);
        start = end + 1;
      }
    }
    if (depth != 0) {
      throw new IllegalArgumentException("The braces do not match in " + text);
    }
    return fields;
  }

  static Map<String, String> fields(Properties properties) {
    if (properties == null || properties.isEmpty()) {
      throw new IllegalArgumentException("There are no properties");
    }
    Map<String, String> fields = new LinkedHashMap<>();
    properties.stringPropertyNames().forEach(key -> fields.put(key, properties.getProperty(key)));
    return fields;
  }

  /** Adds {@code name=value}, without the braces around the value. Skips an empty text. */
  static void addField(String text, Map<String, String> fields) {
    String[] parts = text.trim().split("\\s*=\\s*", 2);
    if (parts.length == 2) {
      fields.put(parts[0], parts[1].replaceFirst("(?s)^\\{(.*)}$", "$1").trim());
    } else if (!parts[0].isEmpty()) {
      throw new IllegalArgumentException("The option " + parts[0] + " has no value");
    }
  }

  static String join(Map<String, String> fields) {
    StringJoiner text = new StringJoiner(";");
    fields.forEach((key, value) -> text.add(key + "=" + value));
    return text.toString();
  }

  /** Returns a copy with a new value for an option and all its parts. An empty one removes it. */
  static Map<String, String> with(Map<String, String> fields, String key, String value) {
    Map<String, String> copy = new LinkedHashMap<>(fields);
    copy.keySet().removeIf(it -> (it + ".").startsWith(key + "."));
    if (!value.isEmpty()) {
      copy.put(key, value);
    }
    return copy;
  }
}

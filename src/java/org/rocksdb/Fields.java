package org.rocksdb;

import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/** Reads the fields that native/fields.h has written, one after the other. */
final class Fields {
  private final byte[][] fields;
  private int next;

  Fields(byte[][] fields) {
    this.fields = fields;
  }

  boolean hasMore() {
    return next < fields.length;
  }

  byte[] bytes() {
    return fields[next++];
  }

  String text() {
    return new String(bytes(), StandardCharsets.UTF_8);
  }

  List<String> texts() {
    List<String> texts = new ArrayList<>();
    for (long left = number(); left > 0; left--) {
      texts.add(text());
    }
    return texts;
  }

  Map<String, String> pairs() {
    Map<String, String> pairs = new LinkedHashMap<>();
    for (long left = number(); left > 0; left--) {
      pairs.put(text(), text());
    }
    return pairs;
  }

  long number() {
    return Long.parseLong(text());
  }

  int integer() {
    return (int) number();
  }

  boolean flag() {
    return number() != 0;
  }

  Status status() {
    String text = text();
    return text.isEmpty() ? Status.OK : Status.parse(text);
  }
}

package org.rocksdb;

import java.util.ArrayList;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.NoSuchElementException;

/** An immutable set of changes to the options of an open database or column family. */
public class AbstractMutableOptions {
  final Map<String, String> texts = new LinkedHashMap<>(); // As src/rocksdb takes them.
  private final Map<String, String> shown = new LinkedHashMap<>();

  AbstractMutableOptions(Map<String, Object> changes) {
    changes.forEach((key, value) -> {
      texts.put(key, OptionText.of(value));
      shown.put(key, value instanceof int[] ? texts.get(key) : value.toString());
    });
  }

  String[] getKeys() {
    return texts.keySet().toArray(new String[0]);
  }

  String[] getValues() {
    return texts.values().toArray(new String[0]);
  }

  /** Returns a string that {@code parse} accepts. */
  @Override
  public String toString() {
    return OptionText.join(shown);
  }

  /** Collects changes in the order in which they are made. */
  public abstract static class AbstractMutableOptionsBuilder<
      T extends AbstractMutableOptions,
      U extends AbstractMutableOptionsBuilder<T, U, K>,
      K extends MutableOptionKey> {
    final Map<String, Object> changes = new LinkedHashMap<>();
    private final Map<String, Object> unchanged = new LinkedHashMap<>(); // Only for the getters.
    private final List<OptionString.Entry> unknown = new ArrayList<>();

    public abstract T build();

    protected abstract U self();

    /** Returns false for an unknown key. */
    abstract boolean assign(String key, String text);

    /** Sets an option by the name that it has in RocksDB's option strings. */
    public U fromString(String key, String text) {
      return take(Collections.singletonMap(key, text), false);
    }

    /** Returns the options that {@code parse} has skipped. */
    public List<OptionString.Entry> getUnknown() {
      return new ArrayList<>(unknown);
    }

    /** Reads {@code name=value;...}. RocksDB prints a backslash before each colon in a value. */
    final U take(String text, boolean ignoreUnknown) {
      return take(OptionText.fields(text.replace("\\:", ":")), ignoreUnknown);
    }

    final U take(Map<String, String> fields, boolean ignoreUnknown) {
      fields.forEach((key, text) -> {
        if (assign(key, text)) {
          return;
        }
        if (!ignoreUnknown) {
          throw new IllegalArgumentException(key + " is not a mutable option");
        }
        unknown.add(new OptionString.Entry(key, text));
      });
      return self();
    }

    /** Keeps these options readable, but leaves them out of the changes until they are set. */
    final U withoutChanging(List<String> keys) {
      keys.forEach(key -> unchanged.put(key, changes.remove(key)));
      return self();
    }

    final void put(String key, Object value) {
      changes.put(key, value);
    }

    final Object get(String key) {
      if (!changes.containsKey(key) && !unchanged.containsKey(key)) {
        throw new NoSuchElementException(key + " has not been set");
      }
      return changes.getOrDefault(key, unchanged.get(key));
    }
  }
}

package io.lissom.engines;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableSet;
import java.util.SplittableRandom;
import java.util.TreeSet;

/**
 * What Flink must hold for one key of {@link RecoveryJob}. It follows from the seed, the key and
 * the number of rounds alone, so a new process computes it without reading any state.
 */
final class ModelledState {
  enum Kind {
    SET_VALUE,
    CLEAR_VALUE,
    APPEND,
    REPLACE_LIST,
    PUT,
    REMOVE,
    CLEAR_MAP,
    SET_TIMER,
    DELETE_TIMER
  }

  /** A change of the state. The slot is a key of the map, or the rounds until a timer is due. */
  record Change(Kind kind, int slot, String text) {}

  private static final List<Kind> GROWING = List.of(Kind.APPEND, Kind.PUT, Kind.SET_TIMER);

  String value;
  final List<String> list = new ArrayList<>();
  final Map<Integer, String> map = new HashMap<>();
  final NavigableSet<Long> timers = new TreeSet<>();
  private final SplittableRandom random;

  /** Computes the state at the start of that round. */
  ModelledState(long seed, long key, long round) {
    random = new SplittableRandom(seed * 1_000_003 + key);
    for (long past = 0; past < round; past++) {
      change(past);
      timers.remove(past);
    }
  }

  /** Draws the change of the next round, applies it, and returns it. */
  Change change(long round) {
    List<Kind> kinds = random.nextBoolean() ? GROWING : List.of(Kind.values());
    Kind kind = kinds.get(random.nextInt(kinds.size()));
    int slot = random.nextInt(12);
    // Flink separates the elements of a list with commas, too.
    String text = (random.nextLong() + ",").repeat(random.nextInt(10));
    switch (kind) {
      case SET_VALUE -> value = text;
      case CLEAR_VALUE -> value = null;
      case APPEND -> list.add(text);
      case REPLACE_LIST -> {
        list.clear();
        list.add(text);
      }
      case PUT -> map.put(slot, text);
      case REMOVE -> map.remove(slot);
      case CLEAR_MAP -> map.clear();
      case SET_TIMER -> timers.add(round + slot);
      case DELETE_TIMER -> timers.remove(round + slot);
      default -> throw new AssertionError(kind);
    }
    return new Change(kind, slot, text);
  }
}

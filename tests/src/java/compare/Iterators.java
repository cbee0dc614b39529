package compare;

import java.util.ArrayList;
import java.util.List;
import org.rocksdb.RocksDBException;
import org.rocksdb.RocksIterator;

/** The calls of an iterator. Both functions close it. */
final class Iterators {
  private Iterators() {}

  static List<byte[]> entries(RocksIterator it) throws RocksDBException {
    try (it) {
      List<byte[]> entries = new ArrayList<>();
      for (it.seekToFirst(); it.isValid(); it.next()) {
        entries.addAll(List.of(it.key(), it.value()));
      }
      it.status();
      return entries;
    }
  }

  static void walk(Script s, RocksIterator it) {
    try (it) {
      for (int i = 0; i < 10; i++) {
        if (it.isValid() && s.below(4) > 0) {
          s.run("step", it::next, it::prev);
        } else {
          s.run(
              "seek",
              it::seekToFirst,
              it::seekToLast,
              () -> it.seek(s.key()),
              () -> it.seekForPrev(s.key()),
              () -> it.seek(s.buffer(s.flag(), s.key())),
              () -> it.seekForPrev(s.buffer(s.flag(), s.key())));
        }
        if (it.isValid()) {
          read(s, it);
        } else {
          s.run("end", it::status);
        }
      }
    }
  }

  private static void read(Script s, RocksIterator it) {
    s.ask(
        "key",
        it::key,
        () -> it.key(s.room()),
        () -> it.key(s.bytes(4), 1, 2),
        () -> it.key(s.buffer(s.flag(), s.room())));
    s.ask(
        "value",
        it::value,
        () -> it.value(s.room()),
        () -> it.value(s.bytes(9), 2, 6),
        () -> it.value(s.buffer(s.flag(), s.room())));
  }
}

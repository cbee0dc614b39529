package io.lissom.bench;

import java.nio.ByteBuffer;
import java.time.Duration;
import org.apache.kafka.common.serialization.Serdes;
import org.apache.kafka.streams.KeyValue;
import org.apache.kafka.streams.kstream.Windowed;
import org.apache.kafka.streams.kstream.internals.SessionWindow;
import org.apache.kafka.streams.processor.StateStore;
import org.apache.kafka.streams.processor.api.Record;
import org.apache.kafka.streams.state.KeyValueStore;
import org.apache.kafka.streams.state.SessionStore;
import org.apache.kafka.streams.state.StoreBuilder;
import org.apache.kafka.streams.state.Stores;
import org.apache.kafka.streams.state.WindowStore;

/** The kinds of Kafka's stores, with its default options, and what an aggregation does to each. */
@SuppressWarnings("unchecked") // Each kind gets back the store that its builder made.
enum KafkaStore {
  KEY_VALUE {
    @Override
    StoreBuilder<?> builder(String name) {
      var supplier = Stores.persistentKeyValueStore(name);
      return Stores.keyValueStoreBuilder(supplier, Serdes.String(), Serdes.ByteArray());
    }

    @Override
    long update(StateStore store, Record<String, byte[]> record) {
      var values = (KeyValueStore<String, byte[]>) store;
      byte[] old = values.get(record.key());
      values.put(record.key(), record.value());
      return checksum(old);
    }
  },

  WINDOW {
    @Override
    StoreBuilder<?> builder(String name) {
      var supplier =
          Stores.persistentWindowStore(name, WINDOW_SIZE.multipliedBy(2), WINDOW_SIZE, false);
      return Stores.windowStoreBuilder(supplier, Serdes.String(), Serdes.ByteArray());
    }

    @Override
    long update(StateStore store, Record<String, byte[]> record) {
      var windows = (WindowStore<String, byte[]>) store;
      long start = record.timestamp() - record.timestamp() % WINDOW_SIZE.toMillis();
      byte[] old = windows.fetch(record.key(), start);
      windows.put(record.key(), record.value(), start);
      return checksum(old);
    }
  },

  SESSION {
    @Override
    StoreBuilder<?> builder(String name) {
      var supplier = Stores.persistentSessionStore(name, Duration.ofHours(1));
      return Stores.sessionStoreBuilder(supplier, Serdes.String(), Serdes.ByteArray());
    }

    @Override
    long update(StateStore store, Record<String, byte[]> record) {
      var sessions = (SessionStore<String, byte[]>) store;
      long now = record.timestamp();
      long start = now;
      long sum = 0;
      try (var near = sessions.findSessions(record.key(), now - GAP_MILLIS, now + GAP_MILLIS)) {
        while (near.hasNext()) {
          KeyValue<Windowed<String>, byte[]> old = near.next();
          start = Math.min(start, old.key.window().start());
          sum += checksum(old.value);
          sessions.remove(old.key);
        }
      }
      sessions.put(new Windowed<>(record.key(), new SessionWindow(start, now)), record.value());
      return sum;
    }
  };

  private static final Duration WINDOW_SIZE = Duration.ofMinutes(10);
  private static final long GAP_MILLIS = Duration.ofMinutes(5).toMillis();

  abstract StoreBuilder<?> builder(String name);

  /** Reads and replaces the state of the record's key. Returns a checksum of what it read. */
  abstract long update(StateStore store, Record<String, byte[]> record);

  /** Values are random, so their two ends identify them. */
  private static long checksum(byte[] value) {
    if (value == null) {
      return 0;
    }
    ByteBuffer bytes = ByteBuffer.wrap(value);
    return bytes.getLong(0) ^ bytes.getLong(value.length - Long.BYTES);
  }
}

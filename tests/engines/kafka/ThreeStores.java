package io.lissom.engines.kafka;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Properties;
import java.util.function.Function;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.serialization.Serde;
import org.apache.kafka.common.serialization.Serdes;
import org.apache.kafka.streams.KafkaStreams;
import org.apache.kafka.streams.Topology;
import org.apache.kafka.streams.kstream.Windowed;
import org.apache.kafka.streams.kstream.internals.SessionWindow;
import org.apache.kafka.streams.processor.StateRestoreListener;
import org.apache.kafka.streams.processor.api.Processor;
import org.apache.kafka.streams.processor.api.ProcessorContext;
import org.apache.kafka.streams.processor.api.Record;
import org.apache.kafka.streams.state.KeyValueIterator;
import org.apache.kafka.streams.state.KeyValueStore;
import org.apache.kafka.streams.state.RocksDBConfigSetter;
import org.apache.kafka.streams.state.SessionStore;
import org.apache.kafka.streams.state.Stores;
import org.apache.kafka.streams.state.WindowStore;
import org.rocksdb.Options;

/**
 * The program that the tests kill. It applies each record to a key-value, a window and a session
 * store. A record without a value deletes. One without a key names a file to dump the stores to.
 *
 * <p>With exactly-once processing it appends to the old value, so a record that is applied twice
 * shows. Otherwise Kafka may repeat records, and the program overwrites the value.
 */
public final class ThreeStores implements Processor<String, String, Void, Void> {
  static final long WINDOW_MILLIS = 20_000;

  /** A dump has the windows and sessions up to this age. Older ones soon expire. */
  static final long DUMPED_MILLIS = 300_000;

  private KeyValueStore<String, String> values;
  private WindowStore<String, String> windows;
  private SessionStore<String, String> sessions;
  private boolean appends;

  /** Takes settings as NAME=VALUE. The input topic has the name of the application. */
  public static void main(String[] args) {
    Properties settings = new Properties();
    for (String argument : args) {
      String[] setting = argument.split("=", 2);
      settings.put(setting[0], setting[1]);
    }
    settings.put("rocksdb.config.setter", SmallMemtables.class);
    settings.put("metrics.recording.level", "DEBUG");
    settings.put("commit.interval.ms", 100);
    // Stream time begins in 1970, and the broker must not delete such old records.
    settings.put("windowstore.changelog.additional.retention.ms", Long.MAX_VALUE / 2);
    // A static member gets its partition back at once after a kill.
    settings.put("group.instance.id", "only");
    KafkaStreams streams =
        new KafkaStreams(topology(settings.getProperty("application.id")), settings);
    streams.setGlobalStateRestoreListener(new RestorePrinter());
    Runtime.getRuntime().addShutdownHook(new Thread(streams::close));
    streams.start();
  }

  private static Topology topology(String topic) {
    Serde<String> text = Serdes.String();
    Duration window = Duration.ofMillis(WINDOW_MILLIS);
    Duration retention = window.plusMillis(DUMPED_MILLIS);
    var values = Stores.persistentKeyValueStore("values");
    var windows = Stores.persistentWindowStore("windows", retention, window, false);
    var sessions = Stores.persistentSessionStore("sessions", retention);
    return new Topology()
        .addSource("input", text.deserializer(), text.deserializer(), topic)
        .addProcessor("apply", ThreeStores::new, "input")
        .addStateStore(Stores.keyValueStoreBuilder(values, text, text), "apply")
        .addStateStore(Stores.windowStoreBuilder(windows, text, text), "apply")
        .addStateStore(Stores.sessionStoreBuilder(sessions, text, text), "apply");
  }

  @Override
  public void init(ProcessorContext<Void, Void> context) {
    values = context.getStateStore("values");
    windows = context.getStateStore("windows");
    sessions = context.getStateStore("sessions");
    appends = "exactly_once_v2".equals(context.appConfigs().get("processing.guarantee"));
  }

  @Override
  public void process(Record<String, String> record) {
    String key = record.key();
    String value = record.value();
    long time = record.timestamp();
    if (key == null) {
      dump(Path.of(value), time);
      return;
    }
    long start = time - time % WINDOW_MILLIS;
    values.put(key, combine(values.get(key), value));
    windows.put(key, combine(windows.fetch(key, start), value), start);
    Windowed<String> session = new Windowed<>(key, new SessionWindow(start, start));
    sessions.put(session, combine(sessions.fetchSession(key, start, start), value));
    if (time % 1000 == 0) {
      System.out.println("Reached " + time + ".");
    }
  }

  private String combine(String old, String value) {
    return appends && old != null && value != null ? old + value : value;
  }

  private void dump(Path file, long now) {
    long from = Math.max(0, now - DUMPED_MILLIS);
    List<String> lines = new ArrayList<>();
    addAll(lines, values.all(), key -> "value " + key);
    addAll(lines, windows.fetchAll(from, now), key -> "window " + describe(key));
    addAll(lines, sessions.findSessions(null, null, from, now), key -> "session " + describe(key));
    try {
      Files.write(file, lines);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
    System.out.println("Dumped " + file.getFileName());
  }

  private static String describe(Windowed<String> key) {
    return key.window().start() + " " + key.key();
  }

  private static <K> void addAll(
      List<String> lines, KeyValueIterator<K, String> entries, Function<K, String> name) {
    try (entries) {
      entries.forEachRemaining(entry -> lines.add(name.apply(entry.key) + " " + entry.value));
    }
  }

  /** Makes the stores flush and compact all the time, so that a kill interrupts that. */
  public static final class SmallMemtables implements RocksDBConfigSetter {
    @Override
    public void setConfig(String store, Options options, Map<String, Object> settings) {
      options.setWriteBufferSize(256 << 10);
    }

    @Override
    public void close(String store, Options options) {}
  }

  private static final class RestorePrinter implements StateRestoreListener {
    @Override
    public void onRestoreStart(TopicPartition changelog, String store, long from, long to) {
      System.out.println("Restoring " + store + " from " + from + ".");
    }

    @Override
    public void onBatchRestored(TopicPartition changelog, String store, long to, long records) {}

    @Override
    public void onRestoreEnd(TopicPartition changelog, String store, long records) {}
  }
}

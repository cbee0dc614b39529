package io.lissom.engines.kafka;

import static org.junit.jupiter.api.Assertions.assertIterableEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.lissom.streams.Broker;
import io.lissom.streams.Child;
import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.TreeMap;
import org.apache.kafka.clients.producer.Producer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.serialization.StringSerializer;

/**
 * One application of {@link ThreeStores}: its input, its state directory and a model of its stores.
 */
final class Application {
  enum Guarantee {
    AT_LEAST_ONCE,
    EXACTLY_ONCE,
    /** Exactly once, with Kafka 4.4's stores that write only what is committed. */
    TRANSACTIONAL_STORES
  }

  private final Broker broker;
  private final Path directory;
  private final String name;
  private final Guarantee guarantee;
  private final Random random;
  private final Map<String, String> values = new HashMap<>();
  private final TreeMap<Long, Map<String, String>> windowsByStart = new TreeMap<>();
  private final int millisPerRecord;
  private long now;

  Application(Broker broker, Path directory, Guarantee guarantee, Random random) throws Exception {
    this.broker = broker;
    this.directory = directory;
    this.name = directory.getFileName().toString();
    this.guarantee = guarantee;
    this.random = random;
    // After a kill, Kafka 4.4 restores a store from the offset of its newest segment. So it loses
    // the unflushed writes of older segments, on RocksDB too. Where it keeps the stores of a killed
    // instance, time runs so slowly that they have one segment.
    millisPerRecord = BrokerFixture.KAFKA_3 || guarantee == Guarantee.EXACTLY_ONCE ? 10 : 2;
    broker.createTopic(name, 1);
  }

  /** Starts the only instance on lissom's or RocksDB's jar. */
  Child start(String jar) throws IOException {
    // The state updater of Kafka 3.9 leaves a checkpoint file behind. After a kill, Kafka then
    // trusts
    // stores with uncommitted writes and applies these twice, on RocksDB too.
    boolean stateUpdater = !BrokerFixture.KAFKA_3 || guarantee == Guarantee.AT_LEAST_ONCE;
    return new Child(
        Files.createTempDirectory(directory, "instance"),
        jar + File.pathSeparator + Child.CLASS_PATH,
        ThreeStores.class.getName(),
        "application.id=" + name,
        "bootstrap.servers=" + broker.address(),
        "state.dir=" + directory,
        "__state.updater.enabled__=" + stateUpdater,
        "processing.guarantee="
            + (guarantee == Guarantee.AT_LEAST_ONCE ? "at_least_once" : "exactly_once_v2"),
        "enable.transactional.statestores=" + (guarantee == Guarantee.TRANSACTIONAL_STORES));
  }

  Path stateDirectory() {
    return directory.resolve(name);
  }

  /** Sends random records, and applies them to the model. */
  void send(int records) {
    try (Producer<String, String> producer = broker.newProducer(new StringSerializer())) {
      for (int i = 0; i < records; i++) {
        now += millisPerRecord;
        // Most keys are rare, so that a later write seldom hides a lost one.
        String key = "key" + random.nextInt(random.nextInt(4) == 0 ? 500 : 100_000);
        String value = random.nextInt(8) == 0 ? null : now + ".".repeat(1 + random.nextInt(100));
        producer.send(new ProducerRecord<>(name, 0, now, key, value));
        long start = now - now % ThreeStores.WINDOW_MILLIS;
        apply(values, key, value);
        apply(windowsByStart.computeIfAbsent(start, unused -> new HashMap<>()), key, value);
      }
    }
  }

  /** Sends records, and kills the instance at a random point in the middle of them. */
  void killWhileWriting(Child instance) throws Exception {
    long time = now + 1000L * random.nextInt(5, 15) * millisPerRecord;
    send(20_000);
    instance.awaitOutput("Reached " + time + ".");
    instance.kill();
  }

  private void apply(Map<String, String> store, String key, String value) {
    if (value == null) {
      store.remove(key);
    } else if (guarantee == Guarantee.AT_LEAST_ONCE) {
      store.put(key, value);
    } else {
      store.merge(key, value, String::concat);
    }
  }

  /** Lets the instance process all input, and compares each entry of its stores with the model. */
  void assertMatchesModel(Child instance) throws Exception {
    Path file = Files.createTempFile(directory, "dump", ".txt");
    try (Producer<String, String> producer = broker.newProducer(new StringSerializer())) {
      producer.send(new ProducerRecord<>(name, 0, now, null, file.toString())).get();
    }
    instance.awaitOutput("Dumped " + file.getFileName());

    List<String> expected = new ArrayList<>();
    values.forEach((key, value) -> expected.add("value " + key + " " + value));
    for (var window : windowsByStart.tailMap(now - ThreeStores.DUMPED_MILLIS).entrySet()) {
      for (String store : List.of("window ", "session ")) {
        String prefix = store + window.getKey() + " ";
        window.getValue().forEach((key, value) -> expected.add(prefix + key + " " + value));
      }
    }
    assertIterableEquals(
        expected.stream().sorted().toList(), Files.readAllLines(file).stream().sorted().toList());
  }

  /** Did Kafka go on from the key-value store on disk, instead of reading its whole changelog? */
  static boolean keptItsState(Child instance) throws IOException {
    assertTrue(instance.output().contains("Restoring values from "));
    return !instance.output().contains("Restoring values from 0.");
  }
}

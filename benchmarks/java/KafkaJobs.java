package io.lissom.bench;

import io.lissom.streams.Broker;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Properties;
import java.util.SplittableRandom;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import org.apache.kafka.clients.producer.Producer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.serialization.ByteArrayDeserializer;
import org.apache.kafka.common.serialization.ByteArraySerializer;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.streams.KafkaStreams;
import org.apache.kafka.streams.Topology;
import org.apache.kafka.streams.TopologyTestDriver;
import org.apache.kafka.streams.errors.StreamsUncaughtExceptionHandler.StreamThreadExceptionResponse;
import org.apache.kafka.streams.processor.StateStore;
import org.apache.kafka.streams.processor.api.Processor;
import org.apache.kafka.streams.processor.api.ProcessorContext;
import org.apache.kafka.streams.processor.api.Record;
import org.apache.kafka.streams.state.StoreBuilder;
import org.rocksdb.RocksDB;

/**
 * The workloads of Kafka Streams. Records are a millisecond apart, and have 200 random bytes. Their
 * keys are uniformly random, and there are half as many keys as records. The measured time ends
 * when the stores are closed, so it includes their last flush.
 */
public final class KafkaJobs {
  private static final String TOPIC = "input";
  private static final int VALUE_BYTES = 200;

  private final Properties settings = new Properties();
  private final List<StateStore> stores = new ArrayList<>();
  private final CompletableFuture<Void> done = new CompletableFuture<>();
  private final Path directory;
  private final int records;
  private long answer;

  private KafkaJobs(Path directory, int records) {
    this.directory = directory;
    this.records = records;
    settings.put("application.id", "bench");
    settings.put("state.dir", directory.resolve("state").toString());
  }

  /** Takes the name of a workload, an empty directory and the scale. */
  public static void main(String[] args) throws Exception {
    String workload = args[0];
    int records = List.of("session", "topology").contains(workload) ? 700_000 : 1_200_000;
    KafkaJobs jobs =
        new KafkaJobs(Path.of(args[1]), (int) Math.max(2, records * Double.parseDouble(args[2])));
    RocksDB.loadLibrary();
    switch (workload) {
      case "key-value" -> jobs.runStores(KafkaStore.KEY_VALUE, 1);
      case "window" -> jobs.runStores(KafkaStore.WINDOW, 1);
      case "session" -> jobs.runStores(KafkaStore.SESSION, 1);
      case "partitions" -> jobs.runStores(KafkaStore.KEY_VALUE, 100);
      case "topology" -> jobs.runTopology();
      default -> throw new IllegalArgumentException("There is no workload " + workload);
    }
  }

  /**
   * Calls one store for each partition directly. Kafka's test driver only opens and closes them.
   */
  private void runStores(KafkaStore kind, int partitions) {
    Topology topology = topology(Collections.nCopies(partitions, kind), false);
    TopologyTestDriver driver = new TopologyTestDriver(topology, settings);
    Meter meter = Meter.start();
    generate(record -> {
      int partition = Math.floorMod(record.key().hashCode(), partitions);
      answer += kind.update(stores.get(partition), record);
    });
    driver.close();
    meter.finish(answer);
  }

  /** Runs all three kinds with their changelogs. The broker's process is not measured. */
  private void runTopology() throws Exception {
    try (Broker broker = new Broker(directory.resolve("broker"))) {
      broker.createTopic(TOPIC, 1);
      try (Producer<String, byte[]> producer = broker.newProducer(new ByteArraySerializer())) {
        generate(
            r -> producer.send(new ProducerRecord<>(TOPIC, 0, r.timestamp(), r.key(), r.value())));
      }
      settings.put("bootstrap.servers", broker.address());
      Meter meter = Meter.start();
      try (var streams = new KafkaStreams(topology(List.of(KafkaStore.values()), true), settings)) {
        streams.setUncaughtExceptionHandler(error -> {
          done.completeExceptionally(error);
          return StreamThreadExceptionResponse.SHUTDOWN_CLIENT;
        });
        streams.start();
        done.get();
      }
      meter.finish(answer);
    }
  }

  private void generate(Consumer<Record<String, byte[]>> sink) {
    SplittableRandom random = new SplittableRandom(1);
    for (int time = 0; time < records; time++) {
      ByteBuffer value = ByteBuffer.allocate(VALUE_BYTES);
      while (value.hasRemaining()) {
        value.putLong(random.nextLong());
      }
      String key = "user-" + (1_000_000_000 + random.nextInt(records / 2));
      sink.accept(new Record<>(key, value.array(), time));
    }
  }

  private Topology topology(List<KafkaStore> kinds, boolean changelogs) {
    Topology topology =
        new Topology()
            .addSource("source", new StringDeserializer(), new ByteArrayDeserializer(), TOPIC)
            .addProcessor("update", () -> new UpdateAll(kinds), "source");
    for (int i = 0; i < kinds.size(); i++) {
      StoreBuilder<?> store = kinds.get(i).builder("store-" + i);
      if (!changelogs) {
        store.withLoggingDisabled();
      }
      topology.addStateStore(store, "update");
    }
    return topology;
  }

  private final class UpdateAll implements Processor<String, byte[], Void, Void> {
    private final List<KafkaStore> kinds;

    UpdateAll(List<KafkaStore> kinds) {
      this.kinds = kinds;
    }

    @Override
    public void init(ProcessorContext<Void, Void> context) {
      for (int i = 0; i < kinds.size(); i++) {
        stores.add(context.getStateStore("store-" + i));
      }
    }

    @Override
    public void process(Record<String, byte[]> record) {
      for (int i = 0; i < kinds.size(); i++) {
        answer += kinds.get(i).update(stores.get(i), record);
      }
      if (record.timestamp() == records - 1) {
        done.complete(null);
      }
    }
  }
}

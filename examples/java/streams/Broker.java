package io.lissom.streams;

import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ExecutionException;
import kafka.Kafka;
import kafka.tools.StorageTool;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.Producer;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.serialization.Serializer;
import org.apache.kafka.common.serialization.StringSerializer;

/** A real Kafka broker in a process of its own, which listens only on loopback. */
public final class Broker implements AutoCloseable {
  private static final String HOST = "127.0.0.1";
  private static final String SETTINGS =
      """
      node.id=1
      process.roles=broker,controller
      listeners=PLAINTEXT://%1$s,CONTROLLER://%2$s
      advertised.listeners=PLAINTEXT://%1$s
      controller.listener.names=CONTROLLER
      controller.quorum.voters=1@%2$s
      log.dirs=%3$s
      log.retention.ms=-1
      log.cleaner.dedupe.buffer.size=8388608
      group.initial.rebalance.delay.ms=0
      offsets.topic.num.partitions=1
      offsets.topic.replication.factor=1
      transaction.state.log.num.partitions=1
      transaction.state.log.replication.factor=1
      transaction.state.log.min.isr=1
      transaction.abort.timed.out.transaction.cleanup.interval.ms=1000
      """;

  private final String address;
  private final Child process;

  /** Starts a broker with its files in a new directory, and waits until it serves. */
  public Broker(Path directory) throws IOException, InterruptedException {
    String controller;
    try (ServerSocket first = freePort();
        ServerSocket second = freePort()) {
      address = HOST + ":" + first.getLocalPort();
      controller = HOST + ":" + second.getLocalPort();
    }
    Path file = Files.createDirectories(directory).resolve("server.properties");
    Files.writeString(file, SETTINGS.formatted(address, controller, directory.resolve("topics")));
    process = new Child(directory, Child.CLASS_PATH, Broker.class.getName(), file.toString());
    process.awaitOutput("Kafka Server started");
  }

  private static ServerSocket freePort() throws IOException {
    return new ServerSocket(0, 1, InetAddress.getByName(HOST));
  }

  /** Runs in the broker's process. It formats the directory and then serves. */
  public static void main(String[] args) {
    String[] format = {"format", "--config=" + args[0], "--cluster-id=" + Uuid.randomUuid()};
    StorageTool.execute(format, System.out);
    Kafka.main(args);
  }

  /** Returns the value of bootstrap.servers for clients. */
  public String address() {
    return address;
  }

  /** Creates a topic with one replica. */
  public void createTopic(String name, int partitions)
      throws ExecutionException, InterruptedException {
    try (Admin admin = Admin.create(Map.of("bootstrap.servers", address))) {
      admin.createTopics(List.of(new NewTopic(name, partitions, (short) 1))).all().get();
    }
  }

  /** Returns a producer of records whose keys are strings. The caller closes it. */
  public <V> Producer<String, V> newProducer(Serializer<V> values) {
    // With one request at a time, a retry on a new topic cannot fall behind later records.
    Map<String, Object> settings =
        Map.of(
            "bootstrap.servers",
            address,
            "max.in.flight.requests.per.connection",
            1,
            "batch.size",
            1 << 17);
    return new KafkaProducer<>(settings, new StringSerializer(), values);
  }

  @Override
  public void close() {
    process.kill();
  }
}

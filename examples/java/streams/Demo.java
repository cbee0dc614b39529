package io.lissom.streams;

import java.io.IOException;
import java.net.URL;
import java.nio.file.Path;
import java.time.Instant;
import java.util.List;
import java.util.concurrent.TimeoutException;
import java.util.function.BooleanSupplier;
import org.apache.kafka.streams.KafkaStreams;
import org.rocksdb.RocksDB;

/**
 * Starts a broker and two instances of {@link PageViews}, kills one while views arrive, and checks
 * that each view is counted exactly once.
 */
public final class Demo {
  private final Traffic traffic;

  private Demo(Traffic traffic) {
    this.traffic = traffic;
  }

  /** Takes a directory for the files of all processes. */
  public static void main(String[] args) throws Exception {
    Path directory = Path.of(args[0]);
    System.out.println(jarOf(KafkaStreams.class) + " runs on " + jarOf(RocksDB.class) + ".");

    say("1. Starting a broker on loopback.");
    try (Broker broker = new Broker(directory.resolve("broker"))) {
      broker.createTopic(PageViews.VIEWS, Traffic.PARTITIONS);
      broker.createTopic(PageViews.COUNTS, Traffic.PARTITIONS);

      say("2. Starting the instances A and B, which share the partitions and count page views.");
      try (Child a = startInstance("A", broker, directory);
          Child b = startInstance("B", broker, directory);
          Traffic traffic = new Traffic(broker)) {
        new Demo(traffic).failOver(a, b);
      }
    }
  }

  private static Path jarOf(Class<?> type) {
    URL jar = type.getProtectionDomain().getCodeSource().getLocation();
    return Path.of(jar.getPath()).getFileName();
  }

  private static Child startInstance(String name, Broker broker, Path parent) throws IOException {
    Path directory = parent.resolve(name);
    String state = directory.resolve("state").toString();
    return new Child(
        directory, Child.CLASS_PATH, PageViews.class.getName(), name, broker.address(), state);
  }

  private void failOver(Child a, Child b) throws Exception {
    runUntil(
        () -> traffic.checked() >= 50_000 && traffic.owners().containsAll(List.of("A", "B")), a, b);

    say("3. Killing A with SIGKILL. Its partitions wait until its session and transaction expire.");
    a.kill();
    runUntil(() -> traffic.owners().stream().allMatch("B"::equals), b);

    say("4. B has restored A's stores from their changelog, and catches up.");
    traffic.stopSending();
    runUntil(() -> traffic.backlog() == 0, b);

    say("5. Stopping B, and reading to the end in case it counted anything twice.");
    b.stop();
    runUntil(traffic::hasReadEverything);

    say(
        "All %,d counts of %,d pages are right. No view was lost or counted twice.",
        traffic.checked(), Traffic.PAGES);
  }

  /** Keeps the traffic going, and shows its progress. Fails if one of the instances dies. */
  private void runUntil(BooleanSupplier done, Child... instances)
      throws IOException, TimeoutException {
    Instant deadline = Instant.now().plus(Child.TIMEOUT);
    Instant shown = Instant.now();
    while (!done.getAsBoolean()) {
      traffic.step();
      for (Child instance : instances) {
        instance.checkAlive();
      }
      Instant now = Instant.now();
      if (now.isAfter(deadline)) {
        throw new TimeoutException("This step did not end. Counts missing: " + traffic.backlog());
      }
      if (now.isAfter(shown.plusSeconds(3))) {
        System.out.println(traffic);
        shown = now;
      }
    }
    System.out.println(traffic);
  }

  private static void say(String format, Object... arguments) {
    System.out.printf("%n" + format + "%n", arguments);
  }
}

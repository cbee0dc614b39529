package io.lissom.engines.kafka;

import io.lissom.streams.Broker;
import java.nio.file.Path;
import java.util.Random;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.io.CleanupMode;
import org.junit.jupiter.api.io.TempDir;

/** Gives the tests of a class one broker, and each a directory, which stays if the test fails. */
abstract class BrokerFixture {
  static final String LISSOM = System.getProperty("lissom.jar");
  static final boolean KAFKA_3 = System.getProperty("kafka.version").startsWith("3.");

  private static long seed;
  private static Broker broker;

  final Random random = new Random(seed);

  @TempDir(cleanup = CleanupMode.ON_SUCCESS)
  Path directory;

  @BeforeAll
  static void startBroker(@TempDir Path files) throws Exception {
    String given = System.getenv("LISSOM_SEED");
    seed = given == null ? new Random().nextInt(Integer.MAX_VALUE) : Long.parseUnsignedLong(given);
    System.out.println("LISSOM_SEED=" + seed);
    broker = new Broker(files);
  }

  @AfterAll
  static void stopBroker() {
    broker.close();
  }

  Application newApplication(Application.Guarantee guarantee) throws Exception {
    return new Application(broker, directory, guarantee, random);
  }
}

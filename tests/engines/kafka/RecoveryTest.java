package io.lissom.engines.kafka;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.junit.jupiter.api.Assumptions.assumeFalse;

import io.lissom.engines.kafka.Application.Guarantee;
import io.lissom.streams.Child;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** An instance starts again on its own state directory. */
class RecoveryTest extends BrokerFixture {
  private static final int KILLS = 2;

  @ParameterizedTest
  @EnumSource
  void storesMatchTheModelAfterKillsAndAfterAShutdown(Guarantee guarantee) throws Exception {
    assumeFalse(KAFKA_3 && guarantee == Guarantee.TRANSACTIONAL_STORES, "They need Kafka 4.4.");
    Application application = newApplication(guarantee);
    try (Child instance = application.start(LISSOM)) {
      application.send(10_000);
      application.assertMatchesModel(instance);
      application.killWhileWriting(instance);
    }
    for (int kills = 1; kills <= KILLS; kills++) {
      try (Child instance = application.start(LISSOM)) {
        application.assertMatchesModel(instance);
        // Kafka discards stores that may hold uncommitted writes. It trusts the others.
        assertEquals(guarantee != Guarantee.EXACTLY_ONCE, Application.keptItsState(instance));
        if (kills < KILLS) {
          application.killWhileWriting(instance);
        } else {
          instance.stop();
        }
      }
    }
    try (Child instance = application.start(LISSOM)) {
      application.send(1000);
      application.assertMatchesModel(instance);
      assertTrue(Application.keptItsState(instance));
    }
  }
}

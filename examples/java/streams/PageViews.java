package io.lissom.streams;

import java.util.Properties;
import org.apache.kafka.clients.consumer.ConsumerConfig;
import org.apache.kafka.common.serialization.Serdes;
import org.apache.kafka.streams.KafkaStreams;
import org.apache.kafka.streams.StreamsBuilder;
import org.apache.kafka.streams.StreamsConfig;
import org.apache.kafka.streams.kstream.Materialized;

/**
 * An ordinary program of Kafka Streams that counts the views of each page. It keeps the counts in
 * lissom only because pom.xml names that jar in place of RocksDB's.
 */
public final class PageViews {
  /** The input has a record for each view, whose key is the page. */
  static final String VIEWS = "views";

  /** The output has each new count with the name of the instance, such as "17 by A". */
  static final String COUNTS = "counts";

  private PageViews() {}

  /** Takes a name for this instance, the address of the broker, and a directory for the state. */
  public static void main(String[] args) {
    String name = args[0];
    StreamsBuilder builder = new StreamsBuilder();
    builder.stream(VIEWS)
        .groupByKey()
        .count(Materialized.as("views-by-page"))
        .toStream()
        .mapValues(count -> count + " by " + name)
        .to(COUNTS);

    KafkaStreams streams = new KafkaStreams(builder.build(), settings(args[1], args[2]));
    Runtime.getRuntime().addShutdownHook(new Thread(streams::close));
    streams.start();
  }

  private static Properties settings(String broker, String stateDirectory) {
    Properties settings = new Properties();
    settings.put(StreamsConfig.APPLICATION_ID_CONFIG, "page-views");
    settings.put(StreamsConfig.BOOTSTRAP_SERVERS_CONFIG, broker);
    settings.put(StreamsConfig.STATE_DIR_CONFIG, stateDirectory);
    settings.put(StreamsConfig.PROCESSING_GUARANTEE_CONFIG, StreamsConfig.EXACTLY_ONCE_V2);
    settings.put(StreamsConfig.DEFAULT_KEY_SERDE_CLASS_CONFIG, Serdes.StringSerde.class);
    settings.put(StreamsConfig.DEFAULT_VALUE_SERDE_CLASS_CONFIG, Serdes.StringSerde.class);
    // Without Kafka's cache, each view reads and writes the store, and each count is published.
    settings.put(StreamsConfig.STATESTORE_CACHE_MAX_BYTES_CONFIG, 0);
    // A new instance gets its partitions at once, and a dead one loses them after six seconds.
    settings.put(StreamsConfig.ACCEPTABLE_RECOVERY_LAG_CONFIG, Long.MAX_VALUE);
    settings.put(ConsumerConfig.SESSION_TIMEOUT_MS_CONFIG, 6000);
    settings.put(ConsumerConfig.HEARTBEAT_INTERVAL_MS_CONFIG, 1000);
    return settings;
  }
}

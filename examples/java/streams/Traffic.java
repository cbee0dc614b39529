package io.lissom.streams;

import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.stream.IntStream;
import org.apache.kafka.clients.consumer.Consumer;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.Producer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.common.serialization.StringSerializer;

/**
 * Sends views of random pages, and checks each committed count that comes back. The counts of a
 * page must go 1, 2, 3 and so on, and end at the number of its views.
 */
final class Traffic implements AutoCloseable {
  static final int PAGES = 20_000;
  static final int PARTITIONS = 4;
  private static final int MAX_BACKLOG = 20_000;

  private final Random random = new Random(1);
  private final long[] views = new long[PAGES];
  private final long[] counts = new long[PAGES];
  private final String[] owners = new String[PARTITIONS];
  private final Producer<String, String> producer;
  private final Consumer<String, String> consumer;
  private long sent;
  private long checked;
  private boolean sending = true;

  Traffic(Broker broker) {
    Arrays.fill(owners, "-");
    producer = broker.newProducer(new StringSerializer());
    Map<String, Object> settings =
        Map.of("bootstrap.servers", broker.address(), "isolation.level", "read_committed");
    consumer = new KafkaConsumer<>(settings, new StringDeserializer(), new StringDeserializer());
    consumer.assign(
        IntStream.range(0, PARTITIONS)
            .mapToObj(i -> new TopicPartition(PageViews.COUNTS, i))
            .toList());
    consumer.seekToBeginning(consumer.assignment());
  }

  /** Sends some views, and checks the counts that have arrived. */
  void step() {
    for (int i = 0; sending && i < 250 && backlog() < MAX_BACKLOG; i++) {
      int page = random.nextInt(PAGES);
      producer.send(new ProducerRecord<>(PageViews.VIEWS, Integer.toString(page), "viewed"));
      views[page]++;
      sent++;
    }
    consumer.poll(Duration.ofMillis(50)).forEach(this::check);
  }

  private void check(ConsumerRecord<String, String> record) {
    int page = Integer.parseInt(record.key());
    String[] countAndOwner = record.value().split(" by ");
    long count = Long.parseLong(countAndOwner[0]);
    if (count != counts[page] + 1 || count > views[page]) {
      throw new AssertionError(
          "Page %d has %d views, and its count went from %d to %s."
              .formatted(page, views[page], counts[page], record.value()));
    }
    counts[page] = count;
    owners[record.partition()] = countAndOwner[1];
    checked++;
  }

  void stopSending() {
    sending = false;
  }

  long checked() {
    return checked;
  }

  /** No count exceeds its views, so a backlog of zero means that all pages are right. */
  long backlog() {
    return sent - checked;
  }

  /** Returns for each partition the instance that published its latest count. */
  List<String> owners() {
    return List.of(owners);
  }

  boolean hasReadEverything() {
    return consumer.endOffsets(consumer.assignment()).entrySet().stream()
        .allMatch(end -> consumer.position(end.getKey()) >= end.getValue());
  }

  @Override
  public String toString() {
    return "%,10d views sent %,10d counts checked    partitions counted by %s"
        .formatted(sent, checked, String.join(" ", owners));
  }

  @Override
  public void close() {
    producer.close(Duration.ZERO);
    consumer.close();
  }
}

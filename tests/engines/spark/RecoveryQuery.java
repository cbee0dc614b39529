package io.lissom.engines;

import static org.apache.spark.sql.functions.count;
import static org.apache.spark.sql.functions.expr;
import static org.apache.spark.sql.functions.max;
import static org.apache.spark.sql.functions.sum;

import java.util.HashMap;
import java.util.List;
import java.util.LongSummaryStatistics;
import java.util.Map;
import java.util.concurrent.CopyOnWriteArrayList;
import org.apache.spark.api.java.function.VoidFunction2;
import org.apache.spark.sql.Dataset;
import org.apache.spark.sql.Row;
import org.apache.spark.sql.SparkSession;
import org.apache.spark.sql.streaming.StreamingQuery;

/**
 * A streaming aggregation that runs until it is killed. After each batch, all its state is compared
 * with a model that follows from the batch's number. A difference ends the process with status 1.
 *
 * <p>The arguments are a seed and the location of the checkpoints.
 */
public final class RecoveryQuery {
  private static final int KEYS = 30_000;
  private static final int ROWS_PER_BATCH = 5000;
  private static final int BATCHES = 5;
  private static final int PRIME = 1_000_003;

  private RecoveryQuery() {}

  /** Runs the query, and kills the process after some batches. */
  public static void main(String[] args) throws Exception {
    long seed = Long.parseLong(args[0]) % PRIME;
    List<Long> compared = new CopyOnWriteArrayList<>();
    VoidFunction2<Dataset<Row>, Long> sink =
        (state, batch) -> {
          compare(state.collectAsList(), model(seed, batch));
          compared.add(batch);
        };
    StreamingQuery query =
        SparkSession.builder()
            .getOrCreate()
            .readStream()
            .format("rate-micro-batch")
            .option("rowsPerBatch", ROWS_PER_BATCH)
            .load()
            .groupBy(expr("value * (value + %d) %% %d %% %d".formatted(seed, PRIME, KEYS)))
            .agg(count("value"), sum("value"), max("value"))
            .writeStream()
            .outputMode("complete")
            .option("checkpointLocation", args[1])
            .foreachBatch(sink)
            .start();
    while (compared.size() < BATCHES) {
      if (query.awaitTermination(50)) {
        throw new IllegalStateException("The query has ended.");
      }
    }
    if (!query.lastProgress().stateOperators()[0].customMetrics().containsKey("rocksdbPutCount")) {
      throw new IllegalStateException("The query uses another state store.");
    }
    System.out.println("The state equals the model from position " + compared.get(0));
    Crash.within(1000);
  }

  private static Map<Long, LongSummaryStatistics> model(long seed, long batch) {
    Map<Long, LongSummaryStatistics> groups = new HashMap<>();
    for (long value = 0; value < (batch + 1) * ROWS_PER_BATCH; value++) {
      long key = value * (value + seed) % PRIME % KEYS;
      groups.computeIfAbsent(key, k -> new LongSummaryStatistics()).accept(value);
    }
    return groups;
  }

  private static void compare(List<Row> state, Map<Long, LongSummaryStatistics> model) {
    for (Row row : state) {
      LongSummaryStatistics group = model.remove(row.getLong(0));
      if (group == null
          || group.getCount() != row.getLong(1)
          || group.getSum() != row.getLong(2)
          || group.getMax() != row.getLong(3)) {
        Crash.fail("The state has " + row + " instead of " + group + ".");
      }
    }
    if (!model.isEmpty()) {
      Crash.fail("The state lacks " + model.size() + " keys.");
    }
  }
}

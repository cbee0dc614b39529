package io.lissom.bench;

import static org.apache.spark.sql.functions.count;
import static org.apache.spark.sql.functions.expr;
import static org.apache.spark.sql.functions.max;
import static org.apache.spark.sql.functions.sum;

import java.util.concurrent.atomic.LongAdder;
import org.apache.spark.api.java.function.VoidFunction2;
import org.apache.spark.sql.Dataset;
import org.apache.spark.sql.Row;
import org.apache.spark.sql.SparkSession;
import org.apache.spark.sql.execution.streaming.state.StateStore;

/**
 * A streaming aggregation of Spark in which each row updates three numbers of a uniformly random
 * key. Spark's settings are the flags in tests/engines/spark.
 */
public final class SparkQuery {
  private static final int BATCHES = 8;
  private static final int ROWS_PER_BATCH = 100_000;
  private static final int KEYS = 1_000_000;

  private SparkQuery() {}

  /** Takes an empty directory and a factor for the size. */
  public static void main(String[] args) throws Exception {
    double scale = Double.parseDouble(args[1]);
    SparkSession spark = SparkSession.builder().config("spark.local.dir", args[0]).getOrCreate();
    Dataset<Row> groups =
        spark
            .readStream()
            .format("rate-micro-batch")
            .option("rowsPerBatch", Math.round(ROWS_PER_BATCH * scale))
            .load()
            .groupBy(expr("pmod(xxhash64(value), " + Math.round(KEYS * scale) + ")"))
            .agg(count("value"), sum("value"), max("value"));
    LongAdder answer = new LongAdder();
    Meter meter = Meter.start();
    VoidFunction2<Dataset<Row>, Long> sink =
        (changed, batch) -> {
          answer.add(changed.selectExpr("sum(hash(*))").first().getLong(0));
          if (batch == BATCHES - 1) {
            meter.finish(answer.sum());
            // Spark leaves its stores open. RocksDB aborts if a compaction runs during the exit.
            StateStore.stop();
            // The source has no end.
            System.exit(0);
          }
        };
    groups
        .writeStream()
        .outputMode("update")
        .option("checkpointLocation", args[0] + "/saved")
        .foreachBatch(sink)
        .start()
        .awaitTermination();
  }
}

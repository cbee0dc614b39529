package io.lissom.bench;

import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.SplittableRandom;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.LongAdder;
import org.apache.flink.api.common.JobID;
import org.apache.flink.api.common.functions.OpenContext;
import org.apache.flink.api.common.state.ValueState;
import org.apache.flink.api.common.state.ValueStateDescriptor;
import org.apache.flink.api.common.typeinfo.Types;
import org.apache.flink.configuration.Configuration;
import org.apache.flink.runtime.minicluster.MiniCluster;
import org.apache.flink.runtime.minicluster.MiniClusterConfiguration;
import org.apache.flink.streaming.api.environment.StreamExecutionEnvironment;
import org.apache.flink.streaming.api.functions.KeyedProcessFunction;
import org.apache.flink.util.Collector;

/**
 * A job of Flink in which each record reads and writes the value of a uniformly random key. The
 * state has 128 MiB of memory. Checkpoints follow the number of records and not the clock, so that
 * the slower jar does not take more of them.
 */
public final class FlinkJob {
  private static final int RECORDS = 1_200_000;
  private static final int KEYS = 1_000_000;
  private static final int VALUE_BYTES = 200;
  private static final int PARTS = 4;
  private static final Semaphore finishedParts = new Semaphore(0);
  private static final LongAdder answer = new LongAdder();

  private FlinkJob() {}

  /** Takes an empty directory and a factor for the size. */
  public static void main(String[] args) throws Exception {
    long records = PARTS * (long) Math.ceil(RECORDS * Double.parseDouble(args[1]) / PARTS);
    long keys = records * KEYS / RECORDS;
    Configuration settings = settings(Path.of(args[0]));
    var environment = new StreamExecutionEnvironment(settings).setParallelism(1);
    environment
        .fromSequence(1, Long.MAX_VALUE)
        .filter(event -> isRecord(event, records))
        .keyBy(event -> new SplittableRandom(event).nextLong(keys), Types.LONG)
        .process(new Count(records / PARTS));
    var graph = environment.getStreamGraph().getJobGraph();
    var cluster =
        new MiniCluster(
            new MiniClusterConfiguration.Builder()
                .setConfiguration(settings)
                .setCommonBindAddress("127.0.0.1")
                .build());
    cluster.start();
    try {
      Meter meter = Meter.start();
      finish(cluster, cluster.submitJob(graph).get().getJobID());
      meter.finish(answer.sum());
    } finally {
      cluster.close();
    }
  }

  /** After the last record the source idles, because a job that has ended takes no checkpoint. */
  private static boolean isRecord(long event, long records) throws InterruptedException {
    if (event > records) {
      Thread.sleep(10);
    }
    return event <= records;
  }

  /** Takes a checkpoint between the parts of the input, and ends the job after the last part. */
  private static void finish(MiniCluster cluster, JobID job) throws Exception {
    var result = cluster.requestJobResult(job);
    for (int part = 1; part <= PARTS; part++) {
      while (!finishedParts.tryAcquire(1, TimeUnit.SECONDS)) {
        if (result.isDone()) {
          throw new IllegalStateException(
              "The job has failed.", result.get().getSerializedThrowable().orElse(null));
        }
      }
      if (part < PARTS) {
        cluster.triggerCheckpoint(job).get();
      }
    }
    cluster.cancelJob(job).get();
    result.get();
  }

  private static Configuration settings(Path directory) {
    Configuration settings = new Configuration();
    settings.setString("jobmanager.bind-host", "127.0.0.1");
    settings.setString("rest.bind-address", "127.0.0.1");
    settings.setString("rest.bind-port", "0");
    settings.setString("io.tmp.dirs", directory.toString());
    settings.setString("restart-strategy.type", "none");
    settings.setString(
        "execution.checkpointing.dir", directory.resolve("saved").toUri().toString());
    settings.setString("execution.checkpointing.incremental", "true");
    settings.setString("state.backend.type", "rocksdb");
    settings.setString("taskmanager.memory.managed.size", "128m");
    // Without these, RocksDB reads its indexes again and again, and the comparison is unfair.
    settings.setString("state.backend.rocksdb.use-bloom-filter", "true");
    settings.setString("state.backend.rocksdb.memory.partitioned-index-filters", "true");
    return settings;
  }

  /** Keeps a count at the start of each value. The rest is random. */
  private static final class Count extends KeyedProcessFunction<Long, Long, Long> {
    private static final long serialVersionUID = 1;
    private final long recordsPerPart;
    private transient ValueState<byte[]> state;

    Count(long recordsPerPart) {
      this.recordsPerPart = recordsPerPart;
    }

    @Override
    public void open(OpenContext context) {
      state = getRuntimeContext().getState(new ValueStateDescriptor<>("count", byte[].class));
    }

    @Override
    public void processElement(Long event, Context context, Collector<Long> out) throws Exception {
      byte[] old = state.value();
      long count = old == null ? 1 : ByteBuffer.wrap(old).getLong() + 1;
      ByteBuffer value = ByteBuffer.allocate(VALUE_BYTES).putLong(count);
      SplittableRandom random = new SplittableRandom(event);
      while (value.hasRemaining()) {
        value.putLong(random.nextLong());
      }
      state.update(value.array());
      answer.add(count * event);
      if (event % recordsPerPart == 0) {
        finishedParts.release();
      }
    }
  }
}

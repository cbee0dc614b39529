package io.lissom.engines;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicLong;
import org.apache.flink.api.common.eventtime.Watermark;
import org.apache.flink.api.common.eventtime.WatermarkGenerator;
import org.apache.flink.api.common.eventtime.WatermarkOutput;
import org.apache.flink.api.common.eventtime.WatermarkStrategy;
import org.apache.flink.api.common.functions.OpenContext;
import org.apache.flink.api.common.state.CheckpointListener;
import org.apache.flink.api.common.state.ListState;
import org.apache.flink.api.common.state.ListStateDescriptor;
import org.apache.flink.api.common.state.MapState;
import org.apache.flink.api.common.state.MapStateDescriptor;
import org.apache.flink.api.common.state.ValueState;
import org.apache.flink.api.common.state.ValueStateDescriptor;
import org.apache.flink.api.common.typeinfo.Types;
import org.apache.flink.core.execution.JobClient;
import org.apache.flink.core.execution.SavepointFormatType;
import org.apache.flink.streaming.api.TimerService;
import org.apache.flink.streaming.api.environment.StreamExecutionEnvironment;
import org.apache.flink.streaming.api.functions.KeyedProcessFunction;
import org.apache.flink.util.Collector;

/**
 * A job that changes values, lists, maps and timers at random until it is killed. Each key gets one
 * event in each round, and then all its state is compared with a {@link ModelledState}. A
 * difference ends the process with status 1. Event time is the number of the round.
 *
 * <p>The arguments are a seed and, optionally, a directory for a canonical savepoint.
 */
public final class RecoveryJob {
  private static final int KEYS = 3000;
  // Within so many rounds, every timer that was restored is due.
  private static final int ROUNDS = 14;
  private static final AtomicLong firstEvent = new AtomicLong(Long.MAX_VALUE);
  private static final Map<Long, Integer> comparisons = new ConcurrentHashMap<>();
  private static final Set<Long> checkpoints = ConcurrentHashMap.newKeySet();

  private RecoveryJob() {}

  /** Runs the job, and kills the process once the state has been compared and saved. */
  public static void main(String[] args) throws Exception {
    var environment = StreamExecutionEnvironment.getExecutionEnvironment();
    environment
        .fromSequence(0, Integer.MAX_VALUE)
        .uid("events")
        .setParallelism(1)
        .assignTimestampsAndWatermarks(WatermarkStrategy.forGenerator(context -> new RoundEnds()))
        .uid("rounds")
        .keyBy(event -> event % KEYS, Types.LONG)
        .process(new Compare(Long.parseLong(args[0])))
        .uid("state");
    JobClient job = environment.executeAsync();
    Jobs.await(
        job,
        "all state has been compared",
        () -> comparisons.values().stream().filter(count -> count >= ROUNDS).count() == KEYS);
    checkpoints.clear();
    Jobs.await(job, "more checkpoints are complete", () -> checkpoints.size() >= 3);
    if (args.length > 1) {
      job.triggerSavepoint(args[1], SavepointFormatType.CANONICAL).get();
    }
    System.out.println("The state equals the model from position " + firstEvent);
    Crash.within(300);
  }

  private static final class RoundEnds implements WatermarkGenerator<Long> {
    @Override
    public void onEvent(Long event, long timestamp, WatermarkOutput output) {
      if (event % KEYS == KEYS - 1) {
        output.emitWatermark(new Watermark(event / KEYS));
      }
    }

    @Override
    public void onPeriodicEmit(WatermarkOutput output) {}
  }

  private static final class Compare extends KeyedProcessFunction<Long, Long, Long>
      implements CheckpointListener {
    private static final long serialVersionUID = 1;
    private final long seed;
    private transient Map<Long, ModelledState> models;
    private transient ValueState<String> value;
    private transient ListState<String> list;
    private transient MapState<Integer, String> map;

    Compare(long seed) {
      this.seed = seed;
    }

    @Override
    public void open(OpenContext context) {
      var runtime = getRuntimeContext();
      models = new HashMap<>();
      value = runtime.getState(new ValueStateDescriptor<>("value", Types.STRING));
      list = runtime.getListState(new ListStateDescriptor<>("list", Types.STRING));
      map = runtime.getMapState(new MapStateDescriptor<>("map", Types.INT, Types.STRING));
    }

    @Override
    public void processElement(Long event, Context context, Collector<Long> out) throws Exception {
      long key = context.getCurrentKey();
      long round = event / KEYS;
      ModelledState model = models.computeIfAbsent(key, k -> new ModelledState(seed, k, round));
      List<String> elements = new ArrayList<>();
      list.get().forEach(elements::add);
      Map<Integer, String> entries = new HashMap<>();
      map.entries().forEach(entry -> entries.put(entry.getKey(), entry.getValue()));
      expect(key, "value", model.value, value.value());
      expect(key, "list", model.list, elements);
      expect(key, "map", model.map, entries);
      expect(key, "overdue timers", Set.of(), model.timers.headSet(round));
      apply(model.change(round), round, context.timerService());
      firstEvent.accumulateAndGet(event, Math::min);
      comparisons.merge(key, 1, Integer::sum);
    }

    private void apply(ModelledState.Change change, long round, TimerService timers)
        throws Exception {
      switch (change.kind()) {
        case SET_VALUE -> value.update(change.text());
        case CLEAR_VALUE -> value.clear();
        case APPEND -> list.add(change.text());
        case REPLACE_LIST -> list.update(List.of(change.text()));
        case PUT -> map.put(change.slot(), change.text());
        case REMOVE -> map.remove(change.slot());
        case CLEAR_MAP -> map.clear();
        case SET_TIMER -> timers.registerEventTimeTimer(round + change.slot());
        case DELETE_TIMER -> timers.deleteEventTimeTimer(round + change.slot());
        default -> throw new AssertionError(change);
      }
    }

    @Override
    public void onTimer(long time, OnTimerContext context, Collector<Long> out) {
      long key = context.getCurrentKey();
      if (!models.containsKey(key)) {
        // The key's event of this round came before the checkpoint that was restored.
        long round = context.timerService().currentWatermark();
        models.put(key, new ModelledState(seed, key, round));
        models.get(key).change(round);
      }
      expect(key, "timer", models.get(key).timers.pollFirst(), time);
    }

    @Override
    public void notifyCheckpointComplete(long id) {
      checkpoints.add(id);
    }

    private static void expect(long key, String what, Object expected, Object actual) {
      if (!Objects.equals(expected, actual)) {
        Crash.fail("Key %d has the %s %s instead of %s.".formatted(key, what, actual, expected));
      }
    }
  }
}

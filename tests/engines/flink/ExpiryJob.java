package io.lissom.engines;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import org.apache.flink.api.common.functions.OpenContext;
import org.apache.flink.api.common.state.ListState;
import org.apache.flink.api.common.state.ListStateDescriptor;
import org.apache.flink.api.common.state.MapState;
import org.apache.flink.api.common.state.MapStateDescriptor;
import org.apache.flink.api.common.state.StateDescriptor;
import org.apache.flink.api.common.state.StateTtlConfig;
import org.apache.flink.api.common.state.ValueState;
import org.apache.flink.api.common.state.ValueStateDescriptor;
import org.apache.flink.api.common.typeinfo.Types;
import org.apache.flink.core.execution.JobClient;
import org.apache.flink.streaming.api.environment.StreamExecutionEnvironment;
import org.apache.flink.streaming.api.functions.KeyedProcessFunction;
import org.apache.flink.util.Collector;

/**
 * A job that shows that ordinary compactions remove expired state from the disk, and nothing else.
 *
 * <p>The first round writes a marker into each kind of state. Later rounds add their number, but
 * only for odd keys, so that some lists expire whole and others lose their first elements. Flink
 * itself removes expired state when it is read, so nothing is read until the markers have left the
 * files. The argument is the directory of the databases, which must not be compressed.
 */
public final class ExpiryJob {
  private static final int KEYS = 100;
  private static final Duration TTL = Duration.ofSeconds(6);
  private static final String IN_VALUE = "OldValue";
  private static final String IN_MAP = "OldEntry";
  private static final String IN_FIXED_LIST = "OldFixed";
  private static final String IN_VARYING_LIST = "OldVarying";
  private static final Set<String> MARKERS =
      Set.of(IN_VALUE, IN_MAP, IN_FIXED_LIST, IN_VARYING_LIST);
  private static final Set<Long> comparedKeys = ConcurrentHashMap.newKeySet();
  private static volatile boolean markersAreGone;

  private ExpiryJob() {}

  /** Returns only if the expired state has gone and the rest is still there. */
  public static void main(String[] args) throws Exception {
    Path directory = Path.of(args[0]);
    var environment = StreamExecutionEnvironment.getExecutionEnvironment().setParallelism(1);
    environment
        .fromSequence(0, Integer.MAX_VALUE)
        .map(ExpiryJob::slowly)
        .keyBy(event -> event % KEYS, Types.LONG)
        .process(new Write());
    JobClient job = environment.executeAsync();
    Jobs.await(job, "the files have all markers", () -> filesHave(directory, MARKERS));
    Jobs.await(job, "the files have no marker", () -> filesHave(directory, Set.of()));
    markersAreGone = true;
    Jobs.await(job, "unexpired state has been compared", () -> comparedKeys.size() == KEYS / 2);
    job.cancel().get();
  }

  private static Long slowly(Long event) throws InterruptedException {
    Thread.sleep(1);
    return event;
  }

  private static boolean filesHave(Path directory, Set<String> markers) throws IOException {
    Set<String> found = new HashSet<>();
    try (Stream<Path> tree = Files.find(directory, 9, (path, file) -> file.isRegularFile())) {
      for (Path file : tree.toList()) {
        MARKERS.stream().filter(Files.readString(file, ISO_8859_1)::contains).forEach(found::add);
      }
    } catch (NoSuchFileException | UncheckedIOException removedMeanwhile) {
      return false;
    }
    return found.equals(markers);
  }

  private static final class Write extends KeyedProcessFunction<Long, Long, Long> {
    private static final long serialVersionUID = 1;
    private transient List<Long> roundStartMillis;
    private transient ValueState<String> value;
    private transient MapState<Long, String> map;
    private transient ListState<Long> fixed;
    private transient ListState<String> varying;

    @Override
    public void open(OpenContext context) {
      var runtime = getRuntimeContext();
      roundStartMillis = new ArrayList<>();
      value = runtime.getState(expiring(new ValueStateDescriptor<>("value", Types.STRING)));
      map =
          runtime.getMapState(expiring(new MapStateDescriptor<>("map", Types.LONG, Types.STRING)));
      fixed = runtime.getListState(expiring(new ListStateDescriptor<>("fixed", Types.LONG)));
      varying = runtime.getListState(expiring(new ListStateDescriptor<>("varying", Types.STRING)));
    }

    private static <T extends StateDescriptor<?, ?>> T expiring(T descriptor) {
      descriptor.enableTimeToLive(StateTtlConfig.newBuilder(TTL).build());
      return descriptor;
    }

    @Override
    public void processElement(Long event, Context context, Collector<Long> out) throws Exception {
      long key = context.getCurrentKey();
      long round = event / KEYS;
      if (key == 0) {
        roundStartMillis.add(System.currentTimeMillis());
      }
      if (round == 0) {
        value.update(IN_VALUE);
        map.put(round, IN_MAP);
        fixed.add(ByteBuffer.wrap(IN_FIXED_LIST.getBytes(ISO_8859_1)).getLong());
        varying.add(IN_VARYING_LIST);
      } else if (key % 2 == 1) {
        if (markersAreGone) {
          compare(key, round);
        }
        // The value is written seldom, so that it meets the filter before it is read.
        if (isValueWritten(key, round)) {
          value.update(text(round));
        }
        map.put(round, text(round));
        fixed.add(round);
        varying.add(text(round));
      }
    }

    private void compare(long key, long round) throws Exception {
      List<String> values = Stream.ofNullable(value.value()).toList();
      List<String> entries = toList(map.values());
      List<Long> numbers = toList(fixed.get());
      List<String> texts = toList(varying.get());
      long expiredMillis = System.currentTimeMillis() - TTL.toMillis();
      List<Long> unexpired =
          LongStream.range(1, round)
              .filter(past -> roundStartMillis.get((int) past) > expiredMillis)
              .boxed()
              .toList();
      expectEnd(numbers, unexpired);
      expectEnd(texts, unexpired.stream().map(Write::text).toList());
      expectEnd(entries, unexpired.stream().map(Write::text).toList());
      List<Long> written = unexpired.stream().filter(past -> isValueWritten(key, past)).toList();
      if (!written.isEmpty()) {
        expectEnd(values, List.of(text(Collections.max(written))));
        comparedKeys.add(key);
      }
    }

    private static boolean isValueWritten(long key, long round) {
      return (key / 2 + round) % 25 == 0;
    }

    private static String text(long round) {
      return round + ",".repeat((int) (round % 7));
    }

    private static <T> List<T> toList(Iterable<T> elements) {
      List<T> list = new ArrayList<>();
      elements.forEach(list::add);
      return list;
    }

    private static <T> void expectEnd(List<T> state, List<T> end) {
      if (!state.subList(Math.max(0, state.size() - end.size()), state.size()).equals(end)) {
        throw new IllegalStateException("The state " + state + " should end with " + end);
      }
    }
  }
}

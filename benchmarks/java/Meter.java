package io.lissom.bench;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Locale;
import java.util.stream.Stream;

/**
 * Measures the processor time and the peak resident memory of this process, on Linux.
 *
 * <p>The time includes flushes, compactions and the garbage collector. It leaves out the JIT
 * compiler, whose share vanishes in a job that runs for days. The compiler's threads must therefore
 * stay alive, which -XX:-UseDynamicNumberOfCompilerThreads ensures.
 */
final class Meter {
  private static final Path SELF = Path.of("/proc/self");
  private static final double TICKS_PER_SECOND = 100;

  private final long startTicks = ticksWithoutCompiler();

  private Meter() {}

  static Meter start() {
    return new Meter();
  }

  /** Prints the line that compare.sh reads. The answer must not depend on the jar. */
  void finish(long answer) {
    double seconds = (ticksWithoutCompiler() - startTicks) / TICKS_PER_SECOND;
    String peakKib = read(SELF.resolve("status")).replaceAll("(?s).*VmHWM:\\s*(\\d+).*", "$1");
    System.out.printf(
        Locale.ROOT, "%nmeasured %.2f %d %d%n", seconds, Long.parseLong(peakKib) / 1024, answer);
  }

  private static long ticksWithoutCompiler() {
    try (Stream<Path> threads = Files.list(SELF.resolve("task"))) {
      long compiler =
          threads
              .map(thread -> read(thread.resolve("stat")))
              .filter(stat -> stat.contains(" CompilerThre"))
              .mapToLong(Meter::ticks)
              .sum();
      return ticks(read(SELF.resolve("stat"))) - compiler;
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /** Adds the fields utime and stime of a file named stat. */
  private static long ticks(String stat) {
    String[] afterName = stat.substring(stat.lastIndexOf(')') + 2).split(" ");
    return Long.parseLong(afterName[11]) + Long.parseLong(afterName[12]);
  }

  private static String read(Path file) {
    try {
      return Files.readString(file);
    } catch (IOException e) {
      return ""; // The thread has ended since it was listed.
    }
  }
}

package io.lissom.engines;

import java.io.IOException;
import java.util.Random;

/** Ends a test program of Flink or Spark while its other threads work on. */
final class Crash {
  private Crash() {}

  /** Kills this process at a random moment within that time. Its exit status is then 137. */
  static void within(int maxMillis) throws IOException, InterruptedException {
    Thread.sleep(new Random().nextInt(maxMillis));
    new ProcessBuilder("sh", "-c", "kill -KILL " + ProcessHandle.current().pid()).start().waitFor();
    throw new IllegalStateException("The process has survived SIGKILL.");
  }

  /** Exits at once with status 1. The kill could overtake an exception, and so hide it. */
  static void fail(String message) {
    System.out.println(message);
    Runtime.getRuntime().halt(1);
  }
}

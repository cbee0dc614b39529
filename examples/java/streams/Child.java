package io.lissom.streams;

import java.io.IOException;
import java.lang.reflect.InvocationTargetException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.TimeUnit;

/** A Java program in a process of its own, which never outlives the process that started it. */
public final class Child implements AutoCloseable {
  /** The class path of this process. */
  public static final String CLASS_PATH = System.getProperty("java.class.path");

  /** Whatever takes longer than this has failed. */
  static final Duration TIMEOUT = Duration.ofMinutes(3);

  private final Path log;
  private final Process process;

  /** Starts a main class with its arguments. Its output and temporary files go to the directory. */
  public Child(Path directory, String classPath, String... program) throws IOException {
    log = Files.createDirectories(directory).resolve("output.txt");
    List<String> command = new ArrayList<>();
    command.add(Path.of(System.getProperty("java.home"), "bin", "java").toString());
    command.addAll(List.of("-Xmx512m", "-XX:+UseSerialGC", "-XX:TieredStopAtLevel=1"));
    command.addAll(List.of("-XX:-UsePerfData", "-Djava.io.tmpdir=" + directory));
    command.add("--enable-native-access=ALL-UNNAMED");
    command.addAll(List.of("-cp", classPath, Child.class.getName()));
    command.addAll(List.of(program));
    process =
        new ProcessBuilder(command).redirectErrorStream(true).redirectOutput(log.toFile()).start();
    Runtime.getRuntime().addShutdownHook(new Thread(this::kill));
  }

  /** Runs in the child. It calls the program, and halts when the parent is gone. */
  public static void main(String[] args) throws ReflectiveOperationException {
    ProcessHandle parent = ProcessHandle.current().parent().orElseThrow();
    parent.onExit().thenRun(() -> Runtime.getRuntime().halt(1));
    Object arguments = Arrays.copyOfRange(args, 1, args.length);
    try {
      Class.forName(args[0]).getMethod("main", String[].class).invoke(null, arguments);
    } catch (InvocationTargetException e) {
      e.getCause().printStackTrace();
      System.exit(1);
    }
  }

  /** Returns all that the program has printed. */
  public String output() throws IOException {
    return Files.readString(log, StandardCharsets.ISO_8859_1);
  }

  /** Waits until the program has printed the text. */
  public void awaitOutput(String text) throws IOException, InterruptedException {
    Instant deadline = Instant.now().plus(TIMEOUT);
    boolean over = false;
    while (!output().contains(text)) {
      if (over) {
        throw failure("did not print \"" + text + "\"");
      }
      over = process.waitFor(50, TimeUnit.MILLISECONDS) || Instant.now().isAfter(deadline);
    }
  }

  /** Waits until the program has ended. */
  public void awaitExit() throws IOException, InterruptedException {
    if (!process.waitFor(TIMEOUT.toSeconds(), TimeUnit.SECONDS)) {
      throw failure("did not end");
    }
  }

  /** Throws if the program has ended. */
  public void checkAlive() throws IOException {
    if (!process.isAlive()) {
      throw failure("ended with status " + process.exitValue());
    }
  }

  /** Sends SIGTERM, and waits for the program to shut down. */
  public void stop() throws IOException, InterruptedException {
    process.destroy();
    awaitExit();
  }

  /** Sends SIGKILL, so that the program can neither flush nor commit. */
  public void kill() {
    process.destroyForcibly().onExit().join();
  }

  @Override
  public void close() {
    kill();
  }

  private IOException failure(String what) throws IOException {
    String output = output();
    String end = output.substring(Math.max(0, output.length() - 10_000));
    return new IOException(
        log.getParent().getFileName() + " " + what + ". Its output ends:\n" + end);
  }
}

package org.rocksdb;

import static org.junit.jupiter.api.Assertions.assertTrue;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;

/** What a JVM of its own has printed, and how it has ended. */
record ChildJvm(int exitCode, String output) {
  /** The arguments are flags, a class of the tests, and its arguments. */
  static ChildJvm run(Path directory, String... arguments) throws Exception {
    List<String> command = new ArrayList<>();
    command.add(Path.of(System.getProperty("java.home"), "bin", "java").toString());
    command.add("--enable-native-access=ALL-UNNAMED");
    command.addAll(
        List.of("-Xcheck:jni", "-Xmx128m", "-XX:+UseSerialGC", "-XX:TieredStopAtLevel=1", "-cp"));
    command.add(placeOf(RocksDB.class) + ":" + placeOf(ChildJvm.class));
    command.addAll(List.of(arguments));
    Path output = Files.createTempFile(directory, "output", ".txt");
    ProcessBuilder builder = new ProcessBuilder(command).directory(directory.toFile());
    builder.environment().keySet().removeAll(List.of("JAVA_TOOL_OPTIONS", "ROCKSDB_SHAREDLIB_DIR"));
    Process child = builder.redirectErrorStream(true).redirectOutput(output.toFile()).start();
    try {
      assertTrue(child.waitFor(60, TimeUnit.SECONDS), "The JVM has not ended");
      return new ChildJvm(child.exitValue(), Files.readString(output).strip());
    } finally {
      child.destroyForcibly();
    }
  }

  static Path placeOf(Class<?> type) throws Exception {
    return Path.of(type.getProtectionDomain().getCodeSource().getLocation().toURI());
  }
}

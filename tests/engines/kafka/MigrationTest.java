package io.lissom.engines.kafka;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.lissom.engines.kafka.Application.Guarantee;
import io.lissom.streams.Child;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Stream;
import java.util.zip.ZipFile;
import org.apache.kafka.common.utils.Utils;
import org.junit.jupiter.api.Test;

/** An application that ran on RocksDB moves to lissom, in the ways that docs/java.md describes. */
class MigrationTest extends BrokerFixture {
  private static final String ROCKSDB = System.getProperty("rocksdb.jar");

  private Application application;

  @Test
  void storesOfRocksDbAreRefusedUnchangedAndCanBeImported() throws Exception {
    application = newApplication(Guarantee.AT_LEAST_ONCE);
    runOn(ROCKSDB);
    Map<Path, ByteBuffer> before = filesOfDatabases();
    assertRefused();
    assertEquals(before, filesOfDatabases());

    importDatabases();
    assertTrue(runOn(LISSOM));
  }

  @Test
  void theChangelogRestoresARemovedStateDirectoryInBothDirections() throws Exception {
    application = newApplication(Guarantee.EXACTLY_ONCE);
    runOn(ROCKSDB);
    Map<Path, ByteBuffer> before = filesOfDatabases();
    assertRefused();
    // With exactly-once processing, Kafka 3 itself removes the stores of a task that has failed.
    assertEquals(KAFKA_3 ? Map.of() : before, filesOfDatabases());

    for (String jar : List.of(LISSOM, ROCKSDB)) {
      Utils.delete(application.stateDirectory().toFile());
      assertFalse(runOn(jar));
    }
  }

  /** Processes more input and checks the stores. Returns whether the state on disk was used. */
  private boolean runOn(String jar) throws Exception {
    try (Child instance = application.start(jar)) {
      application.send(10_000);
      application.assertMatchesModel(instance);
      instance.stop();
      return Application.keptItsState(instance);
    }
  }

  private void assertRefused() throws Exception {
    assertEquals(3, databases().size());
    try (Child instance = application.start(LISSOM)) {
      instance.awaitExit();
      String output = instance.output();
      assertTrue(
          output
              .lines()
              .anyMatch(line ->
                  line.matches(".*RocksDBException(?=.*lissom import)(?=.*state directory).*")),
          output);
    }
  }

  private void importDatabases() throws Exception {
    String processor = System.getProperty("os.arch");
    String name =
        "librocksdbjni-linux" + (processor.equals("amd64") ? "64" : "-" + processor) + ".so";
    Path library = directory.resolve(name);
    try (ZipFile jar = new ZipFile(ROCKSDB)) {
      Files.copy(jar.getInputStream(jar.getEntry(name)), library);
    }
    for (Path old : databases()) {
      Path copy = directory.resolve("copy");
      String[] command = {
        System.getProperty("lissom.tool"),
        "import",
        "--library=" + library,
        copy.toString(),
        old.toString()
      };
      assertEquals(0, new ProcessBuilder(command).inheritIO().start().waitFor());
      Utils.delete(old.toFile());
      Files.move(copy, old);
    }
  }

  /** A key-value store is one database, and so is each segment of the other stores. */
  private List<Path> databases() throws IOException {
    try (Stream<Path> files = Files.walk(application.stateDirectory())) {
      return files.filter(file -> file.endsWith("CURRENT")).map(Path::getParent).toList();
    }
  }

  private Map<Path, ByteBuffer> filesOfDatabases() throws IOException {
    Map<Path, ByteBuffer> contents = new TreeMap<>();
    for (Path database : databases()) {
      try (Stream<Path> files = Files.list(database)) {
        for (Path file : files.toList()) {
          contents.put(file, ByteBuffer.wrap(Files.readAllBytes(file)));
        }
      }
    }
    return contents;
  }
}

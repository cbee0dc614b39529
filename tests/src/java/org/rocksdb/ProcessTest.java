package org.rocksdb;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class ProcessTest extends DatabaseFixture {
  private static final String PROGRAM = ChildProgram.class.getName();

  @ParameterizedTest
  @ValueSource(strings = {"return", "exit", "hook"})
  void jvmEndsBesideCallsAndCallbacks(String how) throws Exception {
    assertEquals(new ChildJvm(0, ""), ChildJvm.run(directory, PROGRAM, how));
    assertChildHasWritten();
  }

  @Test
  void jvmEndsIfTheHandlerOfAListenersExceptionExitsAndAHookCloses() throws Exception {
    assertEquals(new ChildJvm(3, ""), ChildJvm.run(directory, PROGRAM, "handler"));
    assertChildHasWritten();
  }

  @Test
  void aNewThreadClosesWithoutDirectMemory() throws Exception {
    assertEquals(
        new ChildJvm(0, ""),
        ChildJvm.run(directory, "-XX:MaxDirectMemorySize=1m", PROGRAM, "direct"));
    assertChildHasWritten();
  }

  private void assertChildHasWritten() throws RocksDBException {
    try (RocksDB left = RocksDB.open(path("child"))) {
      assertArrayEquals(KEY, left.get(KEY));
    }
  }

  @Test
  void classLoadersRespectLocksAndLeaveNothingBehind() throws Exception {
    Path temporary = Files.createDirectory(directory.resolve("temporary"));
    assertEquals(
        new ChildJvm(0, "3 locked"),
        ChildJvm.run(directory, "-Djava.io.tmpdir=" + temporary, PROGRAM, "loaders"));
    assertEquals(List.of(), filesIn(temporary));
  }

  @Test
  void unusableDirectoryIsExplainedAndAnotherOneWorks() throws Exception {
    ChildJvm child = ChildJvm.run(directory, "-Djava.io.tmpdir=missing", PROGRAM, "retry");
    assertEquals(0, child.exitCode(), child.output());
    assertTrue(child.output().contains("ROCKSDB_SHAREDLIB_DIR"), child.output());
  }

  @Test
  void unknownSystemIsNamed() throws Exception {
    String output = ChildJvm.run(directory, "-Dos.arch=sparc", PROGRAM, "write").output();
    assertTrue(output.matches("(?s).*no native library for \\S+-sparc.*dev java.*"), output);
  }
}

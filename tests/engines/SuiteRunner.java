package io.lissom.engines;

import java.io.IOException;
import java.io.PrintStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.regex.Pattern;
import org.junit.platform.engine.FilterResult;
import org.junit.platform.engine.TestExecutionResult;
import org.junit.platform.engine.support.descriptor.MethodSource;
import org.junit.platform.launcher.PostDiscoveryFilter;
import org.junit.platform.launcher.TestExecutionListener;
import org.junit.platform.launcher.TestIdentifier;
import org.junit.platform.launcher.core.LauncherDiscoveryRequestBuilder;
import org.junit.platform.launcher.core.LauncherFactory;

/**
 * Runs an engine's own tests, and compares the results with a {@link Suite}. An expected failure
 * that does not happen is an error too, so that the list stays true.
 *
 * <p>The arguments are the suite's file and a file for the output of the tests. If the environment
 * has ONLY, only the tests with that pattern in their names run, and their number is not checked.
 */
public final class SuiteRunner implements TestExecutionListener {
  private final Pattern only = Pattern.compile(System.getenv().getOrDefault("ONLY", ""));
  private final Map<String, List<Throwable>> failures = new HashMap<>();
  private final Suite suite;
  private int passed;
  private int failed;
  private int notApplicable;

  private SuiteRunner(Suite suite) {
    this.suite = suite;
  }

  /** Exits with 0 only if the tests end as expected. */
  public static void main(String[] args) throws IOException {
    Path file = Path.of(args[0]);
    SuiteRunner runner = new SuiteRunner(new Suite(file));
    runner.run(args[1]);
    System.out.printf(
        "%s: %d of %d tests passed; %d more are disabled or do not apply.%n",
        file.getFileName(), runner.passed, runner.passed + runner.failed, runner.notApplicable);
    List<String> differences = runner.differences();
    differences.forEach(System.out::println);
    System.out.println(differences.isEmpty() ? "That is as expected." : "See " + args[1]);
    System.exit(differences.isEmpty() ? 0 : 1);
  }

  private void run(String logFile) throws IOException {
    PostDiscoveryFilter filter =
        test -> FilterResult.includedIf(isChosen(name(TestIdentifier.from(test))));
    var request =
        LauncherDiscoveryRequestBuilder.request().selectors(suite.classes).filters(filter);
    PrintStream out = System.out;
    PrintStream err = System.err;
    try (PrintStream log = new PrintStream(logFile, StandardCharsets.UTF_8)) {
      System.setOut(log);
      System.setErr(log);
      LauncherFactory.create().execute(request.build(), this);
    } finally {
      System.setOut(out);
      System.setErr(err);
    }
  }

  private boolean isChosen(String name) {
    return !suite.skipped.contains(name) && only.matcher(name).find();
  }

  private static String name(TestIdentifier test) {
    return test.getSource().orElse(null) instanceof MethodSource method
        ? method.getClassName().replaceAll(".*\\.", "") + "." + method.getMethodName()
        : test.getDisplayName();
  }

  @Override
  public void executionStarted(TestIdentifier test) {
    System.out.println("STARTED " + name(test));
  }

  @Override
  public synchronized void executionSkipped(TestIdentifier test, String reason) {
    notApplicable++;
  }

  @Override
  public synchronized void executionFinished(TestIdentifier test, TestExecutionResult result) {
    switch (result.getStatus()) {
      case SUCCESSFUL -> passed += test.isTest() ? 1 : 0;
      case ABORTED -> notApplicable++;
      default -> {
        failed++;
        Throwable error = result.getThrowable().orElseGet(AssertionError::new);
        failures.computeIfAbsent(name(test), name -> new ArrayList<>()).add(error);
        System.out.println("FAILED " + name(test) + ", " + test.getDisplayName());
        error.printStackTrace(System.out);
      }
    }
  }

  private List<String> differences() {
    List<String> differences = new ArrayList<>();
    Set<String> names = new TreeSet<>(failures.keySet());
    suite.failures.keySet().stream().filter(this::isChosen).forEach(names::add);
    for (String name : names) {
      List<Throwable> errors = failures.getOrDefault(name, List.of());
      int expected = suite.failures.getOrDefault(name, 0);
      if (errors.size() != expected) {
        String first = errors.isEmpty() ? "" : errors.get(0).toString().replaceAll("\\s+", " ");
        differences.add(
            "%s failed %d times instead of %d. %.300s"
                .formatted(name, errors.size(), expected, first));
      }
    }
    if (passed + failed == 0 || only.pattern().isEmpty() && passed + failed != suite.tests) {
      differences.add("The suite should have " + suite.tests + " tests.");
    }
    return differences;
  }
}

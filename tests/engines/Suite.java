package io.lissom.engines;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.junit.platform.commons.support.ReflectionSupport;
import org.junit.platform.engine.DiscoverySelector;
import org.junit.platform.engine.discovery.DiscoverySelectors;

/**
 * A file that says which of an engine's tests to run, and how they must end. Besides comments,
 * which begin with #, it has these lines:
 *
 * <pre>
 * class NAME                     Run this class.
 * package NAME REGEX             Run the classes in and below it whose full names match.
 * skip TEST: REASON              Do not run this test.
 * fails N TEST: REASON           Exactly N runs of this test fail.
 * fails-as-root N TEST: REASON   The same, but only if the user is root.
 * tests N                        Exactly N tests pass or fail.
 * </pre>
 *
 * <p>A test is named Class.method without the package, or by its title if it is not a method.
 */
final class Suite {
  final List<DiscoverySelector> classes = new ArrayList<>();
  final Set<String> skipped = new HashSet<>();
  final Map<String, Integer> failures = new HashMap<>();
  int tests = -1;

  Suite(Path file) throws IOException {
    for (String line : Files.readAllLines(file)) {
      if (!line.isBlank() && !line.startsWith("#")) {
        try {
          String[] words = line.split(" ", 2);
          add(words[0], words[1]);
        } catch (IllegalArgumentException | IndexOutOfBoundsException e) {
          throw new IOException(file + " has a wrong line: " + line, e);
        }
      }
    }
  }

  private void add(String keyword, String rest) {
    String[] words = rest.split(" ", 2);
    switch (keyword) {
      case "class" -> classes.add(DiscoverySelectors.selectClass(rest));
      case "package" ->
          ReflectionSupport.findAllClassesInPackage(
                  words[0], type -> true, name -> name.matches(words[1]))
              .forEach(type -> classes.add(DiscoverySelectors.selectClass(type)));
      case "skip" -> skipped.add(withoutReason(rest));
      case "fails" ->
          failures.merge(withoutReason(words[1]), Integer.valueOf(words[0]), Integer::sum);
      case "fails-as-root" -> {
        if (System.getProperty("user.name").equals("root")) {
          add("fails", rest);
        }
      }
      case "tests" -> tests = Integer.parseInt(rest);
      default -> throw new IllegalArgumentException("The keyword is unknown.");
    }
  }

  private static String withoutReason(String text) {
    if (!text.contains(": ")) {
      throw new IllegalArgumentException("The reason is missing.");
    }
    return text.substring(0, text.lastIndexOf(": "));
  }
}

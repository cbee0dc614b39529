package compare;

import java.io.PrintStream;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HexFormat;
import java.util.List;
import java.util.Random;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.rocksdb.ByteBufferGetStatus;
import org.rocksdb.ColumnFamilyHandle;
import org.rocksdb.GetStatus;
import org.rocksdb.RocksDBException;
import org.rocksdb.Status;

/**
 * Draws calls and their arguments, and prints a line for each call. The line has the number of the
 * chosen variant, the arguments as the call has left them, and the result or the status code.
 */
final class Script {
  interface Action {
    void run() throws RocksDBException;
  }

  interface Question {
    Object ask() throws RocksDBException;
  }

  /** Few keys, so that calls meet, with the bytes at which a signed comparison goes wrong. */
  private static final byte[] LETTERS = {0, 'a', 'b', (byte) 0x80, (byte) 0xff};

  private final Random random;
  private final String label;
  private final PrintStream out;
  private final List<Object> arguments = new ArrayList<>();

  Script(long seed, String label, PrintStream out) {
    this.random = new Random(seed);
    this.label = label;
    this.out = out;
  }

  /** Makes one of the calls, and returns whether it has succeeded. */
  boolean run(String name, Action... variants) {
    int variant = below(variants.length);
    return print(
        name + "#" + variant,
        () -> {
          variants[variant].run();
          return "ok";
        });
  }

  /** Makes one of the calls, and prints its result. */
  void ask(String name, Question... variants) {
    int variant = below(variants.length);
    print(name + "#" + variant, variants[variant]);
  }

  /** Takes so many steps, each of which is one of the choices. They print their own calls. */
  void repeat(int steps, Action... choices) throws RocksDBException {
    for (int i = 0; i < steps; i++) {
      choices[below(choices.length)].run();
    }
  }

  int below(int bound) {
    return random.nextInt(bound);
  }

  boolean flag() {
    return noted(random.nextBoolean());
  }

  <T> T oneOf(List<T> choices) {
    return noted(choices.get(below(choices.size())));
  }

  static <T> List<T> several(int count, Supplier<T> source) {
    return Stream.generate(source).limit(count).toList();
  }

  byte[] key() {
    return word(below(30) == 0 ? 0 : 1 + below(3));
  }

  byte[] word(int length) {
    byte[] word = new byte[length];
    for (int i = 0; i < length; i++) {
      word[i] = LETTERS[below(LETTERS.length)];
    }
    return noted(word);
  }

  /** Some sizes lie around powers of two, where the buffers of a binding end. */
  byte[] value() {
    return bytes(below(20) == 0 ? (128 << below(12)) + below(33) - 24 : below(12));
  }

  byte[] bytes(int length) {
    byte[] bytes = new byte[length];
    random.nextBytes(bytes);
    return noted(bytes);
  }

  /** An array for a result, which is often too short. */
  byte[] room() {
    return bytes(below(14));
  }

  ByteBuffer direct(byte[] content) {
    return buffer(true, content);
  }

  /** A buffer that has the content between its position and its limit, and more on both sides. */
  ByteBuffer buffer(boolean direct, byte[] content) {
    int start = below(3);
    int size = start + content.length + 2;
    ByteBuffer whole = direct ? ByteBuffer.allocateDirect(size) : ByteBuffer.allocate(size);
    ByteBuffer buffer = whole.position(below(2)).slice();
    return noted(buffer.position(start).put(content).flip().position(start));
  }

  <T> T noted(T argument) {
    arguments.add(argument);
    return argument;
  }

  private boolean print(String name, Question call) {
    Object result;
    try {
      result = call.ask();
    } catch (RocksDBException | RuntimeException e) {
      result = e;
    }
    out.println(label + " " + name + " " + show(arguments) + " -> " + show(result));
    arguments.clear();
    return !(result instanceof Exception);
  }

  private static String show(Object object) {
    if (object instanceof byte[] bytes) {
      return bytes.length <= 40
          ? "x" + HexFormat.of().formatHex(bytes)
          : bytes.length + " bytes with hash " + Arrays.hashCode(bytes);
    } else if (object instanceof ByteBuffer buffer) {
      byte[] all = new byte[buffer.capacity()];
      buffer.duplicate().clear().get(all);
      return show(all) + "(" + buffer.position() + " to " + buffer.limit() + ")";
    } else if (object instanceof List<?> list) {
      return list.stream().map(Script::show).toList().toString();
    } else if (object instanceof ColumnFamilyHandle family) {
      return "family " + family.getID();
    } else if (object instanceof GetStatus got) {
      return show(List.of(got.status, got.requiredSize));
    } else if (object instanceof ByteBufferGetStatus got) {
      return show(Arrays.asList(got.status, got.requiredSize, got.value));
    } else if (object instanceof Status status) {
      // RocksDB's Java has no name for some subcodes, so no program can ask for those.
      return status.getCodeString().replace("(Undefined)", "");
    } else if (object instanceof RocksDBException e) {
      return "throws " + show(e.getStatus());
    } else if (object instanceof RuntimeException) {
      return "throws " + object.getClass().getSimpleName();
    }
    return String.valueOf(object);
  }
}

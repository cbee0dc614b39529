package org.rocksdb;

import java.io.FileOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.Paths;
import java.util.Locale;
import org.rocksdb.util.Environment;

/**
 * Loads the native library from the jar. The first call that needs the library does this
 * automatically.
 *
 * <p>Each class loader gets its own copy, in a temporary file that is removed immediately. Set the
 * environment variable {@code ROCKSDB_SHAREDLIB_DIR} to use a different directory for that file.
 */
public class NativeLibraryLoader {
  private static final NativeLibraryLoader INSTANCE = new NativeLibraryLoader();
  private static final String VARIABLE = "ROCKSDB_SHAREDLIB_DIR";

  // Flink clears this by reflection before it tries again, so a second flag keeps the library from
  // being loaded twice.
  private static volatile boolean initialized;
  private boolean isLoaded;

  private NativeLibraryLoader() {}

  public static NativeLibraryLoader getInstance() {
    return INSTANCE;
  }

  static void load() {
    if (initialized) {
      return;
    }
    try {
      INSTANCE.loadLibrary(System.getenv(VARIABLE));
    } catch (IOException e) {
      throw failure("lissom cannot unpack its native library", e);
    }
  }

  /**
   * Unpacks the library into a directory, and loads it. If {@code directory} is null, the temporary
   * directory is used.
   */
  public synchronized void loadLibrary(String directory) throws IOException {
    if (!isLoaded) {
      boolean isGiven = directory != null && !directory.isEmpty();
      unpackAndLoad(Paths.get(isGiven ? directory : System.getProperty("java.io.tmpdir")));
      bindClasses();
      isLoaded = true;
    }
    initialized = true;
  }

  @SuppressWarnings("restricted") // The manual tells users how to grant native access.
  private static void unpackAndLoad(Path directory) throws IOException {
    String suffix = Environment.isMac() ? ".dylib" : ".so";
    Path file = Files.createTempFile(directory.toAbsolutePath(), "liblissom-java-", suffix);
    try {
      unpack("/io/lissom/native/" + system() + "/liblissom-java" + suffix, file);
      try {
        System.load(file.toString());
      } catch (UnsatisfiedLinkError e) {
        throw failure("lissom cannot load its native library from " + directory, e);
      }
    } finally {
      Files.deleteIfExists(file);
    }
  }

  private static void unpack(String resource, Path file) throws IOException {
    // Unlike the streams of Files, this one also works in a thread that was interrupted.
    try (OutputStream to = new FileOutputStream(file.toFile());
        InputStream from = NativeLibraryLoader.class.getResourceAsStream(resource)) {
      if (from == null) {
        throw new UnsatisfiedLinkError(
            "This jar of lissom has no native library for "
                + system()
                + ". On 64-bit Linux or macOS, build a jar there with `./dev java`."
                + " On other systems, keep RocksDB's jar.");
      }
      byte[] chunk = new byte[1 << 16];
      for (int size = from.read(chunk); size >= 0; size = from.read(chunk)) {
        to.write(chunk, 0, size);
      }
    }
  }

  private static String system() {
    String name = Environment.isMac() ? "macos" : System.getProperty("os.name");
    String processor = System.getProperty("os.arch").replace("amd64", "x86_64");
    return (name + (Environment.isMuslLibc() ? "-musl-" : "-") + processor)
        .toLowerCase(Locale.ROOT);
  }

  private static void bindClasses() {
    ClassLoader loader = NativeLibraryLoader.class.getClassLoader();
    for (String name : classesWithNatives()) {
      try {
        bind(name, Class.forName("org.rocksdb." + name, false, loader));
      } catch (ClassNotFoundException e) {
        // A tool that shrinks jars has removed a class that the program does not use.
      }
    }
  }

  private static UnsatisfiedLinkError failure(String what, Throwable cause) {
    String advice = "If the directory is missing, read-only or mounted noexec, name another in ";
    UnsatisfiedLinkError error =
        new UnsatisfiedLinkError(what + ": " + cause + ". " + advice + VARIABLE + ".");
    error.initCause(cause);
    return error;
  }

  private static native String[] classesWithNatives();

  private static native void bind(String name, Object type);
}

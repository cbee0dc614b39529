package org.rocksdb;

import static org.junit.jupiter.api.Assertions.assertNotNull;

import java.io.File;
import java.io.IOException;
import java.lang.reflect.Modifier;
import java.net.URL;
import java.net.URLClassLoader;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.jar.JarFile;

/** The jars of RocksDB that the property lissom.rocksdb.jars lists, the latest first. */
final class ReferenceJars {
  private static final Map<String, ClassLoader> LOADERS = new TreeMap<>();

  private ReferenceJars() {}

  static List<String> all() {
    String jars = System.getProperty("lissom.rocksdb.jars");
    assertNotNull(jars, "The property lissom.rocksdb.jars must list RocksDB's jars");
    return List.of(jars.split(File.pathSeparator));
  }

  /** Returns the classes that a program can name. None is initialised. */
  static List<Class<?>> publicClasses(String jar) throws Exception {
    List<Class<?>> classes = new ArrayList<>();
    try (JarFile file = new JarFile(jar)) {
      for (String entry : file.stream().map(Object::toString).sorted().toList()) {
        if (entry.endsWith(".class")) {
          classes.add(loader(jar).loadClass(entry.replace(".class", "").replace('/', '.')));
        }
      }
    }
    classes.removeIf(type -> !Modifier.isPublic(type.getModifiers()));
    return classes;
  }

  /** Returns the class of the same name in the latest jar, whose library is then loaded. */
  static Class<?> latest(Class<?> ours) throws Exception {
    ClassLoader loader = loader(all().get(0));
    loader.loadClass("org.rocksdb.RocksDB").getMethod("loadLibrary").invoke(null);
    return loader.loadClass(ours.getName());
  }

  private static synchronized ClassLoader loader(String jar) throws IOException {
    URL[] path = {new File(jar).toURI().toURL()};
    return LOADERS.computeIfAbsent(jar, unused -> new URLClassLoader(path, null));
  }
}

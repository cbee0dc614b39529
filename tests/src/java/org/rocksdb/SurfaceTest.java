package org.rocksdb;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.lang.reflect.Executable;
import java.lang.reflect.Field;
import java.lang.reflect.Member;
import java.lang.reflect.Method;
import java.lang.reflect.Modifier;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** A program that was written for any of RocksDB's jars compiles and links against ours. */
class SurfaceTest {
  private final Set<String> faults = new TreeSet<>();

  @Test
  void hasEveryPublicClassAndMember() throws Exception {
    for (String jar : ReferenceJars.all()) {
      List<Class<?>> classes = ReferenceJars.publicClasses(jar);
      assertTrue(classes.size() > 200, jar);
      for (Class<?> theirs : classes) {
        try {
          compare(theirs, Class.forName(theirs.getName()));
        } catch (ClassNotFoundException e) {
          faults.add(theirs.getName() + " is missing");
        }
      }
    }
    assertEquals("", String.join("\n", faults));
  }

  private void compare(Class<?> theirs, Class<?> ours) {
    Set<String> missing = offers(theirs);
    missing.removeAll(offers(ours));
    missing.forEach(it -> faults.add(ours.getName() + " lacks " + it));
  }

  /** Returns all that a program can rely on. */
  private static Set<String> offers(Class<?> type) {
    Set<String> all = new TreeSet<>();
    all.add(type.isInterface() ? "being an interface" : "being a class");
    addSupertypes(type, all);
    if (type.getConstructors().length > 0 && !Modifier.isFinal(type.getModifiers())) {
      all.add("subclasses");
    }
    if (type.getConstructors().length > 0 && !Modifier.isAbstract(type.getModifiers())) {
      all.add("instances");
    }
    for (Field field : type.getFields()) {
      all.add(nameOf(field) + ": " + field.getType().getSimpleName());
    }
    Stream.of(type.getConstructors()).forEach(it -> all.add(signature(it)));
    for (Method method : type.getMethods()) {
      all.add(signature(method) + ": " + method.getReturnType().getSimpleName());
    }
    // A subclass overrides these hooks, and calls these constructors. Those that take or return an
    // address are only for RocksDB's native code.
    for (Method method : type.getDeclaredMethods()) {
      if (Modifier.isProtected(method.getModifiers())
          && !Modifier.isNative(method.getModifiers())
          && isCallback(type)
          && !method.getName().matches("initializeNative|disposeInternal")) {
        all.add(signature(method));
      }
    }
    for (Executable constructor : type.getDeclaredConstructors()) {
      if (Modifier.isProtected(constructor.getModifiers()) && isCallback(type)) {
        all.add(signature(constructor));
      }
    }
    return all;
  }

  private static boolean isCallback(Class<?> type) {
    Class<?> parent = type.getSuperclass();
    return parent != null && parent.getSimpleName().equals("RocksCallbackObject");
  }

  private static void addSupertypes(Class<?> type, Set<String> all) {
    if (Modifier.isPublic(type.getModifiers())) {
      all.add("the type " + type.getName());
    }
    Stream.concat(Stream.ofNullable(type.getSuperclass()), Stream.of(type.getInterfaces()))
        .forEach(it -> addSupertypes(it, all));
  }

  private static String nameOf(Member member) {
    return (Modifier.isStatic(member.getModifiers()) ? "static " : "") + member.getName();
  }

  private static String signature(Executable member) {
    return nameOf(member)
        + Stream.of(member.getParameterTypes()).map(Class::getSimpleName).toList()
        + " throws "
        + Stream.of(member.getExceptionTypes())
            .filter(it -> !RuntimeException.class.isAssignableFrom(it))
            .map(Class::getSimpleName)
            .sorted()
            .toList();
  }

  @Test
  void constantsHaveTheValuesOfTheLatestVersion() throws Exception {
    ReferenceJars.latest(RocksDB.class);
    for (Class<?> theirs : ReferenceJars.publicClasses(ReferenceJars.all().get(0))) {
      for (Field field : theirs.getFields()) {
        boolean isPlain = field.getType().isPrimitive() || field.getType().isEnum();
        if (!isPlain || !Modifier.isStatic(field.getModifiers())) {
          continue;
        }
        Object expected = field.get(null);
        Object actual = Class.forName(theirs.getName()).getField(field.getName()).get(null);
        assertEquals(expected.toString(), actual.toString(), field.toString());
        for (Method getter : expected.getClass().getMethods()) {
          if (getter.getName().matches("ordinal|getValue|getValueType|getLibraryName")) {
            Object ours = actual.getClass().getMethod(getter.getName()).invoke(actual);
            assertEquals(
                String.valueOf(getter.invoke(expected)), String.valueOf(ours), field.toString());
          }
        }
      }
    }
  }

  @Test
  void refusalNamesTheMember() {
    RocksDBException checked =
        assertThrows(RocksDBException.class, Env.getDefault()::getThreadList);
    assertEquals(Status.Code.NotSupported, checked.getStatus().getCode());
    assertTrue(checked.getMessage().contains("Env.getThreadList"));
    Exception unchecked =
        assertThrows(UnsupportedOperationException.class, () -> new CassandraValueMergeOperator(1));
    assertTrue(unchecked.getMessage().contains("CassandraValueMergeOperator"));
  }
}

package org.rocksdb;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.lang.reflect.Constructor;
import java.lang.reflect.Executable;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Method;
import java.lang.reflect.Modifier;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Goes through all options by reflection, so that a new line of the tables is tested, too. */
class OptionsTest {
  // These throw in RocksDB 11.8, whatever their arguments are.
  private static final String BROKEN_IN_ROCKSDB =
      ".*((setF|f)ailIfOptionsFileError|Builder.setMaxBytesForLevelMultiplier)\\(.*";

  @TempDir Path directory;

  @Test
  void defaultsSettersAndPresetsEqualThoseOfRocksDb() throws Exception {
    ReferenceJars.latest(Options.class);
    List<String> faults = new ArrayList<>();
    int calls = 0;
    for (Class<?> theirs : ReferenceJars.publicClasses(ReferenceJars.all().get(0))) {
      if (!theirs.getName().matches(".*(Options|TableConfig|FIFO|Universal)")
          || theirs.getName().matches(".*Abstract.*|.*\\.MemTableConfig")) {
        continue;
      }
      Class<?> ours = Class.forName(theirs.getName());
      faults.addAll(differences("new", create(theirs), create(ours)));
      for (Method setter : setters(create(theirs).getClass())) {
        for (int variant = 0;
            variant < 2 && !setter.toString().matches(BROKEN_IN_ROCKSDB);
            variant++) {
          faults.addAll(
              differences(
                  setter.getName(),
                  call(create(theirs), setter, variant),
                  call(create(ours), setter, variant)));
          calls++;
        }
      }
    }
    assertEquals("", String.join("\n", faults));
    assertTrue(calls > 900, calls + " calls");
  }

  @Test
  void copiesHaveAllOptionsAndAreIndependent() throws Exception {
    Options options = new Options();
    for (Method setter : setters(Options.class)) {
      call(options, setter, 1);
    }
    DBOptions database = new DBOptions(new DBOptions(options));
    ColumnFamilyOptions family = new ColumnFamilyOptions(new ColumnFamilyOptions(options));
    Options copy = new Options(new Options(database, family));
    assertEquals(List.of(), differences("copy", options, copy));
    copy.setTtl(99).maxBytesForLevelMultiplierAdditional()[0] = 99;
    assertEquals(1, differences("copy", options, copy).size());
  }

  @Test
  void everyOptionOpensAndIsSavedOrIsRefusedByName() throws Exception {
    Map<String, String> refusals = new TreeMap<>();
    for (Method setter : setters(Options.class)) {
      for (int variant = 0; variant < 2; variant++) {
        Options options = call(new Options(), setter, variant).setCreateIfMissing(true);
        try {
          Options loaded = savedAndLoaded(options).setErrorIfExists(options.errorIfExists());
          assertEquals(List.of(), differences(setter.getName(), options, loaded));
        } catch (RocksDBException e) {
          assertEquals(Status.Code.NotSupported, e.getStatus().getCode(), setter + ": " + e);
          refusals.put(setter.getName(), e.getMessage());
        }
      }
    }
    assertEquals(Set.of("setCompactionStyle", "setMergeOperatorName"), refusals.keySet());
    assertTrue(refusals.get("setCompactionStyle").contains("compaction_style"));
    assertTrue(refusals.get("setMergeOperatorName").contains("merge operator " + directory));
  }

  @Test
  void everyOptionOfTablesOpensAndIsSaved() throws Exception {
    for (Method setter : setters(BlockBasedTableConfig.class)) {
      for (int variant = 0; variant < 2; variant++) {
        BlockBasedTableConfig table = call(new BlockBasedTableConfig(), setter, variant);
        Options loaded =
            savedAndLoaded(new Options().setCreateIfMissing(true).setTableFormatConfig(table));
        // As in RocksDB, a cache is not saved.
        if (!setter.getName().matches("setBlockCache.*|setCacheNumShardBits")) {
          assertEquals(List.of(), differences(setter.getName(), table, loaded.tableFormatConfig()));
        }
      }
    }
  }

  @Test
  void everyMutableOptionIsParsedAndTakenByAnOpenDatabase() throws Exception {
    // This one cannot change, so it begins with the value that it gets below.
    Options options = new Options().setCreateIfMissing(true).setAvoidFlushDuringShutdown(true);
    try (RocksDB db = RocksDB.open(options, directory.toString())) {
      var family = MutableColumnFamilyOptions.builder();
      for (Method setter : setters(family.getClass())) {
        String text = call(family, setter, 1).build().toString();
        db.setOptions(MutableColumnFamilyOptions.parse(text).build());
      }
      assertEquals(List.of(), differences("family", family, db.getOptions()));
      var database = MutableDBOptions.builder();
      for (Method setter : setters(database.getClass())) {
        db.setDBOptions(
            MutableDBOptions.parse(call(database, setter, 1).build().toString()).build());
      }
      assertEquals(List.of(), differences("database", database, db.getDBOptions()));
      Options saved = loaded(directory.toString(), Env.getDefault());
      assertEquals(List.of(), differences("saved", family, saved));
      assertEquals(List.of(), differences("saved", database, saved));
    }
  }

  private static Options savedAndLoaded(Options options) throws RocksDBException {
    try (Env env = new RocksMemEnv()) {
      RocksDB.open(options.setEnv(env), "/db").closeE();
      return loaded("/db", env);
    }
  }

  private static Options loaded(String path, Env env) throws RocksDBException {
    DBOptions database = new DBOptions();
    List<ColumnFamilyDescriptor> families = new ArrayList<>();
    OptionsUtil.loadLatestOptions(path, env, database, families);
    return new Options(database, families.get(0).getOptions());
  }

  private Object create(Class<?> type) throws Exception {
    if (type.getSimpleName().startsWith("Mutable")) {
      return type.getMethod("builder").invoke(null);
    }
    Constructor<?> shortest =
        Stream.of(type.getConstructors())
            .min(Comparator.comparing(Executable::getParameterCount))
            .orElseThrow();
    return shortest.newInstance(arguments(shortest, 0));
  }

  private static boolean isPlain(Class<?> type) {
    return (type.isPrimitive() && type != void.class)
        || type.isEnum()
        || type == String.class
        || type == int[].class;
  }

  private static List<Method> setters(Class<?> type) {
    return Stream.of(type.getMethods())
        .filter(it -> it.getReturnType() == type || it.getName().startsWith("set"))
        .filter(it ->
            !it.isBridge() && Stream.of(it.getParameterTypes()).allMatch(OptionsTest::isPlain))
        .filter(it -> it.getReturnType() != boolean.class)
        .sorted(Comparator.comparing(Method::toString))
        .toList();
  }

  /** Calls the method of the target that looks like {@code model}, which may be of another jar. */
  private <T> T call(T target, Method model, int variant) throws Exception {
    Class<?>[] types = model.getParameterTypes();
    for (int i = 0; i < types.length; i++) {
      if (types[i].isEnum()) {
        types[i] = target.getClass().getClassLoader().loadClass(types[i].getName());
      }
    }
    Method method = target.getClass().getMethod(model.getName(), types);
    method.invoke(target, arguments(method, variant));
    return target;
  }

  private Object[] arguments(Executable member, int variant) {
    Map<Class<?>, Object> samples =
        Map.of(
            boolean.class,
            variant == 1,
            int.class,
            3 + 2 * variant,
            long.class,
            4096L << variant,
            double.class,
            0.125 + 2 * variant,
            int[].class,
            new int[] {2, 3 + variant},
            String.class,
            directory.toString());
    return Stream.of(member.getParameterTypes())
        .map(type -> {
          Object[] constants = type.getEnumConstants();
          return constants == null
              ? samples.get(type)
              : constants[Math.min(1 + variant, constants.length - 1)];
        })
        .toArray();
  }

  /** Compares what the getters of {@code expected} return. */
  private static List<String> differences(String step, Object expected, Object actual)
      throws Exception {
    List<String> found = new ArrayList<>();
    for (Method getter : expected.getClass().getDeclaredMethods()) {
      String name = getter.getName();
      if (Modifier.isPublic(getter.getModifiers())
          && getter.getParameterCount() == 0
          && (isPlain(getter.getReturnType()) || getter.getReturnType() == List.class)
          && !getter.toString().matches(BROKEN_IN_ROCKSDB)) {
        String wanted = answer(expected, name);
        if (!wanted.equals(answer(actual, name))) {
          found.add(step + ": " + getter + " is " + answer(actual, name) + ", not " + wanted);
        }
      }
    }
    return found;
  }

  private static String answer(Object options, String getter) throws Exception {
    try {
      return Arrays.deepToString(
          new Object[] {options.getClass().getMethod(getter).invoke(options)});
    } catch (InvocationTargetException e) {
      return e.getCause().getClass().getName();
    }
  }
}

package org.rocksdb;

import java.util.Arrays;
import java.util.List;
import java.util.Map;

/**
 * Makes a {@code rocksdb_options_t} from options in Java. Values that differ from their defaults
 * cross as text, and objects attach themselves. The caller closes the result.
 */
final class NativeOptions {
  // RocksDB's jar casts these to unsigned numbers, so programs may give -1 for "never".
  private static final List<String> UNSIGNED =
      Arrays.asList(
          "bloom_locality",
          "max_subcompactions",
          "stats_dump_period_sec",
          "stats_persist_period_sec");

  private NativeOptions() {}

  static NativeHandle of(Options options) throws RocksDBException {
    options.checkOpen();
    return of(new DBOptions(options), new ColumnFamilyOptions(options));
  }

  static NativeHandle of(Env env) throws RocksDBException {
    return of(new DBOptions().setEnv(env), null);
  }

  /** Null stands for the defaults. */
  static NativeHandle of(DBOptions database, ColumnFamilyOptions family) throws RocksDBException {
    NativeLibraryLoader.load();
    long target = create();
    try {
      if (database != null) {
        addDatabase(database, target);
      }
      if (family != null) {
        addFamily(family, target);
      }
      return NativeHandle.of("options", target, NativeOptions::free);
    } catch (RocksDBException | RuntimeException | Error e) {
      free(target);
      throw e;
    }
  }

  /** Returns whether src/rocksdb knows this option and takes this value. */
  static boolean accepts(String key, String text) {
    try (Call call = Call.begin()) {
      assign(call.own(of(null, null)), key, text);
      return true;
    } catch (RocksDBException e) {
      return false;
    }
  }

  /** Gives an open database these options, and saves them for {@link OptionsUtil}. */
  static void change(NativeHandle database, DBOptions options) throws RocksDBException {
    try (Call call = Call.begin()) {
      long target = call.own(of(null, null));
      addValues(options, target);
      changeOptions(call.use(database), target);
    }
  }

  private static void addValues(DBOptions options, long target) throws RocksDBException {
    assignAll(target, "", options.databaseTexts);
    assignAll(target, "", options.texts(false));
  }

  private static void addDatabase(DBOptions options, long target) throws RocksDBException {
    options.checkOpen();
    options.checkServed();
    addValues(options, target);
    for (DbPath each : options.dbPaths) {
      assign(target, "add_db_path", String.valueOf(each.path()));
    }
    if (options.env.files != null) {
      options.env.files.attachTo(target);
    }
    if (options.writeBufferManager != null) {
      options.writeBufferManager.resource.attachTo(target);
    }
    if (options.rateLimiter != null && options.rateLimiter.limitsWrites) {
      options.rateLimiter.resource.attachTo(target);
    }
    if (options.sstFileManager != null) {
      options.sstFileManager.resource.attachTo(target);
    }
    if (options.statistics != null) {
      options.statistics.attachTo(target);
    }
    if (options.logger != null) {
      Logger.attach(options.logger, target);
    }
    for (AbstractEventListener listener : options.listeners) {
      listener.attachTo(target);
    }
  }

  private static void addFamily(ColumnFamilyOptions options, long target) throws RocksDBException {
    options.checkOpen();
    options.checkServed();
    if (options.mergeOperator != null && !accepts("merge_operator", options.mergeOperator)) {
      throw Errors.notSupported("the merge operator " + options.mergeOperator);
    }
    assignAll(target, "", options.familyTexts);
    assignAll(target, "", options.texts(false));
    for (DbPath each : options.cfPaths) {
      assign(target, "add_cf_path", String.valueOf(each.path()));
    }
    // This is the one option whose default is another in src/rocksdb.
    assign(target, "compression", OptionText.of(options.compressionType));
    BlockBasedTableConfig table = options.table;
    assignAll(target, "table_factory.", table.texts(false));
    (table.blockCache == null ? table.defaultCaches : table.blockCache.resource).attachTo(target);
    if (table.filterPolicy != null) {
      assign(target, "table_factory.filter_policy", "bloomfilter:" + table.filterPolicy.bitsPerKey);
    }
    if (options.comparator != null) {
      options.comparator.attachTo(target);
    }
    if (options.compactionFilter != null) {
      options.compactionFilter.attachTo(target);
    } else if (options.compactionFilterFactory != null) {
      options.compactionFilterFactory.attachTo(target);
    }
  }

  private static void assignAll(long target, String prefix, Map<String, String> texts)
      throws RocksDBException {
    for (Map.Entry<String, String> text : texts.entrySet()) {
      String value = text.getValue();
      if (UNSIGNED.contains(text.getKey())) {
        value = Integer.toUnsignedString(OptionText.toInt(value));
      }
      assign(target, prefix + text.getKey(), value);
    }
  }

  private static native long create();

  private static native void changeOptions(long database, long options);

  private static native void free(long options);

  private static native void assign(long options, String key, String text) throws RocksDBException;

  /** Returns the number of a word such as kZSTD, or -1. */
  static native int numberOfWord(String word);

  /** native/options.cc describes the result. */
  static native byte[][] loadSaved(String directory, long options, boolean lenient)
      throws RocksDBException;
}

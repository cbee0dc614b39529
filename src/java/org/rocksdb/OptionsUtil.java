package org.rocksdb;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.Paths;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Properties;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Reads the options that a database has saved, or an options file in RocksDB's format. As with
 * RocksDB, the program must set its callbacks and shared objects, such as caches, again.
 */
public class OptionsUtil {
  private static final String SAVED_FILE = "rocksdb-options";
  private static final String TABLE = "table_factory.";

  /** The defaults of these options turn automatic blob files off if a program sets them. */
  static final List<String> BLOB_SWITCHES = Arrays.asList("enable_blob_files", "min_blob_size");

  private static final Pattern FAMILY_SECTION =
      Pattern.compile("\\[(CFOptions|TableOptions/BlockBasedTable) +\"(.*)\"]");

  private OptionsUtil() {}

  /**
   * Replaces {@code options} with the options that the database was last opened with, and adds each
   * column family to the list.
   */
  public static void loadLatestOptions(
      ConfigOptions config,
      String directory,
      DBOptions options,
      List<ColumnFamilyDescriptor> families)
      throws RocksDBException {
    Fields in;
    try (Call call = Call.begin()) {
      long place = call.own(NativeOptions.of(config.env));
      in = new Fields(NativeOptions.loadSaved(directory, place, config.ignoreUnknownOptions));
    }
    // One object may have served for both, so each skips what belongs to the other.
    options.copy(read(in.pairs(), true, new DBOptions(), OptionsUtil::assign).setEnv(config.env));
    while (in.hasMore()) {
      families.add(descriptor(in.bytes(), in.pairs(), true));
    }
  }

  /** Returns the name of the file in which this database saves its options. */
  public static String getLatestOptionsFileName(String directory, Env env) throws RocksDBException {
    loadLatestOptions(directory, env, new DBOptions(), new ArrayList<>(), true);
    return SAVED_FILE;
  }

  /** Reads an options file in RocksDB's format, or the saved options in a database's directory. */
  public static void loadOptionsFromFile(
      ConfigOptions config, String file, DBOptions options, List<ColumnFamilyDescriptor> families)
      throws RocksDBException {
    Path path = Paths.get(file);
    if (path.endsWith(SAVED_FILE)) {
      String directory = path.getParent() == null ? "." : path.getParent().toString();
      loadLatestOptions(config, directory, options, families);
      return;
    }
    try {
      readSections(Files.readAllLines(path), config.ignoreUnknownOptions, options, families);
      options.setEnv(config.env);
    } catch (NoSuchFileException e) {
      throw Errors.of(Status.Code.IOError, file + ": No such file or directory");
    } catch (IOException e) {
      throw Errors.of(Status.Code.IOError, file + ": " + e);
    } catch (IllegalArgumentException e) {
      throw Errors.of(Status.Code.InvalidArgument, file + ": " + e.getMessage());
    }
  }

  private static void readSections(
      List<String> lines,
      boolean lenient,
      DBOptions options,
      List<ColumnFamilyDescriptor> families) {
    Map<String, String> ofDatabase = new LinkedHashMap<>();
    Map<String, Map<String, String>> ofFamilies = new LinkedHashMap<>();
    Map<String, String> fields = new LinkedHashMap<>();
    String prefix = "";
    for (String whole : lines) {
      // A comment begins with #, and a backslash escapes the next character.
      String line = whole.replaceAll("\\\\(.)|#.*", "$1").trim();
      Matcher family = FAMILY_SECTION.matcher(line);
      if (family.matches()) {
        fields = ofFamilies.computeIfAbsent(family.group(2), name -> new LinkedHashMap<>());
        prefix = family.group(1).equals("CFOptions") ? "" : TABLE;
      } else if (line.matches("\\[(DBOptions|Version|TableOptions/.*)]")) {
        fields = line.equals("[DBOptions]") ? ofDatabase : new LinkedHashMap<>();
        prefix = "";
      } else if (!line.isEmpty()) {
        OptionText.addField(prefix + line, fields);
      }
    }
    if (!ofFamilies.containsKey("default")) {
      throw new IllegalArgumentException("There is no section for the default family");
    }
    options.copy(read(ofDatabase, lenient, new DBOptions(), OptionsUtil::assign));
    for (Map.Entry<String, Map<String, String>> its : ofFamilies.entrySet()) {
      // RocksDB writes every option into the file, whether or not the program has set it.
      BLOB_SWITCHES.forEach(key -> its.getValue().remove(key, "false"));
      BLOB_SWITCHES.forEach(key -> its.getValue().remove(key, "0"));
      families.add(descriptor(its.getKey().getBytes(UTF_8), its.getValue(), lenient));
    }
  }

  private static ColumnFamilyDescriptor descriptor(
      byte[] name, Map<String, String> fields, boolean lenient) {
    ColumnFamilyOptions options =
        read(fields, lenient, new ColumnFamilyOptions(), OptionsUtil::assign);
    BlockBasedTableConfig table = new BlockBasedTableConfig();
    table.copy(options.table);
    options.tableFormatConfig = table;
    return new ColumnFamilyDescriptor(name, options);
  }

  /** Sets one option. Returns false if this kind of options does not have it. */
  interface Assigner<T> {
    boolean assign(T options, String key, String text);
  }

  /** Returns null if a property is wrong. {@code config} may be null. */
  static <T> T fromProperties(
      ConfigOptions config, Properties properties, T options, Assigner<T> assigner) {
    String text = OptionText.join(OptionText.fields(properties));
    boolean lenient = config != null && config.ignoreUnknownOptions;
    try {
      return read(OptionText.fields(text), lenient, options, assigner);
    } catch (IllegalArgumentException e) {
      return null;
    }
  }

  private static <T> T read(
      Map<String, String> fields, boolean lenient, T options, Assigner<T> assigner) {
    for (Map.Entry<String, String> field : fields.entrySet()) {
      if (!assigner.assign(options, field.getKey(), field.getValue()) && !lenient) {
        throw new IllegalArgumentException("lissom does not accept the option " + field);
      }
    }
    return options;
  }

  static boolean assign(DBOptions options, String key, String text) {
    if (options.assign(key, text)) {
      return true;
    }
    boolean isOfFamily =
        key.contains(".")
            || key.startsWith("compression")
            || new ColumnFamilyOptions().assign(key, text);
    if (isOfFamily || !NativeOptions.accepts(key, text)) {
      return false;
    }
    options.databaseTexts = OptionText.with(options.databaseTexts, key, text);
    return true;
  }

  /** Requires: the options are new, so that no copy shares their table. */
  static boolean assign(ColumnFamilyOptions options, String key, String text) {
    if (options.assign(key, text)
        || (key.startsWith(TABLE) && options.table.assign(key.substring(TABLE.length()), text))) {
      return true;
    }
    if (new DBOptions().assign(key, text) || !NativeOptions.accepts(key, text)) {
      return false;
    }
    if (key.equals("block_based_table_factory")) {
      OptionText.fields(text).forEach((part, value) -> assign(options, TABLE + part, value));
    } else if (key.equals(TABLE + "filter_policy") && text.matches("[\\w.]+:.+")) {
      options.table.setFilterPolicy(new BloomFilter(OptionText.toDouble(text.split(":")[1])));
    } else {
      options.familyTexts = OptionText.with(options.familyTexts, key, text);
    }
    return true;
  }
}

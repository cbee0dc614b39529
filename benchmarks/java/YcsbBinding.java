package io.lissom.bench;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.ByteArrayOutputStream;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.Vector;
import org.rocksdb.ColumnFamilyDescriptor;
import org.rocksdb.ColumnFamilyHandle;
import org.rocksdb.ColumnFamilyOptions;
import org.rocksdb.DBOptions;
import org.rocksdb.InfoLogLevel;
import org.rocksdb.RocksDB;
import org.rocksdb.RocksDBException;
import org.rocksdb.RocksIterator;
import site.ycsb.ByteArrayByteIterator;
import site.ycsb.ByteIterator;
import site.ycsb.Client;
import site.ycsb.DB;
import site.ycsb.DBException;
import site.ycsb.Status;

/**
 * Connects YCSB's client to the RocksDB API, with the options, the record format and the calls of
 * YCSB's own RocksDB binding. It supports only YCSB's default table, which is a column family.
 *
 * <p>A record is one value that holds all its fields. Each field is a name and then its contents,
 * and both are preceded by their length in four bytes.
 *
 * <p>YCSB creates an instance for each thread. The instances share one database, which the first
 * one opens and the last one closes.
 */
public final class YcsbBinding extends DB {
  // The lock of the class guards changes to these fields. They are constant while `users` > 0.
  private static int users;
  private static DBOptions options;
  private static ColumnFamilyOptions familyOptions;
  private static RocksDB db;
  private static ColumnFamilyHandle records;

  /** Runs YCSB's client with these arguments, and measures the process until the client exits. */
  public static void main(String[] arguments) {
    Meter meter = Meter.start();
    Runtime.getRuntime().addShutdownHook(new Thread(() -> meter.finish(0)));
    Client.main(arguments);
  }

  @Override
  public void init() throws DBException {
    synchronized (YcsbBinding.class) {
      try {
        if (users == 0) open(getProperties().getProperty("rocksdb.dir"));
        ++users;
      } catch (RocksDBException e) {
        throw new DBException(e);
      }
    }
  }

  @Override
  public void cleanup() throws DBException {
    synchronized (YcsbBinding.class) {
      if (--users > 0) return;
      try {
        records.close();
        db.closeE();
        options.close();
        familyOptions.close();
      } catch (RocksDBException e) {
        throw new DBException(e);
      }
    }
  }

  @Override
  public Status read(
      String table, String key, Set<String> fields, Map<String, ByteIterator> result) {
    try {
      byte[] record = db.get(records, key.getBytes(UTF_8));
      if (record == null) return Status.NOT_FOUND;
      decode(record, fields, result);
      return Status.OK;
    } catch (RocksDBException e) {
      return failure(e);
    }
  }

  @Override
  public Status scan(
      String table,
      String start,
      int count,
      Set<String> fields,
      Vector<HashMap<String, ByteIterator>> result) {
    try (RocksIterator iterator = db.newIterator(records)) {
      iterator.seek(start.getBytes(UTF_8));
      for (int i = 0; iterator.isValid() && i < count; ++i, iterator.next()) {
        HashMap<String, ByteIterator> record = new HashMap<>();
        decode(iterator.value(), fields, record);
        result.add(record);
      }
      iterator.status();
      // YCSB starts each scan at a record that exists.
      return result.isEmpty() ? Status.NOT_FOUND : Status.OK;
    } catch (RocksDBException e) {
      return failure(e);
    }
  }

  @Override
  public Status update(String table, String key, Map<String, ByteIterator> changes) {
    Map<String, ByteIterator> record = new HashMap<>();
    Status status = read(table, key, null, record);
    if (!status.isOk()) return status;
    record.putAll(changes);
    return insert(table, key, record);
  }

  @Override
  public Status insert(String table, String key, Map<String, ByteIterator> record) {
    try {
      db.put(records, key.getBytes(UTF_8), encode(record));
      return Status.OK;
    } catch (RocksDBException e) {
      return failure(e);
    }
  }

  @Override
  public Status delete(String table, String key) {
    return Status.NOT_IMPLEMENTED; // None of the workloads A to F deletes records.
  }

  @SuppressWarnings("deprecation") // YCSB's binding calls setMaxBackgroundCompactions.
  private static void open(String directory) throws RocksDBException {
    RocksDB.loadLibrary();
    int threads = 2 * Runtime.getRuntime().availableProcessors();
    options = new DBOptions().setCreateIfMissing(true).setCreateMissingColumnFamilies(true);
    options.setIncreaseParallelism(threads).setInfoLogLevel(InfoLogLevel.INFO_LEVEL);
    options.setMaxBackgroundCompactions(threads);
    familyOptions = new ColumnFamilyOptions().optimizeLevelStyleCompaction();
    List<ColumnFamilyDescriptor> families =
        List.of(
            new ColumnFamilyDescriptor(RocksDB.DEFAULT_COLUMN_FAMILY, familyOptions),
            new ColumnFamilyDescriptor("usertable".getBytes(UTF_8), familyOptions));
    List<ColumnFamilyHandle> handles = new ArrayList<>();
    db = RocksDB.open(options, directory, families, handles);
    handles.get(0).close();
    records = handles.get(1);
  }

  private static byte[] encode(Map<String, ByteIterator> record) {
    ByteArrayOutputStream bytes = new ByteArrayOutputStream();
    record.forEach((name, contents) -> {
      appendWithLength(name.getBytes(UTF_8), bytes);
      appendWithLength(contents.toArray(), bytes);
    });
    return bytes.toByteArray();
  }

  private static void appendWithLength(byte[] part, ByteArrayOutputStream bytes) {
    bytes.writeBytes(ByteBuffer.allocate(Integer.BYTES).putInt(part.length).array());
    bytes.writeBytes(part);
  }

  /** Adds the wanted fields of the record to the result, or all fields if `wanted` is null. */
  private static void decode(byte[] record, Set<String> wanted, Map<String, ByteIterator> result) {
    ByteBuffer rest = ByteBuffer.wrap(record);
    while (rest.hasRemaining()) {
      int length = rest.getInt();
      String name = new String(record, rest.position(), length, UTF_8);
      length = rest.position(rest.position() + length).getInt();
      if (wanted == null || wanted.contains(name)) {
        result.put(name, new ByteArrayByteIterator(record, rest.position(), length));
      }
      rest.position(rest.position() + length);
    }
  }

  private static Status failure(RocksDBException e) {
    e.printStackTrace();
    return Status.ERROR;
  }
}

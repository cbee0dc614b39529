package compare;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.List;
import org.rocksdb.BuiltinComparator;
import org.rocksdb.ColumnFamilyDescriptor;
import org.rocksdb.ColumnFamilyHandle;
import org.rocksdb.ColumnFamilyOptions;
import org.rocksdb.DBOptions;
import org.rocksdb.ReadOptions;
import org.rocksdb.RocksDB;
import org.rocksdb.RocksDBException;
import org.rocksdb.StringAppendOperator;
import org.rocksdb.WriteOptions;

/** An open database with three families: the default one, a plain one and one in reverse order. */
final class Store<D extends RocksDB> implements AutoCloseable {
  interface Opener<D> {
    D open(
        DBOptions options,
        String path,
        List<ColumnFamilyDescriptor> descriptors,
        List<ColumnFamilyHandle> handles)
        throws RocksDBException;
  }

  final Script script;
  final D db;
  final List<ColumnFamilyHandle> families = new ArrayList<>();
  final DBOptions options =
      new DBOptions().setCreateIfMissing(true).setCreateMissingColumnFamilies(true);
  final WriteOptions writeOptions = new WriteOptions();
  final ReadOptions readOptions = new ReadOptions();

  /** Opens it with an operator that appends. */
  Store(Script script, String path, Opener<D> opener) throws RocksDBException {
    this(
        script,
        path,
        opener,
        new ColumnFamilyOptions().setMergeOperator(new StringAppendOperator('|')));
  }

  Store(Script script, String path, Opener<D> opener, ColumnFamilyOptions plain)
      throws RocksDBException {
    this.script = script;
    var reverse =
        new ColumnFamilyOptions(plain).setComparator(BuiltinComparator.REVERSE_BYTEWISE_COMPARATOR);
    var descriptors =
        List.of(
            new ColumnFamilyDescriptor(RocksDB.DEFAULT_COLUMN_FAMILY, plain),
            new ColumnFamilyDescriptor(new byte[] {'p'}, plain),
            new ColumnFamilyDescriptor(new byte[] {'r'}, reverse));
    db = opener.open(options, path, descriptors, families);
  }

  ColumnFamilyHandle family() {
    return script.oneOf(families);
  }

  /** Two different keys, in the order of the family. */
  List<byte[]> range(ColumnFamilyHandle family) {
    List<byte[]> keys = Arrays.asList(script.word(2), script.word(1 + 2 * script.below(2)));
    Comparator<byte[]> order = Arrays::compareUnsigned;
    keys.sort(family == families.get(2) ? order.reversed() : order);
    return keys;
  }

  void printAll() {
    for (ColumnFamilyHandle family : families) {
      script.ask("scan", () -> Iterators.entries(db.newIterator(script.noted(family))));
    }
  }

  @Override
  public void close() throws RocksDBException {
    printAll();
    families.forEach(ColumnFamilyHandle::close);
    db.closeE();
  }
}

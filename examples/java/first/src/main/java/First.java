import static java.nio.charset.StandardCharsets.UTF_8;

import org.rocksdb.Options;
import org.rocksdb.RocksDB;
import org.rocksdb.RocksDBException;
import org.rocksdb.RocksIterator;
import org.rocksdb.WriteBatch;
import org.rocksdb.WriteOptions;

/** Writes, reads and scans a database. The argument is its directory. */
public final class First {
  private First() {}

  public static void main(String[] args) throws RocksDBException {
    if (args.length != 1) {
      System.err.println("usage: First DIRECTORY");
      System.exit(2);
    }
    try (Options options = new Options().setCreateIfMissing(true);
        RocksDB db = RocksDB.open(options, args[0])) {
      db.put(bytes("otter"), bytes("eats urchins"));
      System.out.println("The otter " + text(db.get(bytes("otter"))) + ".");

      // A batch is applied completely or not at all. With sync it survives a power cut.
      try (WriteBatch batch = new WriteBatch();
          WriteOptions synced = new WriteOptions().setSync(true)) {
        batch.put(bytes("heron"), bytes("eats fish"));
        batch.put(bytes("panda"), bytes("eats bamboo"));
        db.write(synced, batch);
      }

      try (RocksIterator it = db.newIterator()) {
        for (it.seekToFirst(); it.isValid(); it.next()) {
          System.out.println(text(it.key()) + ": " + text(it.value()));
        }
        it.status(); // Throws if an error has ended the scan.
      }
    }
  }

  private static byte[] bytes(String text) {
    return text.getBytes(UTF_8);
  }

  private static String text(byte[] bytes) {
    return new String(bytes, UTF_8);
  }
}

package io.lissom.engines;

import io.camunda.zeebe.db.ColumnFamily;
import io.camunda.zeebe.db.ConsistencyChecksSettings;
import io.camunda.zeebe.db.TransactionContext;
import io.camunda.zeebe.db.ZeebeDb;
import io.camunda.zeebe.db.ZeebeDbTransaction;
import io.camunda.zeebe.db.impl.DbLong;
import io.camunda.zeebe.db.impl.rocksdb.RocksDbConfiguration;
import io.camunda.zeebe.db.impl.rocksdb.ZeebeRocksDbFactory;
import io.camunda.zeebe.db.impl.rocksdb.metrics.RocksDbMetricsDoc;
import io.camunda.zeebe.protocol.ZbColumnFamilies;
import io.camunda.zeebe.scheduler.ActorScheduler;
import io.camunda.zeebe.snapshots.PersistedSnapshot;
import io.camunda.zeebe.snapshots.ReceivedSnapshot;
import io.camunda.zeebe.snapshots.SnapshotChunkReader;
import io.camunda.zeebe.snapshots.TransientSnapshot;
import io.camunda.zeebe.snapshots.impl.FileBasedSnapshotStore;
import io.camunda.zeebe.util.FileUtil;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Random;

/**
 * Uses zeebe-db as a partition of a broker does. The arguments are a seed and a data directory.
 *
 * <p>The program restores the state from the snapshot that the previous run has replicated, and
 * compares it with a model. Then it runs random transactions, takes snapshots, replicates them to
 * the store that the next run reads, and kills itself.
 */
public final class RecoveryPartition {
  private static final int SNAPSHOTS = 4;
  private static final int STEPS = 500; // Before and after each snapshot.

  private final long seed;
  private final TransactionContext context;
  private final List<ModelledFamily> families;
  private final DbLong positionKey = new DbLong();
  private final DbLong positionValue = new DbLong();
  private final ColumnFamily<DbLong, DbLong> positions;
  private long position; // The number of steps so far.

  private RecoveryPartition(long seed, ZeebeDb<ZbColumnFamilies> db) {
    this.seed = seed;
    context = db.createContext();
    positions = db.createColumnFamily(ZbColumnFamilies.KEY, context, positionKey, positionValue);
    // These are neighbours in the key order, so a scan must stop at the boundary between them.
    families =
        List.of(
            new ModelledFamily(db, ZbColumnFamilies.JOBS, context),
            new ModelledFamily(db, ZbColumnFamilies.JOB_STATES, context));
  }

  public static void main(String[] arguments) {
    try {
      run(Long.parseLong(arguments[0]), Path.of(arguments[1]));
    } catch (Throwable e) {
      e.printStackTrace();
      Crash.fail("The partition has failed."); // Zeebe's threads would keep the process alive.
    }
  }

  private static void run(long seed, Path data) throws Exception {
    takeOverAsLeader(data);
    ActorScheduler scheduler = ActorScheduler.newActorScheduler().build();
    scheduler.start();
    FileBasedSnapshotStore leader = openStore(scheduler, data.resolve("leader"));
    FileBasedSnapshotStore follower = openStore(scheduler, data.resolve("follower"));
    ZeebeDb<ZbColumnFamilies> db = recover(leader, data.resolve("runtime"));

    RecoveryPartition partition = new RecoveryPartition(seed, db);
    partition.replay();
    System.out.println("The state equals the model from position " + partition.position);
    for (int round = 0; round < SNAPSHOTS; round++) {
      partition.process();
      long index = partition.position;
      TransientSnapshot pending = leader.newTransientSnapshot(index, 1, index, index, false).get();
      pending.take(path -> db.createSnapshot(path.toFile())).join();
      PersistedSnapshot snapshot = pending.persist().join();
      partition.process(); // These changes must not reach the snapshot.
      replicate(snapshot, follower);
    }
    partition.families.forEach(ModelledFamily::compareAll);
    db.exportMetrics();
    for (RocksDbMetricsDoc metric : RocksDbMetricsDoc.values()) {
      if (!db.getProperty(metric.propertyName()).orElse("").matches("\\d+")) {
        Crash.fail("The property " + metric.propertyName() + " is not a number.");
      }
    }
    Crash.within(100);
  }

  /** Keeps only the snapshot that the follower of the previous run has received, if any. */
  private static void takeOverAsLeader(Path data) throws Exception {
    if (Files.exists(data.resolve("follower"))) {
      FileUtil.deleteFolder(data.resolve("runtime"));
      FileUtil.deleteFolder(data.resolve("leader"));
      Files.move(data.resolve("follower"), data.resolve("leader"));
    }
  }

  private static FileBasedSnapshotStore openStore(ActorScheduler scheduler, Path path) {
    FileBasedSnapshotStore store =
        new FileBasedSnapshotStore(
            0, 1, path, ZeebeVersion.checksumProvider(), new SimpleMeterRegistry());
    scheduler.submitActor(store).join();
    return store;
  }

  /** Like a broker, this opens the snapshot read-only, and makes a checkpoint of it to work in. */
  private static ZeebeDb<ZbColumnFamilies> recover(FileBasedSnapshotStore store, Path runtime)
      throws Exception {
    ZeebeRocksDbFactory<ZbColumnFamilies> factory =
        new ZeebeRocksDbFactory<>(
            new RocksDbConfiguration().setStatisticsEnabled(true),
            new ConsistencyChecksSettings(true, true),
            ZeebeVersion.accessMetrics(),
            SimpleMeterRegistry::new);
    if (store.getLatestSnapshot().isPresent()) {
      Path path = store.getLatestSnapshot().get().getPath();
      ZeebeDb<ZbColumnFamilies> snapshot = factory.openSnapshotOnlyDb(path.toFile());
      snapshot.createSnapshot(runtime.toFile());
      snapshot.close();
    }
    return factory.createDb(runtime.toFile());
  }

  /** Sends the files in chunks. The follower verifies their checksums. */
  private static void replicate(PersistedSnapshot snapshot, FileBasedSnapshotStore follower) {
    ReceivedSnapshot received = follower.newReceivedSnapshot(snapshot.getId()).join();
    try (SnapshotChunkReader chunks = snapshot.newChunkReader()) {
      chunks.forEachRemaining(chunk -> received.apply(chunk).join());
    }
    if (!received.persist().join().getChecksums().sameChecksums(snapshot.getChecksums())) {
      Crash.fail("The snapshot " + snapshot.getId() + " has changed since it was taken.");
    }
  }

  /** Brings the model to the position of the database, and compares the two. */
  private void replay() throws Exception {
    long end = positions.exists(positionKey) ? positions.get(positionKey).getValue() : 0;
    while (position < end) {
      step(true);
    }
    families.forEach(ModelledFamily::compareAll);
  }

  private void process() throws Exception {
    for (int i = 0; i < STEPS; i++) {
      step(false);
    }
    positionValue.wrapLong(position);
    positions.upsert(positionKey, positionValue);
  }

  /** Runs one transaction, which depends only on the seed and the position. */
  private void step(boolean isReplay) throws Exception {
    Random random = new Random(seed * 1_000_003 + position++);
    boolean commits = random.nextInt(10) != 0;
    ZeebeDbTransaction transaction = context.getCurrentTransaction();
    transaction.run(() -> families.forEach(family -> family.change(random, isReplay, commits)));
    if (commits) {
      transaction.commit();
    } else {
      transaction.rollback();
    }
  }
}

package org.rocksdb;

import java.util.HashSet;
import java.util.Set;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import org.rocksdb.AbstractEventListener.EnabledEventCallback;

/** Turns the fields from native/events.cc into calls of one listener of one database. */
final class EventReceiver {
  private final EventListener listener;
  private final Set<EnabledEventCallback> enabled;
  private final Future<RocksDB> database;
  private final Set<Integer> compactions = new HashSet<>(); // The jobs that are running.

  EventReceiver(
      EventListener listener, Set<EnabledEventCallback> enabled, Future<RocksDB> database) {
    this.listener = listener;
    this.enabled = enabled;
    this.database = database;
  }

  /** Native code calls this, for one event at a time. */
  synchronized void receive(String name, byte[][] fields) throws Exception {
    RocksDB db = database.get(1, TimeUnit.MINUTES); // The open may have run out of memory.
    EnabledEventCallback event = EnabledEventCallback.valueOf(name);
    tell(event, callFor(event, db, new Fields(fields)));
  }

  private void tell(EnabledEventCallback event, Runnable call) {
    if (enabled.contains(event)) {
      Callbacks.reporting(call);
    }
  }

  private Runnable callFor(EnabledEventCallback event, RocksDB db, Fields in) {
    switch (event) {
      case ON_FLUSH_BEGIN:
        return () -> listener.onFlushBegin(db, flush(in));
      case ON_FLUSH_COMPLETED:
        return () -> listener.onFlushCompleted(db, flush(in));
      case ON_COMPACTION_BEGIN:
        CompactionJobInfo begun = compaction(in);
        compactions.add(begun.jobId());
        return () -> listener.onCompactionBegin(db, begun);
      case ON_COMPACTION_COMPLETED:
        CompactionJobInfo completed = compaction(in);
        compactions.remove(completed.jobId());
        return () -> listener.onCompactionCompleted(db, completed);
      case ON_TABLE_FILE_CREATED:
        TableFileCreationInfo table = newTable(db, in);
        tell(
            EnabledEventCallback.ON_TABLE_FILE_CREATION_STARTED,
            () -> listener.onTableFileCreationStarted(table));
        return () -> listener.onTableFileCreated(table);
      case ON_TABLE_FILE_DELETED:
        return () ->
            listener.onTableFileDeleted(
                new TableFileDeletionInfo(db.path, in.text(), in.integer(), in.status()));
      case ON_MEMTABLE_SEALED:
        return () ->
            listener.onMemTableSealed(
                new MemTableInfo(in.text(), in.number(), in.number(), in.number(), in.number()));
      case ON_EXTERNAL_FILE_INGESTED:
        return () -> listener.onExternalFileIngested(db, ingestion(in));
      case ON_BACKGROUND_ERROR:
        return () -> listener.onBackgroundError(errorReason(in.integer()), in.status());
      case ON_STALL_CONDITIONS_CHANGED:
        return () -> listener.onStallConditionsChanged(stall(in));
      default:
        return () -> listener.onErrorRecoveryCompleted(in.status());
    }
  }

  private static FlushJobInfo flush(Fields in) {
    return new FlushJobInfo(
        in.number(),
        in.text(),
        in.text(),
        in.integer(),
        in.flag(),
        in.flag(),
        in.number(),
        in.number(),
        properties(in),
        FlushReason.values()[in.integer()]);
  }

  static CompactionJobInfo compaction(Fields in) {
    CompactionJobStats stats =
        new CompactionJobStats(
            in.number(),
            in.number(),
            in.number(),
            in.number(),
            in.number(),
            in.number(),
            in.flag(),
            in.number(),
            in.number());
    return new CompactionJobInfo(
        stats,
        in.bytes(),
        in.status(),
        in.integer(),
        in.integer(),
        in.integer(),
        in.texts(),
        in.texts(),
        CompactionReason.values()[in.integer()]);
  }

  private TableFileCreationInfo newTable(RocksDB db, Fields in) {
    int job = in.integer();
    TableFileCreationReason reason =
        compactions.contains(job)
            ? TableFileCreationReason.COMPACTION
            : TableFileCreationReason.FLUSH;
    return new TableFileCreationInfo(
        db.path, in.text(), in.text(), job, reason, in.number(), properties(in), Status.OK);
  }

  private static ExternalFileIngestionInfo ingestion(Fields in) {
    return new ExternalFileIngestionInfo(
        in.text(), in.text(), in.text(), in.number(), properties(in));
  }

  private static WriteStallInfo stall(Fields in) {
    return new WriteStallInfo(
        in.text(), WriteStallCondition.valueOf(in.text()), WriteStallCondition.valueOf(in.text()));
  }

  private static TableProperties properties(Fields in) {
    return new TableProperties(in.bytes(), in.number(), in.number());
  }

  // Java has no constant for a failed write of the manifest.
  private static BackgroundErrorReason errorReason(int number) {
    BackgroundErrorReason[] reasons = BackgroundErrorReason.values();
    return number < reasons.length ? reasons[number] : BackgroundErrorReason.FLUSH;
  }

  static native void attach(Object receiver, long options);
}

package org.rocksdb;

import java.util.ArrayList;
import java.util.List;

/**
 * Keeps the snapshot of a transaction, and those of its save points. Replaced snapshots live until
 * the transaction ends, because ReadOptions may still have them.
 *
 * <p>Requires: the caller uses the transaction alone.
 */
final class TransactionSnapshots {
  private final List<Snapshot> taken = new ArrayList<>();
  private final List<Runnable> savePoints = new ArrayList<>(); // Each restores the next fields.
  Snapshot current;
  boolean isWanted; // The next change takes one.
  AbstractTransactionNotifier notifier;

  /** Takes a new snapshot over. Null leaves the transaction without one. */
  void replace(Snapshot next) {
    if (next != null) {
      taken.add(next);
    }
    set(next, false, null);
  }

  void set(Snapshot next, boolean wantsNew, AbstractTransactionNotifier ofNew) {
    current = next;
    isWanted = wantsNew;
    notifier = ofNew;
  }

  void save() {
    Snapshot old = current;
    boolean wasWanted = isWanted;
    AbstractTransactionNotifier oldNotifier = notifier;
    savePoints.add(() -> set(old, wasWanted, oldNotifier));
  }

  void revert() {
    savePoints.remove(savePoints.size() - 1).run();
  }

  /** Releases all snapshots but one, which may be null. */
  void releaseAllBut(Snapshot kept) {
    savePoints.clear();
    for (int i = taken.size() - 1; i >= 0; i--) {
      if (taken.get(i) != kept) {
        taken.remove(i).handle.close();
      }
    }
  }
}

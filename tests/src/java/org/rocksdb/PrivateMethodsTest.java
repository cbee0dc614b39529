package org.rocksdb;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;

import java.lang.ref.WeakReference;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Method;
import java.lang.reflect.Modifier;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** The private methods that Zeebe calls by reflection, with native handles as their arguments. */
class PrivateMethodsTest extends TransactionFixture {
  private static final byte[] PADDED_KEY = bytes("..key..");
  private static final byte[] LONG_KEY = bytes("key..");

  private final WriteBatchWithIndex batch = new WriteBatchWithIndex(true);
  private ColumnFamilyHandle family;

  /** A call of a private method. Each RocksObject among the arguments stands for its handle. */
  private record Use(Class<?> owner, String name, Object... arguments) {
    Use with(int index, Object argument) {
      Object[] changed = arguments.clone();
      changed[index] = argument;
      return new Use(owner, name, changed);
    }

    Method methodOf(Class<?> type) throws NoSuchMethodException {
      Map<Class<?>, Class<?>> primitives =
          Map.of(
              byte[].class, byte[].class, Integer.class, int.class, Boolean.class, boolean.class);
      Class<?>[] types = new Class<?>[arguments.length];
      for (int i = 0; i < types.length; i++) {
        types[i] = primitives.getOrDefault(arguments[i].getClass(), long.class);
      }
      return type.getDeclaredMethod(name, types);
    }
  }

  private String call(Use use) throws Throwable {
    Object[] arguments = use.arguments().clone();
    for (int i = 0; i < arguments.length; i++) {
      if (arguments[i] instanceof RocksObject object) {
        arguments[i] = object.nativeHandle_;
      }
    }
    Method method = use.methodOf(use.owner());
    method.setAccessible(true);
    try {
      return text((byte[]) method.invoke(batch, arguments)); // A static method ignores the batch.
    } catch (InvocationTargetException e) {
      throw e.getCause();
    }
  }

  private Use transactionPut() {
    return new Use(
        Transaction.class, "put", txn, PADDED_KEY, 2, 3, bytes(".value."), 1, 5, family, false);
  }

  private Use transactionGet() {
    return new Use(Transaction.class, "get", txn, read, PADDED_KEY, 2, 3, family);
  }

  private Use transactionDelete() {
    return new Use(Transaction.class, "delete", txn, LONG_KEY, 3, family, false);
  }

  private Use batchPut() {
    return new Use(
        WriteBatchWithIndex.class, "put", batch, LONG_KEY, 3, bytes("value."), 5, family);
  }

  private Use batchGet() {
    return new Use(
        WriteBatchWithIndex.class, "getFromBatchAndDB", batch, db, read, LONG_KEY, 3, family);
  }

  private Use batchDelete() {
    return new Use(WriteBatchWithIndex.class, "delete", batch, LONG_KEY, 3, family);
  }

  private List<Use> allUses() {
    return List.of(
        transactionPut(),
        transactionGet(),
        transactionDelete(),
        batchPut(),
        batchGet(),
        batchDelete());
  }

  @BeforeEach
  void addFamily() throws RocksDBException {
    family = createFamily("family");
  }

  // Zeebe calls them through exact method handles, so these properties must match too.
  @Test
  void methodsAreStaticAndReturnWhatRocksDbsDo() throws Exception {
    for (Use use : allUses()) {
      Method theirs = use.methodOf(ReferenceJars.latest(use.owner()));
      Method ours = use.methodOf(use.owner());
      assertEquals(
          Modifier.isStatic(theirs.getModifiers()),
          Modifier.isStatic(ours.getModifiers()),
          ours.toString());
      assertEquals(theirs.getReturnType(), ours.getReturnType(), ours.toString());
    }
  }

  @Test
  void transactionWritesAndReadsPartsOfArrays() throws Throwable {
    call(transactionPut());
    assertEquals("value", call(transactionGet()));
    assertNull(call(transactionGet().with(5, db.getDefaultColumnFamily())));
    assertNull(db.get(family, KEY));
    txn.commit();
    assertEquals("value", text(db.get(family, KEY)));

    Use delete = transactionDelete().with(0, txn.getNativeHandle());
    txn = locking.beginTransaction(write, txn); // A reused transaction keeps its handle.
    call(delete);
    assertNull(call(transactionGet()));
    txn.commit();
    assertNull(db.get(family, KEY));
  }

  @Test
  void transactionChecksConflictsUnlessTheKeyIsTracked() throws Throwable {
    txn.setSnapshot();
    db.put(family, KEY, KEY);
    assertFails(Status.Code.Busy, () -> call(transactionPut()));
    assertFails(Status.Code.Busy, () -> call(transactionDelete()));
    call(transactionPut().with(8, true));
    assertEquals("value", call(transactionGet()));
  }

  @Test
  void batchWritesAndReadsTheBeginningsOfArrays() throws Throwable {
    db.put(family, KEY, bytes("old"));
    assertEquals("old", call(batchGet()));
    call(batchDelete());
    assertNull(call(batchGet()));
    call(batchPut());
    assertEquals("value", call(batchGet()));
    assertEquals("old", text(db.get(family, KEY)));
    db.write(write, batch);
    assertEquals("value", text(db.get(family, KEY)));
  }

  @Test
  void readsUseTheirOptions() throws Throwable {
    db.put(family, KEY, bytes("old"));
    ReadOptions copy = new ReadOptions(read.setSnapshot(db.getSnapshot()));
    db.put(family, KEY, bytes("new"));
    assertEquals("old", call(transactionGet()));
    assertEquals("old", call(batchGet().with(2, copy)));
    try (ReadOptions latest = new ReadOptions(true, true)) {
      assertEquals("new", call(batchGet().with(2, latest)));
    }
  }

  @Test
  void wrongOrClosedHandleThrows() throws Throwable {
    RocksDB other = RocksDB.open(options, path("other"));
    List<RocksObject> closed =
        List.of(
            locking.beginTransaction(write),
            new WriteBatchWithIndex(),
            new ReadOptions(),
            createFamily("closed"),
            other);
    closed.forEach(RocksObject::close);
    for (Use use : allUses()) {
      for (int i = 0; i < use.arguments().length; i++) {
        if (use.arguments()[i] instanceof RocksObject right) {
          RocksObject ofOtherType = right == read ? txn : read;
          assertRejects(use, i, List.of(0L, -1L, right.getNativeHandle() + 1, write, ofOtherType));
          assertRejects(use, i, closed);
        }
      }
    }
    assertEquals(0, batch.count() + txn.getNumKeys());
  }

  private void assertRejects(Use use, int index, List<?> handles) {
    for (Object wrong : handles) {
      String description = use.name() + " with " + wrong + " as argument " + index;
      assertThrows(IllegalStateException.class, () -> call(use.with(index, wrong)), description);
    }
  }

  @Test
  void closingTheDatabaseInvalidatesItsHandles() {
    db.close();
    for (Use use : allUses()) {
      assertThrows(IllegalStateException.class, () -> call(use), use.name());
    }
  }

  @Test
  void familyOfAnotherDatabaseThrows() throws Exception {
    try (RocksDB other = RocksDB.open(options, path("other"))) {
      family = other.getDefaultColumnFamily();
      for (Use use : List.of(transactionPut(), transactionGet(), transactionDelete(), batchGet())) {
        assertThrows(IllegalArgumentException.class, () -> call(use), use.name());
      }
    }
  }

  @Test
  void wrongOffsetOrSizeThrows() {
    for (Use use : allUses()) {
      for (int i = 0; i < use.arguments().length; i++) {
        if (use.arguments()[i] instanceof Integer) {
          for (int wrong : new int[] {-1, 8, Integer.MAX_VALUE}) {
            Use changed = use.with(i, wrong);
            assertThrows(IndexOutOfBoundsException.class, () -> call(changed), use.name());
          }
        }
      }
    }
    assertEquals(0, batch.count() + txn.getNumKeys());
  }

  @Test
  void optionsThatAreNeverClosedAreCollected() {
    WeakReference<ReadOptions> forgotten = new WeakReference<>(new ReadOptions());
    System.gc();
    assertNull(forgotten.get());
  }
}

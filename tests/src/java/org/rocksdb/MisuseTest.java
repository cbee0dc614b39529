package org.rocksdb;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;

import java.util.Arrays;
import java.util.List;
import org.junit.jupiter.api.Test;

class MisuseTest extends DatabaseFixture {
  @Test
  void closedDatabaseClosesAllItsParts() throws Exception {
    put("key");
    ColumnFamilyHandle family = createFamily("other");
    db.dropColumnFamily(family);
    Snapshot snapshot = db.getSnapshot();
    RocksIterator iterator = db.newIterator();
    iterator.seekToFirst();
    close();
    assertAllThrow(
        IllegalStateException.class,
        () -> db.get(KEY),
        () -> put("a"),
        () -> db.write(write, new WriteBatch()),
        () -> createFamily("late"),
        () -> db.getProperty("rocksdb.stats"),
        this::flush,
        db::newIterator,
        db::getSnapshot,
        db::compactRange,
        iterator::isValid,
        iterator::key,
        iterator::next,
        iterator::status,
        family::getID);
    assertFalse(family.isOwningHandle());
    db.releaseSnapshot(snapshot);
    iterator.close();
    family.close();
    reopen();
    assertArrayEquals(KEY, db.get(KEY));
  }

  @Test
  void closedArgumentsAreRejected() throws Exception {
    ColumnFamilyHandle family = createFamily("other");
    WriteBatch batch = new WriteBatch();
    ReadOptions released = new ReadOptions().setSnapshot(db.getSnapshot());
    db.releaseSnapshot(released.snapshot());
    db.releaseSnapshot(released.snapshot());
    List.of(family, batch, read, write, options, db.getDefaultColumnFamily())
        .forEach(RocksObject::close);
    assertAllThrow(
        IllegalStateException.class,
        () -> db.get(family, KEY),
        () -> db.get(released, KEY),
        () -> db.newIterator(read),
        () -> db.delete(write, KEY),
        () -> batch.delete(KEY),
        () -> new WriteBatch().delete(family, KEY),
        () -> db.write(new WriteOptions(), batch),
        this::open);
    assertNull(db.get(db.getDefaultColumnFamily(), KEY));
  }

  @Test
  void partsOfAnotherDatabaseAreRejected() throws Exception {
    try (RocksDB other = RocksDB.open(path("other"))) {
      ColumnFamilyHandle family = other.getDefaultColumnFamily();
      Snapshot snapshot = other.getSnapshot();
      assertAllThrow(
          IllegalArgumentException.class,
          () -> db.put(family, KEY, KEY),
          () -> db.dropColumnFamily(family),
          () -> db.newIterators(List.of(family)),
          () -> db.get(read.setSnapshot(snapshot), KEY),
          () -> db.newIterator().refresh(snapshot),
          () -> db.releaseSnapshot(snapshot));
    }
  }

  @Test
  void wrongArgumentsChangeNothing() throws Exception {
    assertAllThrow(
        NullPointerException.class,
        () -> db.put(KEY, null),
        () -> db.get(null),
        () -> db.put((ColumnFamilyHandle) null, KEY, KEY),
        () -> db.multiGetAsList(Arrays.asList(KEY, null)),
        () -> db.getProperty(null),
        () -> db.newIterator().seek((byte[]) null),
        () -> new WriteBatch().put(KEY, null),
        () -> RocksDB.open(null));
    assertAllThrow(
        IndexOutOfBoundsException.class,
        () -> db.get(KEY, -1, 1),
        () -> db.delete(KEY, 1, -1),
        () -> db.put(KEY, 0, 3, KEY, 1, Integer.MAX_VALUE),
        () -> db.get(KEY, 0, 3, new byte[2], 1, 2),
        () -> db.keyExists(KEY, 2, 2),
        () -> new Slice(KEY).removePrefix(4));
    assertAllThrow(
        IllegalArgumentException.class,
        () -> RocksDB.open(path("cut") + "\0short"),
        () -> db.multiGetAsList(List.of(), List.of(KEY)));
    assertEquals(0, db.getLatestSequenceNumber());
  }

  @Test
  void iteratorAtNoEntryIsHarmless() throws Exception {
    put("key");
    RocksIterator iterator = db.newIterator();
    iterator.next();
    iterator.prev();
    assertEquals("", text(iterator.key()) + text(iterator.value()));
    assertEquals("key", values(iterator));
  }

  @Test
  void openThatCannotReturnItsHandlesReleasesTheDirectory() throws Exception {
    close();
    List<ColumnFamilyDescriptor> families = List.of(new ColumnFamilyDescriptor(bytes("default")));
    assertThrows(
        UnsupportedOperationException.class, () -> RocksDB.open(path("db"), families, List.of()));
    open();
  }

  /** A StackOverflowError can leave a call like this, depending on the JVM's compiler. */
  @Test
  void closeReturnsAlthoughACallNeverEnds() throws Exception {
    db.put(write.setDisableWAL(true), KEY, KEY);
    RocksIterator iterator = db.newIterator();
    Call unfinished = Call.begin();
    unfinished.use(db.handle);
    unfinished.useAlone(iterator.handle);
    reopen();
    assertEquals("key", values(db.newIterator()));
    unfinished.close(); // A call that was only slow frees the old database.
    assertEquals("key", values(db.newIterator()));
  }
}

package org.rocksdb;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.util.List;
import org.junit.jupiter.api.Test;
import org.rocksdb.Status.Code;

/** Tests export, import and clipping of column families, and {@code compactFiles}. */
class FamilyExportTest extends DatabaseFixture {
  private static ExportImportFilesMetaData export(RocksDB from, String path) throws Exception {
    try (Checkpoint checkpoint = Checkpoint.create(from)) {
      return checkpoint.exportColumnFamily(from.getDefaultColumnFamily(), path);
    }
  }

  /** Exports a new database that has these keys, and closes it. */
  private ExportImportFilesMetaData exportOf(String name, String... keys) throws Exception {
    try (RocksDB source = RocksDB.open(options, path(name + "-db"))) {
      for (String key : keys) {
        source.merge(bytes(key), bytes(key));
      }
      return export(source, path(name));
    }
  }

  private ColumnFamilyHandle importAll(ExportImportFilesMetaData... exports) throws Exception {
    return db.createColumnFamilyWithImport(
        new ColumnFamilyDescriptor(bytes("new"), new ColumnFamilyOptions(options)),
        new ImportColumnFamilyOptions().setMoveFiles(true),
        List.of(exports));
  }

  private void clip(String begin, String end) throws RocksDBException {
    db.clipColumnFamily(db.getDefaultColumnFamily(), bytes(begin), bytes(end));
  }

  private List<String> tables() {
    return db.getLiveFilesMetaData().stream().map(LiveFileMetaData::fileName).toList();
  }

  @Test
  void rejectsTheOptionsThatDependOnTheAgeOrTheLossOfFiles() throws Exception {
    ExportImportFilesMetaData export = exportOf("old", "a");
    ColumnFamilyDescriptor family = new ColumnFamilyDescriptor(bytes("new"));
    var importing = new ImportColumnFamilyOptions().setRejectTooOldFile(true);
    var ingesting = new IngestExternalFileOptions().setRejectTooOldFile(true);
    var compacting = new CompactRangeOptions().setSkipMissingBlobFiles(true);
    assertFails(
        Code.NotSupported, () -> db.createColumnFamilyWithImport(family, importing, export));
    assertFails(Code.NotSupported, () -> db.ingestExternalFile(List.of(path("x")), ingesting));
    assertFails(
        Code.NotSupported,
        () -> db.compactRange(db.getDefaultColumnFamily(), null, null, compacting));
  }

  @Test
  void importsSeveralExportsUnlessTheyOverlap() throws Exception {
    ExportImportFilesMetaData low = exportOf("low", "a", "c", "c");
    ExportImportFilesMetaData high = exportOf("high", "d");
    assertFails(Code.InvalidArgument, () -> importAll(low, high, exportOf("between", "b")));
    assertFails(Code.InvalidArgument, () -> importAll(low, exportOf("touching", "c", "d")));
    ColumnFamilyHandle family = importAll(high, exportOf("empty"), low);
    db.merge(family, bytes("d"), bytes("e"));
    assertEquals("a c,c d,e", values(db.newIterator(family)));
    assertEquals(List.of(), filesIn(directory.resolve("low")));
  }

  @Test
  void rejectsTheExportOfValuesThatExpire() throws Exception {
    try (TtlDB source = TtlDB.open(options, path("ttl"), 3600, false)) {
      source.put(KEY, KEY);
      assertFails(Code.NotSupported, () -> export(source, path("export")));
    }
  }

  @Test
  void readerWithAMergeOperatorExportsMergesButNoValuesThatExpire() throws Exception {
    try (TtlDB source = TtlDB.open(options, path("ttl"), 3600, false)) {
      source.put(KEY, KEY);
    }
    assertThrows(RocksDBException.class, () -> RocksDB.openReadOnly(options, path("ttl")));
    try (TtlDB reader = TtlDB.open(options, path("ttl"), 3600, true)) {
      assertFails(Code.NotSupported, () -> export(reader, path("export")));
    }
    exportOf("merged", "a", "a").close();
    try (RocksDB reader = RocksDB.openReadOnly(options, path("merged-db"))) {
      assertEquals("a,a", values(db.newIterator(importAll(export(reader, path("export"))))));
    }
  }

  @Test
  void misuseThrows() throws Exception {
    ExportImportFilesMetaData closed = exportOf("closed", "a");
    closed.close();
    assertAllThrow(IllegalStateException.class, () -> importAll(closed));
    assertAllThrow(
        NullPointerException.class,
        () -> export(db, null),
        () -> db.clipColumnFamily(db.getDefaultColumnFamily(), null, KEY),
        () -> db.compactFiles(new CompactionOptions(), null, 1, 0, null));
    try (RocksDB other = RocksDB.open(options, path("other"))) {
      ColumnFamilyHandle foreign = other.getDefaultColumnFamily();
      assertAllThrow(
          IllegalArgumentException.class,
          () -> Checkpoint.create(db).exportColumnFamily(foreign, path("export")),
          () -> db.clipColumnFamily(foreign, KEY, KEY),
          () -> db.compactFiles(new CompactionOptions(), foreign, List.of(), 1, 0, null));
    }
  }

  @Test
  void clippingLeavesOnlyTheRangeEvenInTheTables() throws Exception {
    clip("a", "b");
    put("", "a", "c", "e");
    db.compactRange();
    put("b", "d", "f");
    assertFails(Code.InvalidArgument, () -> clip("e", "b"));
    clip("b", "e");
    reopen();
    assertEquals("b c d", values(db.newIterator()));
    List<LiveFileMetaData> tables = db.getLiveFilesMetaData();
    assertEquals(3, tables.stream().mapToLong(LiveFileMetaData::numEntries).sum());
    for (LiveFileMetaData table : tables) {
      assertTrue(text(table.smallestKey()).compareTo("b") >= 0);
      assertTrue(text(table.largestKey()).compareTo("e") < 0);
    }
    clip("", "d");
    assertEquals("b c", values(db.newIterator()));
    clip("c", "c");
    assertEquals(List.of(), tables());
  }

  @Test
  void clippingFollowsTheComparator() throws Exception {
    db.close();
    options.setComparator(BuiltinComparator.REVERSE_BYTEWISE_COMPARATOR);
    db = RocksDB.open(options, path("reverse"));
    put("", "a", "b", "c", "d");
    clip("c", "a");
    assertEquals("c b", values(db.newIterator(importAll(export(db, path("export"))))));
  }

  @Test
  void compactFilesAcceptsEachTableOfOneListing() throws Exception {
    put("a", "z");
    db.compactRange();
    put("m");
    flush();
    List<String> listed = tables().stream().sorted().toList().reversed();
    assertEquals(2, listed.size());
    for (String name : listed) {
      db.compactFiles(new CompactionOptions(), List.of(name), 6, 0, null);
    }
    assertEquals("a m z", values(db.newIterator()));
  }

  @Test
  void compactFilesMergesThemAndReportsIt() throws Exception {
    options.setDisableAutoCompactions(true);
    reopen();
    for (String key : List.of("a", "b", "c")) {
      put(key);
      flush();
    }
    List<String> inputs = tables();
    CompactionJobInfo info = new CompactionJobInfo();
    List<String> outputs = db.compactFiles(new CompactionOptions(), inputs, 1, 0, info);
    assertEquals(1, tables().size());
    assertEquals(List.of(path("db") + tables().get(0)), outputs);
    assertEquals(outputs, info.outputFiles());
    assertEquals(3, info.inputFiles().size());
    assertEquals(3, info.stats().numOutputRecords());
    assertEquals("default", text(info.columnFamilyName()));
    assertEquals(CompactionReason.kManualCompaction, info.compactionReason());
    assertEquals("a b c", values(db.newIterator()));
    assertFails(
        Code.InvalidArgument, () -> db.compactFiles(new CompactionOptions(), inputs, 1, 0, null));
  }
}

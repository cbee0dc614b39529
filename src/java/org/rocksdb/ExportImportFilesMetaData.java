package org.rocksdb;

import java.util.List;

/**
 * Describes the files of an exported column family. It stays valid after its database is closed,
 * and closing it does not remove the files.
 */
public class ExportImportFilesMetaData extends RocksObject {
  private ExportImportFilesMetaData(long address) {
    super(NativeHandle.of("export metadata", address, ExportImportFilesMetaData::free));
  }

  static ExportImportFilesMetaData exportFrom(
      NativeHandle db, ColumnFamilyHandle family, String path) throws RocksDBException {
    try (Call call = Call.begin()) {
      return new ExportImportFilesMetaData(export(call.use(db), family.addressIn(call, db), path));
    }
  }

  static ColumnFamilyHandle importInto(
      NativeHandle db,
      ColumnFamilyDescriptor family,
      ImportColumnFamilyOptions options,
      List<ExportImportFilesMetaData> exports)
      throws RocksDBException {
    options.checkOpen();
    options.checkServed();
    try (Call call = Call.begin()) {
      long[] addresses = exports.stream().mapToLong(it -> call.use(it.handle)).toArray();
      long familyOptions = call.own(NativeOptions.of(null, family.getOptions()));
      importAll(call.use(db), familyOptions, family.getName(), addresses, options.moveFiles());
      return new ColumnFamilyHandle(db, family.copy(), false);
    }
  }

  private static native long export(long db, long family, String path);

  private static native void importAll(
      long db, long options, byte[] name, long[] exports, boolean movesFiles);

  private static native void free(long metadata);
}

package org.rocksdb;

/** A handle to a column family of one open database. It is thread-safe. */
public class ColumnFamilyHandle extends RocksObject {
  final ColumnFamilyOptions options; // With the changes of RocksDB.setOptions.
  final int id;
  private final byte[] name;
  final NativeHandle database;
  private final boolean isImplicit;

  /** The implicit handle is for calls that name no family. It lives as long as its database. */
  ColumnFamilyHandle(NativeHandle database, ColumnFamilyDescriptor family, boolean isImplicit) {
    this.database = database;
    this.isImplicit = isImplicit;
    name = family.getName();
    options = family.getOptions();
    try (Call call = Call.begin()) {
      long address = find(call.use(database), name);
      id = idOf(address);
      handle =
          NativeHandle.of("column family handle", address, ColumnFamilyHandle::free, database)
              .striped();
    }
    register();
    if (isImplicit) {
      disOwnNativeHandle();
    }
  }

  /** Returns a {@code rocksdb_column_family_handle_t*}. Requires: the call uses the database. */
  final long addressIn(Call call, NativeHandle user) {
    return isImplicit && user == database ? 0 : call.use(handleIn(user));
  }

  final ColumnFamilyHandle checked() {
    if (handle != null) { // A mock has none.
      handle.checkOpen();
    }
    return this;
  }

  public byte[] getName() throws RocksDBException {
    return checked().name.clone();
  }

  public int getID() {
    return checked().id;
  }

  /** Returns the name and a copy of the current options. */
  public ColumnFamilyDescriptor getDescriptor() throws RocksDBException {
    return new ColumnFamilyDescriptor(checked().name, options).copy();
  }

  protected boolean isDefaultColumnFamily() {
    return id == 0;
  }

  @Override
  public boolean equals(Object other) {
    return other instanceof ColumnFamilyHandle
        && database == ((ColumnFamilyHandle) other).database
        && id == ((ColumnFamilyHandle) other).id;
  }

  @Override
  public int hashCode() {
    return 31 * System.identityHashCode(database) + id;
  }

  private static native long find(long db, byte[] name);

  private static native int idOf(long family);

  private static native void free(long family);
}

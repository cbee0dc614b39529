package org.rocksdb;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.util.ArrayList;
import java.util.List;

/** Notes the changes of a batch. Nothing calls the methods that are empty. */
final class BatchRecorder extends WriteBatch.Handler {
  final List<String> seen = new ArrayList<>();

  @Override
  public void put(int family, byte[] key, byte[] value) {
    seen.add("put " + family + " " + value.length);
  }

  @Override
  public void put(byte[] key, byte[] value) {}

  @Override
  public void merge(int family, byte[] key, byte[] value) {
    seen.add("merge " + family);
  }

  @Override
  public void merge(byte[] key, byte[] value) {}

  @Override
  public void delete(int family, byte[] key) {
    seen.add("delete " + family);
  }

  @Override
  public void delete(byte[] key) {}

  @Override
  public void singleDelete(int family, byte[] key) {
    seen.add("single " + family);
  }

  @Override
  public void singleDelete(byte[] key) {}

  @Override
  public void deleteRange(int family, byte[] begin, byte[] end) {
    seen.add("range " + family + " " + new String(end, UTF_8));
  }

  @Override
  public void deleteRange(byte[] begin, byte[] end) {}

  @Override
  public void logData(byte[] data) {
    seen.add("log " + new String(data, UTF_8));
  }

  @Override
  public void putBlobIndex(int family, byte[] key, byte[] value) {}

  @Override
  public void markBeginPrepare() {}

  @Override
  public void markNoop(boolean emptyBatch) {}

  @Override
  public void markEndPrepare(byte[] transaction) {}

  @Override
  public void markRollback(byte[] transaction) {}

  @Override
  public void markCommit(byte[] transaction) {}
}

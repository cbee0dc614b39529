// copy_value DIRECTORY FROM TO copies the value of one key to another, with
// RocksDB's C functions.
#include <rocksdb/c.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

static void Check(const char* error) {
  if (error == NULL) return;
  fprintf(stderr, "copy_value: %s\n", error);
  exit(EXIT_FAILURE);
}

int main(int argc, char** argv) {
  if (argc != 4) Check("it needs a directory and two keys");
  char* error = NULL;
  rocksdb_t* db = rocksdb_open(rocksdb_options_create(), argv[1], &error);
  Check(error);
  size_t size = 0;
  const char* value = rocksdb_get(db, rocksdb_readoptions_create(), argv[2],
                                  strlen(argv[2]), &size, &error);
  Check(error);
  if (value == NULL) Check("the first key is absent");
  rocksdb_put(db, rocksdb_writeoptions_create(), argv[3], strlen(argv[3]),
              value, size, &error);
  Check(error);
  rocksdb_close(db);
  return EXIT_SUCCESS;
}

// A program for RocksDB's C interface that knows nothing of lissom. It puts
// random keys, compacts them, gets them, scans them, and prints the nanoseconds
// of each operation. c.sh builds it with both libraries.
//
//   c_program DIRECTORY KEYS
#include <rocksdb/c.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <time.h>

enum { kKeyBytes = 16, kValueBytes = 100 };

static char* error = nullptr;

static void Check(int is_right) {
  if (is_right && error == nullptr) return;
  fprintf(stderr, "c_program: %s\n",
          error == nullptr ? "a wrong answer" : error);
  _Exit(1);
}

// Returns the nanoseconds since the last call.
static double Lap(void) {
  static double last = 0;
  struct timespec now;
  clock_gettime(CLOCK_MONOTONIC, &now);
  const double before = last;
  last = (double)now.tv_sec * 1e9 + (double)now.tv_nsec;
  return last - before;
}

// Different numbers give different keys, in a random order.
static void MakeKey(uint64_t number, char* key) {
  uint64_t mixed = number * 0x9e3779b97f4a7c15u;
  for (int i = kKeyBytes - 1; i >= 0; --i, mixed >>= 4) {
    key[i] = (char)('a' + (mixed & 15));
  }
}

static rocksdb_t* Open(const char* path) {
  rocksdb_cache_t* cache = rocksdb_cache_create_lru(512 << 20);
  rocksdb_block_based_table_options_t* table =
      rocksdb_block_based_options_create();
  rocksdb_block_based_options_set_block_cache(table, cache);
  rocksdb_block_based_options_set_filter_policy(
      table, rocksdb_filterpolicy_create_bloom_full(10));
  rocksdb_options_t* options = rocksdb_options_create();
  rocksdb_options_set_create_if_missing(options, 1);
  rocksdb_options_set_compression(options, rocksdb_no_compression);
  rocksdb_options_set_block_based_table_factory(options, table);
  rocksdb_destroy_db(options, path, &error);
  rocksdb_t* db = rocksdb_open(options, path, &error);
  Check(db != nullptr);
  rocksdb_options_destroy(options);
  rocksdb_block_based_options_destroy(table);
  rocksdb_cache_destroy(cache);
  return db;
}

static void PutAll(rocksdb_t* db, uint64_t count) {
  rocksdb_writeoptions_t* options = rocksdb_writeoptions_create();
  char value[kValueBytes] = {0};  // It begins with the key.
  for (uint64_t i = 0; i < count; ++i) {
    MakeKey(i, value);
    rocksdb_put(db, options, value, kKeyBytes, value, kValueBytes, &error);
  }
  Check(1);
  rocksdb_writeoptions_destroy(options);
}

static void GetAll(rocksdb_t* db, rocksdb_readoptions_t* options,
                   uint64_t count) {
  char key[kKeyBytes];
  for (uint64_t i = 0; i < count; ++i) {
    MakeKey(i, key);
    size_t size = 0;
    char* value = rocksdb_get(db, options, key, kKeyBytes, &size, &error);
    Check(size == kValueBytes && value[0] == key[0]);
    rocksdb_free(value);
  }
}

static void Scan(rocksdb_t* db, rocksdb_readoptions_t* options,
                 uint64_t count) {
  rocksdb_iterator_t* it = rocksdb_create_iterator(db, options);
  size_t size = 0;
  for (rocksdb_iter_seek_to_first(it); rocksdb_iter_valid(it);
       rocksdb_iter_next(it), --count) {
    const char* key = rocksdb_iter_key(it, &size);
    Check(*key == *rocksdb_iter_value(it, &size));
  }
  rocksdb_iter_get_error(it, &error);
  Check(count == 0);
  rocksdb_iter_destroy(it);
}

int main(int argc, char** argv) {
  if (argc != 3) return 2;
  const uint64_t count = strtoull(argv[2], nullptr, 10);
  rocksdb_t* db = Open(argv[1]);
  rocksdb_readoptions_t* options = rocksdb_readoptions_create();
  Lap();
  PutAll(db, count);
  const double put = Lap();
  rocksdb_compact_range(db, nullptr, 0, nullptr, 0);
  GetAll(db, options, count);  // This fills the cache.
  Lap();
  GetAll(db, options, count);
  const double get = Lap();
  Scan(db, options, count);
  printf("%.1f %.1f %.1f\n", put / (double)count, get / (double)count,
         Lap() / (double)count);
  rocksdb_readoptions_destroy(options);
  rocksdb_close(db);
  return 0;
}

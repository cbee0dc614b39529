// Writes a database of RocksDB or LevelDB, and ends without closing it, so that
// the last changes are only in its WAL.
//
//   make_source DIR STEP...
//
// A step is one argument. The first one creates the database:
//
//   rocksdb [OPTIONS]       OPTIONS is in RocksDB's syntax, or own_order or
//   ttl [OPTIONS]           own_operator
//   transactions [OPTIONS]
//   leveldb
//   family NAME [OPTIONS]   creates it; later steps write to it
//   put KEY VALUE           the value #N is the number N in eight bytes
//   merge KEY OPERAND
//   entity KEY [COLUMN]     in the default family: the default column is "d",
//                           and COLUMN is "c"
//   delete KEY              in the default family
//   fill COUNT BYTES        puts so many keys with values of this size
//   prepare NAME            a transaction that puts the key NAME
//   commit, rollback        the last prepared transaction
//   flush
//   compact                 the default family of RocksDB
#include <leveldb/c.h>
#include <rocksdb/c.h>

#include <cstdint>
#include <cstdio>
#include <cstdlib>
#include <sstream>
#include <string>
#include <string_view>

namespace {

char* error = nullptr;

void Check() {
  if (error == nullptr) return;
  std::fprintf(stderr, "make_source: %s\n", error);
  std::_Exit(1);
}

const char* OwnName(void*) { return "test.Own"; }
void Keep(void*) {}

int OwnCompare(void*, const char* a, size_t a_size, const char* b,
               size_t b_size) {
  return std::string_view(a, a_size).compare({b, b_size});
}

rocksdb_options_t* ParseOptions(const std::string& text) {
  const bool own = text.starts_with("own_");
  rocksdb_options_t* const options = rocksdb_options_create();
  const std::string all =
      "create_if_missing=true;compression=kNoCompression;"
      "disable_auto_compactions=true;" +
      (own ? "" : text);
  rocksdb_get_options_from_string(options, all.c_str(), options, &error);
  Check();
  if (text == "own_order") {
    rocksdb_options_set_comparator(
        options, rocksdb_comparator_create(nullptr, Keep, OwnCompare, OwnName));
  } else if (text == "own_operator") {  // It is never asked to merge.
    rocksdb_options_set_merge_operator(
        options, rocksdb_mergeoperator_create(nullptr, Keep, nullptr, nullptr,
                                              nullptr, OwnName));
  }
  return options;
}

std::string ParseValue(const std::string& text) {
  if (!text.starts_with('#')) return text;
  const uint64_t number = std::stoull(text.substr(1));
  return {reinterpret_cast<const char*>(&number), sizeof number};
}

struct Store {
  void Put(const std::string& key, const std::string& value) const {
    if (leveldb != nullptr) {
      leveldb_put(leveldb, leveldb_write, key.data(), key.size(), value.data(),
                  value.size(), &error);
    } else if (family != nullptr) {
      rocksdb_put_cf(rocksdb, write, family, key.data(), key.size(),
                     value.data(), value.size(), &error);
    } else {
      rocksdb_put(rocksdb, write, key.data(), key.size(), value.data(),
                  value.size(), &error);
    }
  }

  void Merge(const std::string& key, const std::string& operand) const {
    if (family != nullptr) {
      rocksdb_merge_cf(rocksdb, write, family, key.data(), key.size(),
                       operand.data(), operand.size(), &error);
    } else {
      rocksdb_merge(rocksdb, write, key.data(), key.size(), operand.data(),
                    operand.size(), &error);
    }
  }

  // The C interface has no PutEntity, so this makes the bytes of its batch.
  void PutEntity(const std::string& key, const std::string& column) const {
    const auto sized = [](const std::string& text) {
      return static_cast<char>(text.size()) + text;
    };
    // The version, the count, each name with the size of its value, the values.
    const std::string entity =
        column.empty() ? "\1\1" + sized("") + "\1d"
                       : "\1\2" + sized("") + "\1" + sized(column) + "\1dc";
    std::string bytes(12, '\0');  // The sequence and the count.
    bytes[8] = 1;
    bytes += "\x16" + sized(key) + sized(entity);
    rocksdb_writebatch_t* const batch =
        rocksdb_writebatch_create_from(bytes.data(), bytes.size());
    rocksdb_write(rocksdb, write, batch, &error);
    rocksdb_writebatch_destroy(batch);
  }

  void Delete(const std::string& key) const {  // In the default family.
    if (leveldb != nullptr) {
      leveldb_delete(leveldb, leveldb_write, key.data(), key.size(), &error);
    } else {
      rocksdb_delete(rocksdb, write, key.data(), key.size(), &error);
    }
  }

  void Prepare(const std::string& name) {
    prepared = rocksdb_transaction_begin(
        transactions, write, rocksdb_transaction_options_create(), nullptr);
    rocksdb_transaction_set_name(prepared, name.data(), name.size(), &error);
    rocksdb_transaction_put(prepared, name.data(), name.size(), "1", 1, &error);
    rocksdb_transaction_prepare(prepared, &error);
  }

  void Flush() const {
    if (leveldb != nullptr) {
      leveldb_compact_range(leveldb, nullptr, 0, nullptr, 0);
    } else if (family != nullptr) {
      rocksdb_flush_cf(rocksdb, flush, family, &error);
    } else {
      rocksdb_flush(rocksdb, flush, &error);
    }
  }

  void Run(const char* path, const char* step) {
    std::string verb;
    std::string first;
    std::string second;
    std::istringstream(step) >> verb >> first >> second;
    if (verb == "rocksdb") {
      rocksdb = rocksdb_open(ParseOptions(first), path, &error);
    } else if (verb == "ttl") {
      rocksdb = rocksdb_open_with_ttl(ParseOptions(first), path, 1000, &error);
    } else if (verb == "transactions") {
      transactions = rocksdb_transactiondb_open(
          ParseOptions(first), rocksdb_transactiondb_options_create(), path,
          &error);
    } else if (verb == "prepare") {
      Prepare(first);
    } else if (verb == "commit") {
      rocksdb_transaction_commit(prepared, &error);
    } else if (verb == "rollback") {
      rocksdb_transaction_rollback(prepared, &error);
    } else if (verb == "leveldb") {
      leveldb_options_t* const options = leveldb_options_create();
      leveldb_options_set_create_if_missing(options, 1);
      leveldb = leveldb_open(options, path, &error);
    } else if (verb == "family") {
      family = rocksdb_create_column_family(rocksdb, ParseOptions(second),
                                            first.c_str(), &error);
    } else if (verb == "put") {
      Put(first, ParseValue(second));
    } else if (verb == "merge") {
      Merge(first, ParseValue(second));
    } else if (verb == "entity") {
      PutEntity(first, second);
    } else if (verb == "delete") {
      Delete(first);
    } else if (verb == "fill") {
      const std::string value(std::stoul(second), '.');
      for (int i = std::stoi(first); i > 0; --i) Put(std::to_string(i), value);
    } else if (verb == "flush") {
      Flush();
    } else if (verb == "compact") {
      rocksdb_compact_range(rocksdb, nullptr, 0, nullptr, 0);
    } else {
      std::abort();
    }
    Check();
  }

  rocksdb_t* rocksdb = nullptr;
  rocksdb_transactiondb_t* transactions = nullptr;
  rocksdb_transaction_t* prepared = nullptr;
  rocksdb_column_family_handle_t* family = nullptr;  // Null: the default one.
  rocksdb_writeoptions_t* write = rocksdb_writeoptions_create();
  rocksdb_flushoptions_t* flush = rocksdb_flushoptions_create();
  leveldb_t* leveldb = nullptr;
  leveldb_writeoptions_t* leveldb_write = leveldb_writeoptions_create();
};

}  // namespace

int main(int argc, char** argv) {
  Store store;
  for (int i = 2; i < argc; ++i) store.Run(argv[1], argv[i]);
  std::_Exit(0);
}

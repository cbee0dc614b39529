// Release 0.5.0 has written *split blocks*: a frame of zstd in which only the
// value of a single entry is compressed. They must stay readable.
#include <cstdint>
#include <memory>
#include <string>
#include <string_view>

#include "gtest/gtest.h"
#include "table/block/index_block.h"
#include "table/block/single_entry.h"
#include "tests/support/records.h"
#include "tests/table/table_testing.h"
#include "util/coding.h"
#include "util/memory/compression.h"

namespace lissom::split_block_test {
namespace {

// `front` is the data block up to its value.
std::string SplitBlockOf(std::string_view front, std::string_view value) {
  std::string stored = "\x28\xb5\x2f\xfd\xe0";
  AppendFixed64(&stored, front.size() + value.size());
  AppendFixed32(&stored, static_cast<uint32_t>(front.size() << 3));
  stored.pop_back();  // The header of a plain part has three bytes.
  std::string frame;
  EXPECT_TRUE(Compress(-1, value, &frame));
  return stored.append(front).append(frame, ZstdHeaderBytes(frame));
}

TestTable TableWithSplitBlock(const TestEntry& entry) {
  TableBuilderOptions options = BuilderOptions();
  options.compression = Compression::Zstd(-1);
  options.filter_policy = FilterPolicy::None();
  TestTable table = BuildTable(options, {entry});
  TableProperties properties = MustOpen(table)->properties();
  std::string file;
  const auto write = [&](std::string_view stored, Codec codec, size_t raw) {
    const BlockHandle handle = {file.size(),
                                static_cast<uint32_t>(stored.size()),
                                static_cast<uint32_t>(raw)};
    file += stored;
    SealBlock(options.id, handle.offset, codec, handle.offset, &file);
    return handle;
  };
  const InternalKeyView key = entry.key.view();
  const auto write_index = [&](const BlockHandle& handle) {
    IndexBlockBuilder index;
    index.Add({key.user_key, 0}, handle);
    std::string raw;
    index.Finish({}, &raw);
    return write(raw, Codec::kNone, raw.size());
  };
  std::string raw;
  AppendSingleEntry(key, KeyHash(key.user_key), entry.value.size(), &raw);
  raw += key.user_key;
  const BlockHandle data = write(SplitBlockOf(raw, entry.value), Codec::kZstd,
                                 raw.size() + entry.value.size());
  properties.data_bytes = file.size();
  Footer footer;
  footer.id = options.id;
  footer.top = write_index(write_index(data));
  raw.clear();
  properties.AppendTo(&raw);
  footer.properties = write(raw, Codec::kNone, raw.size());
  footer.AppendTo(file.size(), &file);
  table.summary.tail_size = file.size() - properties.data_bytes;
  table.bytes = std::make_shared<std::string>(file);
  return table;
}

TEST(SplitBlock, IsReadByCompactionsAndAllOthers) {
  Random random(1);
  for (const size_t bytes : {4096u, 65'535u, 65'536u, 66'000u, 250'000u}) {
    const TestEntry entry = Put("key", 7, RandomRecord(random, 0, bytes));
    const auto table = MustOpen(TableWithSplitBlock(entry));
    EXPECT_OK(table->Verify({}, [] { return absl::OkStatus(); }));
    for (const bool compacts : {true, false}) {
      const auto it = table->NewIterator({.fill_cache = false,
                                          .readahead_bytes = 1 << 20,
                                          .large_values_later = compacts,
                                          .keeps_compressed = compacts});
      it->SeekToFirst();
      ASSERT_TRUE(it->Valid()) << it->status();
      std::string_view value = it->value();
      ASSERT_OK(it->LoadValue(&value));
      EXPECT_TRUE(it->key() == entry.key.view() && value == entry.value);
    }
  }
}

}  // namespace
}  // namespace lissom::split_block_test

// Fuzzes the blocks of tables that are framed or packed. An input is used
// as a stored block or frame, which must be refused or be safe to read, and as
// a frame to compress, which must come back. An input that begins like a
// dictionary is one instead, and a packed block that uses it follows.
#include <algorithm>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "table/block/data_block.h"
#include "table/block/data_block_builder.h"
#include "table/block_fetcher.h"
#include "table/frames/common_phrases.h"
#include "table/frames/flat_code.h"
#include "table/frames/frame_decoder.h"
#include "table/frames/frame_encoder.h"
#include "table/frames/framed_block.h"
#include "table/packed/packed_block.h"
#include "tests/fuzz/fuzzer.h"
#include "tests/support/rows.h"
#include "util/coding.h"
#include "util/hash.h"
#include "util/memory/compression.h"

namespace lissom::fuzz {
namespace {

constexpr size_t kMaxRawBytes = 1 << 17;

const FrameDictionary& Dictionary() {
  static const FrameDictionary dictionary = [] {
    Random random(1);
    std::vector<std::string> rows(200);
    for (std::string& row : rows) row = RandomRow(random) + RandomRow(random);
    const std::vector<std::string_view> samples(rows.begin(), rows.end());
    return TrainFrameDictionary(samples, CommonPhrases(samples, 1024));
  }();
  return dictionary;
}

// Each input is tried with the usual code of the literals, with the flat one,
// and with fixed steps.
enum class Variant : uint8_t { kUsual, kFlat, kFixed };
Variant variant = Variant::kUsual;

FrameDictionary FixedDictionary() {
  return {.history = Dictionary().history, .encoding = FrameEncoding::kFixed};
}

template <typename Coder>
Coder& The() {
  static Coder usual(Dictionary());
  static Coder flat(FrameDictionary{kFlatCode, Dictionary().lengths,
                                    Dictionary().sources,
                                    Dictionary().history});
  static Coder fixed(FixedDictionary());
  return variant == Variant::kUsual  ? usual
         : variant == Variant::kFlat ? flat
                                     : fixed;
}

std::vector<char> WithSlack(std::string_view bytes) {
  std::vector<char> copy(bytes.size() + FrameDecoder::kInputSlack);
  std::copy(bytes.begin(), bytes.end(), copy.begin());
  return copy;
}

// Null: there is a flaw.
Ref<DataBlock> Decoded(const FramedBlock& framed, std::optional<uint64_t> hash,
                       size_t room) {
  Ref<DataBlock> block = DataBlock::Allocate(room);
  size_t size = 0;
  if (framed.Decode(The<FrameDecoder>(), hash, room, block->mutable_data(),
                    &size) ||
      block->Parse(size)) {
    return nullptr;
  }
  return block;
}

void ReadAsBlock(std::string_view input) {
  const std::vector<char> stored = WithSlack(input);
  FramedBlock framed;
  if (framed.Parse({stored.data(), input.size()})) return;
  const size_t room = std::min<uint64_t>(framed.RawSize(), kMaxRawBytes);
  Decoded(framed, KeyHash(input), room / 2);
  std::vector<char> out(room + FrameDecoder::kOutputSlack);
  if (FramedBlock::Range range;
      !framed.FindRange(The<FrameDecoder>(), KeyOrder(BytewiseComparator()),
                        "key105", room, out.data(), &range)) {
    Require(range.begin < range.end && range.end <= framed.entries(),
            "a seek gets entries");
    size_t size = 0;
    static_cast<void>(framed.DecodeRange(The<FrameDecoder>(), range, room,
                                         out.data(), &size));
  }
  const Ref<DataBlock> whole = Decoded(framed, std::nullopt, room);
  if (!whole) return;
  std::string user_key(whole->prefix());
  user_key += whole->entry(whole->count() / 2).suffix;
  const LookupKey key(user_key, kMaxSequence);
  const Ref<DataBlock> part = Decoded(framed, key.hash, room);
  Require(static_cast<bool>(part), "a part of a good block is good");
  const uint32_t i = whole->Find(key);
  const uint32_t k = part->Find(key);
  Require(i == whole->count() ? k == part->count()
                              : k < part->count() && whole->entry(i).value ==
                                                         part->entry(k).value,
          "a part has the answer of the whole");
}

void RequireDecodesTo(const FrameDecoder& decoder, std::string_view frame,
                      std::string_view raw) {
  const std::vector<char> stored = WithSlack(frame);
  std::vector<char> out(raw.size() + FrameDecoder::kOutputSlack);
  Require(decoder.Decode({stored.data(), frame.size()}, raw.size(), raw.size(),
                         out.data()) &&
              std::string_view(out.data(), raw.size()) == raw,
          "a frame comes back");
}

// The first two bytes are the size of the frame, so that no block's checks
// stand between the input and the decoder.
void ReadAsFrame(std::string_view input) {
  if (input.size() < sizeof(uint16_t)) return;
  const size_t size = DecodeFixed16(input.data());
  input.remove_prefix(sizeof(uint16_t));
  const std::vector<char> stored = WithSlack(input);
  const auto decoded = [&](size_t wanted, char filler) {
    std::vector<char> out(size + FrameDecoder::kOutputSlack, filler);
    const bool decodes = The<FrameDecoder>().Decode(
        {stored.data(), input.size()}, size, wanted, out.data());
    return decodes ? std::optional(std::string(out.data(), wanted))
                   : std::nullopt;
  };
  const std::optional<std::string> part = decoded(size / 2, 'a');
  const std::optional<std::string> whole = decoded(size, 'b');
  Require(!whole.has_value() || (part.has_value() && whole->starts_with(*part)),
          "a part of a frame is the start of the whole");
  Require(whole == decoded(size, 'c'),
          "a frame does not depend on what its buffer had");
}

void CompressAndDecompress(std::string_view input, bool by_rows) {
  input = input.substr(0, kMaxFrameBytes);
  std::vector<uint32_t> rows;  // Each begins with its size.
  for (size_t at = 0; by_rows && at < input.size(); at += rows.back()) {
    rows.push_back(std::min<uint32_t>(1 + static_cast<uint8_t>(input[at]),
                                      input.size() - at));
  }
  RequireDecodesTo(The<FrameDecoder>(), The<FrameEncoder>().Encode(input, rows),
                   input);
}

// It has no file, because its blocks are always in a window.
std::unique_ptr<BlockFetcher> FetcherWith(std::string_view dictionary) {
  static const auto cache = std::make_shared<BlockCache>(0);
  auto fetcher = std::make_unique<BlockFetcher>(
      BlockFetcher::Source{.path = "table",
                           .file = nullptr,
                           .id = FileId(),
                           .order = KeyOrder(BytewiseComparator()),
                           .cache = cache});
  fetcher->AddValueDictionary(dictionary, /*pool=*/nullptr);
  return fetcher;
}

const BlockFetcher& UsualFetcher() {
  static const auto fetcher = FetcherWith(Dictionary().Encode());
  return *fetcher;
}

ValueDictionaries ForValues() { return UsualFetcher().value_dictionaries(); }

// Null: there is a flaw.
Ref<DataBlock> Decoded(const PackedBlock& packed, EntryRange range) {
  Require(range.begin < range.end && range.end <= packed.keys().count(),
          "a read gets entries");
  Ref<DataBlock> block = DataBlock::Allocate(packed.raw_size());
  size_t size = 0;
  if (packed.DecodeRange(range, block->mutable_data(), &size) ||
      block->Parse(size))
    return nullptr;
  return block;
}

void RequireSameCopy(const PackedBlock& packed) {
  PackedBlockBuilder builder;
  for (size_t i = 0; i < packed.values().size(); ++i) {
    if (packed.values()[i].size != 0) builder.Add(i, packed.values()[i]);
  }
  std::string stored, before, after;
  builder.Finish(packed.keys().raw(), &stored);
  PackedBlock copy;
  Require(!copy.Parse(stored, ForValues()) && !packed.Decode(&before) &&
              !copy.Decode(&after) && before == after,
          "the copy of a packed block is the same");
}

void ReadAsPackedBlock(std::string_view input) {
  PackedBlock packed;
  if (packed.Parse(input, ForValues()) || packed.raw_size() > kMaxRawBytes)
    return;
  const DataBlockBytes& keys = packed.keys();
  const Ref<DataBlock> whole = Decoded(packed, keys.all());
  if (whole) RequireSameCopy(packed);
  std::vector<char> scratch(packed.raw_size());
  for (const EntryRange range :
       {EntriesWithTag(keys.tags(), KeyHash("key91")),
        keys.EntriesAround(KeyOrder(BytewiseComparator()), "key92",
                           scratch.data())}) {
    const Ref<DataBlock> part = Decoded(packed, range);
    Require(
        !whole || (part &&
                   part->entry(0).value ==
                       whole->entry(static_cast<uint32_t>(range.begin)).value),
        "a part has the values of the whole");
  }
}

// Does a compaction, which has `keys` and `packed`, see the entries that a read
// sees? `whole` is null if the read has failed, and then so must the compaction
// when it decodes the values.
bool SeesTheSame(const DataBlock& keys, const PackedBlock& packed,
                 const DataBlock* whole) {
  if (whole != nullptr &&
      (whole->count() != keys.count() || whole->prefix() != keys.prefix()))
    return false;
  for (uint32_t i = 0; i < keys.count(); ++i) {
    std::string_view value = keys.entry(i).value;
    std::vector<char> out;
    if (const CompressedValue& copy = packed.values()[i]; copy.size != 0) {
      out.resize(copy.raw_size() + FrameDecoder::kOutputSlack);
      if (Unpack(copy, out.data())) return whole == nullptr;
      value = {out.data(), copy.raw_size()};
    }
    if (whole != nullptr && (whole->trailer(i) != keys.trailer(i) ||
                             whole->entry(i).suffix != keys.entry(i).suffix ||
                             whole->entry(i).value != value))
      return false;
  }
  return whole != nullptr;
}

// Gives the block a right checksum, and reads it as a compaction does. Returns
// whether that would copy its values.
bool ReadForCopies(const BlockFetcher& fetcher, std::string_view input) {
  const std::optional<PackedBlock::Head> head = PackedBlock::HeadOf(input);
  if (!head.has_value() || head->raw_size > kMaxRawBytes) return false;
  const BlockHandle handle = {
      .stored_size = static_cast<uint32_t>(input.size()),
      .raw_size = head->raw_size};
  std::string sealed(input);
  SealBlock(FileId(), handle.offset, Codec::kPacked, /*start=*/0, &sealed);
  ReadaheadBuffer window;
  window.bytes.Resize(sealed.size());
  sealed.copy(window.bytes.data(), sealed.size());
  const TableReadOptions options = {.fill_cache = false};
  PackedBlock packed;
  const Ref<const DataBlock> keys =
      fetcher.FetchKeys(handle, options, window, &packed);
  if (!keys) return false;

  BlockLoad load;
  load.in_window = sealed.data();
  Require(fetcher.BeginData(handle, &load).ok(), "a block gets its memory");
  Ref<const DataBlock> whole;
  fetcher.FinishData(options, load, &whole).IgnoreError();  // It stays null.
  Require(SeesTheSame(*keys, packed, whole.get()),
          "a compaction sees what a read sees");

  window.bytes.data()[KeyHash(input) % sealed.size()] ^= 1;
  Require(!fetcher.FetchKeys(handle, options, window, &packed),
          "a block with a wrong checksum is not copied");
  return true;
}

// The checksum of the dictionary is taken as right. `size` is what its header
// says. Zeros fill what the input lacks, so its history can have any length.
void ReadWithDictionary(std::string_view input, size_t size) {
  std::string bytes(input.substr(0, size));
  std::string block(input.substr(bytes.size()));
  bytes.resize(size);
  const std::unique_ptr<BlockFetcher> fetcher = FetcherWith(bytes);
  const ValueDictionaries found = fetcher->value_dictionaries();
  const std::optional<PackedBlock::Head> head = PackedBlock::HeadOf(block);
  if (head.has_value() && head->dictionaries != 0 &&
      head->stored_size == block.size()) {
    char* const id = &block[head->ids_at];
    if (found.empty() || found[0]->id() != DecodeFixed32(id)) {
      Require(!ReadForCopies(*fetcher, block),
              "a block is not read with a wrong dictionary");
    }
    if (!found.empty()) EncodeFixed32(id, found[0]->id());
  }
  ReadForCopies(*fetcher, block);
  // A flush compresses with the dictionaries that it finds in tables.
  const std::optional<FrameDictionary> decoded = FrameDictionary::Decode(bytes);
  if (!decoded.has_value()) return;
  const std::string_view value =
      input.substr(input.size() - std::min<size_t>(input.size(), 300));
  RequireDecodesTo(found[0]->decoder(), FrameEncoder(*decoded).Encode(value),
                   value);
}

// Its values take turns: with the dictionary, with zstd and expiry, and plain.
std::string PackedSeed(Random& random, size_t count) {
  DataBlockBuilder keys;
  PackedBlockBuilder values;
  std::string bytes;
  for (size_t i = 0; i < count; ++i) {
    const std::string key =
        "key" + std::to_string(90 + i) + std::string(i / 4, 'x');
    const std::string row = RandomRow(random);
    if (i % 3 == 0) {
      values.Add(i, {row.size(), The<FrameEncoder>().Encode(row),
                     ForValues()[0].get()});
    } else if (i % 3 == 1 && Compress(-1, row + row, &bytes)) {
      values.Add(i, {.size = 2 * row.size(), .bytes = bytes, .expiry = 7});
    }
    const EntryKind kind =
        i % 3 == 1 ? EntryKind::kPutWithExpiry : EntryKind::kPut;
    keys.Add({key, PackTrailer(i, kind)}, KeyHash(key), i % 3 == 2 ? row : "");
  }
  std::string key_block;
  keys.Finish(&key_block);
  values.Finish(key_block, &bytes);
  return bytes;
}

}  // namespace

std::vector<std::string> Seeds() {
  Random random(2);
  std::vector<std::string> seeds = {RandomRow(random)};
  for (const uint64_t count : {1, 3, 30}) {
    DataBlockBuilder builder;
    for (uint64_t i = 0; i < count; ++i) {
      const std::string key = "key" + std::to_string(90 + i);
      builder.Add({key, PackTrailer(i, EntryKind::kPut)}, KeyHash(key),
                  RandomRow(random) + std::string(i, 'x'));
    }
    std::string raw;
    builder.Finish(&raw);
    for (const Variant one : {Variant::kFixed, Variant::kUsual}) {
      variant = one;
      FramedBlockBuilder().Build(The<FrameEncoder>(), raw,
                                 &seeds.emplace_back());
      AppendFixed32(&seeds.emplace_back(), static_cast<uint32_t>(raw.size()));
      seeds.back().resize(sizeof(uint16_t));
      seeds.back() += The<FrameEncoder>().Encode(raw);
    }
  }
  for (const size_t count : {1, 3, 8}) {
    seeds.push_back(PackedSeed(random, count));
    Require(ReadForCopies(UsualFetcher(), seeds.back()), "a seed is copied");
  }
  seeds.push_back(Dictionary().Encode() + PackedSeed(random, 1));
  FrameDictionary flat = Dictionary();
  flat.literals = kFlatCode;
  flat.history.resize(16);
  seeds.push_back(flat.Encode() + PackedSeed(random, 3));
  variant = Variant::kFixed;
  seeds.push_back(FixedDictionary().Encode() + PackedSeed(random, 4));
  return seeds;
}

void Fuzz(std::string_view input) {
  if (input.size() >= FrameDictionary::kHeaderBytes) {
    if (const auto size = FrameDictionary::SizeAt(input.data()))
      return ReadWithDictionary(input, *size);
  }
  ReadAsPackedBlock(input);
  ReadForCopies(UsualFetcher(), input);
  for (const Variant one : {Variant::kFlat, Variant::kFixed, Variant::kUsual}) {
    variant = one;
    ReadAsBlock(input);
    ReadAsFrame(input);
    if (one != Variant::kFlat) CompressAndDecompress(input, /*by_rows=*/false);
    if (one != Variant::kUsual) CompressAndDecompress(input, /*by_rows=*/true);
  }
}

}  // namespace lissom::fuzz

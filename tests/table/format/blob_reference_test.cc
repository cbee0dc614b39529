#include "table/format/blob_reference.h"

#include <cstddef>
#include <cstdint>
#include <string>
#include <vector>

#include "gtest/gtest.h"

namespace lissom::blob_reference_test {
namespace {

TEST(BlobReference, OnlyWhatAWriterCanHaveMadeIsDecodedAndCovered) {
  const BlobUse use = {.file = {.number = 7, .size = 100}, .bytes = 36};
  const struct {
    BlobReference reference;
    bool decodes, is_covered;
  } cases[] = {
      {{7, 40, 20, 20}, true, true},        {{7, 64, 20, 99, 5}, true, true},
      {{7, 65, 20, 20}, true, false},  // Beyond the end.
      {{7, 39, 20, 20}, true, false},  // In the header.
      {{7, 40, 21, 21}, true, false},  // More than the list says.
      {{6, 40, 20, 20}, true, false},       {{0, 40, 20, 20}, false, false},
      {{7, 40, 0, 0}, false, false},        {{7, 40, 20, 19}, false, false},
      {{7, 40, 20, 1 << 30}, false, false},
  };
  for (const auto& c : cases) {
    std::string bytes;
    c.reference.AppendTo(&bytes);
    EXPECT_EQ(BlobReference().Decode(bytes), c.decodes) << &c - cases;
    EXPECT_FALSE(BlobReference().Decode(bytes + "x"));
    BlobUseCheck check({&use, 1});
    EXPECT_EQ(check.Add(bytes), c.is_covered) << &c - cases;
    EXPECT_EQ(check.IsComplete(), c.is_covered) << &c - cases;
  }
}

TEST(BlobReference, TheLargestFieldsComeBackAndNoPartOfThemDecodes) {
  const BlobReference largest = {UINT64_MAX, UINT64_MAX, 1 << 30, 1 << 30,
                                 kNeverExpires};
  std::string bytes;
  largest.AppendTo(&bytes);
  BlobReference decoded;
  ASSERT_TRUE(decoded.Decode(bytes));
  std::string again;
  decoded.AppendTo(&again);
  EXPECT_EQ(again, bytes);
  EXPECT_FALSE(BlobFileInfo{.size = 100}.Holds(decoded));
  const size_t without_expiry = bytes.size() - kExpiryBytes;
  for (size_t size = 0; size < bytes.size(); ++size) {
    EXPECT_EQ(decoded.Decode(bytes.substr(0, size)), size == without_expiry);
  }
  // Iterators decode all references into one object.
  ASSERT_TRUE(decoded.Decode(bytes));
  ASSERT_TRUE(decoded.Decode(bytes.substr(0, without_expiry)));
  EXPECT_EQ(decoded.expiry, 0u);
  EXPECT_FALSE(decoded.Decode(bytes.substr(0, without_expiry) +
                              std::string(kExpiryBytes, '\0')));
}

TEST(BlobReference, OneIntoAWalKeepsItsChecksumAndNoPartOfItDecodes) {
  for (const uint64_t checksum : {uint64_t{0}, uint64_t{UINT64_MAX}}) {
    std::string bytes;
    BlobReference{7, 60, 1000, 1000, 0, checksum}.AppendTo(&bytes);
    BlobReference decoded = {.expiry = 5};
    ASSERT_TRUE(decoded.Decode(bytes));
    EXPECT_EQ(decoded.file, 7u);
    EXPECT_EQ(decoded.offset, 60u);
    EXPECT_EQ(decoded.size, 1000u);
    EXPECT_EQ(decoded.record_bytes(), 1000u);
    EXPECT_EQ(decoded.expiry, 0u);
    EXPECT_EQ(decoded.checksum, checksum);
    EXPECT_FALSE(decoded.is_compressed());
    EXPECT_FALSE(BlobReference().Decode(bytes + "x"));
    for (size_t size = 0; size < bytes.size(); ++size) {
      EXPECT_FALSE(BlobReference().Decode(bytes.substr(0, size))) << size;
    }
    // Iterators decode all references into one object.
    bytes.clear();
    BlobReference{7, 60, 20, 20}.AppendTo(&bytes);
    ASSERT_TRUE(decoded.Decode(bytes));
    EXPECT_FALSE(decoded.checksum.has_value());
  }
}

TEST(BlobReference, OneIntoAWalNeedsAFileAndAPossibleSize) {
  for (const BlobReference& reference :
       {BlobReference{0, 60, 20, 20, 0, 1}, BlobReference{7, 60, 0, 0, 0, 1},
        BlobReference{7, 60, UINT32_MAX, UINT32_MAX, 0, 1}}) {
    std::string bytes;
    reference.AppendTo(&bytes);
    EXPECT_FALSE(BlobReference().Decode(bytes)) << reference.size;
  }
}

TEST(BlobReference, HasAChecksumExactlyIfItsFileIsAnAdoptedWal) {
  for (const BlobKind kind :
       {BlobKind::kRequested, BlobKind::kAutomatic, BlobKind::kAdopted}) {
    const BlobFileInfo file = {.number = 7, .size = 100, .kind = kind};
    EXPECT_EQ(file.Holds({7, 60, 20, 20}), kind != BlobKind::kAdopted);
    EXPECT_EQ(file.Holds({7, 80, 20, 20, 0, 1}), kind == BlobKind::kAdopted);
    EXPECT_FALSE(file.Holds({7, 81, 20, 20, 0, 1}));
  }
}

TEST(BlobUses, KeepTheKindOfEachFileAndNoPartOfAUseDecodes) {
  const std::vector<BlobUse> uses = {
      {{3, 100, {1, 2}, BlobKind::kAdopted, UINT32_MAX}, 60},
      {{4, 100, {3, 4}}, 60},
      {{5, 100, {5, 6}, BlobKind::kAutomatic}, 60},
      {{6, 100, {7, 8}, BlobKind::kAdopted}, 60}};
  std::string all;
  AppendBlobUses(uses, &all);
  std::vector<BlobUse> decoded;
  ASSERT_TRUE(DecodeBlobUses(all, &decoded));
  EXPECT_TRUE(decoded == uses);
  for (const BlobUse& use : uses) {
    std::string bytes;
    AppendBlobUses({&use, 1}, &bytes);
    // Release 0.7.0 reads a file number first, and rejects the number 0.
    EXPECT_EQ(bytes[0] == 0, use.file.is_automatic());
    for (size_t size = 0; size < bytes.size(); ++size) {
      decoded.clear();
      EXPECT_FALSE(DecodeBlobUses(bytes.substr(0, size), &decoded)) << size;
    }
  }
}

TEST(BlobUses, OnlyAKnownAutomaticKindMayPrecedeTheNumberOfAFile) {
  const BlobUse use = {{3, 100, {1, 2}}, 60};
  const auto decodes_after = [&use](std::string bytes) {
    AppendBlobUses({&use, 1}, &bytes);
    std::vector<BlobUse> decoded;
    return DecodeBlobUses(bytes, &decoded);
  };
  EXPECT_TRUE(decodes_after({"\0\1", 2}));
  EXPECT_TRUE(decodes_after({"\0\2\7", 3}));
  EXPECT_FALSE(decodes_after({"\0\0", 2}));
  EXPECT_FALSE(decodes_after({"\0\3", 2}));
  EXPECT_FALSE(decodes_after({"\0\1\0\1", 4}));
  // The bytes of the values do not fit into 32 bits.
  EXPECT_FALSE(decodes_after({"\0\2\x80\x80\x80\x80\x10", 7}));
}

TEST(BlobUses, OnlyAscendingListsWithPossibleSizesAreDecoded) {
  const BlobUse a = {{3, 100, {1, 2}}, 60};
  const BlobUse b = {{5, uint64_t{1} << 48, {3, 4}}, 1};
  const auto decodes = [](const std::vector<BlobUse>& uses, size_t cut = 0) {
    std::string bytes;
    AppendBlobUses(uses, &bytes);
    bytes.resize(bytes.size() - cut);
    std::vector<BlobUse> decoded;
    const bool is_valid = DecodeBlobUses(bytes, &decoded);
    EXPECT_TRUE(!is_valid || decoded == uses);
    return is_valid;
  };
  EXPECT_TRUE(decodes({a, b}));
  EXPECT_FALSE(decodes({a, b}, 1));
  EXPECT_FALSE(decodes({}));
  EXPECT_FALSE(decodes({b, a}));
  EXPECT_FALSE(decodes({a, a}));
  for (const BlobUse& use :
       {BlobUse{{0, 100}, 60}, BlobUse{{3, 100}, 61}, BlobUse{{3, 100}, 0},
        BlobUse{{3, 39}, 1}, BlobUse{{3, b.file.size + 1}, 1}}) {
    EXPECT_FALSE(decodes({use})) << use.file.size << " " << use.bytes;
  }
}

TEST(BlobUses, AreFoundAndSummedByTheNumberOfTheirFile) {
  const BlobUse uses[] = {{{3, 100}, 1}, {{5, 100}, 20}, {{8, 100}, 40}};
  for (const uint64_t absent : {2, 4, 9}) {
    EXPECT_EQ(FindBlobUse(uses, absent), nullptr);
  }
  EXPECT_EQ(FindBlobUse(uses, 8), &uses[2]);
  const uint64_t files[] = {3, 4, 8};
  EXPECT_EQ(BlobBytesIn(uses, files), 41u);
  EXPECT_EQ(BlobBytesOf(uses), 61u);
}

}  // namespace
}  // namespace lissom::blob_reference_test

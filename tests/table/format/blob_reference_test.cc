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

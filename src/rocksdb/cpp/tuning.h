// Objects in options that only tune RocksDB. They are accepted and ignored. A
// program cannot derive its own, because the library would not call them.
#pragma once

#include <rocksdb/lissom/records.h>

namespace ROCKSDB_NAMESPACE {

namespace lissom_c {

class Ignored {
 public:
  explicit Ignored(const char* name) : name_(name) {}
  virtual ~Ignored() = default;
  virtual const char* Name() const final { return name_; }

 private:
  const char* name_;
};

}  // namespace lissom_c

class MemTableRepFactory : public lissom_c::Ignored {
  using Ignored::Ignored;
};
class SkipListFactory final : public MemTableRepFactory {
 public:
  explicit SkipListFactory(size_t /*lookahead*/ = 0)
      : MemTableRepFactory("SkipListFactory") {}
};
class VectorRepFactory final : public MemTableRepFactory {
 public:
  explicit VectorRepFactory(size_t /*count*/ = 0)
      : MemTableRepFactory("VectorRepFactory") {}
};
template <typename... Numbers>
MemTableRepFactory* NewHashSkipListRepFactory(Numbers...) {
  return new MemTableRepFactory("HashSkipListRepFactory");
}
template <typename... Numbers>
MemTableRepFactory* NewHashLinkListRepFactory(Numbers...) {
  return new MemTableRepFactory("HashLinkListRepFactory");
}

// lissom compacts tables with many deletions by itself.
class TablePropertiesCollectorFactory final : public lissom_c::Ignored {
  using Ignored::Ignored;
};
using CompactOnDeletionCollectorFactory = TablePropertiesCollectorFactory;
template <typename... Numbers>
std::shared_ptr<TablePropertiesCollectorFactory>
NewCompactOnDeletionCollectorFactory(Numbers...) {
  return std::make_shared<TablePropertiesCollectorFactory>(
      "CompactOnDeletionCollector");
}

class SstPartitionerFactory final : public lissom_c::Ignored {
  using Ignored::Ignored;
};
inline std::shared_ptr<SstPartitionerFactory>
NewSstPartitionerFixedPrefixFactory(size_t /*length*/) {
  return std::make_shared<SstPartitionerFactory>(
      "SstPartitionerFixedPrefixFactory");
}

class ConcurrentTaskLimiter final {};
inline ConcurrentTaskLimiter* NewConcurrentTaskLimiter(
    const std::string& /*name*/, int32_t /*limit*/) {
  return new ConcurrentTaskLimiter;
}

class MemoryAllocator final {};
class SecondaryCache final {};
inline std::shared_ptr<SecondaryCache> NewCompressedSecondaryCache(
    const CompressedSecondaryCacheOptions&) {
  return std::make_shared<SecondaryCache>();
}
inline std::shared_ptr<SecondaryCache> NewCompressedSecondaryCache(
    size_t /*capacity*/) {
  return std::make_shared<SecondaryCache>();
}

inline constexpr uint32_t kPlainTableVariableLength = 0;

}  // namespace ROCKSDB_NAMESPACE

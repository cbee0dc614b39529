// The classes from which a program derives its callbacks. The database calls
// them from any thread. callback_handles.h says what happens if one throws.
#pragma once

#include <rocksdb/lissom/resources.h>

namespace ROCKSDB_NAMESPACE {

// An order of keys. It must outlive the databases that use it.
class Comparator {
 public:
  static inline Status CreateFromString(const ConfigOptions&,
                                        const std::string& text,
                                        const Comparator** result);
  virtual ~Comparator() = default;
  virtual const char* Name() const = 0;
  virtual int Compare(const Slice& a, const Slice& b) const = 0;
  virtual bool Equal(const Slice& a, const Slice& b) const {
    return Compare(a, b) == 0;
  }
  // The library does not call these three.
  virtual void FindShortestSeparator(std::string*, const Slice&) const {}
  virtual void FindShortSuccessor(std::string*) const {}
  virtual bool CanKeysWithDifferentByteContentsBeEqual() const { return true; }
  size_t timestamp_size() const { return 0; }
};

namespace lissom_c {

template <bool kIsReverse>
struct BytewiseOrder final : Comparator {
  // It is never destroyed, so a database may be closed during the exit.
  static const Comparator* Get() {
    static const Comparator* const order = new BytewiseOrder;
    return order;
  }
  const char* Name() const override {
    return kIsReverse ? "rocksdb.ReverseBytewiseComparator"
                      : "leveldb.BytewiseComparator";
  }
  int Compare(const Slice& a, const Slice& b) const override {
    return kIsReverse ? b.compare(a) : a.compare(b);
  }
  void FindShortestSeparator(std::string* start,
                             const Slice& limit) const override {
    const size_t same = limit.difference_offset(*start);
    if (same == start->size() || same == limit.size()) return;
    if (Compare(*start, limit) > 0) return;
    if (kIsReverse) return start->resize(same + 1);
    // If the first different byte cannot grow, the result would be `limit`.
    const bool can_grow = same + 1 < limit.size() ||
                          static_cast<char>((*start)[same] + 1) != limit[same];
    CutAfterIncrement(start, can_grow ? same : same + 1);
  }
  void FindShortSuccessor(std::string* key) const override {
    if (!kIsReverse) CutAfterIncrement(key, 0);
  }
  bool CanKeysWithDifferentByteContentsBeEqual() const override {
    return false;
  }

 private:
  // Increments the first byte from `from` on that can grow, if there is one.
  static void CutAfterIncrement(std::string* key, size_t from) {
    const size_t index = key->find_first_not_of('\xff', from);
    if (index == std::string::npos) return;
    key->resize(index + 1);
    key->back() = static_cast<char>(key->back() + 1);
  }
};

}  // namespace lissom_c

inline const Comparator* BytewiseComparator() {
  return lissom_c::BytewiseOrder<false>::Get();
}
inline const Comparator* ReverseBytewiseComparator() {
  return lissom_c::BytewiseOrder<true>::Get();
}

// Combines a value with merge operands, which are given oldest first. Override
// FullMergeV2 or FullMerge. A result of false fails the read or the compaction.
class MergeOperator {
 public:
  struct MergeOperationInput {
    MergeOperationInput(const Slice& its, const Slice* value,
                        const std::vector<Slice>& list, Logger* log)
        : key(its), existing_value(value), operand_list(list), logger(log) {}
    const Slice& key;
    const Slice* existing_value;  // Null: there is none.
    const std::vector<Slice>& operand_list;
    Logger* logger;
  };
  struct MergeOperationOutput {
    MergeOperationOutput(std::string& value, Slice& operand)
        : new_value(value), existing_operand(operand) {}
    std::string& new_value;
    Slice& existing_operand;  // If it is set, it is the result.
  };

  static inline Status CreateFromString(const ConfigOptions&,
                                        const std::string& text,
                                        std::shared_ptr<MergeOperator>* result);
  virtual ~MergeOperator() = default;
  virtual const char* Name() const = 0;

  virtual bool FullMerge(const Slice& /*key*/, const Slice* /*existing*/,
                         const std::deque<std::string>& /*operands*/,
                         std::string* /*result*/, Logger*) const {
    return false;
  }
  virtual bool FullMergeV2(const MergeOperationInput& input,
                           MergeOperationOutput* output) const {
    std::deque<std::string> operands;
    for (const Slice& operand : input.operand_list) {
      operands.push_back(operand.ToString());
    }
    return FullMerge(input.key, input.existing_value, operands,
                     &output->new_value, input.logger);
  }

  // These two make one operand of several, or return false to keep them all.
  virtual bool PartialMerge(const Slice& /*key*/, const Slice& /*older*/,
                            const Slice& /*newer*/, std::string* /*result*/,
                            Logger*) const {
    return false;
  }
  virtual bool PartialMergeMulti(const Slice& key,
                                 const std::deque<Slice>& operands,
                                 std::string* result, Logger* logger) const {
    *result = operands.front().ToString();
    for (size_t i = 1; i < operands.size(); ++i) {
      const std::string older = std::exchange(*result, {});
      if (!PartialMerge(key, older, operands[i], result, logger)) return false;
    }
    return true;
  }
  virtual bool AllowSingleOperand() const { return false; }
  // The library would not call it, so overriding it must not compile.
  virtual bool ShouldMerge(const std::vector<Slice>&) const final {
    return false;
  }

  // Returns the id of an operator that the library has built in, or null.
  virtual const char* LissomId() const { return nullptr; }
};

// A merge operator whose operands have the same form as its values.
class AssociativeMergeOperator : public MergeOperator {
 public:
  virtual bool Merge(const Slice& key, const Slice* existing_value,
                     const Slice& value, std::string* new_value,
                     Logger* logger) const = 0;

  bool FullMergeV2(const MergeOperationInput& input,
                   MergeOperationOutput* output) const override {
    const Slice* existing = input.existing_value;
    Slice merged;
    for (const Slice& operand : input.operand_list) {
      std::string next;
      if (!Merge(input.key, existing, operand, &next, input.logger)) {
        return false;
      }
      merged = output->new_value = std::move(next);
      existing = &merged;
    }
    return true;
  }
  bool PartialMerge(const Slice& key, const Slice& older, const Slice& newer,
                    std::string* result, Logger* logger) const override {
    return Merge(key, &older, newer, result, logger);
  }
};

// Removes or changes values and merge operands during compactions.
class CompactionFilter {
 public:
  enum ValueType { kValue, kMergeOperand, kBlobIndex };
  enum class Decision { kKeep, kRemove, kChangeValue };
  struct Context {
    bool is_full_compaction;
    bool is_manual_compaction;
  };

  virtual ~CompactionFilter() = default;
  virtual const char* Name() const = 0;

  // Returns true to remove the key.
  virtual bool Filter(int /*level*/, const Slice& /*key*/,
                      const Slice& /*value*/, std::string* /*new_value*/,
                      bool* /*value_changed*/) const {
    return false;
  }
  // Returns true to remove the operand.
  virtual bool FilterMergeOperand(int /*level*/, const Slice& /*key*/,
                                  const Slice& /*operand*/) const {
    return false;
  }
  virtual Decision FilterV2(int level, const Slice& key, ValueType type,
                            const Slice& value, std::string* new_value,
                            std::string* /*skip_until*/) const {
    bool changed = false;
    if (type == kMergeOperand
            ? FilterMergeOperand(level, key, value)
            : Filter(level, key, value, new_value, &changed)) {
      return Decision::kRemove;
    }
    return changed ? Decision::kChangeValue : Decision::kKeep;
  }
  virtual bool IgnoreSnapshots() const { return true; }
  // The library would not call it, so overriding it must not compile.
  virtual Decision FilterBlobByKey(int, const Slice&, std::string*,
                                   std::string*) const = delete;
};

// Makes a filter for each compaction. Null means that nothing is filtered.
class CompactionFilterFactory {
 public:
  virtual ~CompactionFilterFactory() = default;
  virtual const char* Name() const = 0;
  virtual std::unique_ptr<CompactionFilter> CreateCompactionFilter(
      const CompactionFilter::Context& context) = 0;
};

// Finds the prefix of a key.
class SliceTransform {
 public:
  static inline Status CreateFromString(
      const ConfigOptions&, const std::string& text,
      std::shared_ptr<const SliceTransform>* result);
  virtual ~SliceTransform() = default;
  virtual const char* Name() const = 0;
  virtual Slice Transform(const Slice& key) const = 0;
  virtual bool InDomain(const Slice& key) const = 0;
  // The library does not call these three.
  virtual bool InRange(const Slice&) const { return false; }
  virtual bool FullLengthEnabled(size_t*) const { return false; }
  virtual bool SameResultWhenAppended(const Slice&) const { return false; }
  // Returns the id of an extractor that the library has built in, or null.
  virtual const char* LissomId() const { return nullptr; }
};

namespace lissom_c {

// An extractor whose id is "fixed:LENGTH", "capped:LENGTH" or "noop".
class StockPrefix final : public SliceTransform {
 public:
  explicit StockPrefix(std::string id) : id_(std::move(id)) {
    if (id_ != "noop") length_ = std::stoull(id_.substr(id_.find(':') + 1));
  }
  const char* Name() const override {
    return id_[0] == 'f'   ? "rocksdb.FixedPrefix"
           : id_[0] == 'c' ? "rocksdb.CappedPrefix"
                           : "rocksdb.Noop";
  }
  Slice Transform(const Slice& key) const override {
    return key.ToStringView().substr(0, length_);
  }
  bool InDomain(const Slice& key) const override {
    return id_[0] != 'f' || key.size() >= length_;
  }
  bool InRange(const Slice& prefix) const override {
    return id_[0] == 'f' ? prefix.size() == length_ : prefix.size() <= length_;
  }
  bool FullLengthEnabled(size_t* length) const override {
    if (id_ != "noop") *length = length_;
    return id_ != "noop";
  }
  bool SameResultWhenAppended(const Slice& prefix) const override {
    return prefix.size() >= length_;
  }
  const char* LissomId() const override { return id_.c_str(); }

 private:
  std::string id_;
  size_t length_ = SIZE_MAX;
};

// A merge operator that an options string has named. Only the library runs it.
class StockOperator final : public MergeOperator {
 public:
  explicit StockOperator(std::string id) : id_(std::move(id)) {}
  const char* Name() const override { return id_.c_str(); }
  const char* LissomId() const override { return id_.c_str(); }

 private:
  std::string id_;
};

}  // namespace lissom_c

inline const SliceTransform* NewFixedPrefixTransform(size_t length) {
  return new lissom_c::StockPrefix("fixed:" + std::to_string(length));
}
inline const SliceTransform* NewCappedPrefixTransform(size_t length) {
  return new lissom_c::StockPrefix("capped:" + std::to_string(length));
}
inline const SliceTransform* NewNoopTransform() {
  return new lissom_c::StockPrefix("noop");
}

}  // namespace ROCKSDB_NAMESPACE

#include "src/rocksdb/options/callbacks.h"

#include <array>
#include <cstdio>
#include <cstdlib>
#include <utility>
#include <vector>

#include "src/rocksdb/errors.h"
#include "src/rocksdb/written.h"
#include "util/binding_comparator.h"
#include "util/binding_filter.h"

namespace lissom::rocksdb_c {
namespace {

// Callbacks take a null pointer to mean that there is no value.
const char* NotNull(std::string_view bytes) {
  return bytes.data() == nullptr ? "" : bytes.data();
}

// What FailCallback has got. It needs no allocation, and no destructor.
constinit thread_local std::optional<std::array<char, 200>> callback_failure;

// Call this after each callback that may use FailCallback.
void CheckCallback(const char* before_message = "") {
  if (!callback_failure.has_value()) return;
  const auto message = *callback_failure;
  callback_failure.reset();
  throw Error(before_message + std::string(message.data()));
}

class CallbackComparator final : public BindingComparator {
 public:
  CallbackComparator(Order order, bool has_filter,
                     std::shared_ptr<Refusal> refusal)
      : order_(std::move(order)),
        has_filter_(has_filter),
        refusal_(std::move(refusal)) {}

  int Compare(std::string_view a, std::string_view b) const override try {
    if (a == b) return 0;
    return order_.compare(order_.state, NotNull(a), a.size(), NotNull(b),
                          b.size());
  } catch (...) {
    refusal_->store(kFailedComparator);  // See order_guard.h.
    refusal_->notify_all();
    throw;  // An invented answer would break what the engine relies on.
  }
  std::string_view Name() const override { return order_.name; }
  bool InsistsOnFilters() const override { return has_filter_; }

 private:
  const Order order_;
  const bool has_filter_;
  const std::shared_ptr<Refusal> refusal_;
};

class CallbackFilter final : public OperandAwareFilter {
 public:
  CallbackFilter(rocksdb_c::Filter filter, int level,
                 std::unique_ptr<rocksdb_compactionfilter_t> owned)
      : filter_(std::move(filter)), level_(level), owned_(std::move(owned)) {
    if (!filter_.ignores_snapshots) Refuse(kFilterWithSnapshots);
  }

  Decision Filter(std::string_view key, std::string_view value,
                  std::string* new_value) override {
    if (filter_.mutex == nullptr) {
      return Call(filter_.filter, key, value, new_value);
    }
    const MutexLock lock(*filter_.mutex);
    return Call(filter_.filter, key, value, new_value);
  }

  bool FiltersOperands() const override {
    return filter_.filter_operand != nullptr;
  }
  // Such a filter comes from a factory, so it has no mutex.
  Decision FilterOperand(std::string_view key, std::string_view operand,
                         std::string* new_operand) override {
    return Call(filter_.filter_operand, key, operand, new_operand);
  }

 private:
  Decision Call(decltype(rocksdb_c::Filter::filter) callback,
                std::string_view key, std::string_view value,
                std::string* new_value) {
    char* changed = nullptr;  // It stays the callback's.
    size_t size = 0;
    unsigned char is_changed = 0;
    const unsigned char removes =
        callback(filter_.state, level_, NotNull(key), key.size(),
                 NotNull(value), value.size(), &changed, &size, &is_changed);
    CheckCallback();
    if (removes != 0) return Decision::kRemove;
    if (is_changed == 0) return Decision::kKeep;
    *new_value = std::string_view(changed, size);
    return Decision::kChangeValue;
  }

  const rocksdb_c::Filter filter_;
  const int level_;
  const std::unique_ptr<rocksdb_compactionfilter_t> owned_;  // May be null.
};

class SingleFilterFactory final : public CompactionFilterFactory {
 public:
  explicit SingleFilterFactory(Filter filter) : filter_(std::move(filter)) {}

  std::unique_ptr<CompactionFilter> Create(
      const CompactionFilter::Context& context) override {
    return std::make_unique<CallbackFilter>(filter_, context.output_level,
                                            nullptr);
  }
  bool IgnoresSnapshots() const override { return true; }

 private:
  const Filter filter_;
};

class CallbackLogger final : public Logger {
 public:
  explicit CallbackLogger(LogTarget target) : target_(std::move(target)) {}

  void Log(LogLevel level, std::string_view line) override {
    const int number = static_cast<int>(level) + 1;
    if (number < target_.level) return;
    std::string text = target_.prefix + std::string(line);
    if (target_.callback == nullptr) {
      std::fprintf(stderr, "%s\n", text.c_str());
    } else {
      target_.callback(target_.state, static_cast<unsigned>(number),
                       text.data(), text.size());
    }
  }

 private:
  const LogTarget target_;
};

// Calls `merge` with the operands as C arrays, and takes its result.
template <typename Merge>
bool CallMerge(const rocksdb_mergeoperator_t& merge_operator,
               std::span<const std::string_view> operands, std::string* result,
               Merge merge) {
  std::vector<const char*> pointers(operands.size());
  std::vector<size_t> sizes(operands.size());
  for (size_t i = 0; i < operands.size(); ++i) {
    pointers[i] = NotNull(operands[i]);
    sizes[i] = operands[i].size();
  }
  unsigned char success = 0;
  size_t size = 0;
  const auto release = [&](char* value) {
    if (merge_operator.delete_value == nullptr) return std::free(value);
    merge_operator.delete_value(merge_operator.state.get(), value, size);
  };
  const std::unique_ptr<char, decltype(release)> merged(
      merge(pointers.data(), sizes.data(), static_cast<int>(operands.size()),
            &success, &size),
      release);
  if (success != 0 && merged != nullptr) result->assign(merged.get(), size);
  return success != 0;
}

template <typename Handle>
void DestroyUnlessTakenOver(Handle* handle) {
  if (handle != nullptr && handle->weak_from_this().expired()) delete handle;
}

}  // namespace

void Order::TryKeySlowly(std::string_view key) const {
  if (has_timestamps) {
    Reject("the column family has timestamps, so the call needs one");
  }
  compare(state, key.data(), key.size(), key.data(), key.size());
}

std::shared_ptr<const Comparator> NewComparator(
    const Order& order, const std::shared_ptr<Refusal>& refusal,
    bool has_filter) {
  std::shared_ptr<const Comparator> own;
  if (order.name == Order().name) own = BytewiseComparator();
  if (order.name == "rocksdb.ReverseBytewiseComparator") {
    own = ReverseBytewiseComparator();
  }
  if (order.compare == nullptr) return own;
  // `lissom import` has given these two orders the names of lissom's own.
  Order named = order;
  if (own != nullptr) named.name = own->Name();
  return std::make_shared<CallbackComparator>(std::move(named), has_filter,
                                              refusal);
}

std::shared_ptr<CompactionFilterFactory> NewFilterFactory(Filter filter) {
  return std::make_shared<SingleFilterFactory>(std::move(filter));
}

void FailCallback(const char* message) noexcept {
  auto& text = callback_failure.emplace();
  std::snprintf(text.data(), text.size(), "%s", message);
}

std::shared_ptr<Logger> NewLogger(LogTarget target) {
  return std::make_shared<CallbackLogger>(std::move(target));
}

rocksdb_comparator_t* ComparatorCreate(void* state, void (*destructor)(void*),
                                       decltype(Order::compare) compare,
                                       const char* (*name)(void*)) {
  Order order = {state, compare, name(state)};
  return new rocksdb_comparator_t{{state, destructor}, std::move(order)};
}

rocksdb_comparator_t* ComparatorWithTsCreate(
    void* state, void (*destructor)(void*), decltype(Order::compare) compare,
    decltype(Order::compare) compare_timestamps,
    decltype(Order::compare_keys) compare_keys, const char* (*name)(void*),
    size_t timestamp_size) {
  rocksdb_comparator_t* const comparator =
      ComparatorCreate(state, destructor, compare, name);
  Order& order = comparator->order;
  order.has_timestamps = timestamp_size != 0;
  order.timestamp_bytes = timestamp_size;
  order.compare_timestamps = compare_timestamps;
  order.compare_keys = compare_keys;
  return comparator;
}

rocksdb_compactionfilter_t* CompactionfilterCreate(
    void* state, void (*destructor)(void*), decltype(Filter::filter) filter,
    const char* (*)(void*)) {
  return new rocksdb_compactionfilter_t{{state, destructor}, {state, filter}};
}

void CompactionfilterSetIgnoreSnapshots(rocksdb_compactionfilter_t* handle,
                                        unsigned char ignores) {
  handle->filter.ignores_snapshots = ignores != 0;
}

unsigned char CompactionfiltercontextIsFullCompaction(
    rocksdb_compactionfiltercontext_t* context) {
  return context->is_full;
}

unsigned char CompactionfiltercontextIsManualCompaction(
    rocksdb_compactionfiltercontext_t* context) {
  return context->is_manual;
}

rocksdb_compactionfilterfactory_t* CompactionfilterfactoryCreate(
    void* state, void (*destructor)(void*),
    decltype(rocksdb_compactionfilterfactory_t::create) create,
    const char* (*)(void*)) {
  auto* const factory =
      new rocksdb_compactionfilterfactory_t(state, destructor);
  factory->create = create;
  return factory;
}

void CompactionfilterfactoryDestroy(
    rocksdb_compactionfilterfactory_t* factory) {
  DestroyUnlessTakenOver(factory);
}

rocksdb_mergeoperator_t* MergeoperatorCreate(
    void* state, void (*destructor)(void*),
    decltype(rocksdb_mergeoperator_t::full_merge) full_merge,
    decltype(rocksdb_mergeoperator_t::partial_merge) partial_merge,
    decltype(rocksdb_mergeoperator_t::delete_value) delete_value,
    const char* (*name)(void*)) {
  std::string its_name = name(state);
  auto* const merge_operator = new rocksdb_mergeoperator_t(state, destructor);
  merge_operator->full_merge = full_merge;
  merge_operator->partial_merge = partial_merge;
  merge_operator->delete_value = delete_value;
  merge_operator->name = std::move(its_name);
  return merge_operator;
}

void MergeoperatorDestroy(rocksdb_mergeoperator_t* merge_operator) {
  DestroyUnlessTakenOver(merge_operator);
}

// The last argument differs between versions of RocksDB, so it is not read.
rocksdb_slicetransform_t* SlicetransformCreate(
    void* state, void (*destructor)(void*),
    decltype(rocksdb_slicetransform_t::transform) transform,
    decltype(rocksdb_slicetransform_t::in_domain) in_domain,
    const char* (*)(void*)) {
  auto* const extractor = new rocksdb_slicetransform_t(state, destructor);
  extractor->transform = transform;
  extractor->in_domain = in_domain;
  return extractor;
}

rocksdb_slicetransform_t* SlicetransformCreateNoop() {
  return new rocksdb_slicetransform_t(nullptr, nullptr);
}

rocksdb_slicetransform_t* SlicetransformCreateFixedPrefix(size_t length) {
  rocksdb_slicetransform_t* const extractor = SlicetransformCreateNoop();
  extractor->length = length;
  return extractor;
}

void SlicetransformDestroy(rocksdb_slicetransform_t* extractor) {
  DestroyUnlessTakenOver(extractor);
}

rocksdb_logger_t* LoggerCreateStderrLogger(int level, const char* prefix) {
  return new rocksdb_logger_t{
      LogTarget{.level = level, .prefix = prefix == nullptr ? "" : prefix}};
}

rocksdb_logger_t* LoggerCreateCallbackLogger(
    int level, decltype(LogTarget::callback) callback, void* state) {
  return new rocksdb_logger_t{LogTarget{level, callback, state}};
}

}  // namespace lissom::rocksdb_c

std::unique_ptr<lissom::CompactionFilter>
rocksdb_compactionfilterfactory_t::Create(
    const lissom::CompactionFilter::Context& context) {
  rocksdb_compactionfiltercontext_t handle = {
      context.manual, lissom::BindingFilterContext::Of(context).is_full};
  std::unique_ptr<rocksdb_compactionfilter_t> made(
      create(state.get(), &handle));
  lissom::rocksdb_c::CheckCallback();
  if (made == nullptr) return nullptr;
  const lissom::rocksdb_c::Filter filter = made->filter;
  return std::make_unique<lissom::rocksdb_c::CallbackFilter>(
      filter, context.output_level, std::move(made));
}

bool rocksdb_mergeoperator_t::FullMerge(const Input& input,
                                        std::string* result) const {
  using lissom::rocksdb_c::NotNull;
  return lissom::rocksdb_c::CallMerge(
      *this, input.operands, result, [&](auto... rest) {
        return full_merge(state.get(), NotNull(input.key), input.key.size(),
                          input.existing ? NotNull(*input.existing) : nullptr,
                          input.existing.value_or("").size(), rest...);
      });
}

bool rocksdb_mergeoperator_t::PartialMerge(
    std::string_view key, std::span<const std::string_view> operands,
    std::string* result) const {
  if (partial_merge == nullptr) return false;
  return lissom::rocksdb_c::CallMerge(
      *this, operands, result, [&](auto... rest) {
        return partial_merge(state.get(), lissom::rocksdb_c::NotNull(key),
                             key.size(), rest...);
      });
}

std::optional<std::string_view> rocksdb_slicetransform_t::PrefixOf(
    std::string_view key) const {
  if (transform == nullptr) {
    if (key.size() < length.value_or(0) && !is_capped) return std::nullopt;
    return key.substr(0, length.value_or(key.size()));
  }
  const char* const bytes = lissom::rocksdb_c::NotNull(key);
  std::optional<std::string_view> prefix;
  if (in_domain == nullptr || in_domain(state.get(), bytes, key.size()) != 0) {
    size_t size = 0;
    const char* const begin = transform(state.get(), bytes, key.size(), &size);
    prefix.emplace(begin, size);
  }
  lissom::rocksdb_c::CheckCallback(
      "Operation aborted: the prefix extractor threw: ");
  return prefix;
}

// Wraps a program's callbacks in handles of the C API. No exception leaves
// them: the merge, the compaction or the iterator fails, a line of the log is
// lost, and a comparator stops the database.
#pragma once

#include <rocksdb/lissom/callbacks.h>

namespace ROCKSDB_NAMESPACE::lissom_c {

// As Guarded, for callbacks whose result cannot say that they have failed.
template <typename Result, typename Callback>
Result Reported([[maybe_unused]] Result failed, Callback callback) noexcept {
#ifdef __cpp_exceptions
  try {
    return callback();
  } catch (const std::exception& exception) {
    rocksdb_cpp_fail_callback(exception.what());
  } catch (...) {
    rocksdb_cpp_fail_callback("an exception that is not a std::exception");
  }
  return failed;
#else
  return callback();
#endif
}

// The base of the state of a handle. The handle deletes it.
template <typename Self>
struct State {
  static Self& Of(void* state) { return *static_cast<Self*>(state); }
  static void Delete(void* state) { delete &Of(state); }
  static const char* Name(void* state) { return Of(state).name.c_str(); }

  // Passes a copy of `self` and the callbacks to a function that makes a
  // handle.
  template <typename Create, typename... Callbacks>
  static auto NewHandle(Self self, Create create, Callbacks... callbacks) {
    auto state = std::make_unique<Self>(std::move(self));
    auto* const handle =
        Created(create(state.get(), Delete, callbacks..., Name));
    static_cast<void>(state.release());
    return handle;
  }

  std::string name;
};

inline int Compare(void* order, const char* a, size_t a_size, const char* b,
                   size_t b_size) {
  return Guarded<int>(kLissomCppFailedComparison, [&] {
    const int result = static_cast<const Comparator*>(order)->Compare(
        {a, a_size}, {b, b_size});
    return result < 0 ? -1 : result > 0 ? 1 : 0;
  });
}

inline void LogLine(void* logger, unsigned level, char* line, size_t size) {
  Guarded(false, [&] {
    Log(static_cast<InfoLogLevel>(level), static_cast<Logger*>(logger), "%.*s",
        static_cast<int>(size), line);
    return true;
  });
}

struct MergeState : State<MergeState> {
  // Calls `merge` with the operands, and returns its result from malloc.
  template <typename Operands, typename Merge>
  static char* Run(const char* const* operands, const size_t* sizes, int count,
                   unsigned char* success, size_t* size, Merge merge) {
    char* const copy = Guarded<char*>(nullptr, [&]() -> char* {
      Operands slices(static_cast<size_t>(count));
      for (size_t i = 0; i < slices.size(); ++i) {
        slices[i] = {operands[i], sizes[i]};
      }
      std::string value;
      Slice result(nullptr, 0);
      if (!merge(slices, value, result)) return nullptr;
      if (result.data() == nullptr) result = value;
      *size = result.size();
      char* const bytes = static_cast<char*>(std::malloc(*size + 1));
      if (bytes != nullptr) result.ToStringView().copy(bytes, *size);
      return bytes;
    });
    *success = copy != nullptr;
    return copy;
  }
  static char* Full(void* state, const char* key_data, size_t key_size,
                    const char* old, size_t old_size,
                    const char* const* operands, const size_t* sizes, int count,
                    unsigned char* success, size_t* size) {
    const Slice key(key_data, key_size);
    const Slice existing(old, old_size);
    return Run<std::vector<Slice>>(
        operands, sizes, count, success, size,
        [&](const auto& slices, std::string& value, Slice& result) {
          MergeOperator::MergeOperationOutput output(value, result);
          return Of(state).merger->FullMergeV2(
              {key, old ? &existing : nullptr, slices, Of(state).logger.get()},
              &output);
        });
  }
  static char* Partial(void* state, const char* key, size_t key_size,
                       const char* const* operands, const size_t* sizes,
                       int count, unsigned char* success, size_t* size) {
    const MergeOperator& its = *Of(state).merger;
    return Run<std::deque<Slice>>(
        operands, sizes, count, success, size,
        [&](const auto& slices, std::string& value, Slice&) {
          return (count > 1 || its.AllowSingleOperand()) &&
                 its.PartialMergeMulti({key, key_size}, slices, &value,
                                       Of(state).logger.get());
        });
  }

  std::shared_ptr<const MergeOperator> merger;
  std::shared_ptr<Logger> logger;
};

// `logger` is null only in options with which no database is opened.
inline rocksdb_mergeoperator_t* NewMergeHandle(
    const std::shared_ptr<const MergeOperator>& merger,
    const std::shared_ptr<Logger>& logger) {
  return MergeState::NewHandle({{merger->Name()}, merger, logger},
                               rocksdb_mergeoperator_create, MergeState::Full,
                               MergeState::Partial, nullptr);
}

// The filter of one compaction.
struct FilterState : State<FilterState> {
  template <CompactionFilter::ValueType kType>
  static unsigned char Run(void* state, int level, const char* key,
                           size_t key_size, const char* value, size_t size,
                           char** result, size_t* result_size,
                           unsigned char* is_changed) {
    using Decision = CompactionFilter::Decision;
    FilterState& self = Of(state);
    self.new_value.clear();
    const Decision decision = Reported(Decision::kKeep, [&] {
      std::string unused;
      return self.filter->FilterV2(level, {key, key_size}, kType, {value, size},
                                   &self.new_value, &unused);
    });
    *result = self.new_value.data();
    *result_size = self.new_value.size();
    *is_changed = decision == Decision::kChangeValue;
    return decision == Decision::kRemove;
  }

  const CompactionFilter* filter;
  std::unique_ptr<CompactionFilter> owned;  // Of `filter`, or null.
  std::string new_value;
};

// A single filter gets a factory too, so that each compaction has its own
// buffer for new values.
struct FactoryState : State<FactoryState> {
  rocksdb_compactionfilter_t* NewFilter(
      const CompactionFilter::Context& context) const {
    auto owned = single ? nullptr : factory->CreateCompactionFilter(context);
    const CompactionFilter* const filter = single ? single : owned.get();
    if (filter == nullptr) return nullptr;
    const bool ignores_snapshots = filter->IgnoreSnapshots();
    rocksdb_compactionfilter_t* const handle = FilterState::NewHandle(
        {{}, filter, std::move(owned), {}}, rocksdb_compactionfilter_create,
        FilterState::Run<CompactionFilter::kValue>);
    rocksdb_cpp_filter_operands(
        handle, FilterState::Run<CompactionFilter::kMergeOperand>);
    rocksdb_compactionfilter_set_ignore_snapshots(handle, ignores_snapshots);
    return handle;
  }
  static rocksdb_compactionfilter_t* Create(
      void* state, rocksdb_compactionfiltercontext_t* context) {
    return Reported<rocksdb_compactionfilter_t*>(nullptr, [&] {
      return Of(state).NewFilter(
          {rocksdb_compactionfiltercontext_is_full_compaction(context) != 0,
           rocksdb_compactionfiltercontext_is_manual_compaction(context) != 0});
    });
  }

  const CompactionFilter* single;  // If it is not null, `factory` is unused.
  std::shared_ptr<CompactionFilterFactory> factory;
};

struct PrefixState : State<PrefixState> {
  static char* Transform(void* state, const char* key, size_t size,
                         size_t* prefix_size) {
    const Slice prefix = Reported(Slice(key, 0), [&] {
      return Of(state).extractor->Transform({key, size});
    });
    *prefix_size = prefix.size();
    return const_cast<char*>(prefix.data());
  }
  static unsigned char InDomain(void* state, const char* key, size_t size) {
    return Reported(false,
                    [&] { return Of(state).extractor->InDomain({key, size}); });
  }
  // Every version of rocksdb/c.h accepts these six arguments.
  static auto* Create(void* state, void (*destroy)(void*),
                      const char* (*)(void*)) {
    return rocksdb_slicetransform_create(state, destroy, Transform, InDomain,
                                         InDomain, Name);
  }

  std::shared_ptr<const SliceTransform> extractor;
};

}  // namespace ROCKSDB_NAMESPACE::lissom_c

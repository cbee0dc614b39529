// The types of Python's iterators: Scan over keys, values or both, and
// Iterator, which can also seek.
#include <algorithm>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "src/python/view.h"

namespace lissom::python {
namespace {

// It fetches entries in portions, so that it seldom releases the GIL. They
// grow, so that a short scan reads little more than it needs.
class Scanner {
 public:
  Scanner() = default;
  Scanner(const Scanner&) = delete;
  Scanner& operator=(const Scanner&) = delete;
  ~Scanner() { End(); }

  void Begin(std::shared_ptr<Scope> scope, std::unique_ptr<Iterator> iterator,
             bool has_keys, bool has_values, bool forward, bool can_seek) {
    scope_ = std::move(scope);
    iterator_ = std::move(iterator);
    has_keys_ = has_keys;
    has_values_ = has_values;
    forward_ = forward;
    can_seek_ = can_seek;
  }

  // Returns null at the end. After an error it raises that again and again, so
  // that no second loop takes a part for the whole.
  Ref Next() {
    if (is_busy_) RaiseBusy();
    if (scope_ != nullptr && (has_lost_entry_ || scope_->store()->closed())) {
      status_ = has_lost_entry_
                    ? absl::ResourceExhaustedError("the scan ran out of memory")
                    : absl::CancelledError("the database is closed");
      End();
    }
    if (next_ == ends_.size() && iterator_ != nullptr && !is_at_end_) Fetch();
    if (next_ == ends_.size()) {
      if (!can_seek_) End();
      Check(status_);
      return nullptr;
    }
    return TakeEntry();
  }

  // Without a target it goes to the first entry in its direction.
  void Seek(std::optional<std::string> target, std::optional<bool> forward) {
    if (is_busy_) RaiseBusy();
    if (scope_ == nullptr) Raise(ClosedIterator());
    target_ = std::move(target);
    forward_ = forward.value_or(forward_);
    status_ = absl::OkStatus();
    is_at_end_ = false;
    entries_ = next_ = 0;
    ends_.clear();
  }

  void Close() {
    if (is_busy_) RaiseBusy();
    if (can_seek_) status_ = ClosedIterator();  // A plain scan just ends.
    End();
  }

 private:
  static constexpr size_t kMaxPortionBytes = 256 << 10;
  static constexpr size_t kMaxPortionEntries = 4096;

  static absl::Status ClosedIterator() {
    return absl::CancelledError("the iterator is closed");
  }

  Ref TakeEntry() try {
    Ref first = Take();
    if (!has_keys_ || !has_values_) return first;
    // Both are taken before the tuple is made, which may run Python code.
    Ref second = Take();
    Ref pair = Own(PyTuple_New(2));
    PyTuple_SetItem(pair.get(), 0, first.release());
    PyTuple_SetItem(pair.get(), 1, second.release());
    return pair;
  } catch (const Raised&) {
    has_lost_entry_ = true;
    throw;
  }

  Ref Take() {
    const size_t begin = next_ == 0 ? 0 : ends_[next_ - 1];
    return NewBytes({bytes_.data() + begin, ends_[next_++] - begin});
  }

  void Fetch() {
    const Exclusive exclusive(&is_busy_);
    const Exclusive in_scope(scope_->flag_for_iterators());
    next_ = 0;
    scope_->store()->Read([this] {
      try {
        ReadPortion();
      } catch (const std::bad_alloc&) {
        has_lost_entry_ = true;
      }
    });
    if (has_lost_entry_) throw std::bad_alloc();
  }

  // The iterator stays at the last entry of the portion.
  void ReadPortion() {
    ends_.clear();
    bool is_first = entries_ == 0;
    entries_ = std::clamp<size_t>(entries_ * 4, 1, kMaxPortionEntries);
    Iterator& it = *iterator_;
    size_t size = 0;
    const auto add = [&](std::string_view bytes) {
      if (bytes_.size() - size < bytes.size()) {
        bytes_.resize(size + bytes.size() + std::min(size, kMaxPortionBytes));
      }
      std::copy_n(bytes.data(), bytes.size(), bytes_.data() + size);
      ends_.push_back(size += bytes.size());
    };
    for (size_t i = 0; i < entries_ && size < kMaxPortionBytes; ++i) {
      if (std::exchange(is_first, false)) {
        MoveToStart(it);
      } else {
        forward_ ? it.Next() : it.Prev();
      }
      if (!it.Valid()) {
        status_ = it.status();
        is_at_end_ = true;
        if (!can_seek_) iterator_.reset();
        return;
      }
      if (has_keys_) add(it.key());
      if (has_values_) add(it.value());
    }
  }

  void MoveToStart(Iterator& it) const {
    if (target_.has_value()) {
      forward_ ? it.Seek(*target_) : it.SeekForPrev(*target_);
    } else {
      forward_ ? it.SeekToFirst() : it.SeekToLast();
    }
  }

  void End() noexcept {
    std::string().swap(bytes_);
    std::vector<size_t>().swap(ends_);
    next_ = 0;
    if (iterator_ != nullptr) scope_->Retire(std::move(iterator_));
    // Last, because the end of the database releases the GIL.
    const std::shared_ptr<Scope> released = std::exchange(scope_, nullptr);
  }

  std::shared_ptr<Scope> scope_;        // Null: the scan has ended.
  std::unique_ptr<Iterator> iterator_;  // Null: it is not needed any more.
  absl::Status status_;                 // It comes after the last portion.
  std::optional<std::string> target_;   // Of the last seek.
  bool is_at_end_ = false;              // This is the last portion.
  bool can_seek_ = false;
  bool has_keys_ = false;
  bool has_values_ = false;
  bool forward_ = true;
  bool is_busy_ = false;
  bool has_lost_entry_ = false;  // For lack of memory.
  size_t entries_ = 0;           // The limit of the last portion.
  std::string bytes_;            // Begins with its keys and values.
  std::vector<size_t> ends_;     // Where each of these ends.
  size_t next_ = 0;              // In ends_.
};

PyTypeObject* scan_type = nullptr;
PyTypeObject* iterator_type = nullptr;

PyObject* NextEntry(PyObject* self) {
  return Object<Scanner>::Of(self).Next().release();
}

// Returns a key or a value as the bytes that a scan would return. An object
// that could not be stored stays as it is.
Ref AsStored(PyObject* data) {
  try {
    return NewBytes(Bytes(data, "a key or a value", SIZE_MAX).view());
  } catch (const Raised&) {
    if (PyErr_ExceptionMatches(PyExc_TypeError) == 0 &&
        PyErr_ExceptionMatches(PyExc_ValueError) == 0 &&
        PyErr_ExceptionMatches(PyExc_BufferError) == 0) {
      throw;
    }
  }
  PyErr_Clear();
  return Share(data);
}

// As for any iterator, this uses up the entries to the one that is found.
int HasEntry(PyObject* self, PyObject* given) {
  const bool is_pair = PyTuple_Check(given) && PyTuple_Size(given) == 2;
  const Ref wanted = is_pair ? NewTuple(AsStored(PyTuple_GetItem(given, 0)),
                                        AsStored(PyTuple_GetItem(given, 1)))
                             : AsStored(given);
  while (const Ref entry = Object<Scanner>::Of(self).Next()) {
    const int is_equal =
        PyObject_RichCompareBool(entry.get(), wanted.get(), Py_EQ);
    if (is_equal != 0) return is_equal;
  }
  return 0;
}

Ref CloseScanner(Scanner& scanner, const Arguments& arguments) {
  arguments.Exactly<0>();
  scanner.Close();
  return None();
}

Ref SeekScanner(PyObject* self, const Arguments& arguments) {
  const auto [key, reverse] = arguments.Named({"key", "reverse"}, 0, 1);
  std::optional<std::string> target = BoundOf(key);
  std::optional<bool> forward;
  if (reverse != Py_None) forward = !IsTrue(reverse);
  Object<Scanner>::Of(self).Seek(std::move(target), forward);
  return Share(self);
}

Ref EnterScanner(PyObject* self, const Arguments&) { return Share(self); }

Ref ExitScanner(Scanner& scanner, const Arguments&) {
  scanner.Close();
  return None();
}

PyTypeObject* AddScannerType(PyObject* module, const char* name,
                             PyMethodDef* methods) {
  PyType_Slot slots[] = {Slot(Py_tp_dealloc, Object<Scanner>::Destroy),
                         Slot(Py_tp_iter, PyObject_SelfIter),
                         Slot(Py_tp_iternext, Entry<NextEntry>::Run),
                         Slot(Py_sq_contains, Entry<HasEntry>::Run),
                         {Py_tp_methods, methods},
                         {}};
  return AddType(
      module,
      {name, sizeof(Object<Scanner>), 0,
       Py_TPFLAGS_DISALLOW_INSTANTIATION | Py_TPFLAGS_IMMUTABLETYPE, slots},
      nullptr);
}

}  // namespace

Ref Scan(View& view, const Arguments& arguments) {
  const auto [keys, values, start, stop, prefix, reverse, seeks] =
      arguments.Exactly<7>();
  const bool can_seek = IsTrue(seeks);
  const bool has_values = IsTrue(values);
  const bool has_keys = IsTrue(keys) || !has_values;
  const bool forward = !IsTrue(reverse);
  const ReadOptions options = {.iterate_lower_bound = BoundOf(start),
                               .iterate_upper_bound = BoundOf(stop),
                               .prefix = BoundOf(prefix),
                               .allow_unprepared_value = !has_values};
  Ref scanner = Own(Object<Scanner>::New(can_seek ? iterator_type : scan_type,
                                         nullptr, nullptr));
  std::unique_ptr<Iterator> iterator =
      Check(view.scope().NewIterator(view.family, options));
  const absl::Status status = iterator->status();
  Object<Scanner>::Of(scanner.get())
      .Begin(view.shared_scope, std::move(iterator), has_keys, has_values,
             forward, can_seek);
  Check(status);
  return scanner;
}

void AddIteratorTypes(PyObject* module) {
  static const PyMethodDef kClose = Method<CloseScanner>(
      "close",
      "close($self)\n--\n\n"
      "Ends the scan early, and releases the memory and files it holds.");
  static PyMethodDef of_scan[] = {kClose, {}};
  static PyMethodDef of_iterator[] = {
      kClose,
      Method<SeekScanner>("seek",
                          "seek($self, key=None, *, reverse=None)\n--\n\n"
                          "Seeks to `key` or the next key in its direction, "
                          "and returns itself.\n\n"
                          "Without a key, it restarts from the beginning. "
                          "`reverse` sets the direction."),
      Method<EnterScanner>("__enter__"),
      Method<ExitScanner>("__exit__"),
      {}};
  scan_type = AddScannerType(module, "lissom._core.Scan", of_scan);
  iterator_type = AddScannerType(module, "lissom._core.Iterator", of_iterator);
}

}  // namespace lissom::python

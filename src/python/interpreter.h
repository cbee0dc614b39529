// The module's tools for CPython's limited API: references, arguments,
// exceptions and types. All of them need the GIL.
//
// A function that fails sets a Python exception and throws Raised. Entry turns
// that into the result that Python expects.
#ifndef LISSOM_SRC_PYTHON_INTERPRETER_H_
#define LISSOM_SRC_PYTHON_INTERPRETER_H_

#include <Python.h>

#include <algorithm>
#include <array>
#include <cstddef>
#include <cstdint>
#include <exception>
#include <memory>
#include <new>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <type_traits>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"

namespace lissom::python {

struct Raised {};

struct Release {
  void operator()(PyObject* object) const { Py_DecRef(object); }
};
using Ref = std::unique_ptr<PyObject, Release>;

// Takes a new reference. Null means that Python has raised an exception.
inline Ref Own(PyObject* object) {
  if (object == nullptr) throw Raised();
  return Ref(object);
}

// Makes a new reference from a borrowed one.
inline Ref Share(PyObject* object) { return Ref(Py_NewRef(object)); }

// --- Exceptions

// Adds the classes of exceptions to the module.
void AddExceptions(PyObject* module);
[[noreturn]] void Raise(const absl::Status& status);
[[noreturn]] void Raise(const absl::Status& status, std::string message);
[[noreturn]] void RaiseTypeError(const std::string& message);

inline void Check(const absl::Status& status) {
  if (!status.ok()) Raise(status);
}
template <typename Value>
Value Check(absl::StatusOr<Value> result) {
  Check(result.status());
  return *std::move(result);
}

// Each call from Python into the module holds a ModuleLock. With a GIL it does
// nothing. In free-threaded Python it stands in for the GIL, and is what the
// module's comments mean by that: one thread at a time runs the module's code,
// and Python releases the lock wherever it would release the GIL.
#ifdef Py_GIL_DISABLED
class ModuleLock {
 public:
  ModuleLock();
  ModuleLock(const ModuleLock&) = delete;
  ModuleLock& operator=(const ModuleLock&) = delete;
  ~ModuleLock();

 private:
  const bool is_held_;
  PyCriticalSection section_;
};
#else
struct [[maybe_unused]] ModuleLock {};
#endif

// Entry<F>::Run is F for Python's tables of slots and methods.
template <auto kFunction>
struct Entry;
template <typename Result, typename... Argument,
          Result (*kFunction)(Argument...)>
struct Entry<kFunction> {
  static Result Run(Argument... arguments) {
    const ModuleLock lock;
    try {
      return kFunction(arguments...);
    } catch (const Raised&) {
    } catch (const std::exception&) {  // No memory, or no thread.
      PyErr_NoMemory();
    }
    if constexpr (std::is_pointer_v<Result>) {
      return nullptr;
    } else {
      return -1;
    }
  }
};

// --- Values

// The bytes of an argument, which stay as they are without the GIL. Those of a
// `bytes` or a `str` are borrowed. Any other buffer is copied, because another
// thread could change it between a checksum and the write.
class Bytes {
 public:
  // `what` is for messages, as in "a key".
  Bytes(PyObject* object, const char* what, size_t max_size);
  explicit Bytes(std::string bytes) : copy_(std::move(bytes)), view_(copy_) {}
  Bytes(const Bytes&) = delete;
  Bytes& operator=(const Bytes&) = delete;

  std::string_view view() const { return view_; }

 private:
  std::string copy_;
  std::string_view view_;
};

Bytes KeyOf(PyObject* object);
Bytes ValueOf(PyObject* object, bool is_counter);
std::optional<std::string> BoundOf(PyObject* key);  // nullopt for None.
std::string TextOf(PyObject* object);               // Of a str or a bytes.
bool IsTrue(PyObject* object);
double NumberOf(PyObject* object);
uint64_t CountOf(PyObject* object);
// Returns the elements of a tuple, which it keeps alive.
std::vector<PyObject*> ElementsOf(PyObject* tuple);

inline Ref None() { return Share(Py_None); }
Ref NewBytes(std::string_view bytes);
Ref NewText(std::string_view text);  // Bytes that are not UTF-8 are escaped.
Ref NewNumber(uint64_t number);
Ref NewList(std::span<Ref> elements);
template <typename... Element>
Ref NewTuple(const Element&... elements) {
  return Own(PyTuple_Pack(Py_ssize_t{sizeof...(elements)}, elements.get()...));
}

// The arguments of a call, which the caller keeps alive.
class Arguments {
 public:
  Arguments(PyObject* const* values, Py_ssize_t count, PyObject* keywords)
      : values_(values),
        count_(static_cast<size_t>(count)),
        keywords_(keywords) {}

  // Returns the arguments with these names, and None for those that are absent.
  // The first `required` must be given. Only the first `positional` may be
  // given without their name.
  template <size_t kCount>
  std::array<PyObject*, kCount> Named(const char* const (&names)[kCount],
                                      size_t required,
                                      size_t positional) const {
    std::array<PyObject*, kCount> found = {};
    Match(names, required, positional, found);
    return found;
  }
  // Returns exactly so many positional arguments.
  template <size_t kCount>
  std::array<PyObject*, kCount> Exactly() const {
    if (count_ != kCount || keywords_ != nullptr) {
      RaiseTypeError("the call takes " + std::to_string(kCount) + " arguments");
    }
    std::array<PyObject*, kCount> found = {};
    std::copy_n(values_, kCount, found.begin());
    return found;
  }

 private:
  void Match(std::span<const char* const> names, size_t required,
             size_t positional, std::span<PyObject*> found) const;

  PyObject* const* values_;
  size_t count_;
  PyObject* keywords_;  // Null, or the names of the values behind `count_`.
};

// --- Types

// A Python object with a C++ object in it.
template <typename Content>
struct Object {
  static Content& Of(PyObject* self) {
    return reinterpret_cast<Object*>(self)->content;
  }
  static PyObject* New(PyTypeObject* type, PyObject*, PyObject*) {
    PyObject* const self = PyType_GenericAlloc(type, 0);
    if (self != nullptr) new (&Of(self)) Content();
    return self;
  }
  static void Destroy(PyObject* self) {
    PyTypeObject* const type = Py_TYPE(self);
    {
      const ModuleLock lock;
      Of(self).~Content();
    }
    reinterpret_cast<freefunc>(PyType_GetSlot(type, Py_tp_free))(self);
    Release()(reinterpret_cast<PyObject*>(type));
  }

  PyObject head;
  Content content;
};

template <typename Function>
PyType_Slot Slot(int number, Function* function) {
  return {number, reinterpret_cast<void*>(function)};
}

template <typename Content>
PyObject* CallMethod(Ref (*method)(Content&, const Arguments&), PyObject* self,
                     const Arguments& arguments) {
  return method(Object<Content>::Of(self), arguments).release();
}
inline PyObject* CallMethod(Ref (*method)(PyObject*, const Arguments&),
                            PyObject* self, const Arguments& arguments) {
  return method(self, arguments).release();
}
inline PyObject* CallMethod(Ref (*function)(const Arguments&), PyObject*,
                            const Arguments& arguments) {
  return function(arguments).release();
}
template <auto kMethod>
PyObject* FastCall(PyObject* self, PyObject* const* values, Py_ssize_t count,
                   PyObject* keywords) {
  return CallMethod(kMethod, self, Arguments(values, count, keywords));
}

// Describes a method `Ref M(Content&, const Arguments&)`, which may take
// the PyObject* instead, or a function of the module without that argument.
template <auto kMethod>
PyMethodDef Method(const char* name, const char* doc = nullptr) noexcept {
  const auto any = reinterpret_cast<void (*)()>(Entry<FastCall<kMethod>>::Run);
  return {name, reinterpret_cast<PyCFunction>(any),
          METH_FASTCALL | METH_KEYWORDS, doc};
}

// Adds a type to the module. Its reference is never released.
PyTypeObject* AddType(PyObject* module, PyType_Spec spec, PyTypeObject* base);

}  // namespace lissom::python

#endif  // LISSOM_SRC_PYTHON_INTERPRETER_H_

#include "src/python/interpreter.h"

#include <pthread.h>
#include <unistd.h>

#include <bit>

#include "lissom/write_batch.h"

namespace lissom::python {
namespace {

void CheckSize(size_t size, const char* what, size_t max_size) {
  if (size <= max_size) return;
  Raise(absl::InvalidArgumentError(
      std::string(what) + " has " + std::to_string(size) +
      " bytes, and may have at most " + std::to_string(max_size)));
}

[[noreturn]] void RaiseWrongType(PyObject* object, const std::string& rule) {
  const Ref type = Own(PyType_GetName(Py_TYPE(object)));
  RaiseTypeError(rule + ", not " + TextOf(type.get()));
}

// The memory that an object exports. Its format is as in the module struct,
// with the additions of PEP 3118 and ctypes.
class Buffer {
 public:
  explicit Buffer(PyObject* object) {
    if (PyObject_GetBuffer(object, &buffer_, PyBUF_FULL_RO) != 0) {
      throw Raised();
    }
  }
  Buffer(const Buffer&) = delete;
  Buffer& operator=(const Buffer&) = delete;
  ~Buffer() { PyBuffer_Release(&buffer_); }

  size_t size() const { return static_cast<size_t>(buffer_.len); }
  bool is_scalar() const { return buffer_.ndim == 0; }
  bool has_bytes() const { return HasCode("Bbcsx"); }
  bool is_one_integer() const {
    return buffer_.itemsize == buffer_.len && HasCode("lLqQnN");
  }
  bool is_big_endian() const {
    return format().starts_with('>') || format().starts_with('!') ||
           (!format().starts_with('<') &&
            std::endian::native == std::endian::big);
  }

  // Objects and pointers mean nothing to another process.
  bool has_addresses() const {
    const std::string_view codes = format();
    bool is_in_name = false;  // Of a field, as in "T{d:Price:}".
    for (size_t i = 0; i < codes.size(); ++i) {
      if (codes[i] == ':') is_in_name = !is_in_name;
      if (is_in_name) continue;
      const bool is_complex = codes[i] == 'Z' && i + 1 < codes.size() &&
                              IsOneOf(codes[i + 1], "fdg");
      if (!is_complex && IsOneOf(codes[i], "OP&XzZ")) return true;
    }
    return false;
  }

  std::string Copy() {
    std::string copy(size(), '\0');
    if (PyBuffer_ToContiguous(copy.data(), &buffer_, buffer_.len, 'C') != 0) {
      throw Raised();
    }
    return copy;
  }

 private:
  static bool IsOneOf(char code, std::string_view codes) {
    return codes.find(code) != std::string_view::npos;
  }
  std::string_view format() const {
    return buffer_.format == nullptr ? "B" : buffer_.format;
  }
  // Is the format one of these codes, after a byte order and a count?
  bool HasCode(std::string_view codes) const {
    const size_t at = format().find_first_not_of("@=<>!0123456789");
    return at != std::string_view::npos && at + 1 == format().size() &&
           IsOneOf(format()[at], codes);
  }

  Py_buffer buffer_ = {};
};

std::string CopyOfBuffer(PyObject* object, const char* what, size_t max_size) {
  if (PyObject_CheckBuffer(object) == 0) {
    RaiseWrongType(object, std::string(what) + " must be bytes or str");
  }
  Buffer buffer(object);
  if (buffer.has_addresses()) {
    RaiseTypeError(std::string(what) +
                   " cannot be a buffer of objects or pointers, because only "
                   "their addresses would be stored");
  }
  CheckSize(buffer.size(), what, max_size);
  return buffer.Copy();
}

constexpr size_t kCounterBytes = 8;

// Takes an int, or any object with __index__.
std::string CounterOfInteger(PyObject* integer) {
  auto number = static_cast<uint64_t>(PyLong_AsLongLong(integer));
  if (PyErr_Occurred() != nullptr) throw Raised();
  std::string bytes;
  for (; bytes.size() < kCounterBytes; number >>= 8) {
    bytes += static_cast<char>(number);
  }
  return bytes;
}

// A value of another size would make the reads of its key fail after the next
// merge.
void CheckCounterSize(size_t size) {
  if (size == kCounterBytes) return;
  Raise(absl::InvalidArgumentError("a counter is an int, or has 8 bytes"));
}

// A float or a text may have eight bytes, too, but their sum would be nonsense.
std::string CounterOf(PyObject* object) {
  if (PyUnicode_Check(object)) {
    CheckCounterSize(TextOf(object).size());
  } else if (PyObject_CheckBuffer(object) == 0) {
    if (PyIndex_Check(object) != 0) return CounterOfInteger(object);
  } else {
    Buffer buffer(object);
    if (buffer.size() != kCounterBytes && buffer.is_scalar() &&
        PyIndex_Check(object) != 0) {
      return CounterOfInteger(object);  // Such as numpy.int32.
    }
    CheckCounterSize(buffer.size());
    std::string bytes = buffer.Copy();
    if (buffer.has_bytes()) return bytes;
    if (buffer.is_one_integer()) {
      if (buffer.is_big_endian()) std::reverse(bytes.begin(), bytes.end());
      return bytes;
    }
  }
  RaiseWrongType(object, "a counter must be an integer or 8 bytes");
}

}  // namespace

#ifdef Py_GIL_DISABLED
namespace {

// A waiting thread may be given the mutex while a fork has stopped it. So the
// child takes a new one. None is ever destroyed.
PyMutex* ModuleMutex() {
  static PyMutex* mutex = [] {
    pthread_atfork(nullptr, nullptr, [] { mutex = new PyMutex(); });
    return new PyMutex();
  }();
  return mutex;
}

}  // namespace

// At the exit the other threads have stopped for good, perhaps with the mutex.
ModuleLock::ModuleLock() : is_held_(Py_IsFinalizing() == 0) {
  if (is_held_) PyCriticalSection_BeginMutex(&section_, ModuleMutex());
}

ModuleLock::~ModuleLock() {
  if (is_held_) PyCriticalSection_End(&section_);
}
#endif

Bytes::Bytes(PyObject* object, const char* what, size_t max_size) {
  Py_ssize_t size = 0;
  if (PyBytes_CheckExact(object)) {
    char* data = nullptr;
    PyBytes_AsStringAndSize(object, &data, &size);
    view_ = {data, static_cast<size_t>(size)};
  } else if (PyUnicode_Check(object)) {
    const char* const data = PyUnicode_AsUTF8AndSize(object, &size);
    if (data == nullptr) throw Raised();
    view_ = {data, static_cast<size_t>(size)};
  } else {
    copy_ = CopyOfBuffer(object, what, max_size);
    view_ = copy_;
  }
  CheckSize(view_.size(), what, max_size);
}

Bytes KeyOf(PyObject* object) {
  return {object, "a key", WriteBatch::kMaxKeyBytes};
}

Bytes ValueOf(PyObject* object, bool is_counter) {
  if (is_counter) return Bytes(CounterOf(object));
  if (PyLong_CheckExact(object)) {
    RaiseTypeError(
        "a value must be bytes or str, not int. For counters, give "
        "merge=\"add\" to the family and to its SstFileWriter");
  }
  return {object, "a value", WriteBatch::kMaxValueBytes};
}

std::optional<std::string> BoundOf(PyObject* key) {
  if (key == Py_None) return std::nullopt;
  return std::string(KeyOf(key).view());
}

std::string TextOf(PyObject* object) {
  return std::string(Bytes(object, "a text", SIZE_MAX).view());
}

bool IsTrue(PyObject* object) {
  if (object == Py_None) return false;
  const int is_true = PyObject_IsTrue(object);
  if (is_true < 0) throw Raised();
  return is_true != 0;
}

double NumberOf(PyObject* object) {
  const double number = PyFloat_AsDouble(object);
  if (PyErr_Occurred() != nullptr) throw Raised();
  return number;
}

uint64_t CountOf(PyObject* object) {
  const uint64_t count = PyLong_AsUnsignedLongLong(object);
  if (PyErr_Occurred() != nullptr) throw Raised();
  return count;
}

std::vector<PyObject*> ElementsOf(PyObject* tuple) {
  if (!PyTuple_Check(tuple)) RaiseTypeError("the argument must be a tuple");
  std::vector<PyObject*> elements(static_cast<size_t>(PyTuple_Size(tuple)));
  Py_ssize_t index = 0;
  for (PyObject*& element : elements) element = PyTuple_GetItem(tuple, index++);
  return elements;
}

Ref NewBytes(std::string_view bytes) {
  return Own(PyBytes_FromStringAndSize(bytes.data(), std::ssize(bytes)));
}

Ref NewText(std::string_view text) {
  return Own(
      PyUnicode_DecodeUTF8(text.data(), std::ssize(text), "surrogateescape"));
}

Ref NewNumber(uint64_t number) {
  return Own(PyLong_FromUnsignedLongLong(number));
}

Ref NewList(std::span<Ref> elements) {
  Ref list = Own(PyList_New(std::ssize(elements)));
  Py_ssize_t index = 0;
  for (Ref& element : elements) {
    PyList_SetItem(list.get(), index++, element.release());
  }
  return list;
}

void Arguments::Match(std::span<const char* const> names, size_t required,
                      size_t positional, std::span<PyObject*> found) const {
  if (count_ > positional) {
    RaiseTypeError("the call takes at most " + std::to_string(positional) +
                   " positional arguments");
  }
  std::copy_n(values_, count_, found.begin());
  const Py_ssize_t named = keywords_ == nullptr ? 0 : PyTuple_Size(keywords_);
  for (Py_ssize_t i = 0; i < named; ++i) {
    const std::string name = TextOf(PyTuple_GetItem(keywords_, i));
    const auto index = static_cast<size_t>(
        std::find(names.begin(), names.end(), name) - names.begin());
    if (index == names.size()) {
      std::string message = "the argument '" + name + "' is not one of ";
      for (const char* const known : names) {
        message.append(known == names.front() ? "" : ", ").append(known);
      }
      RaiseTypeError(message);
    }
    if (found[index] != nullptr) {
      RaiseTypeError("the argument '" + name + "' is given twice");
    }
    found[index] = values_[count_ + static_cast<size_t>(i)];
  }
  for (size_t i = count_; i < found.size(); ++i) {
    if (found[i] != nullptr) continue;
    if (i < required) {
      RaiseTypeError(std::string("the argument '") + names[i] + "' is missing");
    }
    found[i] = Py_None;
  }
}

PyTypeObject* AddType(PyObject* module, PyType_Spec spec, PyTypeObject* base) {
  PyObject* const type =
      Own(PyType_FromSpecWithBases(&spec, reinterpret_cast<PyObject*>(base)))
          .release();
  auto* const result = reinterpret_cast<PyTypeObject*>(type);
  if (PyModule_AddType(module, result) != 0) throw Raised();
  return result;
}

}  // namespace lissom::python

#include "src/python/interpreter.h"

#include <unistd.h>

#include "lissom/write_batch.h"

namespace lissom::python {
namespace {

void CheckSize(size_t size, const char* what, size_t max_size) {
  if (size <= max_size) return;
  Raise(absl::InvalidArgumentError(
      std::string(what) + " has " + std::to_string(size) +
      " bytes, and may have at most " + std::to_string(max_size)));
}

std::string CopyOfBuffer(PyObject* object, const char* what, size_t max_size) {
  if (PyObject_CheckBuffer(object) == 0) {
    const Ref type = Own(Call(PyType_GetName, Py_TYPE(object)));
    RaiseTypeError(std::string(what) + " must be bytes or str, not " +
                   TextOf(type.get()));
  }
  Py_buffer buffer;
  if (Call(PyObject_GetBuffer, object, &buffer, PyBUF_FULL_RO) != 0) {
    throw Raised();
  }
  const auto release = [](Py_buffer* its) { Call(PyBuffer_Release, its); };
  const std::unique_ptr<Py_buffer, decltype(release)> exported(&buffer);
  CheckSize(static_cast<size_t>(buffer.len), what, max_size);
  std::string copy(static_cast<size_t>(buffer.len), '\0');
  if (PyBuffer_ToContiguous(copy.data(), &buffer, buffer.len, 'C') != 0) {
    throw Raised();
  }
  return copy;
}

}  // namespace

void SleepForever() {
  for (;;) pause();
}

Bytes::Bytes(PyObject* object, const char* what, size_t max_size) {
  Py_ssize_t size = 0;
  if (PyBytes_CheckExact(object)) {
    char* data = nullptr;
    PyBytes_AsStringAndSize(object, &data, &size);
    view_ = {data, static_cast<size_t>(size)};
  } else if (PyUnicode_Check(object)) {
    const char* const data = Call(PyUnicode_AsUTF8AndSize, object, &size);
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

std::optional<std::string> BoundOf(PyObject* key) {
  if (key == Py_None) return std::nullopt;
  return std::string(KeyOf(key).view());
}

std::string TextOf(PyObject* object) {
  return std::string(Bytes(object, "a text", SIZE_MAX).view());
}

bool IsTrue(PyObject* object) {
  if (object == Py_None) return false;
  const int is_true = Call(PyObject_IsTrue, object);
  if (is_true < 0) throw Raised();
  return is_true != 0;
}

double NumberOf(PyObject* object) {
  const double number = Call(PyFloat_AsDouble, object);
  if (PyErr_Occurred() != nullptr) throw Raised();
  return number;
}

uint64_t CountOf(PyObject* object) {
  const uint64_t count = Call(PyLong_AsUnsignedLongLong, object);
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
  return Own(Call(PyUnicode_DecodeUTF8, text.data(), std::ssize(text),
                  "surrogateescape"));
}

Ref NewNumber(uint64_t number) {
  return Own(PyLong_FromUnsignedLongLong(number));
}

Ref NewList(std::span<Ref> elements) {
  Ref list = Own(Call(PyList_New, std::ssize(elements)));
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
    if (index == names.size() || found[index] != nullptr) {
      RaiseTypeError("the argument '" + name + "' is unknown or given twice");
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

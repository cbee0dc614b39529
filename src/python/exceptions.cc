// The classes of exceptions, and which status becomes which of them.
#include <unistd.h>

#include <string>
#include <string_view>

#include "absl/strings/cord.h"
#include "lissom/status.h"
#include "src/python/interpreter.h"

namespace lissom::python {
namespace {

// AddExceptions sets them. Their references are never released.
struct ExceptionClasses {
  PyObject* error;
  PyObject* invalid_argument;
  PyObject* conflict;
  PyObject* timeout;
  PyObject* damage;
  PyObject* locked;
  PyObject* forked;
  PyObject* closed;
} exception_classes;

PyObject* ClassOf(absl::StatusCode code, ErrorKind kind) {
  const ExceptionClasses& classes = exception_classes;
  if (kind == ErrorKind::kLocked) return classes.locked;
  if (kind == ErrorKind::kForked) return classes.forked;
  switch (code) {
    case absl::StatusCode::kInvalidArgument:
      return classes.invalid_argument;
    case absl::StatusCode::kAborted:
      return classes.conflict;
    case absl::StatusCode::kDeadlineExceeded:
      return classes.timeout;
    case absl::StatusCode::kDataLoss:
      return classes.damage;
    case absl::StatusCode::kCancelled:
      return classes.closed;
    default:
      return classes.error;
  }
}

std::string_view AdviceFor(const ErrorDetail& detail) {
  switch (detail.kind) {
    case ErrorKind::kCallback:
      if (detail.key.empty()) return "";
      return ". Put or delete this key. A counter must have 8 bytes, as an "
             "SstFileWriter with merge=\"add\" writes it";
    case ErrorKind::kForked:
      return ". In a child process, open the database with read_only=True";
    case ErrorKind::kForeignFiles:
      // The message about a database of RocksDB or LevelDB names the command.
      if (::access((detail.file + "/CURRENT").c_str(), F_OK) != 0) return "";
      return ". pip does not install the command `lissom import`; `./dev "
             "build` in lissom's repository builds it";
    default:
      return "";
  }
}

void SetAttribute(const Ref& object, const char* name, const Ref& value) {
  if (PyObject_SetAttrString(object.get(), name, value.get()) != 0) {
    throw Raised();
  }
}

}  // namespace

void AddExceptions(PyObject* module) {
  const auto add = [module](const std::string& name, PyObject* bases,
                            const char* doc, PyObject* attributes = nullptr) {
    Ref added = Own(PyErr_NewExceptionWithDoc(("lissom." + name).c_str(), doc,
                                              bases, attributes));
    if (PyModule_AddObjectRef(module, name.c_str(), added.get()) != 0) {
      throw Raised();
    }
    return added.release();
  };
  // They hide those of OSError, which would replace the message in str(), and
  // be lost in a pickle.
  const Ref attributes = Own(
      Py_BuildValue("{sOsOsOsOsO}", "errno", Py_None, "filename", Py_None,
                    "offset", Py_None, "key", Py_None, "transient", Py_False));
  PyObject* const error =
      add("Error", PyExc_OSError,
          "A call failed. If `transient` is true, a retry may succeed.",
          attributes.get());
  const Ref also_value_error = Own(PyTuple_Pack(2, error, PyExc_ValueError));
  exception_classes = {
      error,
      add("InvalidArgument", also_value_error.get(),
          "An argument or an option is invalid. Nothing was changed."),
      add("Conflict", error,
          "The transaction cannot commit. Retry it from the beginning."),
      add("Timeout", error, "The wait for a lock timed out."),
      add("Damage", error, "The file `filename` is corrupt or missing."),
      add("Locked", error, "The database is open for writing elsewhere."),
      add("Forked", error, "The database belongs to the parent process."),
      add("Closed", error,
          "The database or another lissom object is closed or has finished.")};
}

void Raise(const absl::Status& status) {
  Raise(status, std::string(status.message()));
}

void Raise(const absl::Status& status, std::string message) {
  const ErrorDetail detail = DetailOf(status).value_or(ErrorDetail());
  PyObject* const its_class = ClassOf(status.code(), detail.kind);
  const Ref arguments = NewTuple(NewText(message.append(AdviceFor(detail))));
  const Ref exception = Own(PyObject_CallObject(its_class, arguments.get()));
  if (detail.error_number != 0) {
    SetAttribute(exception, "errno", Own(PyLong_FromLong(detail.error_number)));
  }
  if (!detail.file.empty()) {
    SetAttribute(exception, "filename", NewText(detail.file));
  }
  if (detail.offset != ErrorDetail::kNoOffset) {
    SetAttribute(exception, "offset", NewNumber(detail.offset));
  }
  if (!detail.key.empty()) SetAttribute(exception, "key", NewBytes(detail.key));
  if (const auto names = status.GetPayload("lissom/options/unknown")) {
    SetAttribute(exception, "_unknown_option", NewText(std::string(*names)));
  }
  if (IsTransient(status)) {
    SetAttribute(exception, "transient", Share(Py_True));
  }
  PyErr_SetObject(its_class, exception.get());
  throw Raised();
}

void RaiseTypeError(const std::string& message) {
  PyErr_SetString(PyExc_TypeError, message.c_str());
  throw Raised();
}

}  // namespace lissom::python

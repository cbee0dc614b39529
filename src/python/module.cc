// The module lissom._core. Its types and exceptions exist once in a process.
#include <cstring>
#include <string>
#include <vector>

#include "lissom/version.h"
#include "src/python/view.h"

namespace lissom::python {
namespace {

template <void (*kHook)()>
Ref ForkHook(const Arguments&) {
  kHook();
  return None();
}

// Python keeps using the result, so it is never destroyed.
PyMethodDef* ModuleFunctions() {
  static auto* const functions = [] {
    auto* const all = new std::vector<PyMethodDef>(DirectoryFunctions());
    all->insert(all->end(),
                {Method<ForkHook<BeforeFork>>("before_fork"),
                 Method<ForkHook<AfterForkInParent>>("after_fork_in_parent"),
                 Method<ForkHook<AfterForkInChild>>("after_fork_in_child"),
                 {}});
    return all;
  }();
  return functions->data();
}

// Free-threaded Python loads a module for the limited API, although its objects
// have another layout. So this looks into none of them.
void CheckInterpreter() {
#ifndef Py_GIL_DISABLED
  PyObject* const flags = PySys_GetObject("abiflags");
  if (flags == nullptr) return;
  const char* const letters = PyUnicode_AsUTF8AndSize(flags, nullptr);
  if (letters == nullptr) throw Raised();
  if (std::strchr(letters, 't') == nullptr) return;
  PyErr_SetString(PyExc_ImportError,
                  "this lissom was built for a Python with the GIL, and this "
                  "Python is free-threaded. Install lissom from its source "
                  "with this Python's pip, which rebuilds it");
  throw Raised();
#endif
}

PyObject* NewModule() {
  CheckInterpreter();
  // With the size -1, Python calls this once and copies the result from then
  // on.
  static PyModuleDef definition = {PyModuleDef_HEAD_INIT,
                                   "lissom._core",
                                   nullptr,
                                   -1,
                                   ModuleFunctions(),
                                   nullptr,
                                   nullptr,
                                   nullptr,
                                   nullptr};
  Ref module = Own(PyModule_Create(&definition));
#ifdef Py_GIL_DISABLED
  if (PyUnstable_Module_SetGIL(module.get(), Py_MOD_GIL_NOT_USED) != 0) {
    throw Raised();
  }
#endif
  AddExceptions(module.get());
  AddReaderAndWriter(module.get(), AddViewType(module.get()));
  AddIteratorTypes(module.get());
  AddFileWriterType(module.get());
  const std::string version = std::to_string(LISSOM_VERSION_MAJOR) + "." +
                              std::to_string(LISSOM_VERSION_MINOR) + "." +
                              std::to_string(LISSOM_VERSION_PATCH);
  if (PyModule_AddStringConstant(module.get(), "version", version.c_str()) !=
      0) {
    throw Raised();
  }
  // If Python has no room for it, the exit is like kill -9, which loses
  // nothing.
  Py_AtExit(Store::CloseAll);
  return module.release();
}

}  // namespace
}  // namespace lissom::python

// NOLINTNEXTLINE(bugprone-reserved-identifier): Python looks for this name.
PyMODINIT_FUNC PyInit__core() {
  return lissom::python::Entry<lissom::python::NewModule>::Run();
}

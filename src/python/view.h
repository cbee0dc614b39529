// A View is one column family of a Scope. It is the content of all Python
// objects but iterators and file writers. They have these types:
//
//   View      makes views and manages the database (view.cc, management.cc)
//   Reader    derives from it, and reads keys (keys.cc)
//   Writer    derives from it, and changes keys (keys.cc)
//
// The classes of the package derive from these. A view refers to no Python
// object, so it is in no cycle. It is empty at first, and never changes after
// it was attached; so a call may use it without the GIL.
#ifndef LISSOM_SRC_PYTHON_VIEW_H_
#define LISSOM_SRC_PYTHON_VIEW_H_

#include <memory>
#include <vector>

#include "src/python/interpreter.h"
#include "src/python/scope.h"

namespace lissom::python {

struct View {
  // All three raise an exception if the view is empty.
  Scope& scope() const;
  Store& store() const { return *scope().store(); }
  DB& db() const { return store().db(); }

  std::shared_ptr<Scope> shared_scope;
  ColumnFamily family;
  bool has_counters = false;
};

// Each adds its types to the module.
PyTypeObject* AddViewType(PyObject* module);
void AddReaderAndWriter(PyObject* module, PyTypeObject* view_type);
void AddIteratorTypes(PyObject* module);
void AddFileWriterType(PyObject* module);

// More methods of View, and the functions of the module.
std::vector<PyMethodDef> ManagementMethods();
std::vector<PyMethodDef> DirectoryFunctions();

// Reader._scan(keys, values, start, stop, prefix, reverse, can_seek)
Ref Scan(View& view, const Arguments& arguments);

// Is the merge operator UInt64Add?
bool HasCounters(const ColumnFamilyOptions& options);

// Both return `base` with the lines of `text` applied.
Options WithText(const Options& base, PyObject* text);
ColumnFamilyOptions FamilyWithText(const ColumnFamilyOptions& base,
                                   PyObject* text);
// Returns the options of a database. `families` has a name and a text for each.
Options OptionsOf(PyObject* text, PyObject* families);

}  // namespace lissom::python

#endif  // LISSOM_SRC_PYTHON_VIEW_H_

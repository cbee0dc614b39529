// Python, with lissom._core as a built-in module.
#include <Python.h>

// NOLINTNEXTLINE(bugprone-reserved-identifier): Python has chosen this name.
PyMODINIT_FUNC PyInit__core();

int main(int argc, char** argv) {
  if (PyImport_AppendInittab("lissom._core", PyInit__core) != 0) return 1;
  return Py_BytesMain(argc, argv);
}

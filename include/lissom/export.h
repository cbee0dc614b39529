// LISSOM_EXPORT marks the symbols that lissom exports when it is built as a
// shared library; all others are hidden. In a static library it has no effect,
// so a library of your own that links lissom does not export lissom's symbols.
#ifndef LISSOM_EXPORT_H_
#define LISSOM_EXPORT_H_

#ifdef LISSOM_SHARED  // Set by the CMake target and the pkg-config file.
#define LISSOM_EXPORT __attribute__((visibility("default")))
#else
// Marks a symbol of the public interface.
#define LISSOM_EXPORT
#endif

#endif  // LISSOM_EXPORT_H_

// What a language binding can do with an iterator in addition to what
// lissom/iterator.h offers.
#ifndef LISSOM_UTIL_BINDING_ITERATOR_H_
#define LISSOM_UTIL_BINDING_ITERATOR_H_

#include "lissom/iterator.h"
#include "lissom/options.h"

namespace lissom {

// DB::NewIterator returns this type, unless the result has an error.
class BindingIterator : public Iterator {
 public:
  // Throws std::bad_cast if `iterator` is of another type.
  static BindingIterator& Of(Iterator& iterator) {
    return dynamic_cast<BindingIterator&>(iterator);
  }

  // Takes the bounds and the prefix of `options`, and ignores its other fields.
  // The iterator keeps showing the same state of the database. Its key and
  // value are released, so the next move must be a seek to other bytes. Throws
  // if an allocation fails.
  virtual void SetBounds(const ReadOptions& options) = 0;
};

}  // namespace lissom

#endif  // LISSOM_UTIL_BINDING_ITERATOR_H_

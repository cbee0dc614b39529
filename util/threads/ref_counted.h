// RefCounted is the base class of objects that count their owners themselves,
// and Ref is a smart pointer that owns one. So pinning an object needs no
// allocation. Used for what readers pin: blocks, memtables, views.
#ifndef LISSOM_UTIL_THREADS_REF_COUNTED_H_
#define LISSOM_UTIL_THREADS_REF_COUNTED_H_

#include <atomic>
#include <cstddef>
#include <cstdint>
#include <type_traits>
#include <utility>

namespace lissom {

// A new object has no owner. The last Ref deletes it.
class RefCounted {
 public:
  RefCounted(const RefCounted&) = delete;
  RefCounted& operator=(const RefCounted&) = delete;

  void AddRef() const { refs_.fetch_add(1, std::memory_order_relaxed); }
  // Release pairs with the acquire of the last owner, which deletes the object.
  void Unref() const {
    if (refs_.fetch_sub(1, std::memory_order_acq_rel) == 1) delete this;
  }
  // True if the caller has the only Ref. Other threads may add and remove
  // owners meanwhile, so this is a hint, unless the caller knows that no other
  // thread can find the object.
  bool HasOneOwner() const {
    return refs_.load(std::memory_order_acquire) == 1;
  }
  // Unref as a function that PinnedValue::Pin accepts.
  static void UnrefOwner(void* object) {
    static_cast<const RefCounted*>(object)->Unref();
  }

 protected:
  RefCounted() = default;
  virtual ~RefCounted() = default;

 private:
  mutable std::atomic<uint32_t> refs_{0};
};

// An owner of a T. Thread-compatible; the counted object may be shared.
template <typename T>
class Ref {
 public:
  Ref() = default;
  // Implicit, as in std::unique_ptr.
  // NOLINTNEXTLINE(google-explicit-constructor)
  Ref(std::nullptr_t) {}
  explicit Ref(T* object) : object_(object) {
    if (object_ != nullptr) object_->AddRef();
  }
  // The analyzer does not understand reference counts.
  // NOLINTNEXTLINE(clang-analyzer-cplusplus.NewDelete)
  Ref(const Ref& other) : Ref(other.object_) {}
  Ref(Ref&& other) noexcept : object_(std::exchange(other.object_, nullptr)) {}
  // NOLINTBEGIN(google-explicit-constructor)
  template <typename U>
  requires std::is_convertible_v<U*, T*> Ref(const Ref<U>& other)
      : Ref(static_cast<T*>(other.get())) {}
  template <typename U>
  requires std::is_convertible_v<U*, T*> Ref(Ref<U>&& other)
  noexcept : object_(other.Release()) {}
  // NOLINTEND(google-explicit-constructor)
  Ref& operator=(Ref other) noexcept {
    std::swap(object_, other.object_);
    return *this;
  }
  ~Ref() {
    if (object_ != nullptr) object_->Unref();
  }

  T* get() const { return object_; }
  T* operator->() const { return object_; }
  T& operator*() const { return *object_; }
  explicit operator bool() const { return object_ != nullptr; }
  void reset() { *this = Ref(); }
  // Returns the object without calling Unref, which the caller must do.
  [[nodiscard]] T* Release() noexcept {
    return std::exchange(object_, nullptr);
  }

 private:
  T* object_ = nullptr;
};

template <typename T, typename... Args>
Ref<T> MakeRef(Args&&... args) {
  return Ref<T>(new T(std::forward<Args>(args)...));
}

}  // namespace lissom

#endif  // LISSOM_UTIL_THREADS_REF_COUNTED_H_

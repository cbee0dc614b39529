// Makes plain C++ functions the static native methods of a Java class:
//
//   const Natives kWrites("RocksDB", {Native<c::PutCf>("put"), ...});
//
// The descriptor of a method follows from the types of its function, so a
// declaration that does not match fails when the library is loaded.
//
//   bool, unsigned char     boolean     std::string, const char*  String
//   integers of 32 bits     int         Bytes, jbyteArray         byte[]
//   integers of 64 bits     long        jobject                   Object
//   other pointers          long        std::vector<int64_t>      long[]
//   an optional result      or null     other vectors             arrays
//
// arguments.h adds the types that cross in the buffer of a Call. A function may
// throw: c::Error becomes RocksDBException, and std::bad_alloc
// OutOfMemoryError.
#ifndef LISSOM_SRC_JAVA_NATIVE_GLUE_H_
#define LISSOM_SRC_JAVA_NATIVE_GLUE_H_

#include <jni.h>

#include <bit>
#include <concepts>
#include <cstdint>
#include <initializer_list>
#include <optional>
#include <string>
#include <string_view>
#include <type_traits>
#include <vector>

#include "src/rocksdb/errors.h"

namespace lissom::java {

namespace c = rocksdb_c;

// Returns the JNI functions for this thread. A thread of the engine becomes a
// daemon of the JVM until it ends. Throws c::Error if the JVM has ended.
JNIEnv& Jni();

// Is thrown while a Java exception is pending.
struct JavaException {};
void CheckJava();
// `type` is a name such as "java/lang/IllegalStateException".
[[noreturn]] void ThrowJava(const char* type, const char* message);
// Makes the C++ exception that is being handled a pending one of Java.
void TranslateException(JNIEnv& jni) noexcept;

jbyteArray NewByteArray(std::string_view bytes);
jsize SizeOfArray(jarray array);  // Throws for null.

struct Bytes : std::string {
  Bytes() = default;
  explicit Bytes(std::string_view bytes) : std::string(bytes) {}
};

// Has the JNI type of T, its descriptor, and the conversions From and To Java.
template <typename T>
struct Type;
template <typename T>
using TypeOf = Type<std::remove_cvref_t<T>>;

template <typename JniType, char... kLetters>
struct Named {
  using Java = JniType;
  static std::string Descriptor() { return {kLetters...}; }
};
template <typename T, typename JniType, char... kLetters>
struct Cast : Named<JniType, kLetters...> {
  static T From(JniType value) { return static_cast<T>(value); }
  static JniType To(T value) { return static_cast<JniType>(value); }
};

template <>
struct Type<void> : Named<void, 'V'> {};
template <std::integral T>
struct Type<T>
    : std::conditional_t<sizeof(T) == 1, Cast<T, jboolean, 'Z'>,
                         std::conditional_t<sizeof(T) == 4, Cast<T, jint, 'I'>,
                                            Cast<T, jlong, 'J'>>> {};
template <>
struct Type<jbyteArray> : Cast<jbyteArray, jbyteArray, '[', 'B'> {};
template <>
struct Type<jobject> : Cast<jobject, jobject> {
  static std::string Descriptor() { return "Ljava/lang/Object;"; }
};
template <typename T>
struct Type<T*> : Named<jlong, 'J'> {
  static T* From(jlong address) { return std::bit_cast<T*>(address); }
  static jlong To(T* pointer) { return std::bit_cast<jlong>(pointer); }
};

template <>
struct Type<Bytes> : Named<jobject, '[', 'B'> {
  static constexpr const char* kClass = "[B";
  static Bytes From(jobject array);
  static jobject To(std::string_view bytes) { return NewByteArray(bytes); }
};

// It is real UTF-8, and not the variant of JNI. From rejects a zero character,
// which would cut a path short.
template <>
struct Type<std::string> : Named<jobject> {
  static constexpr const char* kClass = "java/lang/String";
  static std::string Descriptor() { return "Ljava/lang/String;"; }
  static std::string From(jobject text);
  static jobject To(std::string_view text);
};

// Keeps a value during a call that takes a pointer to it.
template <typename T>
struct Temporary {
  // NOLINTNEXTLINE(google-explicit-constructor): it stands for the pointer.
  operator auto() const {
    if constexpr (std::is_same_v<T, std::string>) {
      return value.c_str();
    } else {
      return &value;
    }
  }
  T value;
};

template <>
struct Type<const char*> : Type<std::string> {
  static Temporary<std::string> From(jobject text) {
    return {Type<std::string>::From(text)};
  }
};

template <typename T>
struct Type<std::optional<T>> : Type<T> {
  static jobject To(const std::optional<T>& value) {
    return value.has_value() ? Type<T>::To(*value) : nullptr;
  }
};

template <>
struct Type<std::vector<int64_t>> : Named<jobject, '[', 'J'> {
  static std::vector<int64_t> From(jobject array);
  static jobject To(const std::vector<int64_t>& numbers);
};

template <typename T>
struct Type<std::vector<T>> : Named<jobject> {
  static std::string Descriptor() {
    return std::string("[").append(Type<T>::Descriptor());
  }
  static std::vector<T> From(jobject object) {
    JNIEnv& jni = Jni();
    auto* const array = static_cast<jobjectArray>(object);
    std::vector<T> values(static_cast<size_t>(SizeOfArray(array)));
    for (jsize i = 0; T & value : values) {
      jobject element = jni.GetObjectArrayElement(array, i++);
      value = Type<T>::From(element);
      jni.DeleteLocalRef(element);
    }
    return values;
  }
  static jobject To(const std::vector<T>& values) {
    JNIEnv& jni = Jni();
    jobjectArray array =
        jni.NewObjectArray(static_cast<jsize>(values.size()),
                           jni.FindClass(Type<T>::kClass), nullptr);
    CheckJava();
    for (jsize i = 0; const T& value : values) {
      jobject element = Type<T>::To(value);
      jni.SetObjectArrayElement(array, i++, element);
      jni.DeleteLocalRef(element);
    }
    return array;
  }
};

template <typename Result, typename... Arguments>
std::string DescriptorOf() {
  return (std::string("(") + ... + TypeOf<Arguments>::Descriptor()) + ")" +
         TypeOf<Result>::Descriptor();
}

template <auto kFunction, typename Result, typename... Arguments>
typename TypeOf<Result>::Java JNICALL
CallFromJava(JNIEnv* jni, jclass /*owner*/,
             typename TypeOf<Arguments>::Java... arguments) try {
  if constexpr (std::is_void_v<Result>) {
    kFunction(TypeOf<Arguments>::From(arguments)...);
  } else {
    return TypeOf<Result>::To(kFunction(TypeOf<Arguments>::From(arguments)...));
  }
} catch (...) {
  TranslateException(*jni);
  return typename TypeOf<Result>::Java();
}

struct NativeMethod {
  const char* name;
  std::string (*descriptor)();
  void* function;
};

template <auto kFunction>
NativeMethod Native(const char* name) noexcept {
  return [name]<typename Result, typename... Arguments>(
             Result (*)(Arguments...)) -> NativeMethod {
    return {name, DescriptorOf<Result, Arguments...>,
            reinterpret_cast<void*>(
                &CallFromJava<kFunction, Result, Arguments...>)};
  }(kFunction);
}

// A constant of this type adds methods to a class of org.rocksdb.
struct Natives {
  Natives(const char* class_name,
          std::initializer_list<NativeMethod> methods) noexcept;
};

template <typename T>
void Delete(T* object) {
  delete object;
}

}  // namespace lissom::java

#endif  // LISSOM_SRC_JAVA_NATIVE_GLUE_H_

// JavaMethod calls a method of a Java object, from any thread:
//
//   const JavaMethod<void(int, std::string)> log(object, "log");
//   log(level, line);
//
// The types are those of glue.h. If the method throws, or the JVM has ended,
// the call throws c::Error, and no Java exception stays pending.
//
// Threads: thread-safe. Owns: a reference to the object, which copies share.
#ifndef LISSOM_SRC_JAVA_NATIVE_JAVA_METHOD_H_
#define LISSOM_SRC_JAVA_NATIVE_JAVA_METHOD_H_

#include <memory>
#include <string>
#include <type_traits>

#include "src/java/native/glue.h"

namespace lissom::java {

// Keeps a Java object alive. As the result of a method it is an Object or null.
using GlobalReference = std::shared_ptr<std::remove_pointer_t<jobject>>;
template <>
struct Type<GlobalReference> : Type<jobject> {
  static GlobalReference From(jobject object);
};

// Surrounds a call into Java. At its end it frees the local references.
class CallbackScope {
 public:
  CallbackScope();
  ~CallbackScope();
  CallbackScope(const CallbackScope&) = delete;
  CallbackScope& operator=(const CallbackScope&) = delete;

  static bool IsActive();  // On this thread.
  JNIEnv& jni() const { return jni_; }
  // Clears the pending exception, and throws a c::Error with its text.
  [[noreturn]] void ThrowPending() const;

 private:
  JNIEnv& jni_;
  // A destructor may call back while an exception is on its way to Java.
  jthrowable earlier_;
};

jmethodID FindMethod(jobject object, const char* name,
                     const std::string& descriptor);

template <typename Signature>
class JavaMethod;

template <typename Result, typename... Arguments>
class JavaMethod<Result(Arguments...)> {
 public:
  JavaMethod(jobject object, const char* name)
      : method_(FindMethod(object, name, DescriptorOf<Result, Arguments...>())),
        object_(Type<GlobalReference>::From(object)) {}

  Result operator()(const Arguments&... arguments) const {
    const CallbackScope scope;
    const auto call = [&] {
      return (scope.jni().*Caller())(object_.get(), method_,
                                     TypeOf<Arguments>::To(arguments)...);
    };
    try {
      if constexpr (std::is_void_v<Result>) {
        call();
        CheckJava();
      } else {
        const auto result = call();
        CheckJava();
        return Type<Result>::From(result);
      }
    } catch (const JavaException&) {
      scope.ThrowPending();
    }
  }

 private:
  static constexpr auto Caller() {
    using Java = typename Type<Result>::Java;
    if constexpr (std::is_void_v<Java>) {
      return &JNIEnv::CallVoidMethod;
    } else if constexpr (std::is_same_v<Java, jint>) {
      return &JNIEnv::CallIntMethod;
    } else if constexpr (std::is_same_v<Java, jlong>) {
      return &JNIEnv::CallLongMethod;
    } else {
      return &JNIEnv::CallObjectMethod;
    }
  }

  jmethodID method_;
  GlobalReference object_;
};

}  // namespace lissom::java

#endif  // LISSOM_SRC_JAVA_NATIVE_JAVA_METHOD_H_

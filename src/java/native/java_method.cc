#include "src/java/native/java_method.h"

#include <new>

namespace lissom::java {
namespace {

thread_local int callback_depth = 0;

void DeleteGlobalReference(jobject object) try {
  Jni().DeleteGlobalRef(object);
} catch (...) {
  return;  // The JVM has ended, and the object with it.
}

}  // namespace

GlobalReference Type<GlobalReference>::From(jobject object) {
  if (object == nullptr) return nullptr;
  jobject global = Jni().NewGlobalRef(object);
  if (global == nullptr) throw std::bad_alloc();
  return {global, DeleteGlobalReference};
}

CallbackScope::CallbackScope() : jni_(Jni()) {
  if (jni_.PushLocalFrame(32) != JNI_OK) {
    jni_.ExceptionClear();
    throw std::bad_alloc();
  }
  earlier_ = jni_.ExceptionOccurred();
  if (earlier_ != nullptr) jni_.ExceptionClear();
  ++callback_depth;
}

CallbackScope::~CallbackScope() {
  --callback_depth;
  if (earlier_ != nullptr) jni_.Throw(earlier_);
  jni_.PopLocalFrame(nullptr);
}

bool CallbackScope::IsActive() { return callback_depth > 0; }

void CallbackScope::ThrowPending() const {
  jthrowable thrown = jni_.ExceptionOccurred();
  jni_.ExceptionClear();
  std::string text = "an exception";
  try {
    jobject described = jni_.CallObjectMethod(
        thrown, FindMethod(thrown, "toString", DescriptorOf<std::string>()));
    CheckJava();
    text = Type<std::string>::From(described);
  } catch (const JavaException&) {
    jni_.ExceptionClear();
  }
  throw c::Error("IO error: a callback has thrown " + text);
}

jmethodID FindMethod(jobject object, const char* name,
                     const std::string& descriptor) {
  if (object == nullptr) ThrowJava("java/lang/NullPointerException", name);
  JNIEnv& jni = Jni();
  jclass type = jni.GetObjectClass(object);
  jmethodID method = jni.GetMethodID(type, name, descriptor.c_str());
  jni.DeleteLocalRef(type);
  CheckJava();
  return method;
}

}  // namespace lissom::java

#include "src/java/native/glue.h"

#include <pthread.h>

#include <exception>
#include <map>
#include <new>

namespace lissom::java {
namespace {

// JNI_OnLoad sets these, before any other function runs.
struct Runtime {
  JavaVM* vm;
  pthread_key_t attachment;  // Its destructor detaches a thread.
  jclass string;
  jmethodID encode;
  jmethodID decode;
  jobject utf8;
};
Runtime runtime;

std::map<std::string, std::vector<NativeMethod>>& NativesByClass() {
  static auto* const natives =
      new std::map<std::string, std::vector<NativeMethod>>;
  return *natives;
}

std::vector<std::string> ClassesWithNatives() {
  std::vector<std::string> names;
  for (const auto& [name, methods] : NativesByClass()) names.push_back(name);
  return names;
}

// Java looks the classes up, because FindClass would initialise them, and could
// so wait for a thread that waits for the library.
void BindClass(const std::string& name, jobject type) {
  for (const NativeMethod& method : NativesByClass()[name]) {
    std::string descriptor = method.descriptor();
    const JNINativeMethod entry = {const_cast<char*>(method.name),
                                   descriptor.data(), method.function};
    Jni().RegisterNatives(static_cast<jclass>(type), &entry, 1);
    CheckJava();
  }
}

const Natives kLoaderNatives("NativeLibraryLoader",
                             {Native<ClassesWithNatives>("classesWithNatives"),
                              Native<BindClass>("bind")});

template <typename T>
T Checked(T result) {
  CheckJava();
  return result;
}

void StartRuntime(JavaVM* vm) {
  runtime.vm = vm;
  const auto detach = [](void*) { runtime.vm->DetachCurrentThread(); };
  if (pthread_key_create(&runtime.attachment, detach) != 0) {
    throw std::bad_alloc();
  }
  JNIEnv& jni = Jni();
  jclass string = Checked(jni.FindClass("java/lang/String"));
  runtime.string = static_cast<jclass>(jni.NewGlobalRef(string));
  runtime.encode =
      Checked(jni.GetMethodID(string, "getBytes", "(Ljava/lang/String;)[B"));
  runtime.decode =
      Checked(jni.GetMethodID(string, "<init>", "([BLjava/lang/String;)V"));
  runtime.utf8 = jni.NewGlobalRef(Checked(jni.NewStringUTF("UTF-8")));
  BindClass("NativeLibraryLoader",
            Checked(jni.FindClass("org/rocksdb/NativeLibraryLoader")));
}

void RaiseError(JNIEnv& jni, const char* text) {
  jclass errors = Checked(jni.FindClass("org/rocksdb/Errors"));
  jmethodID parse = Checked(jni.GetStaticMethodID(
      errors, "parse", "(Ljava/lang/String;)Lorg/rocksdb/RocksDBException;"));
  jni.Throw(static_cast<jthrowable>(Checked(
      jni.CallStaticObjectMethod(errors, parse, Type<std::string>::To(text)))));
}

void RaiseNew(JNIEnv& jni, const char* type, const char* message) {
  if (jni.ExceptionCheck()) return;
  if (jclass found = jni.FindClass(type)) jni.ThrowNew(found, message);
}

void CheckNotNull(jobject object) {
  if (object != nullptr) return;
  ThrowJava("java/lang/NullPointerException", "An argument is null");
}

}  // namespace

JNIEnv& Jni() {
  void* jni = nullptr;
  if (runtime.vm->GetEnv(&jni, JNI_VERSION_1_8) != JNI_OK) {
    char name[] = "lissom";
    JavaVMAttachArgs thread = {JNI_VERSION_1_8, name, nullptr};
    if (runtime.vm->AttachCurrentThreadAsDaemon(&jni, &thread) != JNI_OK) {
      throw c::Error("Shutdown in progress: the JVM accepts no more threads");
    }
    pthread_setspecific(runtime.attachment, jni);
  }
  return *static_cast<JNIEnv*>(jni);
}

void CheckJava() {
  if (Jni().ExceptionCheck()) throw JavaException();
}

void ThrowJava(const char* type, const char* message) {
  RaiseNew(Jni(), type, message);
  throw JavaException();
}

void TranslateException(JNIEnv& jni) noexcept try {
  try {
    if (!jni.ExceptionCheck()) throw;
  } catch (const c::Error& error) {
    RaiseError(jni, error.what());
  }
} catch (const std::bad_alloc&) {
  RaiseNew(jni, "java/lang/OutOfMemoryError", "lissom is out of native memory");
} catch (const std::exception& error) {
  RaiseNew(jni, "java/lang/IllegalStateException", error.what());
} catch (...) {
  RaiseNew(jni, "java/lang/IllegalStateException", "A native call has failed");
}

jbyteArray NewByteArray(std::string_view bytes) {
  if (bytes.size() > INT32_MAX) c::Reject("a value is too large for an array");
  JNIEnv& jni = Jni();
  const auto size = static_cast<jsize>(bytes.size());
  jbyteArray array = jni.NewByteArray(size);
  if (array == nullptr) throw JavaException();
  jni.SetByteArrayRegion(array, 0, size,
                         reinterpret_cast<const jbyte*>(bytes.data()));
  return array;
}

jsize SizeOfArray(jarray array) {
  CheckNotNull(array);
  return Jni().GetArrayLength(array);
}

Bytes Type<Bytes>::From(jobject array) {
  const jsize size = SizeOfArray(static_cast<jarray>(array));
  Bytes bytes;
  bytes.resize(static_cast<size_t>(size));
  Jni().GetByteArrayRegion(static_cast<jbyteArray>(array), 0, size,
                           reinterpret_cast<jbyte*>(bytes.data()));
  return bytes;
}

std::string Type<std::string>::From(jobject text) {
  CheckNotNull(text);
  JNIEnv& jni = Jni();
  jobject array =
      Checked(jni.CallObjectMethod(text, runtime.encode, runtime.utf8));
  std::string result = Type<Bytes>::From(array);
  jni.DeleteLocalRef(array);
  if (result.find('\0') != std::string::npos) {
    ThrowJava("java/lang/IllegalArgumentException",
              "A string contains a NUL character");
  }
  return result;
}

jobject Type<std::string>::To(std::string_view text) {
  JNIEnv& jni = Jni();
  jobject array = NewByteArray(text);
  jobject result = Checked(
      jni.NewObject(runtime.string, runtime.decode, array, runtime.utf8));
  jni.DeleteLocalRef(array);
  return result;
}

std::vector<int64_t> Type<std::vector<int64_t>>::From(jobject array) {
  const jsize size = SizeOfArray(static_cast<jarray>(array));
  std::vector<int64_t> numbers(static_cast<size_t>(size));
  Jni().GetLongArrayRegion(static_cast<jlongArray>(array), 0, size,
                           reinterpret_cast<jlong*>(numbers.data()));
  return numbers;
}

jobject Type<std::vector<int64_t>>::To(const std::vector<int64_t>& numbers) {
  const auto size = static_cast<jsize>(numbers.size());
  jlongArray array = Checked(Jni().NewLongArray(size));
  Jni().SetLongArrayRegion(array, 0, size,
                           reinterpret_cast<const jlong*>(numbers.data()));
  return array;
}

Natives::Natives(const char* class_name,
                 std::initializer_list<NativeMethod> methods) noexcept {
  std::vector<NativeMethod>& all = NativesByClass()[class_name];
  all.insert(all.end(), methods);
}

}  // namespace lissom::java

JNIEXPORT jint JNICALL JNI_OnLoad(JavaVM* vm, void* /*reserved*/) try {
  lissom::java::StartRuntime(vm);
  return JNI_VERSION_1_8;
} catch (...) {
  return JNI_ERR;
}

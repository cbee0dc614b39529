// Puts a program's logger and comparator into options. The options and their
// databases own the references, so it does no harm to close these objects.
#include <memory>
#include <string>
#include <string_view>

#include "src/java/native/java_method.h"
#include "src/rocksdb/options/options.h"

namespace lissom::java {
namespace {

using LogMethod = JavaMethod<void(unsigned, std::string)>;

void LogInJava(void* method, unsigned level, char* line, size_t size) try {
  (*static_cast<LogMethod*>(method))(level, std::string(line, size));
} catch (const c::Error&) {
  return;  // The JVM has ended or has no memory. Java reports all other errors.
}

void AttachLogger(jobject logger, rocksdb_options_t* options) {
  const auto method = std::make_shared<LogMethod>(logger, "receiveLine");
  options->log_target = c::LogTarget{
      .callback = LogInJava, .state = method.get(), .owner = method};
  options->info_log_level = 0;  // The level of the logger counts.
}

const Natives kLoggerNatives("Logger", {Native<AttachLogger>("install")});

using CompareMethod = JavaMethod<int(Bytes, Bytes)>;

int CompareInJava(void* method, const char* a, size_t a_size, const char* b,
                  size_t b_size) {
  return (*static_cast<CompareMethod*>(method))(
      Bytes(std::string_view(a, a_size)), Bytes(std::string_view(b, b_size)));
}

void AttachComparator(jobject comparator, const std::string& name,
                      rocksdb_options_t* options) {
  const auto method =
      std::make_shared<CompareMethod>(comparator, "compareForDatabase");
  options->order = {.state = method.get(),
                    .compare = CompareInJava,
                    .name = name,
                    .may_throw = true,
                    .owner = method};
}

const Natives kComparatorNatives("AbstractComparator",
                                 {Native<AttachComparator>("attach")});

}  // namespace
}  // namespace lissom::java

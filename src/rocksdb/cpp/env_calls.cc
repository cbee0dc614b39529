// The functions of object_calls.h for the files and threads of an Env.
#include <algorithm>
#include <array>
#include <deque>
#include <string>
#include <utility>

#include "absl/strings/str_cat.h"
#include "src/rocksdb/cpp/object_calls.h"
#include "src/rocksdb/open/directories.h"
#include "src/rocksdb/replies.h"
#include "src/rocksdb/resources/resources.h"
#include "util/threads/background_thread.h"
#include "util/threads/mutex.h"

namespace lissom::rocksdb_c {
namespace {

// For RocksDB every failure of a file call is an I/O error.
void CheckFileCall(const absl::Status& status) {
  if (status.ok()) return;
  throw Error(absl::StrCat("IO error: ", status.message()));
}

FileInfo InfoOfExisting(const rocksdb_env_t& env, const std::string& path) {
  const absl::StatusOr<FileInfo> info = env.files->GetFileInfo(path);
  CheckFileCall(info.status());
  if (info->type != FileInfo::Type::kAbsent) return *info;
  throw Error("IO error: No such file or directory: " + path);
}

// Runs the jobs of programs. They cannot use the engine's threads, because they
// may wait for a flush or a compaction. A thread exits when no job is left.
class JobQueue {
 public:
  using Job = std::pair<void (*)(void*), void*>;

  void Add(Job job, int max_threads) {
    const MutexLock lock(mu_);
    if (threads_ < max_threads) {
      StartBackgroundThread("lissom-env", [this] { Run(); }).detach();
      ++threads_;
    }
    jobs_.push_back(job);
  }

 private:
  void Run() {
    for (Job job; Take(job);) job.first(job.second);
  }
  bool Take(Job& job) {
    const MutexLock lock(mu_);
    if (jobs_.empty()) {
      --threads_;
      return false;
    }
    job = jobs_.front();
    jobs_.pop_front();
    return true;
  }

  Mutex mu_;
  std::deque<Job> jobs_ ABSL_GUARDED_BY(mu_);
  int threads_ ABSL_GUARDED_BY(mu_) = 0;
};

}  // namespace
}  // namespace lissom::rocksdb_c

namespace binding = lissom::rocksdb_c;

void rocksdb_cpp_file_exists(rocksdb_env_t* env, const char* path,
                             char** error) {
  binding::Reporting(error, [&] {
    if (!binding::Exists(*env->files, path)) throw binding::Error("NotFound: ");
  });
}

void rocksdb_cpp_is_directory(rocksdb_env_t* env, const char* path,
                              bool* result, char** error) {
  binding::Reporting(error, [&] {
    const lissom::FileInfo info = binding::InfoOfExisting(*env, path);
    if (result == nullptr) return;
    *result = info.type == lissom::FileInfo::Type::kDirectory;
  });
}

void rocksdb_cpp_file_size(rocksdb_env_t* env, const char* path, uint64_t* size,
                           char** error) {
  *size = 0;
  binding::Reporting(error,
                     [&] { *size = binding::InfoOfExisting(*env, path).size; });
}

void rocksdb_cpp_create_directory(rocksdb_env_t* env, const char* path,
                                  char** error) {
  binding::Reporting(error, [&] {
    if (binding::Exists(*env->files, path)) {
      throw binding::Error(absl::StrCat("IO error: File exists: ", path));
    }
    binding::CreateDirectoryIfMissing(*env->files, path);
  });
}

void rocksdb_cpp_delete_directory(rocksdb_env_t* env, const char* path,
                                  char** error) {
  binding::Reporting(error, [&] {
    binding::InfoOfExisting(*env, path);
    binding::CheckFileCall(env->files->RemoveDirectory(path));
  });
}

void rocksdb_cpp_delete_file(rocksdb_env_t* env, const char* path,
                             char** error) {
  binding::Reporting(error, [&] {
    binding::InfoOfExisting(*env, path);
    binding::CheckFileCall(env->files->RemoveFile(path, {}));
  });
}

void rocksdb_cpp_rename_file(rocksdb_env_t* env, const char* from,
                             const char* to, char** error) {
  binding::Reporting(error, [&] {
    binding::InfoOfExisting(*env, from);
    binding::CheckFileCall(env->files->RenameFile(from, to, {}));
  });
}

void rocksdb_cpp_link_file(rocksdb_env_t* env, const char* from, const char* to,
                           char** error) {
  binding::Reporting(error, [&] {
    binding::InfoOfExisting(*env, from);
    const absl::Status status = env->files->LinkFile(from, to, {});
    // Programs copy the file after NotSupported.
    if (absl::IsUnimplemented(status)) binding::Throw(status);
    binding::CheckFileCall(status);
  });
}

void rocksdb_cpp_list_directory(rocksdb_env_t* env, const char* path,
                                LissomCppSink sink, char** error) {
  binding::Reporting(error, [&] {
    if (!binding::Exists(*env->files, path)) throw binding::Error("NotFound: ");
    const auto names = env->files->ListDirectory(path);
    binding::CheckFileCall(names.status());
    binding::Reply().Add("names", *names).Send(sink);
  });
}

bool rocksdb_cpp_schedule(void (*job)(void*), void* argument, int priority,
                          int threads) {
  return binding::Reporting(nullptr, [&] {
    // Jobs may still run while the process exits, so this is never destroyed.
    static auto& queues = *new std::array<binding::JobQueue, 4>;
    queues.at(static_cast<size_t>(priority))
        .Add({job, argument}, std::max(threads, 1));
    return true;
  });
}

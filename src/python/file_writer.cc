// The type FileWriter, which writes a table file for bulk loading.
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>

#include "lissom/sst_file.h"
#include "src/python/view.h"

namespace lissom::python {
namespace {

// It collects changes, so that it seldom releases the GIL, and never holds it
// while it writes.
class FileWriter {
 public:
  bool has_counters() const { return has_counters_; }

  void Create(const Options& options, const std::string& path) {
    const Exclusive exclusive(&is_busy_);
    if (order_ != nullptr) {
      Raise(absl::InvalidArgumentError("this object is already in use"));
    }
    file_ = Check(WithoutGil(Fork::kMayHappen, [&] {
      return SstFileWriter::Create(options, path);
    }));
    order_ = options.comparator;
    has_counters_ = HasCounters(options);
  }

  // Without a value it deletes the key.
  void Add(std::string_view key, std::optional<std::string_view> value) {
    const Exclusive exclusive(&is_busy_);
    CheckIsOpen();
    if (last_key_.has_value() && order_->Compare(*last_key_, key) >= 0) {
      const auto shown = [](std::string_view bytes) {
        return TextOf(
            Own(PyObject_Repr(NewBytes(bytes.substr(0, 100)).get())).get());
      };
      Raise(absl::InvalidArgumentError("the key " + shown(key) +
                                       " does not come after " +
                                       shown(*last_key_)));
    }
    last_key_ = key;
    value.has_value() ? pending_.Put(key, *value) : pending_.Delete(key);
    if (pending_.ByteSize() >= kPortionBytes) Check(WritePending());
  }

  void DeleteRange(std::string_view start, std::string_view stop) {
    const Exclusive exclusive(&is_busy_);
    CheckIsOpen();
    Check(file_->DeleteRange(start, stop));
  }

  uint64_t Size() {
    const Exclusive exclusive(&is_busy_);
    if (file_ == nullptr) return finished_size_;
    return file_->FileSize() +
           (pending_.Count() == 0 ? 0 : pending_.ByteSize());
  }

  void Finish() {
    const Exclusive exclusive(&is_busy_);
    CheckIsOpen();
    Check(WritePending());
    Check(WithoutGil(Fork::kMayHappen, [&] { return file_->Finish(); }));
    finished_size_ = file_->FileSize();
    file_.reset();
  }

  // Removes the file, unless it is finished.
  void Discard() {
    const Exclusive exclusive(&is_busy_);
    std::unique_ptr<SstFileWriter> file = std::move(file_);
    WithoutGil(Fork::kMayHappen, [&] { file.reset(); });
  }

  bool has_ended() const { return file_ == nullptr; }

 private:
  static constexpr size_t kPortionBytes = 256 << 10;

  struct ToFile final : WriteBatch::Handler {
    explicit ToFile(SstFileWriter& its) : file(its) {}
    absl::Status Put(std::string_view key, std::string_view value) override {
      return file.Put(key, value);
    }
    absl::Status Delete(std::string_view key) override {
      return file.Delete(key);
    }
    SstFileWriter& file;
  };

  void CheckIsOpen() const {
    if (has_ended()) Raise(absl::CancelledError("the writer has ended"));
    Check(failure_);
  }

  absl::Status WritePending() {
    ToFile to_file(*file_);
    failure_ = WithoutGil(Fork::kMayHappen,
                          [&] { return pending_.Iterate(&to_file); });
    pending_.Clear();
    return failure_;
  }

  std::unique_ptr<SstFileWriter> file_;      // Null: it has ended.
  std::shared_ptr<const Comparator> order_;  // Null: before Create.
  std::optional<std::string> last_key_;
  WriteBatch pending_;
  absl::Status failure_;  // The file lacks changes that were accepted.
  uint64_t finished_size_ = 0;
  bool has_counters_ = false;
  bool is_busy_ = false;
};

Ref CreateFile(FileWriter& writer, const Arguments& arguments) {
  const auto [path, text] = arguments.Exactly<2>();
  writer.Create(WithText({}, text), TextOf(path));
  return None();
}

// A null `value` means `del`.
int SetInFile(PyObject* self, PyObject* key, PyObject* value) {
  FileWriter& writer = Object<FileWriter>::Of(self);
  if (value == nullptr) {
    writer.Add(KeyOf(key).view(), std::nullopt);
  } else {
    writer.Add(KeyOf(key).view(), ValueOf(value, writer.has_counters()).view());
  }
  return 0;
}

Ref PutInFile(PyObject* self, const Arguments& arguments) {
  const auto [key, value] = arguments.Named({"key", "value"}, 2, 2);
  SetInFile(self, key, value);
  return None();
}

Ref DeleteInFile(PyObject* self, const Arguments& arguments) {
  SetInFile(self, arguments.Named({"key"}, 1, 1)[0], nullptr);
  return None();
}

Ref DeleteRangeInFile(FileWriter& writer, const Arguments& arguments) {
  const auto [start, stop] = arguments.Named({"start", "stop"}, 2, 2);
  writer.DeleteRange(KeyOf(start).view(), KeyOf(stop).view());
  return None();
}

Ref SizeOfFile(FileWriter& writer, const Arguments&) {
  return NewNumber(writer.Size());
}

Ref HasFileEnded(FileWriter& writer, const Arguments&) {
  return Own(PyBool_FromLong(writer.has_ended()));
}

template <void (FileWriter::*kEnd)()>
Ref EndFile(FileWriter& writer, const Arguments&) {
  (writer.*kEnd)();
  return None();
}

}  // namespace

void AddFileWriterType(PyObject* module) {
  static PyMethodDef methods[] = {
      Method<PutInFile>(
          "put",
          "put($self, key, value)\n--\n\n"
          "Adds a value. Its key must sort after the previous key."),
      Method<DeleteInFile>(
          "delete",
          "delete($self, key)\n--\n\n"
          "Adds a deletion. Its key must sort after the previous key."),
      Method<DeleteRangeInFile>(
          "delete_range",
          "delete_range($self, start, stop)\n--\n\n"
          "Deletes the database's existing keys in the range [start, stop).\n\n"
          "Values in this file are not affected. Ranges may be added in any "
          "order."),
      Method<CreateFile>("_create"),
      Method<SizeOfFile>("_size"),
      Method<HasFileEnded>("_has_ended"),
      Method<EndFile<&FileWriter::Finish>>("_finish"),
      Method<EndFile<&FileWriter::Discard>>("_discard"),
      {}};
  PyType_Slot slots[] = {Slot(Py_tp_new, Object<FileWriter>::New),
                         Slot(Py_tp_dealloc, Object<FileWriter>::Destroy),
                         Slot(Py_mp_ass_subscript, Entry<SetInFile>::Run),
                         {Py_tp_methods, methods},
                         {}};
  AddType(module,
          {"lissom._core.FileWriter", sizeof(Object<FileWriter>), 0,
           Py_TPFLAGS_BASETYPE | Py_TPFLAGS_IMMUTABLETYPE, slots},
          nullptr);
}

}  // namespace lissom::python

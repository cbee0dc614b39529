// The types Reader and Writer. Their methods are called for each key, so no
// Python code stands between them and a program.
#include <cmath>
#include <deque>
#include <optional>
#include <vector>

#include "src/python/view.h"

namespace lissom::python {
namespace {

View& Of(PyObject* self) { return Object<View>::Of(self); }

bool Found(const absl::Status& status) {
  if (!status.ok() && !IsNotFound(status)) Raise(status);
  return status.ok();
}

// --- Reader

template <auto kGet>
Ref GetOrDefault(View& view, const Arguments& arguments) {
  const auto [key, fallback] = arguments.Named({"key", "default"}, 1, 2);
  PinnedValue value;
  return Found((view.scope().*kGet)(view.family, KeyOf(key).view(), value))
             ? NewBytes(value.view())
             : Share(fallback);
}

PyObject* GetItem(PyObject* self, PyObject* key) {
  const View& view = Of(self);
  PinnedValue value;
  if (Found(view.scope().Get(view.family, KeyOf(key).view(), value))) {
    return NewBytes(value.view()).release();
  }
  PyErr_SetObject(PyExc_KeyError, key);
  return nullptr;
}

int Contains(PyObject* self, PyObject* key) {
  const View& view = Of(self);
  return Found(view.scope().Find(view.family, KeyOf(key).view()));
}

Ref GetMany(View& view, const Arguments& arguments) {
  std::deque<Bytes> owners;
  std::vector<std::string_view> keys;
  for (PyObject* const key : ElementsOf(arguments.Exactly<1>()[0])) {
    keys.push_back(
        owners.emplace_back(key, "a key", WriteBatch::kMaxKeyBytes).view());
  }
  std::vector<PinnedValue> values(keys.size());
  std::vector<absl::Status> statuses(keys.size());
  Check(view.scope().MultiGet(view.family, keys, values, statuses));
  std::vector<Ref> results(keys.size());
  for (size_t i = 0; i < keys.size(); ++i) {
    results[i] = Found(statuses[i]) ? NewBytes(values[i].view()) : None();
  }
  return NewList(results);
}

// --- Writer

// Returns the bytes that a put would store.
Ref Encode(View& view, const Arguments& arguments) {
  return NewBytes(ValueOf(arguments.Exactly<1>()[0], view.has_counters).view());
}

// Takes seconds, a timedelta, or None for the family's own expire_after.
std::optional<absl::Time> ExpiryAfter(PyObject* given) {
  if (given == Py_None) return std::nullopt;
  Ref converted;
  if (!PyFloat_Check(given) && !PyLong_Check(given) &&
      PyObject_HasAttrString(given, "total_seconds") != 0) {
    converted = Own(PyObject_CallMethod(given, "total_seconds", ""));
  }
  const double seconds = NumberOf(converted ? converted.get() : given);
  if (std::isnan(seconds) || seconds <= 0) {
    Raise(absl::InvalidArgumentError("expire_after must be above 0"));
  }
  return Clock::System()->Now() + absl::Seconds(seconds);
}

Ref Apply(const View& view, const Change& change) {
  Check(view.scope().Apply(view.family, change));
  return None();
}

Ref Put(View& view, const Arguments& arguments) {
  const auto [key, value, sync, expire_after] =
      arguments.Named({"key", "value", "sync", "expire_after"}, 2, 2);
  return Apply(view, {Change::Kind::kPut, KeyOf(key).view(),
                      ValueOf(value, view.has_counters).view(),
                      ExpiryAfter(expire_after), IsTrue(sync)});
}

Ref Merge(View& view, const Arguments& arguments) {
  const auto [key, operand, sync] =
      arguments.Named({"key", "operand", "sync"}, 2, 2);
  return Apply(view, {.kind = Change::Kind::kMerge,
                      .key = KeyOf(key).view(),
                      .value = ValueOf(operand, view.has_counters).view(),
                      .sync = IsTrue(sync)});
}

Ref Delete(View& view, const Arguments& arguments) {
  const auto [key, sync] = arguments.Named({"key", "sync"}, 1, 1);
  return Apply(view, {.kind = Change::Kind::kDelete,
                      .key = KeyOf(key).view(),
                      .sync = IsTrue(sync)});
}

Ref DeleteRange(View& view, const Arguments& arguments) {
  const auto [start, stop, sync] =
      arguments.Named({"start", "stop", "sync"}, 2, 2);
  return Apply(view, {.kind = Change::Kind::kDeleteRange,
                      .key = KeyOf(start).view(),
                      .value = KeyOf(stop).view(),
                      .sync = IsTrue(sync)});
}

// A null `value` means `del`.
int SetItem(PyObject* self, PyObject* key, PyObject* value) {
  const View& view = Of(self);
  if (value != nullptr) {
    Apply(view, {Change::Kind::kPut, KeyOf(key).view(),
                 ValueOf(value, view.has_counters).view()});
    return 0;
  }
  if (Found(view.scope().DeleteExisting(view.family, KeyOf(key).view()))) {
    return 0;
  }
  PyErr_SetObject(PyExc_KeyError, key);
  return -1;
}

}  // namespace

void AddReaderAndWriter(PyObject* module, PyTypeObject* view_type) {
  static PyMethodDef reads[] = {
      Method<GetOrDefault<&Scope::Get>>(
          "get",
          "get($self, key, default=None)\n--\n\n"
          "Returns the value of a key, or `default` if there is no such key."),
      Method<GetOrDefault<&Scope::GetForUpdate>>("_get_for_update"),
      Method<GetMany>("_get_many"),
      Method<Scan>("_scan"),
      {}};
  static PyMethodDef writes[] = {
      Method<Put>(
          "put",
          "put($self, key, value, *, sync=False, expire_after=None)\n--\n\n"
          "Sets the value of a key. With `sync`, the write survives power "
          "loss.\n\n"
          "The value expires after `expire_after`, given in seconds or as a "
          "timedelta."),
      Method<Merge>("merge",
                    "merge($self, key, operand, *, sync=False)\n--\n\n"
                    "Changes a key's value without reading it.\n\n"
                    "The column family's merge operator combines `operand` "
                    "with the old value."),
      Method<Delete>("delete",
                     "delete($self, key, *, sync=False)\n--\n\n"
                     "Deletes a key, which need not exist."),
      Method<DeleteRange>(
          "delete_range",
          "delete_range($self, start, stop, *, sync=False)\n--\n\n"
          "Atomically deletes all keys in the range [start, stop)."),
      Method<Encode>("_encode"),
      {}};
  PyType_Slot reader[] = {Slot(Py_mp_subscript, Entry<GetItem>::Run),
                          Slot(Py_sq_contains, Entry<Contains>::Run),
                          {Py_tp_methods, reads},
                          {}};
  PyType_Slot writer[] = {Slot(Py_mp_ass_subscript, Entry<SetItem>::Run),
                          {Py_tp_methods, writes},
                          {}};
  constexpr auto kFlags = Py_TPFLAGS_BASETYPE | Py_TPFLAGS_IMMUTABLETYPE;
  AddType(module, {"lissom._core.Reader", 0, 0, kFlags, reader}, view_type);
  AddType(module, {"lissom._core.Writer", 0, 0, kFlags, writer}, view_type);
}

}  // namespace lissom::python

#include "src/python/view.h"

#include <string>
#include <utility>

#include "absl/strings/cord.h"
#include "lissom/status.h"

namespace lissom::python {
namespace {

PyTypeObject* view_type = nullptr;

const View& ViewOf(PyObject* object) {
  if (PyObject_TypeCheck(object, view_type) == 0) {
    RaiseTypeError("the argument must be an object of lissom");
  }
  return Object<View>::Of(object);
}

// The texts are made of keywords, so the number of a line means nothing.
Options ReadOptionsText(const std::string& text, const Options& base) {
  absl::StatusOr<Options> options = Options::FromText(text, base);
  if (options.ok()) return *std::move(options);
  const absl::Status& error = options.status();
  const auto place = error.GetPayload("lissom/options/place");
  Raise(error, std::string(error.message().substr(place ? place->size() : 0)));
}

Ref Attach(View& view, View content) {
  if (view.shared_scope != nullptr) {
    Raise(absl::InvalidArgumentError("this object is already in use"));
  }
  view = std::move(content);
  return None();
}

View ViewOfFamily(std::shared_ptr<Scope> scope, const std::string& name) {
  DB& db = scope->store()->db();
  View view;
  const ColumnFamilyOptions options =
      Check(scope->store()->Read([&]() -> absl::StatusOr<ColumnFamilyOptions> {
        const absl::StatusOr<ColumnFamily> family = db.GetColumnFamily(name);
        if (!family.ok()) return family.status();
        view.family = *family;
        return db.GetOptions(*family);
      }));
  view.has_counters = HasCounters(options);
  view.shared_scope = std::move(scope);
  return view;
}

// Returns `base` with the texts applied. `families` has a name and a text for
// each. With `adds_families` off, those that `base` lacks are left out.
Options WithTexts(const Options& base, PyObject* text, PyObject* families,
                  bool adds_families) {
  Options options = WithText(base, text);
  const std::vector<PyObject*> elements = ElementsOf(families);
  for (size_t i = 0; i + 1 < elements.size(); i += 2) {
    const std::string name = TextOf(elements[i]);
    if (!adds_families && !options.column_families.contains(name)) continue;
    ColumnFamilyOptions& family = options.column_families[name];
    family = FamilyWithText(family, elements[i + 1]);
  }
  return options;
}

// `no_create` says in Python's terms why a missing database is not created.
std::shared_ptr<Store> OpenStore(Options options, const std::string& path,
                                 PyObject* no_create) {
  options.strict_no_slowdown = true;  // A small write holds the GIL.
  auto db =
      WithoutGil(Fork::kMayHappen, [&] { return DB::Open(options, path); });
  const ErrorDetail detail = DetailOf(db.status()).value_or(ErrorDetail());
  if (detail.kind == ErrorKind::kNoDatabase) {
    Raise(WithDetail(
        absl::InvalidArgumentError(detail.file + ": no database there, and " +
                                   TextOf(no_create)),
        detail));
  }
  return std::make_shared<Store>(Check(std::move(db)), false, CacheLimit());
}

std::shared_ptr<Store> OpenReader(Options options, const std::string& path,
                                  bool is_copy) {
  CacheLimit limit;
  if (!options.memory_budget.has_value() &&
      !options.block_cache_size.has_value()) {
    limit = CacheLimit(options, is_copy);
  }
  return std::make_shared<Store>(
      Check(WithoutGil(Fork::kWaits,
                       [&] { return DB::OpenReadOnly(options, path); })),
      true, limit);
}

// For the engine, an expire_after of zero is not set, and only an infinite one
// turns a saved expiry off. A program that names zero means the latter.
Options WithExplicitExpiry(Options given, PyObject* text, PyObject* families) {
  Options named = given;
  named.expire_after = absl::InfiniteDuration();
  for (auto& [name, its] : named.column_families) {
    its.expire_after = absl::InfiniteDuration();
  }
  named = WithTexts(named, text, families, false);
  const auto mark = [](const ColumnFamilyOptions& from,
                       ColumnFamilyOptions& to) {
    if (from.expire_after == absl::ZeroDuration()) {
      to.expire_after = absl::InfiniteDuration();
    }
  };
  mark(named, given);
  for (auto& [name, its] : given.column_families) {
    mark(named.column_families[name], its);
  }
  return given;
}

// The engine takes the saved value for an option that has its default, even if
// the program has named it, as in min_blob_size="auto". Then the database is
// opened once with all options spelled out, which saves them.
std::shared_ptr<Store> OpenWriter(const std::string& path, PyObject* text,
                                  PyObject* families, PyObject* no_create) {
  Options given = WithExplicitExpiry(OptionsOf(text, families), text, families);
  std::shared_ptr<Store> store = OpenStore(given, path, no_create);
  const Options now =
      Check(store->Read([&] { return store->db().GetOptions(); }));
  Options wanted = WithTexts(now, text, families, false);
  if (!given.use_saved_options || wanted.ToText() == now.ToText()) return store;
  Check(store->Close());
  wanted.use_saved_options = false;
  wanted.error_if_exists = false;
  given.error_if_exists = false;
  Check(OpenStore(wanted, path, no_create)->Close());
  return OpenStore(given, path, no_create);
}

Ref Open(View& view, const Arguments& arguments) {
  const auto [path, read_only, is_copy, text, families, no_create] =
      arguments.Exactly<6>();
  std::shared_ptr<Store> store =
      IsTrue(read_only)
          ? OpenReader(OptionsOf(text, families), TextOf(path), IsTrue(is_copy))
          : OpenWriter(TextOf(path), text, families, no_create);
  return Attach(view,
                ViewOfFamily(NewDatabaseScope(std::move(store)), "default"));
}

// `family` is a name or a view.
Ref AttachToFamily(View& view, const Arguments& arguments) {
  const auto [given_parent, family] = arguments.Exactly<2>();
  const View& parent = ViewOf(given_parent);
  const Store& store = parent.store();
  if (PyObject_TypeCheck(family, view_type) == 0) {
    return Attach(view, ViewOfFamily(parent.shared_scope, TextOf(family)));
  }
  const View& other = ViewOf(family);
  if (&other.store() != &store) {
    Raise(absl::InvalidArgumentError(
        "the column family belongs to another database"));
  }
  return Attach(view, {parent.shared_scope, other.family, other.has_counters});
}

Ref Begin(View& view, const View& parent, std::shared_ptr<Scope> scope) {
  return Attach(view, {std::move(scope), parent.family, parent.has_counters});
}

Ref BeginSnapshot(View& view, const Arguments& arguments) {
  const View& parent = ViewOf(arguments.Exactly<1>()[0]);
  return Begin(view, parent, NewSnapshotScope(parent.scope().store()));
}

Ref BeginBatch(View& view, const Arguments& arguments) {
  const auto [given_parent, sync, low_pri] = arguments.Exactly<3>();
  const WriteOptions options = {.sync = IsTrue(sync),
                                .low_pri = IsTrue(low_pri)};
  const View& parent = ViewOf(given_parent);
  return Begin(view, parent, NewBatchScope(parent.scope().store(), options));
}

Ref BeginTransaction(View& view, const Arguments& arguments) {
  const auto [given_parent, sync, optimistic, track_reads, timeout] =
      arguments.Exactly<5>();
  const View& parent = ViewOf(given_parent);
  const double seconds = timeout == Py_None ? 1 : NumberOf(timeout);
  if (!(seconds >= 0 && seconds <= absl::ToDoubleSeconds(kMaxLockWait))) {
    Raise(absl::InvalidArgumentError("lock_timeout must be 0 to 60 seconds"));
  }
  using Concurrency = TransactionOptions::Concurrency;
  const TransactionTerms terms = {
      .options = {.concurrency = IsTrue(optimistic) ? Concurrency::kOptimistic
                                                    : Concurrency::kLocks,
                  .track_reads = IsTrue(track_reads),
                  .lock_timeout = absl::Seconds(seconds),
                  .move_snapshot = true},
      .sync = IsTrue(sync),
      .extends_lock_timeout = timeout == Py_None};
  return Begin(view, parent,
               NewTransactionScope(parent.scope().store(), terms));
}

Ref CountChanges(View& view, const Arguments&) {
  return NewNumber(Check(view.scope().CountChanges()));
}

Ref Commit(View& view, const Arguments&) {
  Check(view.scope().Commit());
  return None();
}

Ref Drop(View& view, const Arguments&) {
  Check(view.scope().Drop());
  return None();
}

// This is __exit__ of batches and transactions. In a function written in
// Python, Ctrl-C could strike before the locks are released.
Ref Exit(View& view, const Arguments& arguments) {
  const bool has_failed =
      arguments.Named({"kind", "error", "traceback"}, 1, 3)[0] != Py_None;
  Scope& scope = view.scope();
  const absl::Status committed =
      has_failed || scope.has_ended() ? absl::OkStatus() : scope.Commit();
  const absl::Status dropped = scope.Drop();
  Check(committed);
  Check(dropped);
  return None();
}

Ref FamilyName(View& view, const Arguments&) {
  return NewText(view.family.name());
}

}  // namespace

Scope& View::scope() const {
  if (shared_scope == nullptr) {
    Raise(absl::CancelledError("this object belongs to no database"));
  }
  return *shared_scope;
}

bool HasCounters(const ColumnFamilyOptions& options) {
  return options.merge_operator != nullptr &&
         options.merge_operator->Name() == MergeOperator::UInt64Add()->Name();
}

Options WithText(const Options& base, PyObject* text) {
  return ReadOptionsText(TextOf(text), base);
}

ColumnFamilyOptions FamilyWithText(const ColumnFamilyOptions& base,
                                   PyObject* text) {
  // In a section, an option of the whole database is an error.
  Options options;
  options.column_families["family"] = base;
  options.block_cache_size = base.block_cache_size;
  return ReadOptionsText("[family \"family\"]\n" + TextOf(text), options)
      .column_families["family"];
}

Options OptionsOf(PyObject* text, PyObject* families) {
  return WithTexts({}, text, families, true);
}

PyTypeObject* AddViewType(PyObject* module) {
  // Python keeps using the methods, so they are never destroyed.
  static auto* const methods = [] {
    auto* const all = new std::vector<PyMethodDef>(ManagementMethods());
    all->insert(all->end(), {Method<Open>("_open"),
                             Method<AttachToFamily>("_attach"),
                             Method<BeginSnapshot>("_begin_snapshot"),
                             Method<BeginBatch>("_begin_batch"),
                             Method<BeginTransaction>("_begin_transaction"),
                             Method<CountChanges>("_count_changes"),
                             Method<Commit>("_commit"),
                             Method<Drop>("_drop"),
                             Method<Exit>("_exit"),
                             Method<FamilyName>("_family_name"),
                             {}});
    return all;
  }();
  PyType_Slot slots[] = {Slot(Py_tp_new, Object<View>::New),
                         Slot(Py_tp_dealloc, Object<View>::Destroy),
                         {Py_tp_methods, methods->data()},
                         {}};
  view_type = AddType(module,
                      {"lissom._core.View", sizeof(Object<View>), 0,
                       Py_TPFLAGS_BASETYPE | Py_TPFLAGS_IMMUTABLETYPE, slots},
                      nullptr);
  return view_type;
}

}  // namespace lissom::python

"""The Python package, as a well-behaved program uses it."""
import array
import contextlib
import ctypes
import datetime
import errno
import functools
import inspect
import itertools
import math
import os
import pickle
import shelve
import sys
import threading
import time
import unittest
from collections.abc import Callable, Mapping, MutableMapping
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path
from unittest import mock

from support import InDirectory, new_random, scaled

import lissom
import lissom.dbm


class WithDatabase(InDirectory):
    def setUp(self) -> None:
        super().setUp()
        self.db = lissom.open("db", create=True)
        self.addCleanup(lambda: self.db.close())

    def reopen(self, **options: object) -> None:
        self.db.close()
        self.db = lissom.open("db", **options)


class KeysTest(WithDatabase):
    def test_it_behaves_like_a_sorted_dict(self) -> None:
        random = new_random()
        model: dict[bytes, bytes] = {}

        def key() -> bytes:
            return bytes(random.choices(b"\0ab\xff", k=random.randrange(4)))

        for step in range(scaled(3000)):
            start, stop = sorted([key(), key()])
            value = b"%d" % step * random.choice([0, 1, 1, 1, 30000])
            match random.randrange(12):
                case 0:
                    self.assertEqual(self.db.pop(start, 7),
                                     model.pop(start, 7))
                case 1:
                    self.assertEqual(self.db.setdefault(start, value),
                                     model.setdefault(start, value))
                case 2 if step % 5 == 0:
                    self.db.delete_range(start, stop)
                    model = {k: v for k, v in model.items()
                             if not start <= k < stop}
                case 3 if step % 20 == 0:
                    self.db.flush()
                case 4:
                    prefix = key()[:1]
                    wanted = sorted(
                        (k, v) for k, v in model.items()
                        if start <= k < stop and k.startswith(prefix))
                    self.assertEqual(wanted[::-1], list(self.db.items(
                        start, stop, prefix=prefix, reverse=True)))
                case 5:
                    self.assertEqual(self.db.get_many([start, stop]),
                                     [model.get(start), model.get(stop)])
                    self.assertEqual(start in self.db, start in model)
                case _:
                    self.db[stop] = model[stop] = value
        self.assertEqual(list(self.db), sorted(model))
        self.assertEqual(dict(self.db), model)
        self.assertEqual(len(self.db), len(model))
        self.db.clear()
        self.assertFalse(self.db)

    def test_any_buffer_or_text_is_a_key_or_a_value(self) -> None:
        self.db["ü"] = array.array("B", b"ab")
        self.db.put(value=memoryview(b"a-b")[::2], key=bytearray(b"k"))
        self.assertEqual(list(self.db.items()),
                         [(b"k", b"ab"), ("ü".encode(), b"ab")])
        self.assertIsInstance(self.db, MutableMapping)
        self.assertIsInstance(self.db.snapshot(), Mapping)
        self.assertRaisesRegex(TypeError, "not int", self.db.put, "k", 1)
        self.assertRaises(TypeError, self.db.put, "k", "v", synk=True)
        self.assertRaises(lissom.InvalidArgument, self.db.get, bytes(9 << 20))

    def test_a_scan_finds_text_as_the_database_does(self) -> None:
        self.db.update(aa="1", ab="2", b="3")
        self.assertIn("ab", self.db.keys())
        self.assertIn("2", self.db.values())
        self.assertIn(("ab", bytearray(b"2")), self.db.items())
        self.assertNotIn("b", self.db.keys(prefix="a"))
        self.assertNotIn(("ab", "1"), self.db.items())
        for no_key in 1, "\udc80", ctypes.c_void_p(1):
            self.assertNotIn(no_key, self.db.keys())

    def test_asking_for_a_key_reads_no_blob(self) -> None:
        self.reopen(min_blob_size=100)
        self.db["k"] = bytes(1000)
        self.db.flush()
        self.reopen()
        self.assertIn("k", self.db)
        self.assertIn("k", self.db.snapshot())
        with self.db.transaction() as transaction:
            self.assertIn("k", transaction)
            self.assertNotIn("other", transaction)
        before = self.db.snapshot()
        del self.db["k"]
        self.assertEqual(self.db.metrics()["blob_bytes_read"], 0)
        self.assertEqual(before["k"], bytes(1000))
        self.assertGreater(self.db.metrics()["blob_bytes_read"], 0)

    def test_a_missing_key(self) -> None:
        self.assertEqual(self.db.get("k", default=3), 3)
        self.db.delete("k")
        for call in self.db.__getitem__, self.db.__delitem__, self.db.expiry:
            self.assertRaises(KeyError, call, "k")

    def test_each_signature_can_be_inspected(self) -> None:
        """An annotation must not use a name that only type checkers have."""
        public = [getattr(module, name) for module in (lissom, lissom.dbm)
                  for name in module.__all__]
        public += [member for each in public if inspect.isclass(each)
                   for _, member in inspect.getmembers(each)]
        functions = list(filter(inspect.isfunction, public))
        self.assertIn(lissom.Database.backup, functions)
        for function in functions:
            inspect.signature(function)

    def test_no_reference_count_drifts(self) -> None:
        def counts_after(rounds: int) -> list[int]:
            for _ in range(rounds):
                self.db.get("missing", b"0")
                self.db.delete("missing")
            return [sys.getrefcount(b"0"), sys.getrefcount(None)]

        for before, after in zip(counts_after(10), counts_after(2000)):
            self.assertAlmostEqual(before, after, delta=100)

    def test_a_long_scan_is_whole_and_of_one_moment(self) -> None:
        keys = [b"%05d" % i for i in range(20000)]
        self.db.update(zip(keys, keys))
        scan = self.db.values()
        self.db.clear()
        self.assertEqual(list(scan), keys)
        self.assertEqual(self.db.metrics()["open_iterators"], 0)

    def test_an_iterator_seeks_and_turns_around(self) -> None:
        random = new_random()
        keys = [b"%04d" % i for i in range(0, 3000, 3)]
        self.db.update(zip(keys[::2], keys[::2]))
        self.db.flush()
        self.db.update(zip(keys[1::2], keys[1::2]))
        cases = [(reader.iterator(**bounds),
                  [k for k in keys if low <= k < high])
                 for reader in (self.db, self.db.snapshot(),
                                self.db.transaction(track_reads=True))
                 for bounds, low, high in [
                     ({}, b"", b"9"), ({"prefix": "1"}, b"1", b"2"),
                     ({"start": "06", "stop": "0900"}, b"06", b"0900")]]
        self.db.clear()
        for iterator, shown in cases:
            reverse = False
            for _ in range(scaled(100)):
                key = b"%04d" % random.randrange(3100)
                key = None if random.random() < 0.1 else key
                turn = random.choice([None, False, True])
                reverse = reverse if turn is None else turn
                wanted = [(k, k) for k in shown[::-1 if reverse else 1]
                          if key in (None, k) or (k < key) == reverse]
                count = random.choice([0, 1, 7, 2000])
                iterator.seek(key, reverse=turn)
                self.assertEqual(list(itertools.islice(iterator, count)),
                                 wanted[:count])
            with iterator:
                pass
            self.assertRaises(lissom.Closed, iterator.seek, "k")
            self.assertRaises(lissom.Closed, list, iterator)
        self.assertEqual(self.db.metrics()["open_iterators"], 0)

    def test_expiry(self) -> None:
        carts = self.db.family("carts", create=True, expire_after=3600)
        before = time.time() - 1
        carts["hour"] = ""
        carts.put("minute", "", expire_after=datetime.timedelta(minutes=1))
        carts.put("never", "", expire_after=math.inf)
        carts.put("gone", "", expire_after=1e-9)
        passed = time.time() + 1 - before
        self.assertAlmostEqual(carts.expiry("hour") - before, 3600,
                               delta=passed)
        self.assertAlmostEqual(carts.expiry("minute") - before, 60,
                               delta=passed)
        self.assertEqual(carts.expiry("never"), math.inf)
        self.assertNotIn("gone", carts)
        self.assertRaises(ValueError, carts.put, "k", "", expire_after=0)

    def test_counters_and_other_merges(self) -> None:
        views = self.db.family("views", create=True, merge="add")
        self.assertEqual(views.setdefault("k", 5), views["k"])
        views.merge("k", -7)
        self.assertEqual((views.counter("k"), views.counter("other")), (-2, 0))
        self.assertRaises(lissom.InvalidArgument, views.merge, "k", "1")
        self.assertRaises(OverflowError, views.merge, "k", 1 << 63)
        lists = self.db.family("lists", create=True, merge="append:;")
        lists.merge("k", "a")
        lists.merge("k", "b")
        self.assertEqual(lists["k"], b"a;b")
        self.assertRaises(lissom.InvalidArgument, self.db.merge, "k", "1")


class Int32(ctypes.c_int32):
    """Like numpy.int32, it is both a buffer and an integer."""

    def __index__(self) -> int:
        return self.value


class Seven:
    def __index__(self) -> int:
        return 7


def record(**fields: type) -> ctypes.Structure:
    return type("Record", (ctypes.Structure,),
                {"_fields_": list(fields.items())})()


class AtomicCallsTest(WithDatabase):
    """Four threads make the same calls at the same time."""

    KEYS = [b"%05d" % i for i in range(2000)]

    def in_threads(self, work: Callable[[int], list[bytes]]
                   ) -> list[list[bytes]]:
        self.addCleanup(sys.setswitchinterval, sys.getswitchinterval())
        sys.setswitchinterval(1e-6)
        start = threading.Barrier(4)

        def run(number: int) -> list[bytes]:
            start.wait()
            return work(number)

        with ThreadPoolExecutor(4) as pool:
            return list(pool.map(run, range(4)))

    def check_each_key_is_taken_once(self,
                                     take: Callable[[bytes], bytes]) -> None:
        def work(_: int) -> list[bytes]:
            taken = []
            for key in self.KEYS:
                with contextlib.suppress(KeyError):
                    taken.append(take(key))
            return taken

        self.db.update(zip(self.KEYS, self.KEYS))
        self.db.flush()  # Reads of files release the GIL.
        taken = sorted(itertools.chain(*self.in_threads(work)))
        self.assertEqual(len(taken), len(self.KEYS))
        self.assertEqual(taken, self.KEYS)
        self.assertFalse(self.db)

    def test_pop_takes_each_key_once(self) -> None:
        self.check_each_key_is_taken_once(self.db.pop)

    def test_popitem_takes_each_key_once(self) -> None:
        self.check_each_key_is_taken_once(lambda _: self.db.popitem()[1])

    def test_setdefault_gives_all_threads_the_same_value(self) -> None:
        for seen in self.in_threads(lambda number: [
                self.db.setdefault(key, str(number)) for key in self.KEYS]):
            self.assertTrue(seen == list(self.db.values()))

    def test_del_fails_if_the_key_went_while_it_waited(self) -> None:
        def take(key: bytes) -> bytes:
            # One thread holds locks, so that the others wait for them.
            if threading.get_ident() == first.setdefault(
                    "thread", threading.get_ident()):
                return self.db.transact(lambda t: t.pop(key))
            del self.db[key]
            return key

        first: dict[str, int] = {}
        self.check_each_key_is_taken_once(take)


class NumbersTest(WithDatabase):
    def setUp(self) -> None:
        super().setUp()
        self.views = self.db.family("views", create=True, merge="add")

    def test_any_integer_or_eight_bytes_are_a_counter(self) -> None:
        seven = (7).to_bytes(8, "little")
        for operand in (Seven(), Int32(7), ctypes.c_uint64(7), seven,
                        ctypes.c_int64.__ctype_be__(7), array.array("q", [7]),
                        bytearray(seven),
                        ctypes.create_string_buffer(seven, 8)):
            with self.subTest(operand):
                self.views["k"] = 1
                self.views.merge("k", operand)
                self.assertEqual(self.views.counter("k"), 8)
        self.views["k"] = ctypes.c_uint64(2 ** 64 - 1)
        self.assertEqual(self.views.counter("k"), -1)

    def test_other_things_of_eight_bytes_are_no_counter(self) -> None:
        for writer in self.views, self.views.batch(), self.views.transaction():
            for operand in ("10000000", 2.0, ctypes.c_double(2),
                            array.array("d", [2]), array.array("i", [1, 2]),
                            ctypes.py_object(2), record(x=ctypes.c_double)):
                with self.subTest(operand):
                    self.assertRaises(TypeError, writer.merge, "k", operand)
                    self.assertRaises(TypeError, writer.put, "k", operand)
        self.assertFalse(self.views)

    def test_addresses_are_not_stored(self) -> None:
        for data in ((ctypes.py_object * 2)("a", "b"), ctypes.c_char_p(b"a"),
                     ctypes.c_wchar_p("a"), ctypes.c_void_p(1),
                     ctypes.pointer(ctypes.c_int()),
                     ctypes.CFUNCTYPE(None)(print),
                     record(id=ctypes.c_int64, name=ctypes.py_object)):
            with self.subTest(type(data)):
                self.assertRaises(TypeError, self.db.put, "k", data)
                self.assertRaises(TypeError, self.db.put, data, "v")
        self.assertFalse(self.db)
        self.db["k"] = record(OPz=ctypes.c_double)  # That is only a name.
        self.assertEqual(self.db["k"], bytes(8))

    def test_setdefault_returns_what_it_has_stored(self) -> None:
        for family in self.db, self.views:
            self.assertEqual(family.setdefault("k", Int32(3)), family["k"])
        self.assertEqual((len(self.db["k"]), self.views.counter("k")), (4, 3))


class OptionsTest(WithDatabase):
    def test_a_family_keeps_its_options(self) -> None:
        self.db.family("f", create=True, expire_after=60, comparator="reverse")
        self.reopen(expire_after=7, memory_budget=8 << 20)
        family = self.db.family("f", create=True, expire_after=60)
        family.update(a="", b="")
        self.assertEqual(list(family), [b"b", b"a"])
        self.assertGreater(family.expiry("a"), time.time() + 30)
        family.clear()
        self.assertFalse(family)
        self.db.drop_family("f")
        self.assertEqual(self.db.families(), ["default"])
        self.assertRaises(lissom.Error, family.get, "a")

    def test_no_option_is_dropped_without_a_word(self) -> None:
        self.db.family("f", create=True, expire_after=60)
        with self.assertRaisesRegex(lissom.InvalidArgument, "1m, not 2m"):
            self.db.family("f", expire_after=120)
        self.reopen(families={"f": {"expire_after": 120}}, block_size="8 KiB")
        self.db.family("f", expire_after=120, min_blob_size=100)
        self.reopen(block_size=4096)
        saved = Path("db/OPTIONS").read_text()
        self.assertIn("min_blob_size = 100\n", saved)
        self.assertIn("block_size = 4 KiB\n", saved.partition("[")[0])

    def test_automatic_blob_files_can_be_turned_off_and_on(self) -> None:
        def new_files() -> float:
            before = self.db.metrics()["automatic_blob_files"]
            for _ in range(100):
                self.db[os.urandom(8)] = os.urandom(8000)
            self.db.flush()
            return self.db.metrics()["automatic_blob_files"] - before

        self.assertEqual(new_files(), 1)
        self.assertGreater(self.db.metrics()["automatic_blob_file_bytes"],
                           800_000)
        self.reopen(min_blob_size=0)
        self.reopen()
        self.assertEqual(new_files(), 0)
        self.reopen(min_blob_size="auto")
        self.assertEqual(new_files(), 1)

    def test_a_family_can_return_to_automatic_blob_files(self) -> None:
        self.db.family("f", create=True, min_blob_size=100)
        self.db.family("f", min_blob_size="auto")
        self.reopen()
        self.assertNotIn("min_blob_size = 100", Path("db/OPTIONS").read_text())

    def test_auto_compression_and_mapped_tables_can_be_set(self) -> None:
        self.reopen(compression=["none", "auto"], map_tables=True)
        saved = Path("db/OPTIONS").read_text()
        self.assertIn("compression = none, auto\n", saved)
        self.assertIn("map_tables = true\n", saved)

    def test_frames_stay_until_the_compression_is_set_anew(self) -> None:
        def has_frames() -> bool:
            saved = Path("db/OPTIONS").read_text().partition("[")[0]
            return "compression = frames\n" in saved

        self.reopen(compression="frames")
        self.reopen()
        self.assertTrue(has_frames())
        self.reopen(compression="auto")
        self.assertFalse(has_frames())

    def test_an_option_returns_to_its_default_and_others_stay(self) -> None:
        self.reopen(expire_after=3600.5)
        self.db.family("users", create=True, merge="max")
        for name in "carts", "sessions":
            self.db.family(name, create=True, expire_after=60)
        self.reopen(families={"carts": {"expire_after": None}})
        self.reopen()
        self.db.family("users").merge("k", "")
        expire = []
        for family in map(self.db.family, self.db.families()):
            family["k"] = ""
            if family.expiry("k") < math.inf:
                expire.append(family.name)
        self.assertEqual(expire, ["default", "sessions"])

    def test_an_expiry_ends_only_if_the_program_says_so(self) -> None:
        self.reopen(expire_after=60)
        with self.assertRaisesRegex(lissom.InvalidArgument, "was last used"):
            self.reopen(use_saved_options=False)
        self.reopen(use_saved_options=False, expire_after=None)
        self.db["k"] = ""
        self.assertEqual(self.db.expiry("k"), math.inf)

    def test_looking_up_a_family_changes_nothing(self) -> None:
        self.reopen(families={"f": {"disable_auto_compactions": True}})
        family = self.db.family("f", create=True)
        self.assertEqual(self.db.metrics()["paused_families"], 1)
        family.set_options(disable_auto_compactions=False)
        self.db.family("f")
        self.assertEqual(self.db.metrics()["paused_families"], 0)

    def test_a_wrong_option_is_named(self) -> None:
        for name, value in [("blocksize", 1), ("block_size", "large"),
                            ("memory_budget", 1), ("merge", "sum"),
                            ("nonsense", None)]:
            with self.assertRaisesRegex(lissom.InvalidArgument, name):
                lissom.open("other", create=True, **{name: value})
        with self.assertRaises(lissom.InvalidArgument):
            lissom.open("other", create=True, ttl="1\nexpire_after = 1")
        with self.assertRaisesRegex(lissom.InvalidArgument, "memory_budget"):
            self.db.family("f", create=True, memory_budget=1 << 30)
        self.assertFalse(os.path.exists("other"))

    def test_ttl_alone_is_rejected_and_names_expire_after(self) -> None:
        for call in (lambda: lissom.open("new", create=True, ttl=1),
                     lambda: lissom.open("db", families={"f": {"ttl": "1h"}}),
                     lambda: self.db.family("default", ttl=1),
                     lambda: self.db.family("g", create=True, ttl=1.5),
                     lambda: self.db.set_options(ttl=60),
                     lambda: lissom.dbm.open("shelf", "c", ttl=1)):
            self.assertRaisesRegex(lissom.InvalidArgument, "expire_after",
                                   call)
        self.reopen(ttl=60, expire_after=None)
        self.reopen(ttl=0)
        with self.assertRaisesRegex(TypeError, "expire_after"):
            self.db.put("k", "", ttl=1)

    def test_errors_name_the_keywords_of_python(self) -> None:
        for keywords, words in [({"readonly": True}, "match is read_only$"),
                                ({"creat": True}, "match is create$"),
                                ({"merger": "add"}, "match is merge$"),
                                ({"blocksize": 1}, "match is block_size$"),
                                ({"block_size": "x"}, "^block_size"),
                                ({}, "create=True")]:
            with self.assertRaisesRegex(lissom.InvalidArgument, words):
                lissom.open("absent", **keywords)
        with self.assertRaisesRegex(lissom.InvalidArgument, "neither 'c'"):
            lissom.dbm.open("absent", "w")
        with self.assertRaisesRegex(lissom.InvalidArgument, "is create$"):
            self.db.family("f", create=True, creat=True)


class ScopesTest(WithDatabase):
    def test_a_batch_may_have_low_priority(self) -> None:
        with self.db.batch(low_pri=True) as batch:
            batch["k"] = "v"
        self.assertEqual(self.db["k"], b"v")

    def test_a_batch_is_written_whole_or_not_at_all(self) -> None:
        other = self.db.family("other", create=True)
        with self.assertRaises(ZeroDivisionError), self.db.batch() as batch:
            batch["lost"] = ""
            raise ZeroDivisionError
        with self.db.batch(sync=True) as batch:
            batch["k"] = batch.family(other)["k"] = "v"
            del batch.family("other")["absent"]
            self.assertRaises(ValueError, batch.put, "k", "", sync=True)
            self.assertRaises(TypeError, batch.family(other).__enter__)
            self.assertFalse(self.db)
        self.assertEqual([*self.db.items(), *other.items()],
                         [(b"k", b"v")] * 2)
        self.assertGreater(self.db.metrics()["wal_syncs"], 0)
        self.assertRaises(lissom.Closed, batch.put, "late", "")

    def test_a_batch_is_updated_and_counts_its_changes(self) -> None:
        with self.db.batch() as batch:
            self.assertEqual((len(batch), bool(batch)), (0, True))
            batch.update({"a": "1"}, b="2")
            batch.update([("a", "3")])
            batch.family(self.db.family("f", create=True)).delete("k")
            self.assertEqual((len(batch), len(self.db)), (4, 0))
        self.assertEqual(dict(self.db), {b"a": b"3", b"b": b"2"})
        self.assertEqual(len(batch), 0)

    def test_exit_needs_only_the_kind_of_the_exception(self) -> None:
        for kind, keys in (KeyError, []), (None, [b"k"]):
            for writer in self.db.batch(), self.db.transaction():
                writer["k"] = ""
                writer.__exit__(kind)
                self.assertEqual(list(self.db), keys)
                self.db.clear()

    def test_a_snapshot_keeps_all_families(self) -> None:
        other = self.db.family("other", create=True)
        other["k"] = "old"
        with self.db.snapshot() as before:
            other["k"] = self.db["k"] = "new"
            self.assertEqual(dict(before), {})
            self.assertEqual(before.family(other).get_many(["k"]), [b"old"])
        self.assertRaises(lissom.Closed, before.get, "k")
        self.assertEqual(self.db.metrics()["snapshots"], 0)

    def test_conflicts_and_timeouts(self) -> None:
        with self.assertRaises(lissom.Conflict):
            with self.db.transaction(track_reads=True) as transaction:
                transaction["count"] = str(len(transaction))
                self.db["k"] = ""
        with self.db.transaction() as first:
            del first["k"]
            second = self.db.transaction(lock_timeout=0)
            self.assertRaises(lissom.Timeout, second.get_for_update, "k")
        self.assertFalse(self.db)

    def test_transact_loses_no_increment_and_gives_up_in_the_end(self) -> None:
        def add(transaction: lissom.Transaction) -> None:
            count = int(transaction.get_for_update("n", b"0"))
            transaction["n"] = str(count + 1)

        def count(optimistic: bool) -> None:
            for _ in range(100):
                self.db.transact(add, optimistic=optimistic, lock_timeout=60)

        with ThreadPoolExecutor(4) as pool:
            list(pool.map(count, [False, False, True, True]))
        self.assertEqual(self.db["n"], b"400")
        calls = []

        def lose(transaction: lissom.Transaction) -> None:
            calls.append(add(transaction))
            self.db["n"] = "0"

        self.assertRaises(lissom.Conflict, self.db.transact, lose, attempts=3,
                          optimistic=True)
        self.assertEqual(len(calls), 3)

    def test_a_thread_runs_while_another_waits_for_its_lock(self) -> None:
        waiter = self.db.transaction(lock_timeout=60)
        with ThreadPoolExecutor(1) as pool:
            with self.db.transaction() as first:
                first["k"] = "first"
                # Only a call that releases the GIL lets this thread go on.
                self.addCleanup(sys.setswitchinterval, sys.getswitchinterval())
                sys.setswitchinterval(1000)
                seen = pool.submit(waiter.get_for_update, "k")
                with self.assertRaisesRegex(lissom.Error, "another thread"):
                    waiter.rollback()
            self.assertEqual(seen.result(), b"first")

    def test_an_interrupt_at_any_call_leaves_no_lock(self) -> None:
        """Python handles a signal where a function begins, among others."""
        def interrupt(frame: object, event: str, argument: object) -> None:
            nonlocal calls_left
            calls_left -= event in ("call", "c_return")
            if calls_left < 0:
                raise KeyboardInterrupt

        kept = []  # A notebook keeps the last exception, and so its frames.
        for point in range(30):
            calls_left = point
            try:
                sys.setprofile(interrupt)
                self.db.transact(lambda t: t.get_for_update("k"))
                sys.setprofile(None)
            except KeyboardInterrupt as error:
                kept.append(error)
            self.assertEqual(self.db.metrics()["transaction_locks"], 0, point)
        self.assertIn(len(kept), range(5, 30))

    def test_a_wait_goes_on_while_the_lock_changes_hands(self) -> None:
        """The last thread waits two seconds; no holder takes half a second."""
        def add(transaction: lissom.Transaction) -> None:
            count = int(transaction.get_for_update("n", b"0"))
            with self.assertRaises(lissom.Timeout):
                self.db.transaction(lock_timeout=0.05).get_for_update("held")
            transaction["n"] = str(count + 1)

        start = threading.Barrier(40)

        def customer(_: int) -> None:
            start.wait()
            self.db.transact(add)

        with self.db.transaction() as holder, ThreadPoolExecutor(40) as pool:
            holder["held"] = ""
            list(pool.map(customer, range(40)))
        self.assertEqual(self.db["n"], b"40")

    def test_a_lock_that_stays_times_out_beside_other_locks(self) -> None:
        with self.db.transaction() as holder, ThreadPoolExecutor(1) as pool:
            holder["held"] = ""
            waiter = pool.submit(self.db.transact, lambda t: t.delete("held"))
            while not waiter.done():
                self.db.transact(lambda t: t.get_for_update("other"))
                holder.get_for_update("held")
            self.assertIsInstance(waiter.exception(), lissom.Timeout)
        self.assertLessEqual(self.db.metrics()["lock_timeouts"], 2)


class BulkLoadingTest(WithDatabase):
    def test_files_are_ingested_in_one_step(self) -> None:
        self.db.update(a="old", b="old", m="old", x="old", z="old")
        pairs = [(b"k%06d" % i, b"%d" % i * 20) for i in range(20000)]
        with lissom.SstFileWriter("1.sst", compression="zstd:1") as file:
            del file["a"]
            file.update(pairs)
            file.delete_range("k", "n")
            self.assertGreater(file.size, 0)
        self.assertEqual(file.size, os.path.getsize("1.sst"))
        self.assertRaises(lissom.Closed, file.put, "late", "")
        with lissom.SstFileWriter(Path("2.sst")) as file:
            file.put("y", "new")
            file.finish()
        self.assertRaises(ValueError, self.db.ingest, ["1.sst", "absent"])
        self.assertRaises(TypeError, self.db.ingest, "1.sst", replace="xz")
        self.assertEqual(len(self.db), 5)
        self.db.ingest(Path().glob("*.sst"), move=True, replace=("x", "z"))
        self.assertEqual(os.listdir(), ["db"])
        self.reopen()
        self.assertEqual(list(self.db.items()), [
            (b"b", b"old"), *pairs, (b"y", b"new"), (b"z", b"old")])

    def test_a_file_follows_the_options_of_its_family(self) -> None:
        options = {"comparator": "reverse", "merge": "add"}
        with lissom.SstFileWriter("f.sst", **options) as file:
            file["b"] = 2
            for key in "b", "c":
                with self.assertRaisesRegex(ValueError, "after b'b'"):
                    file[key] = 1
            file["a"] = 1
        self.assertRaises(lissom.InvalidArgument, self.db.ingest, "f.sst")
        views = self.db.family("views", create=True, **options)
        views.ingest("f.sst")
        views.merge("b", 5)
        self.assertEqual([views.counter(key) for key in views], [7, 1])

    def test_errors_lead_from_a_number_as_text_to_a_counter(self) -> None:
        keys = [b"a" * 100, b"b"]  # A message has only the first 64 bytes.
        with lissom.SstFileWriter("f.sst") as file:
            with self.assertRaisesRegex(TypeError, 'merge="add"'):
                file["a"] = 583
            file.update(dict.fromkeys(keys, "583"))
        views = self.db.family("views", create=True, merge="add")
        views.ingest("f.sst")
        for key, mend in zip(keys, [views.delete, lambda k: views.put(k, 5)]):
            views.merge(key, 1)
            words = f"key '{key[:64].decode()}.*Put or delete.*merge=\"add\""
            with self.assertRaisesRegex(lissom.Error, words) as caught:
                list(views.items())
            self.assertEqual(caught.exception.key, key)
            mend(key)
        self.assertEqual([views.counter(key) for key in views], [5])

    def test_del_removes_a_key_that_cannot_be_merged(self) -> None:
        with lissom.SstFileWriter("f.sst") as file:
            file.update(a="583", b="583")
        views = self.db.family("views", create=True, merge="add")
        views.ingest("f.sst")
        for key in "a", "b":
            views.merge(key, 1)
            self.assertRaises(lissom.Error, views.get, key)
        del views["a"]
        with views.transaction() as transaction:
            del transaction["b"]
        self.assertEqual(list(views), [])
        self.assertRaises(KeyError, views.__delitem__, "a")

    def test_ingested_values_expire_unless_told_otherwise(self) -> None:
        carts = self.db.family("carts", create=True, expire_after=60)
        with lissom.SstFileWriter("f.sst") as file:
            file["k"] = ""
        carts.ingest("f.sst")
        self.assertLess(carts.expiry("k"), time.time() + 61)
        carts.ingest("f.sst", expire=False)
        self.assertEqual(carts.expiry("k"), math.inf)

    def test_an_unfinished_file_is_removed(self) -> None:
        with self.assertRaises(KeyError), lissom.SstFileWriter("f") as file:
            file["k"] = ""
            raise KeyError
        with self.assertRaises(ValueError), lissom.SstFileWriter("empty"):
            pass
        lissom.SstFileWriter("forgotten").put("k", "")
        self.assertEqual(os.listdir(), ["db"])

    def test_a_file_that_the_disk_refuses_is_never_finished(self) -> None:
        self.assertEqual(self.run_program("""
            import lissom, os, resource
            resource.setrlimit(resource.RLIMIT_FSIZE,
                               (100000, resource.RLIM_INFINITY))
            file = lissom.SstFileWriter("f.sst")
            pairs = ((b"%05d" % i, os.urandom(1000)) for i in range(9000))
            for call in (lambda: file.update(pairs), lambda: file.put("z", ""),
                         file.finish):
                try:
                    call()
                except lissom.Error as error:
                    print(error.errno, os.path.exists("f.sst"))
            """), f"{errno.EFBIG} False\n" * 3)


class FilesTest(WithDatabase):
    def test_a_reader_catches_up_and_pickles(self) -> None:
        self.db.family("f", create=True, merge="add").merge("k", 1)
        with lissom.open("db", read_only=True) as reader:
            self.db["k"] = "v"
            self.assertNotIn("k", reader)
            reader.catch_up()
            self.assertIn("k", reader)
            copy = pickle.loads(pickle.dumps(reader.family("f")))
            self.assertEqual(copy.counter("k"), 1)
            self.assertRaises(lissom.Error, reader.put, "k", "")
            self.assertRaises(ValueError, reader.family, "f", merge="max")
        self.assertRaises(TypeError, pickle.dumps, self.db)
        self.assertRaises(lissom.Locked, lissom.open, "db")

    def test_every_duration_may_be_a_timedelta(self) -> None:
        short = datetime.timedelta(milliseconds=1)
        self.assertRaises(lissom.Locked, lissom.open, "db", wait=short)
        self.assertRaises(lissom.Locked, lissom.open, "db", lock_wait=short)
        self.assertRaises(lissom.Locked, lissom.dbm.open, "db", "n",
                          wait=short)
        self.assertRaises(ValueError, lissom.open, "db", wait=-short)
        with (self.db.transaction() as first,
              self.db.transaction(lock_timeout=short) as second):
            first["k"] = "1"
            self.assertRaises(lissom.Timeout, second.put, "k", "2")

    def test_log_is_bounded_and_spares_the_files_of_others(self) -> None:
        others = {"LOG.1", "LOG.2", "LOG.old.2", "LOG.old.txt",
                  "LOG.old.1798875000000000", "LOG.lissom-000002.gz"}
        for name in others:
            Path("db", name).write_text(name)
        self.reopen(max_log_file_size=2000, keep_log_file_num=4)
        for _ in range(20):
            self.db["k"] = "v"
            self.db.flush()
        self.db.close()
        ours = [file.read_text() for file in Path("db").glob("LOG*")
                if file.name not in others]
        self.assertEqual([" I opened " in text for text in ours], [True] * 4)
        self.reopen(info_log_level="error")
        self.db.close()
        self.assertEqual(Path("db/LOG").read_text().count("\n"), 1)
        self.reopen(keep_log_file_num=3)
        self.db.close()
        self.assertNotIn("_log_", Path("db/OPTIONS").read_text())
        lissom.destroy("db")
        self.assertEqual({file.read_text() for file in Path("db").iterdir()},
                         others)

    def test_all_new_files_get_the_file_mode(self) -> None:
        def modes(directory: str) -> set[tuple[bool, int]]:
            return {(path.is_dir(), path.stat().st_mode & 0o777)
                    for path in Path(directory).rglob("*")}

        self.addCleanup(os.umask, os.umask(0o077))
        os.mkdir("all")
        for name, mode in (("all/table", 0o640), ("private", 0o600)):
            with lissom.SstFileWriter(name, file_mode=mode) as writer:
                writer["k"] = "v"
        with lissom.open("all/db", create=True, file_mode=0o640) as db:
            db.ingest(["private"], move=True)
            db["l"] = "w"
            db.checkpoint("all/checkpoint")
            db.backup("all/backups")
        lissom.restore("all/backups", "all/restored", file_mode=0o640)
        self.assertEqual(modes("all"), {(True, 0o750), (False, 0o640)})
        self.assertEqual(modes("db"), {(False, 0o600)})
        self.assertNotIn("file_mode", Path("all/db/OPTIONS").read_text())
        with self.assertRaisesRegex(lissom.InvalidArgument, "octal"):
            lissom.open("all/db", file_mode=644)

    def test_close_leaves_no_file_open(self) -> None:
        self.db.close()
        before = os.listdir("/dev/fd")
        db = lissom.open("db", min_blob_size=100)
        for key in "abc":
            with db.transaction() as transaction:
                transaction[key] = key * 1000
            db.flush()
        reader = lissom.open("db", read_only=True)
        snapshots = [db.snapshot(), reader.snapshot()]
        for snapshot in snapshots:
            self.assertEqual(len(dict(snapshot)), 3)
        for each in (db, reader):
            each.close()
            self.assertGreater(each.metrics()["nexts"], 0)
        self.assertEqual(os.listdir("/dev/fd"), before)

    def test_a_second_writer_waits_for_the_first(self) -> None:
        self.assertRaises(lissom.Locked, lissom.open, "db", wait=0.001)
        self.assertRaises(ValueError, lissom.open, "db", wait=math.nan)
        self.db["k"] = "v"
        open_new = functools.partial(lissom.dbm.open, flag="n")
        for open_it, keys in (lissom.open, [b"k"]), (open_new, []):
            # The first writer ends during the first pause.
            with mock.patch("time.sleep", lambda _: self.db.close()):
                self.db = open_it("db", wait=math.inf)
            self.assertEqual(list(self.db), keys)

    def test_two_databases_share_a_backup_directory(self) -> None:
        self.db["k"] = "v"
        self.db.backup("backups", keep=1)
        with lissom.open("other", create=True) as other:
            other.backup("backups", keep=1)
            other.backup("backups", keep=1)
        self.assertEqual([b.number for b in lissom.backups("backups")], [1, 3])
        with self.assertRaisesRegex(lissom.Error, "several databases"):
            lissom.restore("backups", "newest")

    def test_backups_and_checkpoints(self) -> None:
        for value in "123":
            self.db["k"] = value
            self.db.backup("backups", keep=2)
        self.assertEqual([b.number for b in lissom.backups("backups")], [2, 3])
        lissom.restore("backups", "newest")
        lissom.restore("backups", Path("older"), number=2)
        self.db.checkpoint(b"copy")
        for path, value in ("newest", b"3"), ("older", b"2"), ("copy", b"3"):
            with lissom.open(path) as db:
                self.assertEqual(db["k"], value)
            lissom.destroy(path)
            self.assertFalse(os.path.exists(path))

    def test_compact_rewrites_the_last_level_on_request(self) -> None:
        self.db["ada"] = "profile"
        self.db.compact()
        for rewrite in False, True:
            table, = Path("db").glob("*.sst")
            self.db.compact("ada", "ada", rewrite=rewrite)
            self.assertEqual(table.exists(), not rewrite)

    def test_damage_is_raised_again_and_again_and_repaired(self) -> None:
        self.reopen(compression=["none"])
        self.db.update((b"%05d" % i, bytes(100)) for i in range(1000))
        self.db.flush()
        table, = Path("db").glob("*.sst")
        with table.open("r+b") as file:
            file.seek(50000)
            file.write(b"damage")
        self.reopen()
        scan = self.db.items()
        for _ in range(2):
            with self.assertRaises(lissom.Damage) as raised:
                list(scan)
        error = pickle.loads(pickle.dumps(raised.exception))
        self.assertEqual(Path(error.filename).name, table.name)
        self.assertAlmostEqual(error.offset, 50000, delta=5000)
        with self.db.iterator() as iterator:
            for _ in range(2):
                self.assertRaises(lissom.Damage, list, iterator)
            self.assertEqual(next(iterator.seek("00999"))[0], b"00999")
        self.assertRaises(lissom.Damage, self.db.verify)
        self.db.close()
        doubtful, = lissom.repair("db").ranges
        self.reopen()
        lost = {b"%05d" % i for i in range(1000)} - set(self.db)
        self.assertTrue(doubtful.first <= min(lost) < max(lost)
                        <= doubtful.last)

    def test_an_error_of_the_system_has_its_number(self) -> None:
        with self.assertRaises(lissom.Error) as raised:
            lissom.open("x" * 300, create=True)
        self.assertEqual(raised.exception.errno, errno.ENAMETOOLONG)
        self.assertRaises(lissom.Error, lissom.open, "a\0b", create=True)
        self.assertRaises(lissom.Error, self.db.backup, "a\0b")
        self.assertFalse(os.path.exists("a"))

    def test_a_directory_of_rocksdb_is_left_alone_with_advice(self) -> None:
        files = {"CURRENT": "MANIFEST-000005\n", "MANIFEST-000005": "x",
                 "IDENTITY": "x", "000004.log": "", "LOG": "x"}
        os.mkdir("theirs")
        for name, text in files.items():
            Path("theirs", name).write_text(text)
        for call in (lambda: lissom.open("theirs", create=True),
                     lambda: lissom.open("theirs", read_only=True),
                     lambda: lissom.dbm.open("theirs", "n"),
                     lambda: lissom.repair("theirs")):
            self.assertRaisesRegex(lissom.Error, "lissom import.*dev build",
                                   call)
        self.assertEqual(files, {path.name: path.read_text()
                                 for path in Path("theirs").iterdir()})

    def test_a_new_shelf_replaces_one_beside_other_files(self) -> None:
        for name in ".gitignore", "cache.sqlite":
            with lissom.dbm.open("shelf", "n") as db:
                db["old"] = ""
            Path("shelf", name).write_text("mine")
            with lissom.dbm.open("shelf", "n", comparator="reverse") as db:
                db.update(a="", b="")
            with lissom.dbm.open("shelf") as db:
                self.assertEqual(db.keys(), [b"b", b"a"])
            self.assertEqual(Path("shelf", name).read_text(), "mine")
        lissom.destroy("shelf")
        self.assertCountEqual(os.listdir("shelf"),
                              [".gitignore", "cache.sqlite"])

    def test_a_new_shelf_is_made_or_the_old_one_stays(self) -> None:
        self.db["old"] = ""
        self.assertRaises(lissom.Locked, lissom.dbm.open, "db", "n")
        self.db.close()
        self.assertRaises(TypeError, lissom.dbm.open, "db", "n", "rw")
        self.assertRaises(ValueError, lissom.dbm.open, "db", "n", ttl=1)
        os.chdir("db")
        for flag, keys in ("r", [b"old"]), ("n", []):
            with lissom.dbm.open(".", flag) as db:
                self.assertEqual(db.keys(), keys)

    def test_an_unpickled_shelf_closes(self) -> None:
        with shelve.Shelf(lissom.dbm.open("shelf", "c")) as shelf:
            shelf["k"] = [1]
        with shelve.Shelf(lissom.dbm.open("shelf")) as shelf:
            with pickle.loads(pickle.dumps(shelf)) as copy:
                self.assertEqual(dict(copy), {"k": [1]})
                self.assertEqual(list(copy.dict.keys(prefix="k")), [b"k"])

    def test_the_keys_of_a_copy_are_an_iterator(self) -> None:
        with lissom.dbm.open("shelf", "c") as db:
            db.update(a="", b="")
        with lissom.dbm.open("shelf") as db:
            self.assertEqual(db.keys(), [b"a", b"b"])
            with pickle.loads(pickle.dumps(db)) as copy:
                self.assertEqual(next(copy.keys()), b"a")
                with pickle.loads(pickle.dumps(copy)) as second:
                    self.assertEqual(next(second.keys(reverse=True)), b"b")

    def test_a_loop_over_a_shelf_outlives_the_shelf(self) -> None:
        with shelve.Shelf(lissom.dbm.open("shelf", "c")) as shelf:
            shelf.update(a=1, b=2, c=3)
            keys = iter(shelf)
            self.assertEqual(next(keys), "a")
        self.assertEqual(list(keys), ["b", "c"])

    def test_clearing_a_shelf_reads_each_key_once(self) -> None:
        for count in 200, 2000:
            with shelve.Shelf(db := lissom.dbm.open("shelf", "n")) as shelf:
                shelf.update((str(i), i) for i in range(count))
                self.assertIsInstance(db.keys(), list)
                shelf.clear()
                self.assertFalse(db)
                self.assertLess(db.metrics()["nexts"], 5 * count)

    def test_any_shelf_pops_its_first_item(self) -> None:
        for db in lissom.dbm.open("shelf", "c"), dict[bytes, bytes]():
            with shelve.Shelf(db, writeback=True) as shelf:
                shelf.update({"": 1, "b": 2})
                self.assertEqual(shelf.popitem(), ("", 1))
                self.assertEqual(shelf.popitem(), ("b", 2))
                self.assertRaises(KeyError, shelf.popitem)

    def test_reorganize_reclaims_the_space_of_deleted_values(self) -> None:
        with shelve.Shelf(lissom.dbm.open("shelf", "c")) as shelf:
            shelf.update(kept=1, deleted=os.urandom(1 << 20))
            del shelf["deleted"]
            shelf.reorganize()
            self.assertEqual(dict(shelf), {"kept": 1})
        sizes = [file.stat().st_size for file in Path("shelf").iterdir()
                 if file.suffix in (".log", ".sst", ".blob")]
        self.assertLess(sum(sizes), 10000)
        with lissom.dbm.open("shelf") as db:
            self.assertRaises(lissom.dbm.error, db.reorganize)

    def test_a_shelf_is_private_if_its_mode_says_so(self) -> None:
        with shelve.Shelf(lissom.dbm.open("shelf", "c", 0o600)) as shelf:
            shelf["k"] = [1]
        self.assertRaises(ValueError, lissom.dbm.open, "shelf", "n", typo=1)
        with shelve.Shelf(lissom.dbm.open("shelf")) as shelf:
            self.assertEqual(dict(shelf), {"k": [1]})
        self.assertEqual(os.stat("shelf").st_mode & 0o777, 0o700)


if __name__ == "__main__":
    unittest.main()

"""No Python program may crash the interpreter or hang it."""
import faulthandler
import gc
import math
import os
import random
import signal
import sys
import threading
import unittest
import warnings
from collections.abc import Callable

from support import InDirectory, new_random, scaled

import lissom

# These would only take time, or reach outside of the test's directory.
LEFT_OUT = {"__init_subclass__", "__class__", "__setattr__", "__delattr__",
            "_open", "_backup", "_checkpoint", "backup", "checkpoint",
            "__init__"}
USUAL = ["put", "get", "items", "keys", "__next__", "__setitem__", "merge",
         "__delitem__", "get_for_update", "get_many", "batch", "snapshot",
         "family", "clear", "compact", "commit", "write", "iterator", "seek",
         "__contains__"]


class Hostile:
    """Does something to the database while it is converted or destroyed."""

    def __init__(self, act: Callable[[], None]) -> None:
        self.act = act
        self.cycle = self  # The collector destroys it, in any allocation.

    def __bool__(self) -> bool:
        self.act()
        return False

    def __float__(self) -> float:
        self.act()
        return 1e-3

    def __del__(self) -> None:
        self.act()


class Chaos:
    """Calls any method of any object with any arguments."""

    def __init__(self, seed: float) -> None:
        self.random = random.Random(seed)
        self.buffer = bytearray(20000)
        self.objects: list[object] = [None] * 13
        self.local = threading.local()
        self.has_ended = False
        self.may_have_replaced_family = False
        self.successes = 0
        self.failures: list[BaseException] = []

    def open(self) -> None:
        choose = self.random.choice
        db = lissom.open("db", create=True, memory_budget=4 << 20)
        # A family that was dropped and created anew has no merge operator.
        if self.may_have_replaced_family and "f" in db.families():
            db.drop_family("f")
        self.may_have_replaced_family = False
        self.objects[:] = [
            db, db, db.family("f", create=True, merge="add"), db.batch(),
            lissom.open("db", read_only=True), db.items(), db.snapshot(),
            db.transaction(optimistic=True, track_reads=True), None, None,
            None, choose([lissom.Database.__new__(lissom.Database),
                          lissom._core.View(), lissom._core.Reader(),
                          lissom._core.FileWriter()]),
            lissom.SstFileWriter(f"{self.random.random()}.sst")]

    def argument(self) -> object:
        choose = self.random.choice
        if self.random.random() < 0.8:
            return choose([b"%d" % self.random.randrange(50), "f", b"",
                           self.buffer, bytes(8)])
        return choose([None, 1, -1, 1 << 70, math.nan, "\udc80", (), [b"1"],
                       (b"1", 2), memoryview(bytes(9))[::2], self.objects[0],
                       choose(self.objects), Hostile(self.nested_step)])

    def call(self) -> None:
        choose = self.random.choice
        target = choose(self.objects)
        names = USUAL if self.random.random() < 0.9 else dir(target)
        name = choose([name for name in names if hasattr(target, name)] or [0])
        # A plain write would wait ten seconds for a lock of this very thread.
        if not name or name in LEFT_OUT or "transact" in name:
            return
        count = choose([0, 1, 1, 2, 2, 6])
        arguments = [self.argument() for _ in range(count)]
        keywords = {choose(["sync", "expire_after", "reverse"]):
                    self.argument()} if self.random.random() < 0.05 else {}
        if name == "_create_family":
            self.may_have_replaced_family = True
        result = getattr(target, name)(*arguments, **keywords)
        self.successes += 1
        if isinstance(result, (lissom._core.View, lissom._core.Scan,
                               lissom.Iterator)):
            self.objects[self.random.randrange(5, 11)] = result

    def step(self) -> None:
        try:
            self.buffer[:] = self.random.randbytes(1) * self.random.choice(
                [1, 20000])
            self.call()
        except lissom.Damage as error:
            self.failures.append(error)
        except (lissom.Error, TypeError, ValueError, KeyError, OverflowError,
                StopIteration, AttributeError, BufferError):
            pass
        except Exception as error:
            self.failures.append(error)

    def nested_step(self) -> None:
        if not self.has_ended and not getattr(self.local, "is_nested", False):
            self.local.is_nested = True
            try:
                self.step()
            finally:
                self.local.is_nested = False

    def steps(self, count: int) -> None:
        for _ in range(count):
            self.step()

    def fork(self) -> int:
        """Lets a child go on for a while, and returns its exit status."""
        child = os.fork()
        if child == 0:
            signal.alarm(100)
            # The thread sanitizer cannot start threads in such a child.
            LEFT_OUT.update(["compact", "_compact"])
            self.steps(200)
            self.has_ended = True
            self.objects.clear()
            os._exit(len(self.failures))
        return os.waitpid(child, 0)[1]


class RandomTest(InDirectory):
    def test_random_calls_of_threads_and_children(self) -> None:
        faulthandler.dump_traceback_later(280, exit=True)
        self.addCleanup(faulthandler.cancel_dump_traceback_later)
        self.addCleanup(gc.set_threshold, *gc.get_threshold())
        self.addCleanup(sys.setswitchinterval, sys.getswitchinterval())
        warnings.simplefilter("ignore", DeprecationWarning)  # Of the fork.
        gc.set_threshold(20, 1000, 1000)
        sys.setswitchinterval(1e-5)
        chaos = Chaos(new_random().random())
        for _ in range(scaled(40)):
            chaos.open()
            db = chaos.objects[0]
            threads = [threading.Thread(target=chaos.steps, args=[500])
                       for _ in range(3)]
            for thread in threads:
                thread.start()
            chaos.steps(200)
            self.assertEqual(chaos.fork(), 0)
            chaos.steps(100)
            db.close()
            for thread in threads:
                thread.join()
        chaos.has_ended = True
        chaos.objects.clear()
        self.assertEqual(chaos.failures, [])
        self.assertGreater(chaos.successes, scaled(40) * 100)
        with lissom.open("db") as db:
            db.verify()


class ProcessTest(InDirectory):
    def test_only_a_build_of_its_own_loads_without_the_gil(self) -> None:
        if "t" in sys.abiflags:
            self.run_program(
                "import lissom, sys; assert not sys._is_gil_enabled()")
            return
        self.assertIn("free-threaded", self.run_program("""
            import sys
            sys.abiflags += "t"
            try:
                import lissom
            except ImportError as error:
                print(error)
            """))

    def test_a_scan_that_had_no_memory_does_not_go_on(self) -> None:
        self.assertEqual(self.run_program("""
            import _testcapi, lissom
            db = lissom.open("db", create=True)
            db.update((b"key%d" % i, b"value") for i in range(5))
            for failing in 0, 1:
                step = db.items().__next__
                try:
                    _testcapi.set_nomemory(failing, failing + 1)
                    step()
                except MemoryError:
                    _testcapi.remove_mem_hooks()
                try:
                    print(step())
                except lissom.Error as error:
                    print(error.transient)
            """), "True\nTrue\n")

    def test_a_child_reads_what_was_opened_for_reading(self) -> None:
        self.assertEqual(self.run_program("""
            import lissom, os, sys
            db = lissom.open("db", create=True)
            db["k"] = "v"
            reader = lissom.open("db", read_only=True)
            if os.fork() == 0:
                print(reader["k"], list(reader))
                for call in db.get, db.delete, db.keys, db.family:
                    try:
                        call("k")
                    except lissom.Forked as error:
                        print("read_only=True" in str(error))
                db.close()
                sys.exit()
            assert os.wait()[1] == 0
            db["k"] = "the parent goes on"
            """, python_leaks=True), "b'v' [b'k']\n" + "True\n" * 4)

    def test_readers_in_children_and_copies_cache_little(self) -> None:
        self.assertEqual(self.run_program("""
            import lissom, os, pickle
            keys = [b"%05d" % i for i in range(4000)]
            with lissom.open("db", create=True) as db:
                db.update((key, key * 2500) for key in keys)
                db.flush()

            def show(reader):
                with reader:
                    assert all(reader[key] == key * 2500 for key in keys)
                    assert all(reader.get_many(keys) + list(reader.values()))
                    assert all(reader.get_many([key])[0] for key in keys)
                    mib = reader.metrics()["block_cache_usage"] >> 20
                    # Keys that are read late and often get into the cache.
                    for _ in range(100):
                        misses = reader.metrics()["block_cache_misses"]
                        assert all(reader[key] for key in keys[-100:])
                    misses = reader.metrics()["block_cache_misses"] - misses
                    assert misses == 0, misses
                    print("small" if 30 <= mib <= 34 else mib > 45, flush=True)

            def reader(**options):
                return lissom.open("db", read_only=True, **options)

            show(reader())
            show(pickle.loads(pickle.dumps(reader())))
            show(pickle.loads(pickle.dumps(reader(memory_budget=1 << 28))))
            for inherits in True, False:
                inherited = inherits and reader()
                if os.fork() == 0:
                    show(inherited if inherits else reader())
                    os._exit(0)
                assert os.wait()[1] == 0
            """, python_leaks=True), "True\nsmall\nTrue\nsmall\nsmall\n")

    def test_the_exit_closes_what_is_open_after_the_last_write(self) -> None:
        self.run_program("""
            import lissom.dbm, shelve
            db = lissom.open("db", create=True)
            db.update(a="", b="")
            open_things = [db.items(), db.snapshot(), db.transaction()]
            next(open_things[0])
            open_things.append(open_things)
            shelf = shelve.Shelf(lissom.dbm.open("shelf", "c"), writeback=True)
            shelf["k"] = []
            shelf["k"].append(1)
            """)
        self.assertEqual(self.run_program("""
            import lissom.dbm, shelve
            print(dict(shelve.Shelf(lissom.dbm.open("shelf"))))
            print(list(lissom.open("db")))
            """), "{'k': [1]}\n[b'a', b'b']\n")

    def test_the_exit_beside_daemon_threads(self) -> None:
        for _ in range(scaled(5)):
            self.run_program("""
                import lissom, threading
                db = lissom.open("db", create=True)
                calls = [lambda: db.put("k", bytearray(9), sync=True),
                         lambda: list(db.items()), db.compact,
                         lambda: db.transact(lambda t: t.put("t", ""))]
                ready = threading.Semaphore(0)

                def repeat(call):
                    call()
                    ready.release()
                    while True:
                        call()

                for call in calls:
                    threading.Thread(target=repeat, args=[call],
                                     daemon=True).start()
                    ready.acquire()
                """, python_leaks=True)

    def test_ctrl_c_stops_a_compaction_and_a_backup(self) -> None:
        self.assertEqual(self.run_program("""
            import lissom, os, random, signal, threading
            db = lissom.open("db", create=True, compression="none")
            words = [random.randbytes(4).hex() for _ in range(500)]
            for i in range(3000):
                db[str(i)] = " ".join(random.choices(words, k=1000))
                if i == 1500:
                    db.flush()
            db.flush()

            def interrupt(call, has_begun):
                def watch():
                    while not has_begun():
                        pass
                    os.kill(os.getpid(), signal.SIGINT)

                threading.Thread(target=watch).start()
                try:
                    while True:  # A backup may be faster than the signal.
                        call()
                except KeyboardInterrupt:
                    print("stopped")

            signal.signal(signal.SIGINT, signal.default_int_handler)
            interrupt(lambda: db.backup("b"), lambda: os.path.exists("b"))
            db.set_options(compression="zstd:22")  # It takes many seconds.
            interrupt(db.compact, lambda: db.metrics()["running_compactions"])
            print(db.metrics()["compaction_entries_in"] < 3000, len(db))
            """), "stopped\nstopped\nTrue 3000\n")

    def test_a_signal_handler_may_drop_and_close_during_a_call(self) -> None:
        """Only signal handlers run Python code in the middle of a call."""
        self.assertEqual(self.run_program("""
            import lissom, os, random, signal, threading
            db = lissom.open("db", create=True, compression="none")
            db["k"] = "v"
            slow = db.family("slow", create=True, compression="none")
            words = [random.randbytes(4).hex() for _ in range(500)]
            for i in range(3000):
                slow[str(i)] = " ".join(random.choices(words, k=1000))
                if i == 1500:
                    db.flush()
            db.flush()
            slow.set_options(compression="zstd:22")  # It takes many seconds.

            def handle(*_):
                db.drop_family("slow")
                print(db["k"])
                db.close()

            def watch():
                while not db.metrics()["running_compactions"]:
                    pass
                os.kill(os.getpid(), signal.SIGUSR1)

            signal.signal(signal.SIGUSR1, handle)
            threading.Thread(target=watch).start()
            try:
                slow.compact()
            except lissom.Error:
                print(db.closed)
            print(lissom.open("db").families())
            """), "b'v'\nTrue\n['default']\n")


if __name__ == "__main__":
    unittest.main()

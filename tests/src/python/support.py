"""What the tests of the Python package share."""
import contextlib
import os
import random
import subprocess
import sys
import tempfile
import textwrap
import unittest

# Python warns about any fork in a process that has threads.
IGNORE_FORK_WARNING = "ignore:This process:DeprecationWarning"


def scaled(full: int) -> int:
    return max(1, full * int(os.environ.get("LISSOM_SCALE", "100")) // 100)


def new_random() -> random.Random:
    seed = int(os.environ.get("LISSOM_SEED") or random.getrandbits(63))
    print(f"LISSOM_SEED={seed}", flush=True)
    return random.Random(seed)


class InDirectory(unittest.TestCase):
    """Runs each test in an empty directory."""

    def setUp(self) -> None:
        folder = self.enterContext(tempfile.TemporaryDirectory())
        self.enterContext(contextlib.chdir(folder))

    def run_program(self, source: str, python_leaks: bool = False) -> str:
        """Runs a program that must succeed without a complaint.

        Python itself leaks its locks in a forked child, and the objects of a
        daemon thread at the exit. There ASan checks all but leaks.
        """
        more = {"LSAN_OPTIONS": "detect_leaks=0"} if python_leaks else {}
        done = subprocess.run(
            [sys.executable, "-W", "error", "-W", IGNORE_FORK_WARNING, "-c",
             textwrap.dedent(source)],
            capture_output=True, text=True, timeout=120, env=os.environ | more)
        self.assertEqual((done.returncode, done.stderr), (0, ""), done.stderr)
        return done.stdout

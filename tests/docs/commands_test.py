"""commands_test.py LISSOM: runs the manual's sessions with that program.

Every command of a block must succeed. If the page shows its output, the real
output must be the same, apart from numbers.
"""
import os
import re
import subprocess
import sys
import tempfile
import unittest
from pathlib import Path

DOCS = Path(__file__).resolve().parents[2] / "docs"
PROGRAM = Path(sys.argv.pop(1)).resolve()
MARK = "== next command"


def without_numbers(text: str) -> str:
    return re.sub(r"\d+", "N", text)


class CommandsTest(unittest.TestCase):
    def setUp(self) -> None:
        self.directory = self.enterContext(tempfile.TemporaryDirectory())

    def run_script(self, script: str) -> str:
        path = f"{PROGRAM.parent}:{os.environ['PATH']}"
        result = subprocess.run(
            ["bash", "-ec", script], cwd=self.directory, text=True,
            env={**os.environ, "PATH": path}, stdin=subprocess.DEVNULL,
            stdout=subprocess.PIPE, stderr=subprocess.STDOUT)
        self.assertEqual(result.returncode, 0, f"{script}\n{result.stdout}")
        return result.stdout

    def check(self, page: str) -> None:
        text = (DOCS / page).read_text(encoding="utf-8")
        session = "".join(re.findall(r"```console\n(.*?)```", text, re.DOTALL))
        steps = [step.split("\n", 1)
                 for step in re.split(r"(?m)^\$ ", session)[1:]]
        self.assertTrue(steps)
        script = f"\necho {MARK}\n".join(command for command, _ in steps)
        outputs = self.run_script(script).split(f"{MARK}\n")
        for (command, shown), output in zip(steps, outputs, strict=True):
            if shown:
                self.assertEqual(without_numbers(output),
                                 without_numbers(shown), command)

    def test_the_command_line(self) -> None:
        self.check("cli.md")

    def test_the_check_of_an_erasure(self) -> None:
        self.check("guide.md")

    def test_backups(self) -> None:
        self.check("backups.md")

    def test_a_repair(self) -> None:
        self.run_script(
            "seq -f key%05.0f 2000 |"
            " lissom load shop -f lines --create --compression none\n"
            "lissom compact shop\n"
            "chmod u+w shop/*.sst\n"
            "printf '\\xff' |"
            " dd of=$(ls shop/*.sst) bs=1 seek=6000 conv=notrunc")
        self.check("repair.md")

    def test_the_way_from_rocksdb_and_back(self) -> None:
        self.run_script("ldb --db=old --create_if_missing put otter urchins")
        self.check("from-rocksdb.md")
        self.assertEqual(self.run_script("ldb --db=back get otter"),
                         "urchins\n")

    def test_the_list_of_properties_is_complete(self) -> None:
        listed = self.run_script(
            "lissom put db key value --create; lissom property db --list")
        page = (DOCS / "properties.md").read_text(encoding="utf-8")
        table = page[page.index("\n|"):]
        self.assertEqual(
            set(re.findall(r"`([^`]+)`", table)),
            {"database-id", *re.findall(r"(?m)^lissom\.(\S+)", listed)})


if __name__ == "__main__":
    unittest.main()

"""commands_test.py LISSOM: runs the manual's sessions with that program.

Every command of a block must succeed. If the page shows its output, the real
output must be the same, apart from numbers. A block with a name after its
language belongs to another test, and each block must have some test.
"""
import os
import re
import subprocess
import sys
import tempfile
import unittest
from pathlib import Path

ROOT = Path(__file__).resolve().parents[2]
DOCS = ROOT / "docs"
PROGRAM = Path(sys.argv.pop(1)).resolve()
MARK = "== next command"

# The tests that take all blocks without a name from a page, with the text by
# which each one does so. PAGE stands for the page's name.
UNNAMED = {
    "console": [("tests/docs/commands_test.py", 'self.check("PAGE")'),
                ("tests/packaging/readme.sh", "HEAD:PAGE")],
    "python": [("tests/src/python/manual_test.py", 'self.check("PAGE")'),
               ("tests/src/python/manual_test.py", 'self.check("docs/PAGE")')],
    "cpp": [("examples/readme_check.cmake", "${SOURCE}/PAGE")],
    "xml": [("tests/packaging/java_projects.sh", "$root/docs/PAGE")],
    "kotlin": [("tests/packaging/java_projects.sh", "$root/docs/PAGE")],
}


def without_numbers(text: str) -> str:
    return re.sub(r"\d+", "N", text)


def read(path: Path | str) -> str:
    return (ROOT / path).read_text(encoding="utf-8")


def named_blocks_of_scripts() -> set[tuple[str, str]]:
    """Returns the pages and names given to block.sh or to from_manual."""
    scripts = [*ROOT.glob("tests/**/*.sh"), ROOT / ".ci/long",
               *ROOT.glob(".github/workflows/*.yml")]
    text = re.sub(r"(?m)^ *#.*", "", "\n".join(map(read, scripts)))
    arguments = r" (\S+\.md) ([\w-]+)"
    return {*re.findall(r'(?:block\.sh|"\$block")' + arguments, text),
            *((f"cluster/{page}", name)
              for page, name in re.findall("from_manual" + arguments, text))}


class BlocksTest(unittest.TestCase):
    named = named_blocks_of_scripts()

    def blocks_without_a_test(self, page: str, text: str) -> list[str]:
        """Returns their opening fences. Only `text` blocks need no test."""
        fences = re.findall(r"(?m)^[ >]*(?:```|~~~).*", text)[::2]
        missing = []
        for fence in fences:
            language, _, name = fence.removeprefix("```").partition(" ")
            if fence.strip() == "```text":
                continue
            if not name:
                is_run = any(mark.replace("PAGE", page) in read(test)
                             for test, mark in UNNAMED.get(language, []))
            elif language in ("cpp", "ini"):
                is_run = "/" not in page and (
                    f'"guide/{name}.inc"' in read("tests/docs/guide_test.cc"))
            else:
                is_run = (page, name) in self.named
            if not is_run:
                missing.append(fence)
        return missing

    def test_each_block_of_the_manual_is_run(self) -> None:
        pages = {"README.md": ROOT / "README.md"} | {
            path.relative_to(DOCS).as_posix(): path
            for path in DOCS.rglob("*.md") if path.parent.name != "internals"}
        for page, path in pages.items():
            with self.subTest(page):
                self.assertEqual(
                    self.blocks_without_a_test(page, read(path)), [],
                    "See 'Blocks of the manual' in docs/internals/testing.md.")

    def test_a_block_without_a_test_is_noticed(self) -> None:
        for page, fence in [("tuning.md", "```console"), ("cli.md", "```"),
                            ("cli.md", "```sh"), ("cli.md", "  ```console"),
                            ("cli.md", "```console new"), ("cli.md", "~~~sh"),
                            ("guide.md", "```cpp"), ("guide.md", "```cpp new"),
                            ("guide.md", "```python"),
                            ("cluster/start.md", "```sh stop")]:
            self.assertEqual(
                self.blocks_without_a_test(page, f"{fence}\nx\n```\n"),
                [fence])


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

    def test_the_switch_of_a_programs_data(self) -> None:
        self.run_script("ldb --db=data --create_if_missing put otter urchins")
        self.check("c-go-rust.md")
        self.assertEqual(self.run_script("lissom get data otter"), "urchins\n")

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

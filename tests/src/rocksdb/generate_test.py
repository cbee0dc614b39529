"""Tests the headers and the page that the scripts of src/rocksdb make."""
import os
import re
import subprocess
import sys
import tempfile
import unittest
from pathlib import Path

ROOT = Path(__file__).resolve().parents[3]
GENERATE = [sys.executable, str(ROOT / "src/rocksdb/generate.py")]


class GenerateTest(unittest.TestCase):
    def setUp(self) -> None:
        folder = self.enterContext(tempfile.TemporaryDirectory())
        subprocess.run([*GENERATE, folder], check=True)
        self.header = Path(folder, "include/rocksdb/c.h")

    def compile(self, source: str, *flags: str) -> str:
        return subprocess.run(
            [os.environ.get("CXX", "c++"), "-x", "c", "-", *flags],
            input=source, text=True, stdout=subprocess.PIPE, check=True).stdout

    def test_the_page_is_up_to_date(self) -> None:
        page = ROOT / "docs/rocksdb-functions.md"
        self.assertEqual(
            page.read_text(encoding="utf-8"),
            subprocess.check_output([*GENERATE, "--page"], encoding="utf-8"),
            f"Run: python3 src/rocksdb/generate.py --page >{page}")

    def test_the_header_is_plain_c(self) -> None:
        self.compile(f'#include "{self.header}"\n', "-fsyntax-only",
                     "-std=c99", "-Wall", "-Wpedantic", "-Werror")

    def test_each_version_has_its_arguments(self) -> None:
        deletions = "rocksdb_enable_file_deletions(0, {}0);"
        table = "rocksdb_options_set_plain_table_factory(0, 0, 0, 0, 0{});"
        prefixes = "rocksdb_slicetransform_create(0, 0, 0, 0, 0{});"
        more = ", 0, 0, 0, 0"
        for version, force, fields, in_range in (
                (7, "1, ", "", ", 0"), (8, "1, ", more, ", 0"),
                (9, "", more, ", 0"), (10, "", more, ", 0"),
                (11, "", more, ", 0"), (11, "", more, "")):
            calls = (deletions.format(force) + table.format(fields)
                     + prefixes.format(in_range))
            self.compile(
                f'#include "{self.header}"\nvoid f(void) {{ {calls} }}\n',
                "-fsyntax-only", "-Werror", f"-DLISSOM_ROCKSDB_{version}")

    def test_no_exported_function_is_variadic(self) -> None:
        self.assertNotRegex(self.header.read_text(),
                            r"(?m)^ROCKSDB_LIBRARY_API.*\.\.\.")

    def test_it_agrees_with_rocksdb_and_has_all_of_version_7(
            self) -> None:
        theirs = self.compile("#include <rocksdb/c.h>\n", "-E")
        functions = set(re.findall(r"\b(rocksdb_\w+)\(", theirs))
        self.assertGreater(len(functions), 700)
        # Only the header of version 7 has an exact counterpart.
        if "rocksdb_get_db_identity" in functions:
            return
        # Two declarations of a function must have the same type.
        self.compile("#include <rocksdb/c.h>\n#define LISSOM_ROCKSDB_7\n"
                     f'#include "{self.header}"\n', "-fsyntax-only")
        ours = re.findall(r"\b(rocksdb_\w+)\(", self.header.read_text())
        self.assertEqual(functions - set(ours), set())


class GenerateCppTest(unittest.TestCase):
    def setUp(self) -> None:
        self.folder = self.enterContext(tempfile.TemporaryDirectory())
        subprocess.run([*GENERATE, self.folder], check=True)
        subprocess.run([sys.executable, ROOT / "src/rocksdb/generate_cpp.py",
                        self.folder], check=True)

    def errors_of(self, source: str, *flags: str) -> str:
        return subprocess.run(
            [os.environ.get("CXX", "c++"), "-x", "c++", "-", "-std=c++17",
             "-fsyntax-only", f"-I{self.folder}/include", *flags],
            input=source, text=True, stderr=subprocess.PIPE).stderr

    def test_the_headers_suit_a_strict_build(self) -> None:
        public = Path(self.folder, "include")
        source = "namespace other { class DB; struct Options; class Slice; }\n"
        source += "".join(f"#include <{header.relative_to(public)}>\n"
                          for header in sorted(public.rglob("*.h")))
        self.assertNotIn("absl", "".join(
            header.read_text() for header in public.rglob("*.*")))
        self.assertEqual(self.errors_of(
            source + "other::DB* db; static_assert(ROCKSDB_MAJOR == 7);",
            "-Wall", "-Wextra", "-Wpedantic", "-Wshadow", "-Wconversion",
            "-fno-exceptions", "-fno-rtti", "-DROCKSDB_NAMESPACE=other",
            "-DROCKSDB_MAJOR=7", "-DLISSOM_ROCKSDB_7",
            "-includerocksdb/rocksdb_namespace.h"), "")

    def test_the_header_of_the_counters_needs_no_other(self) -> None:
        self.assertEqual(
            self.errors_of("#include <rocksdb/perf_context.h>\n", "-Wall"), "")

    def test_classes_may_be_declared_before_the_headers(self) -> None:
        self.assertEqual(self.errors_of(
            "namespace rocksdb { class DB; class Slice; class Status;"
            " class Iterator; class Transaction; class WriteBatchBase; }\n"
            "#include <rocksdb/rocksdb_namespace.h>\n"
            "namespace rocksdb { struct Options; }\n"
            "#include <rocksdb/utilities/transaction_db.h>\n"), "")

    def test_code_that_was_compiled_for_rocksdb_does_not_link(self) -> None:
        def symbols_of(*flags: str) -> set[str]:
            structs = ("Options", "DBOptions", "ColumnFamilyOptions",
                       "BlockBasedTableOptions", "ReadOptions", "WriteOptions")
            assembly = subprocess.check_output(
                [os.environ.get("CXX", "c++"), "-x", "c++", "-", "-std=c++20",
                 "-S", "-o", "-", *flags], text=True,
                input="#include <rocksdb/table.h>\n" + "".join(
                    f"void Tune(rocksdb::{its}&) {{}}\n" for its in structs))
            symbols = set(re.findall(r"(?m)^_?(_Z4Tune\w+):", assembly))
            self.assertEqual(len(symbols), len(structs))
            return symbols

        self.assertEqual(
            symbols_of() & symbols_of(f"-I{self.folder}/include"), set())

    def test_what_would_have_no_effect_does_not_compile(self) -> None:
        uses = {
            "StackableDB": "StackableDB wrapper(nullptr);",
            "OnIOError":
                "struct Io : EventListener { void OnIOError() override; };",
            "Statistics": "struct Counts : Statistics {};",
            "collector": "struct Sums : TablePropertiesCollectorFactory {};",
            "timestamp": "auto time = ReadOptions().timestamp;",
            "kRemoveAndSkipUntil":
                "auto skip = CompactionFilter::Decision::kRemoveAndSkipUntil;",
            "FilterBlobByKey":
                "struct Blob : CompactionFilter { Decision FilterBlobByKey("
                "int, const Slice&, std::string*, std::string*) const; };",
            "ShouldMerge":
                "struct Few : MergeOperator { bool ShouldMerge("
                "const std::vector<Slice>&) const; };",
            "FilterPolicy": "struct Own : FilterPolicy {};",
            "NowMicros":
                "struct Fake : EnvWrapper { uint64_t NowMicros() override; };"}
        errors = self.errors_of(
            "#include <rocksdb/utilities/transaction_db.h>\n"
            "using namespace rocksdb;\n" + "\n".join(uses.values()))
        for line, name in enumerate(uses, start=3):
            self.assertRegex(errors, rf"<stdin>:{line}:\d+: error", name)


if __name__ == "__main__":
    unittest.main()

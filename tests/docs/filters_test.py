"""Tests docs/site/header.awk on small inputs, without Doxygen."""
import os
import subprocess
import tempfile
import textwrap
import unittest
from pathlib import Path

SITE = Path(__file__).resolve().parents[2] / "docs" / "site"


class HeaderTest(unittest.TestCase):
    def whole(self, text: str) -> str:
        with tempfile.TemporaryDirectory() as folder:
            header = Path(folder, "write_batch.h")
            header.write_text(textwrap.dedent(text).lstrip("\n"), "utf-8")
            return subprocess.check_output(
                ["awk", "-f", SITE / "header.awk", header], encoding="utf-8",
                env={**os.environ, "LC_ALL": "C.UTF-8"})

    def lines(self, body: str) -> list[str]:
        """Returns what becomes of the body of a class, without indentation."""
        body = textwrap.indent(textwrap.dedent(body).strip("\n"), "  ")
        out = self.whole(f"// File.\n#pragma once\nclass C {{\n{body}\n}};\n")
        inside = out.partition("class C {\n")[2].rpartition("};")[0]
        return [line.strip() for line in inside.splitlines() if line]

    def test_the_first_comment_describes_the_file_and_its_class(self) -> None:
        out = self.whole("""
            // A group of changes.
            #pragma once
            class Other {};
            class LISSOM_EXPORT WriteBatch {};
            """)
        self.assertIn("/// \\file\n/// A group of changes.\n", out)
        self.assertIn("#pragma once\nclass Other {};\n"
                      "/// A group of changes.\n///\nclass LISSOM_EXPORT", out)

    def test_a_comment_describes_one_declaration(self) -> None:
        self.assertEqual(self.lines("""
            // Unlike Delete.
            void Put();
            void Delete();
            """), ["/// Unlike Delete.", "void Put();", "void Delete();"])

    def test_only_adjacent_overloads_refer_to_a_comment(self) -> None:
        self.assertEqual(self.lines("""
            // Reads.
            void Get(int a,
                     int b);
            void Get();

            void Get(int a);
            """), ["/// Reads.", "void Get(int a,", "int b);",
                   "/// \\details See the overload above.", "void Get();",
                   "void Get(int a);"])

    def test_a_comment_before_an_empty_line_describes_nothing(self) -> None:
        self.assertEqual(self.lines("// Reads.\n\nint a;"), ["int a;"])

    def test_a_comment_at_the_end_of_a_line_may_go_on(self) -> None:
        self.assertEqual(self.lines("""
            int a;  // One
                    // two.
            int b;
            """), ["int a;  ///< One", "///< two.", "int b;"])

    def test_each_error_gets_a_paragraph(self) -> None:
        self.assertEqual(self.lines("""
            // Reads. kNotFound: no key. It is not kAborted: never.
            // kDataLoss, kInternal: damage.
            void Get();
            """), ["/// Reads.", "///",
                   "/// kNotFound: no key. It is not kAborted: never.", "///",
                   "/// kDataLoss, kInternal: damage.", "void Get();"])

    def test_a_full_line_does_not_end_its_paragraph(self) -> None:
        full = "a" * 72
        self.assertNotIn("///", self.lines(f"// {full}.\n// Next.\nint a;"))
        self.assertIn("///", self.lines("// Short.\n// Next.\nint a;"))

    def test_lists_and_examples_keep_their_form(self) -> None:
        self.assertEqual(self.lines("""
            // - One,
            //   continued.
            // - Two.
            // Example:
            //   a < b;
            int a;
            """), ["/// <ul><li>One,", "///   continued.", "/// <li>Two.",
                   "/// </ul>", "///", "/// Example:", "/// \\code",
                   "/// a < b;", "/// \\endcode", "int a;"])

    def test_text_is_neither_html_nor_a_command(self) -> None:
        self.assertEqual(self.lines("// `a<b` & \\x @y --z\nint a;")[0],
                         r"/// <code>a&lt;b</code> &amp; \\x \@y \--z")

    def test_a_page_of_the_manual_becomes_a_link(self) -> None:
        self.assertEqual(
            self.lines("// See docs/disk-space.md.\nint a;")[0],
            '/// See <a href="../../docs/disk-space.html">'
            'docs/disk-space.md</a>.')

    def test_a_group_ends_at_an_empty_line(self) -> None:
        self.assertEqual(
            self.lines("// --- Gauges.\nint a;\n\nint b;"),
            ["/// \\name Gauges", "/// @{", "int a;", "/// @}", "int b;"])

    def test_special_members_need_a_comment_to_be_shown(self) -> None:
        self.assertEqual(self.lines("""
            C(const C&) = delete;
            C& operator=(C&& other);
            virtual ~C() = default;
            // Makes it.
            C() = default;
            ~C();  // Closes.
            """), ["/// Makes it.", "C() = default;", "~C();  ///< Closes."])

    def test_private_parts_are_left_out(self) -> None:
        out = self.whole("""
            // File.
            class C {
             private:
              int hidden;

              int secret;
             public:
              int shown;
            };
            """)
        self.assertIn("class C {\n public:\n  int shown;\n};\n", out)


if __name__ == "__main__":
    unittest.main()

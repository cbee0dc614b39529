"""Tests the page, the Markdown and the pictures of a comparison.

Usage: report_test.py LISSOM_COMPARE [arguments of unittest]

That program turns each result into the summary from which the reports are
made. lissom_compare_test checks that it also starts report.py.
"""
import json
import re
import subprocess
import sys
import tempfile
import unittest
from collections.abc import Sequence
from pathlib import Path
from typing import Any
from xml.etree import ElementTree

ROOT = Path(__file__).resolve().parents[3]
sys.path.insert(0, str(ROOT / "benchmarks/compare/report"))

import charts  # noqa: E402
from report import report  # noqa: E402
from summary import Json, ratio_text  # noqa: E402

PROGRAM = sys.argv.pop(1)
SVG = "{http://www.w3.org/2000/svg}"
LINE = '<g class="line">'


def example() -> Json:
    result: Json = json.loads(
        (ROOT / "tests/testdata/compare/result.json").read_bytes())
    return result


def result_with(**members: Any) -> Json:
    """Returns a result in which all other members are empty."""
    def emptied(json: Json) -> Json:
        return {name: emptied(value) if isinstance(value, dict)
                else type(value)() for name, value in json.items()}
    return emptied(example()) | {"program": "lissom_compare", "schema": 1,
                                 **members}


def engine(name: str, version: str) -> Json:
    return {"engine": name, "version": version, "settings": []}


def sample(engine: str, value: float, **members: Any) -> Json:
    return {"engine": engine, "round": 0, "value": value, "operations": 0,
            "seconds": 0, "cpu_seconds": 0, "found": 0, "others_cpus": 0,
            "busy": False, **members}


def cell(name: str, title: str, group: str, *samples: Json) -> Json:
    return {"id": name, "title": title, "group": group, "threads": 1,
            "samples": samples}


def headline_cell(name: str, title: str, group: str, plain: float = 1,
                  tuned: float = 1) -> Json:
    """Returns one round of the three engines of the headline."""
    return cell(name, title, group, sample("lissom", 800, operations=100),
                sample("rocksdb", plain), sample("rocksdb-tuned", tuned))


def latency(engine: str, operation: str, micros: dict[float, float],
            **members: Any) -> Json:
    return {"engine": engine, "operation": operation, "offered": 0, "done": 0,
            "round": 0, "busy": False,
            "percentiles": [{"percent": percent, "micros": value}
                            for percent, value in micros.items()], **members}


def draw(output: str, result: Json) -> str:
    with tempfile.TemporaryDirectory() as directory:
        given, summary = Path(directory, "result"), Path(directory, "summary")
        given.write_text(json.dumps(result))
        subprocess.run([PROGRAM, f"--render={given}", f"--summary={summary}"],
                       check=True)
        return report(output, json.loads(summary.read_bytes()))


def unbalanced_tag(markup: str) -> str:
    """Returns the first element that is closed wrongly or not at all."""
    opened: list[str] = []
    for closes, name, is_empty in re.findall("<(/?)([a-z0-9!]+)[^>]*?(/?)>",
                                             markup):
        if name in ("meta", "!doctype") or is_empty:
            continue
        if not closes:
            opened.append(name)
        elif not opened or opened.pop() != name:
            return f"/{name}"
    return opened[-1] if opened else ""


def texts_of(svg: str) -> list[str]:
    """Also checks that the picture is well-formed XML."""
    return [text.text or ""
            for text in ElementTree.fromstring(svg).iter(f"{SVG}text")]


class ReportTest(unittest.TestCase):
    def assert_has(self, text: str, *parts: str) -> None:
        for part in parts:
            self.assertIn(part, text)

    def assert_lacks(self, text: str, *parts: str) -> None:
        for part in parts:
            self.assertNotIn(part, text)

    def assert_balanced(self, markup: str) -> None:
        self.assertEqual(unbalanced_tag(markup), "")


class ExamplePageTest(ReportTest):
    html: str

    @classmethod
    def setUpClass(cls) -> None:
        cls.html = draw("html", example())

    def test_has_a_picture_for_each_question(self) -> None:
        self.assert_has(
            self.html, "<h1>lissom beside RocksDB and LevelDB</h1>",
            "<h2>How many times RocksDB</h2>", "<h2>Throughput over time</h2>",
            "<h2>Latency at a fixed load</h2>", "<h2>Amplification</h2>",
            "<h2>Processor and memory</h2>", "<h2>All figures</h2>",
            "<h2>How it was measured</h2>")
        # Two show ratios, two throughput over time, two latencies, two
        # amplification, two CPU time, and one memory.
        self.assertEqual(self.html.count("<svg "), 11)
        for one in example()["cells"]:
            self.assertIn(f"<tr><td>{one['title']}</td>", self.html)

    def test_is_self_contained(self) -> None:
        self.assert_lacks(self.html, "<script", "<link", "src=", "href",
                          "url(", "@import")
        # The name of SVG's namespace is never fetched.
        self.assertEqual(self.html.count("://"),
                         self.html.count('xmlns="http://www.w3.org/2000/svg"'))

    def test_closes_what_it_opens(self) -> None:
        self.assert_balanced(self.html)
        self.assert_balanced(draw("headline", example()))
        self.assertEqual(unbalanced_tag("<p><b></p></b>"), "/p")

    def test_repeats_no_id(self) -> None:
        ids = re.findall(' id="(.*?)"', self.html)
        self.assertEqual(len(ids), len(set(ids)))

    def test_fits_a_phone_and_a_dark_theme(self) -> None:
        self.assert_has(self.html, 'name="viewport"', 'viewBox="0 0 400 ',
                        "@media (prefers-color-scheme:dark)")

    def test_every_colour_of_a_chart_has_a_dark_one(self) -> None:
        colours = set(re.findall(r"(?:fill|stroke): #\w+", " ".join(
            re.findall(' style="(.*?)"', self.html))))
        self.assertGreater(len(colours), 5)
        for colour in colours:
            self.assertIn(f"[style*='{colour}']", charts.STYLE)

    def test_marks_cells_that_were_always_disturbed(self) -> None:
        self.assert_has(self.html, ">Seeks *</text>", ">Forward scan</text>")

    def test_says_how_many_slices_were_thrown_away(self) -> None:
        self.assertIn("10 of 114 slices", self.html)

    def test_says_what_may_not_be_quoted(self) -> None:
        self.assertIn("This is the quick comparison", self.html)
        self.assertIn("quick run", draw("headline", example()))
        result = result_with(mode="standard")
        self.assertNotIn('class="warn"', draw("html", result))
        self.assertNotIn("Do not quote", draw("headline", result))
        self.assertIn("built with its debug checks",
                      draw("html", result | {"checks_on": True}))


class OutputsTest(ReportTest):
    def test_escapes_what_the_system_or_the_file_says(self) -> None:
        evil = "<script>alert('x')</script>&\""
        result = example()
        result.update(label=evil, date=evil, command=evil, lissom_commit=evil,
                      notes=[evil])
        result["machine"] |= {"cpu": evil, "kernel": evil}
        result["cells"][0]["title"] = evil
        result["engines"][0] |= {"engine": evil,
                                 "settings": [{"name": evil, "value": evil}]}
        for series in result["series"]:
            series["cell"] = evil
        for one in result["cells"]:
            one["samples"][0]["engine"] = evil
        html = draw("html", result)
        self.assertNotIn("<script", html)
        self.assertIn("&lt;script&gt;alert(&#39;x&#39;)", html)
        self.assert_balanced(html)
        self.assertNotIn("<script", draw("headline", result))
        self.assertNotRegex(draw("markdown", result), r"(?<!\\)<")

    def test_text_in_a_picture_stays_text(self) -> None:
        names = ["$a^b$", r"$\frac$", r"\$5", "<b>&amp;", "日本語", '<g id="x">']
        result = result_with(cells=[
            headline_cell(name, f"{name}: load", "shapes")
            for name in names + ["bell\a and\nbreak"]])
        texts = texts_of(draw("headline", result))
        for name in names + ["bell  and break"]:
            self.assertIn(name, texts)

    def test_text_in_markdown_stays_text(self) -> None:
        title = "a|b *c* _d_ e_f `g` [h](i) $j$ &lt;\nk\\"
        escaped = r"a\|b \*c\* \_d\_ e_f \`g\` \[h\](i) \$j\$ \&lt; k\\"
        result = result_with(cells=[headline_cell("x", title, "read")],
                             notes=[title])
        self.assert_has(draw("markdown", result), f"\n| {escaped} | ",
                        f"\n- {escaped}\n")

    def test_an_empty_result_has_a_page_and_a_headline(self) -> None:
        self.assert_balanced(draw("html", result_with()))
        self.assert_balanced(draw("headline", result_with()))
        self.assertEqual(draw("latency", result_with()), "")
        self.assertEqual(draw("growth", result_with()), "")

    def test_markdown_has_the_tables_of_the_manual(self) -> None:
        text = draw("markdown", result_with(
            mode="standard",
            engines=[engine("lissom", "1.0"),
                     engine("rocksdb", "11.8.1, assertions off")],
            cells=[cell("uncached_readrandom", "Misses", "uncached",
                        sample("lissom", 1_234_000),
                        sample("rocksdb", 100_000),
                        sample("rocksdb-tuned", 2_468_000, busy=True),
                        sample("lissom-defaults", 150_000),
                        sample("null", 9e9),
                        sample("lissom", 400_000, round=1),
                        sample("rocksdb", 50_000, round=1))],
            latencies=[latency("lissom", "get", {99.9: 2.5, 100: 260},
                               offered=70_000, done=70_000)],
            amplifications=[{"engine": "rocksdb", "cell": "load", "round": 0,
                             "put_bytes": 100, "written_bytes": 460,
                             "live_bytes": 50, "disk_bytes": 53}],
            memory=[{"engine": "lissom", "phase": "write",
                     "peak_bytes": 160 << 20}]))
        self.assert_has(
            text,
            "| operations a second | lissom | RocksDB 11.8.1 |\n"
            "|---|---|---|\n| Random reads, compressed and not cached "
            "| 817 k (n=2) | 75.0 k (n=2) |\n\n",
            "- RocksDB 11.8.1, assertions off.\n",
            " | lissom | RocksDB | ÷ the better RocksDB | ÷ RocksDB "
            "| ÷ RocksDB (tuned) |\n|---|---|---|---|---|---|\n"
            "| Misses | 817 (400–1,230; n=2) | 75.0 (50.0–100; n=2) "
            "| **0.50 (n=1)\\*** | 10.2 (8.0–12.3; n=2) "
            "| **0.50 (n=1)\\*** |\n"
            "| Misses (defaults) | 150 (n=1) | 75.0 (50.0–100; n=2) | "
            "| 1.50 (n=1) | **0.06 (n=1)\\*** |\n\n",
            "| lissom's speed | ÷ RocksDB (tuned) |\n|---|---|\n"
            "| Misses | 0.50 (n=1)\\* |\n",
            "| p99.9 | maximum |\n|---|---|---|\n"
            "| get, 70.0 k/s: lissom | 2.50 (n=1) | 260 (n=1) |\n",
            "with the log | RocksDB |\n|---|---|\n| load | 4.60 (n=1) |\n",
            "live byte | RocksDB |\n|---|---|\n| load | 1.06 (n=1) |\n",
            "| Writing | 160 (n=1) |\n")
        self.assertRegex(text, r"\A## For README\.md")
        self.assertRegex(draw("markdown", example()), r"\A\*\*Do not publish")
        self.assertNotIn("|", draw("markdown", result_with()))

    def test_every_output_has_the_real_rows_and_their_size(self) -> None:
        result = result_with(
            engines=[engine("lissom", "1.0"), engine("rocksdb", "11.8.1")],
            cells=[cell("real_rows_readrandom", "Rows", "real",
                        sample("lissom", 220_000), sample("rocksdb", 100_000),
                        sample("lissom-old", 130_000))],
            table_sizes=[
                {"engine": name, "data": "JSON rows",
                 "live_bytes": 400_000_000, "table_bytes": size * 1_000_000}
                for name, size in (("lissom", 75), ("rocksdb", 100),
                                   ("lissom-old", 95))])
        self.assert_has(
            draw("markdown", result),
            "| Random reads of JSON rows, not cached | 220 k (n=1) "
            "| 100 k (n=1) |\n| Size of the tables with the JSON rows "
            "| 75.0 MB (n=1) | 100.0 MB (n=1) |\n",
            "| JSON rows | 75.0 MB (0.75) | 100.0 MB (1.00) "
            "| 95.0 MB (0.95) |\n")
        self.assert_has(draw("headline", result), "JSON rows take 0.75 times",
                        ">uncached reads of JSON rows†<")
        html = draw("html", result)
        self.assertIn(">0.75×<", html)
        self.assert_balanced(html)

    def test_headline_is_against_the_better_rocksdb_of_a_phase(self) -> None:
        result = result_with(
            cells=[headline_cell("readrandom", "Reads", "read", 100, 160),
                   headline_cell("a", "chain: load", "shapes", 400, 100),
                   headline_cell("b", "chain: mixed", "shapes", 50, 100),
                   headline_cell("c", "queue: mixed", "shapes", 1600, 100)],
            java_jobs=[{"workload": "flink", "pairs": 7, "median": 2.2,
                        "min": 1.9, "max": 2.3}])
        svg = draw("headline", result)
        self.assertRegex("\n".join(texts_of(svg)), "(?s)" + ".*".join(
            re.escape(f"\n{row}\n") for row in (
                "mean of all 3 phases\n2.0×", "blockchain state\n4.0×",
                "message queues\n0.50×", "a job of Flink\n2.2×\n7",
                "cached random reads\n5.0×")))
        self.assertEqual(svg.count(">RocksDB = 1<"), 3)
        self.assertNotIn("†", svg)
        self.assertIn("<b>5.0×</b><span>tuned RocksDB's", draw("html", result))
        self.assertIn("beside the better RocksDB | 3 | 2.00 | 0.50 |",
                      draw("markdown", result))

    def test_every_output_says_who_did_not_sustain_the_rate(self) -> None:
        runs = []
        for done in (1000, 995, 980):
            runs += [latency("lissom", "tails_get", {99.9: 5}, offered=1000,
                             done=1000, p99_by_second=[1, 2]),
                     latency("rocksdb", "tails_get", {99.9: 5}, offered=1000,
                             done=done, p99_by_second=[3, 4])]
        result = result_with(latencies=runs)
        svg = draw("latency", result)
        for text in (draw("markdown", result), draw("html", result), svg):
            self.assertEqual(text.count("did not sustain"), 1)
            self.assertIn("RocksDB did not sustain 1.00 k/s", text)
        self.assertEqual(svg.count(LINE), 2)
        self.assert_balanced(svg)

    def test_every_output_has_the_figures_of_the_volume(self) -> None:
        result = result_with(latencies=[
            latency(name, operation, {99.9: micros / 2, 100: micros},
                    done=1000, round=round, p99_by_second=[1, 2],
                    worst_second=worst_second)
            for round in (0, 1)
            for name, micros, worst_second in (
                ("lissom", 2000 * (round + 1), 500), ("rocksdb", 10**6, 0))
            for operation in ("volume_get", "volume_full_speed")])
        markdown, html = draw("markdown", result), draw("html", result)
        self.assert_has(
            markdown,
            "| get on the volume: maximum, ms | 3.00 (2.00–4.00; n=2) | "
            "1,000 (1,000–1,000; n=2) | 0.003 (0.002–0.004; n=2) |",
            "% of the mean | 50.0 (50.0–50.0; n=2) | 0 (0–0; n=2) | |")
        for text in (markdown, html):
            self.assert_has(text, "get on the volume: p99.9, ms",
                            "full speed: longest put, ms")
            self.assertNotIn("CompactRange", text)
        self.assert_balanced(html)
        self.assertEqual(draw("latency", result).count(LINE), 2)

    def test_growth_has_bytes_per_put_and_no_unfinished_size(self) -> None:
        svg = draw("growth", result_with(
            cells=[headline_cell("size_1_load", "small: load", "sizes"),
                   headline_cell("size_1_mixed", "small: mixed", "sizes"),
                   headline_cell("size_6_load", "unfinished: load", "sizes")],
            size_bytes=[{"engine": "lissom", "shape": "small", "round": 0,
                         "written": 300_000, "closed_files": 0,
                         "peak_files": 0, "peak_allocated": 0,
                         "peak_memory": 0}]))
        self.assertIn(">2.00 k, n=1<", svg)
        self.assertNotIn("unfinished", svg)
        self.assert_balanced(svg)


class ChartsTest(ReportTest):
    def test_ratios_have_two_digits(self) -> None:
        self.assertEqual([ratio_text(ratio) for ratio in (4.24, 0.5, 18.3)],
                         ["4.2×", "0.50×", "18×"])

    def test_a_bar_is_as_long_as_its_value(self) -> None:
        picture = charts.Picture("t")
        picture.bars([charts.Bar("a", "lissom", 50, "50"),
                      charts.Bar("a", "rocksdb", 100, "100")])
        sizes = []
        for path in ElementTree.fromstring(picture.svg()).iter(f"{SVG}path"):
            numbers = [float(n) for n in re.findall(r"[-.\d]+",
                                                    path.attrib["d"])]
            xs, ys = numbers[::2], numbers[1::2]
            sizes.append((round(max(xs) - min(xs)), round(max(ys) - min(ys)),
                          path.attrib["style"].split(";")[0]))
        self.assertIn((159, 16, f"fill: {charts.ENGINES['lissom'].light}"),
                      sizes)
        self.assertIn((318, 16, f"fill: {charts.ENGINES['rocksdb'].light}"),
                      sizes)

    def test_charts_survive_empty_and_flat_data(self) -> None:
        flat: list[Sequence[float]] = [[], [0], [0, 0], [5]]
        cases: list[charts.Lines] = [{}]
        cases += [{"lissom": ([0] * len(ys), ys)} for ys in flat]
        for lines in cases:
            picture = charts.Picture("")
            picture.plot(lines, "", "")
            picture.plot(lines, "", "", logarithmic=True)
            picture.plot(lines, "", "", logarithmic=True, places=["p50"])
            svg = picture.svg()
            self.assert_balanced(svg)
            self.assert_lacks(svg, "nan", "inf")
        picture = charts.Picture("")
        picture.bars([])
        picture.bars([charts.Bar("a", "lissom", 0, "0")])
        picture.ratio_bars([("a", {"least": 0, "lower": 0, "median": 0,
                                   "upper": 0, "most": 0,
                                   "disturbed": False})])
        self.assert_balanced(picture.svg())


if __name__ == "__main__":
    unittest.main()

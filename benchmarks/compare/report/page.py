"""The charts of the HTML page. page.html has its text and its tables."""
from collections.abc import Iterator
from pathlib import Path

import jinja2

from charts import STYLE, Bar, Lines, Picture
from summary import ANCHOR, GROUPS, Json, anchor_ratio, cells_of, ratio_text

CPU_CHARTS = {
    "Processor time a write": ["write"],
    "Processor time a read": ["read", "uncached"],
    "Processor time an operation, real data": ["real"],
    "Processor time an operation, other workloads": [
        "transactions", "writers", "ycsb", "large", "features", "beyond"],
}

# Pictures with their captions.
Charts = Iterator[tuple[Picture, str]]


def bar_chart(title: str, bars: list[Bar], caption: str = "",
              scale_each: bool = False) -> Charts:
    if bars:
        picture = Picture(title)
        picture.bars(bars, scale_each)
        yield picture, caption


def ratio_charts(summary: Json) -> Charts:
    for group, title in GROUPS.items():
        rows = [(cell["title"], ratio) for cell in cells_of(summary, group)
                if (ratio := anchor_ratio(cell))]
        if rows:
            picture = Picture(f"{title}: times RocksDB's throughput")
            picture.ratio_bars(rows)
            yield picture, ""


def time_charts(summary: Json) -> Charts:
    """Draws each engine's run of median length, for each cell with series."""
    for name, cell in summary["cells"].items():
        lines: Lines = {}
        for engine in summary["measured_engines"]:
            runs = sorted((run for run in summary["series"]
                           if (run["cell"], run["engine"]) == (name, engine)
                           and len(run["values"]) > 1),
                          key=lambda run: len(run["values"]))
            if runs:
                run = runs[len(runs) // 2]
                lines[engine] = ([(i + 0.5) * run["interval_seconds"] for i
                                  in range(len(run["values"]))], run["values"])
        if lines:
            picture = Picture(cell["title"])
            picture.plot(lines, "seconds", "operations a second")
            yield picture, ""


def latency_charts(summary: Json) -> Charts:
    for operation in summary["latencies"].values():
        curves = operation["curves"]
        places = [f"p{one['percent']:g}" if one["percent"] < 100 else "max"
                  for one in curves[0]["percentiles"]]
        picture = Picture(f"Latency: {operation['title']}")
        picture.plot({curve["engine"]: (
            range(len(places)),
            [micros["median"] for micros in curve["percentiles"]])
            for curve in curves},
            "percentile", "microseconds", logarithmic=True, places=places)
        done = ", ".join(
            f"{curve['engine']} {curve['done']} (n={curve['samples']})"
            for curve in curves)
        yield picture, " ".join([f"Offered: {curves[0]['rate']}.",
                                 f"Done: {done}.", *operation["warnings"]])


def figure_bars(figures: list[Json], unit: str = "") -> list[Bar]:
    """Labels a bar with its ratio to RocksDB, if the figure has one."""
    return [Bar(row["label"], row["engine"], row["value"],
                f"{row['ratio']:.2f}×"
                if row.get("ratio") and row["engine"] != ANCHOR
                else row["text"] + unit) for row in figures]


def amplification_charts(summary: Json) -> Charts:
    for member, title in (("written", "Bytes written a byte put"),
                          ("on_disk", "Bytes on disk a live byte")):
        yield from bar_chart(title, figure_bars(summary[member]))


def size_charts(summary: Json) -> Charts:
    return bar_chart("Compacted tables", figure_bars(summary["table_sizes"]))


def cost_charts(summary: Json) -> Charts:
    for title, groups in CPU_CHARTS.items():
        yield from bar_chart(title, [
            Bar(cell["title"], engine, figures["cpu_micros"]["median"],
                figures["cpu_micros"]["texts"][0] + " us")
            for cell in cells_of(summary, *groups)
            for engine, figures in cell["engines"].items() if engine != "null"
        ], "User and system, background threads included. Each group has a "
            "scale of its own.", scale_each=True)
    yield from bar_chart(
        "Peak memory of the process", figure_bars(summary["memory"], " MiB"),
        "Resident at its highest, with a warm cache for the reads. The cache "
        "may be as large for each; files that are mapped count as memory.")


def html(summary: Json) -> str:
    environment = jinja2.Environment(
        loader=jinja2.FileSystemLoader(Path(__file__).parent), autoescape=True,
        undefined=jinja2.StrictUndefined, trim_blocks=True, lstrip_blocks=True,
        keep_trailing_newline=True)
    charts = {draw.__name__: list(draw(summary)) for draw in (
        ratio_charts, time_charts, latency_charts, amplification_charts,
        size_charts, cost_charts)}
    return environment.get_template("page.html").render(
        summary | charts, chart_style=STYLE, anchor_ratio=anchor_ratio,
        ratio_text=ratio_text,
        peers=[name for engine, name in summary["peer_names"].items()
               if engine in summary["measured_engines"]])

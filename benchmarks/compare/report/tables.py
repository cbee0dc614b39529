"""The Markdown tables of README.md and docs/performance.md."""
import re
from collections.abc import Iterable, Iterator

from summary import (ANCHOR, GROUPS, OURS, Json, asterisk, cells_of,
                     display_name, json_row_sizes, variant_text)

README_ROWS = {
    "fillsync": "Synced writes",
    "fillrandom_settled": "Random writes, with their compactions",
    "readrandom": "Random reads, cached",
    "uncached_readrandom": "Random reads, compressed and not cached",
    "real_rows_readrandom": "Random reads of JSON rows, not cached",
    "seekrandom": "Seeks, cached",
    "readseq": "Forward scan, cached",
}

# The title of a row, the title of a column, and the text where they meet.
Field = tuple[str, str, str]


class Bold(str):
    """Text that `escape` prints in bold."""


def escape(text: str) -> str:
    """Returns Markdown that shows the text as it is, on one line."""
    # An underscore within a word means nothing, and stays readable.
    markup = r"[\\`*\[\]<|~$]|&(?=#?\w+;)|(?<![^\W_])_|_(?![^\W_])"
    escaped = re.sub(markup, r"\\\g<0>", " ".join(text.split()))
    return f"**{escaped}**" if isinstance(text, Bold) else escaped


def table(heading: str, corner: str, fields: Iterable[Field]) -> str:
    """Orders rows and columns by their first use. No fields give no table."""
    texts = {(row, column): text for row, column, text in fields}
    rows = dict.fromkeys(row for row, _ in texts)
    columns = dict.fromkeys(column for _, column in texts)

    def line(*fields: str) -> str:
        return "|" + "".join(f" {escape(field)} |" if field else " |"
                             for field in fields) + "\n"

    body = "".join(line(row, *(texts.get((row, column), "")
                               for column in columns)) for row in rows)
    return body and (f"{heading}\n\n{line(corner, *columns)}"
                     f"|{'---|' * (1 + len(columns))}\n{body}\n")


def terminal_table(heading: str, rows: list[list[str]]) -> str:
    """Gives a table of the terminal the signs of the other tables."""
    header = [re.sub("^x ", "÷ ", title) for title in rows[0]]
    return table(heading, header[0], (
        (row[0], column, text.replace(" - ", "–"))
        for row in rows[1:] for column, text in zip(header[1:], row[1:])))


def spread_text(spread: Json) -> str:
    """Returns "1.5 (1.2–1.7; n=5)", or "1.5 (n=1)"."""
    median, least, most = spread["texts"]
    if spread["count"] == 1:
        return f"{median} (n=1)"
    return f"{median} ({least}–{most}; n={spread['count']})"


def ratios_text(ratio: Json) -> str:
    digits = 2 if ratio["median"] < 2 else 1
    texts = [f"{ratio[key]:.{digits}f}" for key in ("median", "least", "most")]
    return spread_text(ratio | {"texts": texts}) + asterisk(ratio)


def bold_if_behind(ratio: Json) -> str:
    text = ratios_text(ratio)
    return Bold(text) if ratio["median"] < 1 else text


def readme_fields(summary: Json) -> Iterator[Field]:
    columns = {}
    for facts in summary["engines"]:
        engine, version = facts["engine"], facts["version"].split(",")[0]
        if engine in summary["peer_names"]:
            columns[engine] = f"{display_name(summary, engine)} {version}"
        elif engine in (OURS, "rocksdb-tuned"):
            columns[engine] = display_name(summary, engine)
    for cell, title in README_ROWS.items():
        engines = summary["cells"].get(cell, {}).get("engines", {})
        for engine, column in columns.items():
            if engine in engines:
                values = engines[engine]["values"]
                yield title, column, (
                    f"{values['texts'][0]} (n={values['count']})"
                    + asterisk(engines[engine]))
    sizes = json_row_sizes(summary)
    for engine, column in columns.items():
        if engine in sizes:
            yield ("Size of the tables with the JSON rows", column,
                   f"{sizes[engine]['text']} (n=1)")


def conditions(summary: Json) -> str:
    machine = summary["machine"]
    text = escape(
        f"{machine['cpu']}, {machine['cores']} processors, "
        f"{summary['date'][:10]}, "
        f"commit {summary['lissom_commit'] or 'unknown'}. {summary['label']} "
        f"{summary['slices_thrown_away']} of {summary['slices']} samples were "
        "discarded because other processes disturbed them; an asterisk marks "
        "a figure without an undisturbed sample. Ratios below 1 are bold, and "
        "n is the number of samples.")
    items = [f"{display_name(summary, facts['engine'])} {facts['version']}."
             for facts in summary["engines"]
             if facts["engine"] in summary["peer_names"]]
    return (f"## For docs/performance.md\n\n{text}\n\n" + "".join(
        f"- {escape(item)}\n" for item in items + summary["notes"]) + "\n")


def speed_fields(summary: Json, cell: Json, ours: str,
                 behind: list[Field]) -> Iterator[Field]:
    """Yields the row of lissom or a variant, and collects where it loses."""
    row, engines = cell["title"] + variant_text(ours), cell["engines"]
    yield row, "lissom", spread_text(engines[ours]["thousands"])
    yield row, "RocksDB", (spread_text(engines[ANCHOR]["thousands"])
                           if ANCHOR in engines else "")
    ratios = engines[ours]["ratios"]
    if ours == OURS and cell["has_tuned_pair"]:
        yield (row, "÷ the better RocksDB",
               bold_if_behind(ratios[cell["better_anchor"]]))
    for other, ratio in ratios.items():
        if not other.startswith(OURS) and other != "null":
            column = "÷ " + display_name(summary, other)
            yield row, column, bold_if_behind(ratio)
            if ratio["median"] < 1:
                behind.append((row, column, ratios_text(ratio)))


def speed_tables(summary: Json) -> Iterator[str]:
    behind: list[Field] = []
    for group, title in GROUPS.items():
        yield table(f"### {title}", "thousand operations a second", (
            field for cell in cells_of(summary, group)
            for engine in cell["engines"] if engine.startswith(OURS)
            for field in speed_fields(summary, cell, engine, behind)))
    yield table("### Where lissom is behind", "lissom's speed", behind)


def latency_tables(summary: Json) -> Iterator[str]:
    volume, operations = summary["volume_table"], summary["latencies"].values()
    if volume["rows"]:
        yield terminal_table(f"### {volume['title']}", volume["rows"])
    yield table("### Latency", "microseconds", (
        (f"{operation['title']}, {curve['rate']}: "
         + display_name(summary, curve["engine"]) + asterisk(curve),
         f"p{micros['percent']:g}" if micros["percent"] < 100 else "maximum",
         spread_text(micros))
        for operation in operations for curve in operation["curves"]
        for micros in curve["percentiles"]))
    for operation in operations:
        for warning in operation["warnings"]:
            yield escape(Bold(warning)) + "\n\n"


def byte_tables(summary: Json) -> Iterator[str]:
    for member, heading, corner in (
            ("written", "Bytes written", "for each byte put, with the log"),
            ("on_disk", "Bytes on disk", "for each live byte"),
            ("table_sizes", "Compacted tables", "bytes (÷ RocksDB's), n=1"),
            ("memory", "Memory", "MiB at the peak")):
        yield table(f"### {heading}", corner, (
            (row["label"], display_name(summary, row["engine"]),
             f"{row['text']} ({row['ratio']:.2f})" if row.get("ratio")
             else f"{row['text']} (n={row['samples']})")
            for row in summary[member]))
    if summary["shape_tables"]:
        yield "### Times, bytes and means of the workloads\n\n"
    for shapes in summary["shape_tables"]:
        yield terminal_table(f"#### {shapes['title']}", shapes["rows"])


def markdown(summary: Json) -> str:
    """Returns the tables under headings that name the files they are for."""
    warning = ("**Do not publish this: it is not the standard or the full "
               "comparison of a release build.**\n\n")
    return "".join([
        "" if summary["publishable"] else warning,
        table("## For README.md", "operations a second",
              readme_fields(summary)),
        conditions(summary), *speed_tables(summary), *latency_tables(summary),
        *byte_tables(summary)])

"""The pictures of the README and the manual: headline, latency and growth."""
from charts import Bar, Picture
from summary import ANCHOR, OURS, Json, asterisk, json_row_sizes, ratio_text

# What a newcomer calls a shape or a Java job.
PLAIN_NAMES = {
    "chain": "blockchain state",
    "metrics": "time series",
    "paths": "file index",
    "edges": "graph edges",
    "queue": "message queues",
    "state": "stream state",
    "versions": "versioned rows",
    "windows": "event windows",
    "journal": "replicated log",
    "objects": "large objects",
    "key-value": "Kafka Streams: key-value",
    "window": "Kafka Streams: windows",
    "session": "Kafka Streams: sessions",
    "partitions": "Kafka Streams: 100 stores",
    "topology": "Kafka Streams: topology",
    "flink": "a job of Flink",
    "spark": "a query of Spark",
}


def finish(picture: Picture, summary: Json) -> str:
    rocksdb = "".join(f"RocksDB {facts['version']}; " for facts
                      in summary["engines"] if facts["engine"] == ANCHOR)
    picture.paragraph(f"{rocksdb}{summary['machine']['cores']} CPUs; "
                      f"{summary['date'][:10]}.")
    return picture.svg()


def draw_ratios(picture: Picture, title: str, method: str, rows: list[Json],
                begins_with_mean: bool = False) -> None:
    if not rows:
        return
    bars_left, bars_right, ratios_right = 204, 312, 354
    picture.separator()
    picture.heading(title)
    picture.paragraph(method)
    picture.y += 20
    axes = picture.ratio_axes(bars_left, bars_right, rows, 20, 10)
    one = axes.transData.transform((1, 0))[0]
    picture.text(one + 4, -5, "RocksDB = 1", "dim", "right")
    picture.text(ratios_right, -5, "ratio", "dim", "right")
    picture.text(picture.width, -5, "n", "dim", "right")
    for row in rows:
        label = (str(PLAIN_NAMES.get(row["name"], row["name"]))
                 + ("" if row["has_tuned_pair"] else "†") + asterisk(row))
        is_mean = begins_with_mean and row is rows[0]
        picture.text(0, 14, label, "strong" if is_mean else "plain")
        picture.text(ratios_right, 14, ratio_text(row["median"]), "strong",
                     "right")
        picture.text(picture.width, 14, str(row["count"]), "dim", "right")
        picture.y += 20


def headline(summary: Json) -> str:
    """Draws the main ratios to the better RocksDB, and the Java jobs."""
    picture = Picture("Speed, in multiples of RocksDB's", alone=True,
                      width=376)
    if not summary["publishable"]:
        kind = "debug" if summary["checks_on"] else summary["mode"]
        picture.paragraph(f"Do not quote this {kind} run.")
    draw_ratios(picture, "Whole workloads",
                "Models of applications, by CPU time including all "
                "background work. Each is the geometric mean of its phases.",
                summary["shape_means"], begins_with_mean=True)
    draw_ratios(picture, "Jobs of Java engines",
                "By CPU time without the JIT compiler, compared with the "
                "RocksDB that each engine comes with.",
                [{"name": job["workload"], "count": job["pairs"],
                  "least": job["min"], "median": job["median"],
                  "most": job["max"], "has_tuned_pair": True,
                  "disturbed": False} for job in summary["java_jobs"]])
    draw_ratios(picture, "Single operations",
                "One thread, by wall time. Cached reads are of "
                f"{summary['read_keys']:,} keys; {summary['write_keys']:,} "
                "are written.", summary["headline_cells"])
    picture.separator()
    method = ("A bar is the median of n pairs of runs, and its line is their "
              "range. Each group has its own scale. Outside Java, each phase "
              "or operation is compared with the faster of a plain and a "
              "tuned RocksDB.")
    rows = summary["shape_means"] + summary["headline_cells"]
    if not all(row["has_tuned_pair"] for row in rows):
        method += " † No tuned RocksDB took part."
    if any(row["disturbed"] for row in rows):
        method += " * Other programs disturbed the runs."
    picture.paragraph(method)
    sizes = json_row_sizes(summary)
    if OURS in sizes and ANCHOR in sizes:
        picture.paragraph(
            f"The tables of the JSON rows take {sizes[OURS]['ratio']:.2f} "
            f"times RocksDB's bytes with LZ4 ({sizes[OURS]['text']} : "
            f"{sizes[ANCHOR]['text']}; n=1).")
    return finish(picture, summary)


def latency(summary: Json) -> str:
    """Draws the part `tails`, or else `latency`. Empty without both."""
    has_tails = "tails_get" in summary["latencies"]
    part = "tails" if has_tails else "volume"
    operations = {calls: summary["latencies"][f"{part}_{name}"]
                  for calls, name in (("Gets", "get"), ("Puts", "put"))
                  if f"{part}_{name}" in summary["latencies"]}
    if "Gets" not in operations:
        return ""
    picture = Picture("Latency at a fixed rate", alone=True)
    for calls, operation in operations.items():
        picture.heading(f"{calls} at {operation['curves'][0]['rate']}")
        picture.plot({curve["engine"]: (
            range(len(curve["p99_by_second"])),
            [micros / 1000 for micros in curve["p99_by_second"]])
            for curve in operation["curves"]},
            "seconds", "p99 of each second, in milliseconds", logarithmic=True)
    setting = ("One thread gets and puts real records in turn." if has_tails
               else "The database is on an emulated cloud volume.")
    counts = "".join(f"; {curve['engine']}: n={curve['samples']}"
                     + (", all disturbed" if curve["disturbed"] else "")
                     for curve in operations["Gets"]["curves"])
    picture.paragraph(
        f"Less is better. {setting} Each call is timed from when it was due. "
        f"A line is the run with the median p99.9 of n runs{counts}.")
    # In the tails, Gets and puts share a thread, so they fall behind together.
    for calls in ["Gets"] if has_tails else list(operations):
        for warning in operations[calls]["warnings"]:
            picture.paragraph(warning)
    return finish(picture, summary)


def growth(summary: Json) -> str:
    """Draws the part `sizes`. Empty if it was not measured."""
    if not summary["growth"]:
        return ""
    picture = Picture("As a database grows", alone=True)
    for cell, title in (
            ("load", "Loading: puts a second"),
            ("mixed", "Mixed work: Gets and puts a second"),
            ("written", "Bytes written for each put; less is better")):
        picture.heading(title)
        picture.bars(
            Bar(size["shape"], engine, figures["values"]["median"],
                f"{figures['values']['texts'][0]}{asterisk(figures)}, "
                f"n={figures['values']['count']}")
            for size in summary["growth"]
            for engine, figures in size[cell]["engines"].items())
    picture.paragraph(
        "A bar is the median of n runs with real records; an asterisk means "
        "that other programs disturbed all of them. Sizes are before "
        "compression. Seconds are processor time with all background work. "
        "Bytes include the log and compactions.")
    return finish(picture, summary)

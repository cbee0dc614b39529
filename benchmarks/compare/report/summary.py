"""The names and look-ups in a summary that several reports share."""
from typing import Any

Json = dict[str, Any]

OURS = "lissom"
ANCHOR = "rocksdb"

# The titles of the groups of cells, in the order in which they are shown.
GROUPS = {
    "write": "Writing",
    "read": "Reading",
    "latency": "Writing to an emulated cloud volume",
    "transactions": "Transactions of many threads",
    "uncached": "Reading more than the cache holds",
    "real": "Real data, more than the cache holds",
    "shapes": "Shapes of programs",
    "deep": "A deep tree",
    "cold": "Reads from the disk",
    "writers": "Writers in 1 to 64 threads",
    "sizes": "Real records at three sizes",
    "tails": "The load before the fixed rate",
    "ycsb": "YCSB",
    "sized": "Values of 1 to 10 KB that do not compress",
    "text": "Text in values of 600 bytes to 10 KB",
    "library": "A service with four column families",
    "huge": "Loading and reading more than the memory holds",
    "large": "Large values",
    "features": "Transactions, ingestion and backups",
    "beyond": "Data larger than memory",
}


def cells_of(summary: Json, *groups: str) -> list[Json]:
    return [cell for group in groups for cell in summary["cells"].values()
            if cell["group"] == group]


def anchor_ratio(cell: Json) -> Json | None:
    """Returns lissom's ratio to RocksDB, if they have a paired run."""
    ratios: dict[str, Json] = cell["engines"].get(OURS, {}).get("ratios", {})
    return ratios.get(ANCHOR)


def json_row_sizes(summary: Json) -> dict[str, Json]:
    return {size["engine"]: size for size in summary["table_sizes"]
            if size["is_json_rows"]}


def variant_text(engine: str) -> str:
    """Returns " (tuned)" for "rocksdb-tuned", and nothing for "rocksdb"."""
    variant = engine.partition("-")[2]
    return f" ({variant})" if variant else ""


def display_name(summary: Json, engine: str) -> str:
    """Returns "RocksDB (tuned)" for "rocksdb-tuned"."""
    base = engine.partition("-")[0]
    return str(summary["peer_names"].get(base, base)) + variant_text(engine)


def ratio_number(ratio: float) -> str:
    """Returns two digits, such as "0.50", "4.2" or "18"."""
    return f"{ratio:.{2 if ratio < 0.95 else 1 if ratio < 9.95 else 0}f}"


def ratio_text(ratio: float) -> str:
    return ratio_number(ratio) + "×"


def asterisk(figure: Json) -> str:
    """Marks a figure of which other programs disturbed all samples."""
    return "*" if figure["disturbed"] else ""

"""Prints one report of a comparison.

Usage: report.py html|markdown|headline|latency|growth SUMMARY

lissom_compare runs this program, and its flag --summary writes the same input.
The summary has all medians and ratios; ../reports.cc describes it.
"""
import json
import sys

import tables
from summary import Json


def report(output: str, summary: Json) -> str:
    if output == "markdown":
        return tables.markdown(summary)
    # Importing matplotlib takes far longer than writing the Markdown.
    import page
    import pictures
    return {"html": page.html, "headline": pictures.headline,
            "latency": pictures.latency,
            "growth": pictures.growth}[output](summary)


if __name__ == "__main__":
    with open(sys.argv[2], "rb") as file:
        sys.stdout.buffer.write(report(sys.argv[1], json.load(file)).encode())

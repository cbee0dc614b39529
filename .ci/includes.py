#!/usr/bin/python3
"""Compiles each source and each header alone.

    .ci/includes.py BUILD JOBS

Batches and precompiled headers hide missing includes. BUILD has neither: it
was configured with the preset `alone`. `./dev check includes` calls this.
"""
import json
import re
import shlex
import subprocess
import sys
from concurrent.futures import ThreadPoolExecutor
from dataclasses import dataclass
from pathlib import Path

ROOT = Path(__file__).resolve().parents[1]
FOLDERS = ["include", "util", "table", "db", "src", "tests", "benchmarks"]
# The headers that a program may use together, and in strict ISO C++.
LIBRARY = re.compile(r"(include|util|table|db|src/testing|src/cluster)/")
INCLUDE = re.compile(r'^#include "(.*)"', re.MULTILINE)


@dataclass
class Compilation:
    name: str
    compiler: list[str]
    includes: list[Path]


def compilers_of_sources(build: Path) -> dict[Path, list[str]]:
    """Returns the compiler and its flags for each source of ours."""
    compilers: dict[Path, list[str]] = {}
    for entry in json.loads((build / "compile_commands.json").read_bytes()):
        source = Path(entry["file"])
        words = shlex.split(entry["command"])
        if not source.is_relative_to(build):
            compilers.setdefault(source, words[:words.index("-o")])
    return compilers


def compilers_of_headers(
        sources: dict[Path, list[str]]) -> dict[Path, list[str]]:
    """A header gets the flags of a source that includes it."""
    compilers: dict[Path, list[str]] = {}
    users = list(sources.items())
    for user, compiler in users:  # The list grows by the headers.
        for name in INCLUDE.findall(user.read_text(encoding="utf-8")):
            for header in (ROOT / name, ROOT / "include" / name):
                if (header.suffix == ".h" and header.exists()
                        and header not in compilers):
                    compilers[header] = compiler
                    users.append((header, compiler))
    return compilers


def plan(build: Path) -> list[Compilation]:
    sources = compilers_of_sources(build)
    compilers = compilers_of_headers(sources)
    plain = next(iter(sources.values()))
    # For a header that only generated sources include.
    by_folder = {source.parent: flags for source, flags in sources.items()}
    compilations = []
    library = []
    for folder in FOLDERS:
        for header in sorted((ROOT / folder).rglob("*.h")):
            name = str(header.relative_to(ROOT))
            compiler = compilers.get(
                header, by_folder.get(header.parent, plain))
            if LIBRARY.match(name):
                compiler = [*compiler, "-Wpedantic"]
                library.append(header)
            # Twice, so that a missing guard shows.
            compilations.append(Compilation(name, compiler, [header] * 2))
    together = [*plain, "-Wpedantic", "-isystem", str(build)]
    return [Compilation("the library's headers together", together, library),
            *compilations,
            *(Compilation(str(source.relative_to(ROOT)), [*compiler,
                          str(source)], [])
              for source, compiler in sources.items())]


def compiles(compilation: Compilation) -> bool:
    text = "".join(f'#include "{file}"\n' for file in compilation.includes)
    result = subprocess.run(
        [*compilation.compiler, "-fsyntax-only",
         *(["-x", "c++", "-"] if text else [])],
        input=text, stderr=subprocess.PIPE, text=True)
    if result.returncode != 0:
        print(f"{compilation.name}:\n{result.stderr}", flush=True)
    return result.returncode == 0


def main(build: str, jobs: str) -> None:
    compilations = plan(Path(build).resolve())
    print(f"includes: {len(compilations)} compilations", flush=True)
    with ThreadPoolExecutor(int(jobs)) as pool:
        failures = list(pool.map(compiles, compilations)).count(False)
    if failures:
        sys.exit(f"includes: {failures} have failed")


if __name__ == "__main__":
    main(*sys.argv[1:])

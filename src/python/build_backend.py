"""Makes a wheel or the sdist in DIRECTORY. pip calls it, too (PEP 517).

    build_backend.py BUILD DIRECTORY
    build_backend.py --sdist DIRECTORY
    build_backend.py --platform TAG PACKAGE LICENSES DIRECTORY

The first form packs the module and the program `lissom` of a CMake build on
Debian, and lets auditwheel add the libraries that they need. The last form
packs the folder PACKAGE, whose module was built for the platform TAG, and the
folder with the licences of the libraries in that module.

CMake does all the compiling, so a general backend would only add a download.
Without one, pip needs no index to install lissom from its repository.
"""
import base64
import hashlib
import os
import platform
import re
import shutil
import subprocess
import sys
import sysconfig
import tarfile
import tempfile
import tomllib
import zipfile
from pathlib import Path

ROOT = Path(__file__).resolve().parents[2]
VERSION = ".".join(re.findall(
    r"#define LISSOM_VERSION_[A-Z]+ (\d+)\n",
    (ROOT / "include/lissom/version.h").read_text(encoding="utf-8")))
NAME = f"lissom-{VERSION}"
INFO = f"{NAME}.dist-info"
SCRIPTS = f"{NAME}.data/scripts"
# The Debian packages whose code is in a wheel that auditwheel has completed.
ADDED = {"abseil": "libabsl-dev", "xxhash": "libxxhash-dev",
         "zstd": "libzstd-dev", "cli11": "libcli11-dev",
         "nlohmann-json": "nlohmann-json3-dev", "libedit": "libedit2",
         "libbsd": "libbsd0", "libmd": "libmd0", "ncurses": "libtinfo6"}
SOURCES = ["CMakeLists.txt", "LICENSE", "pyproject.toml", "docs/python.md",
           "cmake", "include", "util", "table", "db", "src",
           "benchmarks/bench"]


def python_and_abi() -> str:
    """The wheel of a free-threaded Python is for that version alone."""
    if not sysconfig.get_config_var("Py_GIL_DISABLED"):
        return "cp315-abi3"
    python = f"cp{sys.version_info.major}{sys.version_info.minor}"
    return f"{python}-{python}{sys.abiflags}"


def metadata() -> bytes:
    project = tomllib.loads(
        (ROOT / "pyproject.toml").read_text(encoding="utf-8"))["project"]
    return f"""Metadata-Version: 2.2
Name: {project["name"]}
Version: {VERSION}
Summary: {project["description"]}
License: {project["license"]}
Requires-Python: {project["requires-python"]}
Description-Content-Type: text/markdown

""".encode() + (ROOT / str(project["readme"])).read_bytes()


def jobs() -> str:
    return (os.environ.get("CMAKE_BUILD_PARALLEL_LEVEL")
            or os.environ.get("LISSOM_JOBS") or str(os.process_cpu_count()))


def this_platform() -> str:
    if sys.platform != "darwin":
        return re.sub(r"\W", "_", sysconfig.get_platform())
    # Python may be built for two processors and an older macOS, but CMake
    # builds for this machine.
    version, _, processor = platform.mac_ver()
    version = os.environ.get("MACOSX_DEPLOYMENT_TARGET") or version
    return f"macosx_{version.partition('.')[0]}_0_{processor}"


def compile_contents(build: Path) -> None:
    left_out = ["TESTS", "BENCHMARKS", "EXAMPLES"]
    # With the generator of `./dev`, the compiler cache has its engine.
    ninja = shutil.which("ninja") and not (build / "Makefile").exists()
    subprocess.run(
        ["cmake", "-S", ROOT, "-B", build, *(["-GNinja"] if ninja else []),
         "-DCMAKE_BUILD_TYPE=Release", "-DLISSOM_BUILD_TOOLS=AUTO",
         "-DLISSOM_BUILD_PYTHON=ON", f"-DPython3_EXECUTABLE={sys.executable}",
         *(f"-DLISSOM_BUILD_{part}=OFF" for part in left_out)], check=True)
    subprocess.run(["cmake", "--build", build, "--parallel", jobs(),
                    "--target", "lissom_wheel_contents"], check=True)


def files_of(folder: Path, name_in_wheel: str) -> dict[str, bytes]:
    return {f"{name_in_wheel}/{file.name}": file.read_bytes()
            for file in sorted(folder.iterdir())}


def installed_files(build: Path) -> dict[str, bytes]:
    with tempfile.TemporaryDirectory() as prefix:
        for component in "python", "lissom_cli":
            subprocess.run(["cmake", "--install", build, "--prefix", prefix,
                            "--component", component, "--strip"], check=True)
        package = next(Path(prefix).rglob("_core.*.so")).parent
        files = files_of(package, "lissom")
        if (programs := Path(prefix, "bin")).exists():
            files |= files_of(programs, SCRIPTS)
        return files


def licences_of_added_libraries() -> dict[str, bytes]:
    """Debian's notices refer to its common texts, so these come along."""
    licences = {}
    for name, package in ADDED.items():
        notice = Path("/usr/share/doc", package, "copyright").read_bytes()
        licences[f"{INFO}/licenses/{name}"] = notice
        for text in re.findall(rb"/usr/share/common-licenses/[\w.+-]*\w",
                               notice):
            file = Path(text.decode())
            licences[f"{INFO}/licenses/{file.name}"] = file.read_bytes()
    return licences


def write_wheel(files: dict[str, bytes], directory: Path,
                platform_tag: str | None = None) -> Path:
    tag = f"{python_and_abi()}-{platform_tag or this_platform()}"
    files = files | {
        f"{INFO}/licenses/LICENSE": (ROOT / "LICENSE").read_bytes(),
        f"{INFO}/METADATA": metadata(),
        f"{INFO}/WHEEL": ("Wheel-Version: 1.0\nGenerator: lissom\n"
                          f"Root-Is-Purelib: false\nTag: {tag}\n").encode()}
    record = ""
    for name, content in files.items():
        digest = base64.urlsafe_b64encode(hashlib.sha256(content).digest())
        record += f"{name},sha256={digest.decode()[:-1]},{len(content)}\n"
    files[f"{INFO}/RECORD"] = f"{record}{INFO}/RECORD,,\n".encode()
    path = directory / f"{NAME}-{tag}.whl"
    with zipfile.ZipFile(path, "w") as wheel:
        for name, content in files.items():
            entry = zipfile.ZipInfo(name)
            mode = 0o100755 if name.startswith(SCRIPTS) else 0o100644
            entry.external_attr = mode << 16
            wheel.writestr(entry, content, zipfile.ZIP_DEFLATED)
    return path


def build_wheel(wheel_directory: str, config_settings: object = None,
                metadata_directory: object = None) -> str:
    abi = python_and_abi().partition("-")[2]
    build = ROOT / ("build/python" if abi == "abi3" else f"build/python-{abi}")
    compile_contents(build)
    return write_wheel(installed_files(build), Path(wheel_directory)).name


def sdist_entry(entry: tarfile.TarInfo) -> tarfile.TarInfo | None:
    """Leaves out the builder's name and Python's caches."""
    if entry.name.endswith("/__pycache__"):
        return None
    entry.uid = entry.gid = 0
    entry.uname = entry.gname = ""
    return entry


def build_sdist(sdist_directory: str, config_settings: object = None) -> str:
    path = Path(sdist_directory, f"{NAME}.tar.gz")
    with (tarfile.open(path, "w:gz", format=tarfile.PAX_FORMAT) as archive,
          tempfile.TemporaryDirectory() as folder):
        Path(folder, "PKG-INFO").write_bytes(metadata())
        archive.add(Path(folder, "PKG-INFO"), f"{NAME}/PKG-INFO",
                    filter=sdist_entry)
        for name in SOURCES:
            archive.add(ROOT / name, f"{NAME}/{name}", filter=sdist_entry)
    return path.name


def main(arguments: list[str]) -> None:
    match arguments:
        case ["--sdist", directory]:
            build_sdist(directory)
        case ["--platform", tag, package, licenses, directory]:
            write_wheel(files_of(Path(package), "lissom")
                        | files_of(Path(licenses), f"{INFO}/licenses"),
                        Path(directory), tag)
        case [build, directory]:
            files = installed_files(Path(build))
            with tempfile.TemporaryDirectory() as folder:
                plain = write_wheel(files | licences_of_added_libraries(),
                                    Path(folder))
                subprocess.run(["auditwheel", "repair", "--wheel-dir",
                                directory, plain], check=True)
        case _:
            raise SystemExit(__doc__)


if __name__ == "__main__":
    main(sys.argv[1:])

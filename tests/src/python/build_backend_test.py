"""What pip's build asks of CMake, and what it packs. CMake is a fake here."""
import importlib
import os
import sys
import unittest
import zipfile
from pathlib import Path
from unittest import mock

from support import InDirectory

with mock.patch.object(sys, "path", [
        str(Path(__file__).resolve().parents[3] / "src/python"), *sys.path]):
    backend = importlib.import_module("build_backend")


class BuildTest(InDirectory):
    def build(self, has_program: bool, **variables: str) -> zipfile.ZipFile:
        def cmake(command: list[str], check: bool) -> None:
            flags = dict(zip(command, command[1:]))
            if "--build" in flags:
                self.jobs = flags["--parallel"]
            elif flags.get("--component") == "python":
                install(Path(flags["--prefix"], "lib/lissom/_core.abi3.so"))
            elif flags.get("--component") == "lissom_cli" and has_program:
                install(Path(flags["--prefix"], "bin/lissom"))

        def install(file: Path) -> None:
            file.parent.mkdir(parents=True)
            file.write_text(file.name)

        with (mock.patch("subprocess.run", cmake),
              mock.patch.dict(os.environ, variables, clear=True)):
            return self.enterContext(zipfile.ZipFile(backend.build_wheel(".")))

    def test_the_variable_of_cmake_limits_the_compilers(self) -> None:
        self.build(False, CMAKE_BUILD_PARALLEL_LEVEL="37", LISSOM_JOBS="41")
        self.assertEqual(self.jobs, "37")
        self.build(False, CMAKE_BUILD_PARALLEL_LEVEL="", LISSOM_JOBS="41")
        self.assertEqual(self.jobs, "41")
        self.build(False)
        self.assertEqual(self.jobs, str(os.process_cpu_count()))

    def test_the_wheel_has_the_program_if_it_was_built(self) -> None:
        name = f"{backend.NAME}.data/scripts/lissom"
        self.assertNotIn(name, self.build(False).namelist())
        wheel = self.build(True)
        self.assertEqual(wheel.read(name), b"lissom")
        self.assertEqual(wheel.getinfo(name).external_attr >> 16, 0o100755)
        self.assertIn(name.encode(), wheel.read(f"{backend.INFO}/RECORD"))


if __name__ == "__main__":
    unittest.main()

#!/usr/bin/env python3
"""Measures what large keys and many keys cost one lissomd.

usage: large_keys.py LISSOMD [commands|pipelines|neighbour|memory|flush]...

Times are the processor time of all threads of the server, unless they are
called waits. Bytes are what it passed to write(2), without its replies.
"""
import contextlib
import glob
import random
import socket
import subprocess
import sys
import tempfile
import time
from typing import Callable, Iterator


class Client:
    def __init__(self, port: int, host: str = "127.0.0.1") -> None:
        self.socket = socket.create_connection((host, port))
        self.replies = self.socket.makefile("rb")

    def send(self, lines: list[str]) -> None:
        self.socket.sendall("".join(f"{x}\r\n" for x in lines).encode())

    def read(self) -> bytes:
        line = self.replies.readline()
        if line.startswith(b"$") and int(line[1:]) >= 0:
            return self.replies.read(int(line[1:]) + 2)
        if line.startswith(b"*"):
            for _ in range(int(line[1:])):
                self.read()
        return line

    def ask(self, *lines: str) -> int:
        """Returns the number of errors."""
        self.send(list(lines))
        return sum(self.read().startswith(b"-") for _ in lines)

    def fill(self, command: str, entry: str, count: int) -> None:
        """`entry` has the number at {0}, and 16 random digits at {1}."""
        for first in range(0, count, 100_000):
            words = command.split()
            for i in range(first, min(count, first + 100_000)):
                digits = f"{random.getrandbits(64):016x}"
                words += entry.format(i, digits).split()
            self.socket.sendall("".join(
                [f"*{len(words)}\r\n"] +
                [f"${len(x)}\r\n{x}\r\n" for x in words]).encode())
            assert not self.read().startswith(b"-")


class Server:
    def __init__(self, pid: int, port: int) -> None:
        self.pid = pid
        self.port = port
        self.client = Client(port)

    def number(self, file: str, name: str) -> int:
        with open(f"/proc/{self.pid}/{file}") as lines:
            return next(int(x.split()[1]) for x in lines if x.startswith(name))

    def seconds(self) -> float:
        total = 0
        for path in glob.glob(f"/proc/{self.pid}/task/*/schedstat"):
            with open(path) as file:
                total += int(file.read().split()[0])
        return total / 1e9

    def measure(self, what: str, work: Callable[[], int], n: int = 1) -> None:
        seconds, written = self.seconds(), self.number("io", "wchar")
        errors = sum(work() for _ in range(n))
        seconds = (self.seconds() - seconds) / n
        written = (self.number("io", "wchar") - written) // n
        print(f"{what}: {seconds * 1e3:.3f} ms, {written:,} bytes,",
              f"{errors} errors", flush=True)

    def benchmark(self, flags: str) -> "subprocess.Popen[bytes]":
        return subprocess.Popen(
            ["redis-benchmark", "-p", str(self.port), *flags.split()],
            stdout=subprocess.DEVNULL)


@contextlib.contextmanager
def serve(*flags: str) -> Iterator[Server]:
    with socket.socket() as probe:
        probe.bind(("127.0.0.1", 0))
        port = probe.getsockname()[1]
    if port + 10_000 > 65_535:  # That one is for other servers.
        port -= 10_000
    with tempfile.TemporaryDirectory() as directory, subprocess.Popen(
            [sys.argv[1], f"--dir={directory}/db",
             f"--listen=127.0.0.1:{port}", *flags],
            stderr=subprocess.DEVNULL) as process:
        try:
            time.sleep(2)
            yield Server(process.pid, port)
        finally:
            process.kill()


def commands() -> None:
    """An entry has 33 bytes. HGET asks for the field in the middle."""
    for size, n in (10_000, 1000), (1_000_000, 100), (16_700_000, 20):
        with serve() as server:
            ask = server.client.ask
            fields = size // 33
            server.client.fill("HSET h", "field:{0:08} {1}", fields)
            middle = f"field:{fields // 2:08}"
            many = [f"HSET h field:{i % fields:08} {i:016}"
                    for i in range(0, 100_000, 997)][:100]
            for name, lines in (("HGET", [f"HGET h {middle}"]),
                                ("HSET", [f"HSET h {middle} {0:016}"]),
                                ("100 HSET in a pipeline", many)):
                server.measure(f"{size:,} bytes, {name}",
                               lambda: ask(*lines), n)


def pipelines() -> None:
    def hset(key: str, first: int, end: int) -> int:
        return server.client.ask(
            *(f"HSET {key} new:{i} value" for i in range(first, end)))

    with serve() as server:
        server.client.fill("HSET old", "field:{0} value", 200_000)
        server.measure("1,000 HSET into 200,000 fields",
                       lambda: hset("old", 0, 1000))
        server.measure("30,000 HSET, 1,024 at a time", lambda: sum(
            hset("new", i, min(i + 1024, 30_000))
            for i in range(0, 30_000, 1024)))


def neighbour() -> None:
    def waits(line: str) -> str:
        times = []
        end = time.monotonic() + 2
        while (began := time.monotonic()) < end:
            server.client.ask(line)
            times.append((time.monotonic() - began) * 1e3)
        times.sort()
        return f"median {times[len(times) // 2]:.0f}, max {times[-1]:.0f} ms"

    with serve() as server:
        server.client.fill("ZADD z", "{0} member:{0}", 500_000)
        print("ZINCRBY alone waits", waits("ZINCRBY z 1 member:499999"))
        for command in "ZADD z __rand_int__ m__rand_int__", "ZRANK z none":
            with server.benchmark(f"-c 50 -r 500000 -l {command}") as load:
                time.sleep(0.5)
                print(f"INCR during 50 x {command} waits", waits("INCR n"))
                load.kill()


def memory() -> None:
    with serve("--memory=128MiB", "--client-buffer=16MiB") as server:
        server.client.fill("HSET h", "field:{0:08} {1}", 120_000)
        clients = [Client(server.port) for _ in range(20)]
        for client in clients:
            client.send(["HGETALL h"] * 100)
        time.sleep(4)
        print("20 clients leave HGETALL of 4 MB unread:",
              server.number("status", "VmHWM") // 1024, "MiB")
    with serve("--memory=128MiB", "--client-buffer=16MiB") as server:
        clients = [Client(server.port) for _ in range(40)]
        for i, client in enumerate(clients):
            client.fill(f"HSET {i}", "{0} " + "{1}" * 60, 4100)
        errors = 0
        for _ in range(3):
            for i, client in enumerate(clients):
                client.send([f"HSET {i} 0 v", f"HGET {i} 1"])
            errors += sum(c.read().startswith(b"-") for c in clients * 2)
        print(f"40 clients use hashes of 4 MB: {errors} errors,",
              server.number("status", "VmHWM") // 1024, "MiB")


def flush() -> None:
    with serve("--sync=second") as server:
        server.client.fill("MSET", "key:{0} {1}", 1_000_000)
        server.client.send(["INFO keyspace"])
        print(server.client.read().decode().split())
        began = time.monotonic()
        server.measure("FLUSHALL of a million keys",
                       lambda: server.client.ask("FLUSHALL"))
        print(f"it waits {time.monotonic() - began:.2f} s")
        server.measure("DBSIZE after it", lambda: server.client.ask("DBSIZE"))


if __name__ == "__main__":
    for part in commands, pipelines, neighbour, memory, flush:
        if part.__name__ in sys.argv[2:] or len(sys.argv) == 2:
            part()

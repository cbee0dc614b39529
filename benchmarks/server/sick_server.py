#!/usr/bin/env python3
"""Measures the writes of a cluster of three when one server becomes sick.

usage: sick_server.py LISSOMD [FAULT...]

The faults are dead, slow_disk, hanging_disk, slow_link and starved. Eight
clients write through the two healthy servers. Their writes are counted for
five seconds before the fault, and from five to ten seconds after it began.
It needs root, and runs in network namespaces of its own.
"""
import collections
import contextlib
import fcntl
import os
import random
import select
import signal
import struct
import subprocess
import sys
import tempfile
import threading
import time
from typing import Callable, Iterator, NamedTuple

from large_keys import Client

SECONDS = 5
NEAR, FAR = "10.37.0.1", "10.37.0.2"


class Link:
    """Joins two network namespaces, and delays each packet."""

    def __init__(self, stop: threading.Event) -> None:
        self.delay = 0.0
        self.stop = stop
        self.ends = [self.open_tunnel(name) for name in ("near", "far")]

    @staticmethod
    def open_tunnel(name: str) -> int:
        set_interface, tunnel_without_header = 0x400454CA, 0x1001
        end = os.open("/dev/net/tun", os.O_RDWR)
        fcntl.ioctl(end, set_interface,
                    struct.pack("16sH", name.encode(), tunnel_without_header))
        return end

    def run(self) -> None:
        held: collections.deque[tuple[float, int, bytes]] = collections.deque()
        while not self.stop.is_set():
            for end in select.select(self.ends, [], [], 0.005)[0]:
                other = self.ends[1 - self.ends.index(end)]
                held.append((time.monotonic() + self.delay, other,
                             os.read(end, 65_536)))
            while held and held[0][0] <= time.monotonic():
                with contextlib.suppress(OSError):  # That end is not up yet.
                    os.write(*held.popleft()[1:])
        for end in self.ends:
            os.close(end)


class Victim(NamedTuple):
    process: "subprocess.Popen[bytes]"
    client: Client
    link: Link
    stop: threading.Event


def starve(victim: Victim) -> None:
    """The server runs for 20 ms in each 400."""
    while not victim.stop.is_set():
        victim.process.send_signal(signal.SIGSTOP)
        time.sleep(0.38)
        victim.process.send_signal(signal.SIGCONT)
        time.sleep(0.02)


FAULTS: dict[str, Callable[[Victim], object]] = {
    "dead": lambda victim: victim.process.kill(),
    "slow_disk": lambda victim: victim.client.ask("DEBUG DISK 1500"),
    "hanging_disk": lambda victim: victim.client.ask("DEBUG DISK 3600000"),
    "slow_link": lambda victim: setattr(victim.link, "delay", 0.5),
    "starved": starve,
}


def connect_namespaces(pid: int) -> None:
    while os.readlink(f"/proc/{pid}/ns/net") == os.readlink(
            "/proc/self/ns/net"):
        time.sleep(0.01)
    far = f"nsenter --net=/proc/{pid}/ns/net"
    for command in (f"ip link set far netns {pid}",
                    "ip link set lo up", f"{far} ip link set lo up",
                    f"ip address add {NEAR} peer {FAR} dev near",
                    f"{far} ip address add {FAR} peer {NEAR} dev far",
                    "ip link set near up", f"{far} ip link set far up"):
        subprocess.run(command.split(), check=True)


@contextlib.contextmanager
def cluster() -> Iterator[Victim]:
    """The third server has a namespace of its own."""
    stop = threading.Event()
    link = Link(stop)
    addresses = [f"{NEAR}:7101", f"{NEAR}:7102", f"{FAR}:7103"]
    with contextlib.ExitStack() as stack:
        def start(*command: str) -> "subprocess.Popen[bytes]":
            process = stack.enter_context(
                subprocess.Popen(command, stderr=subprocess.DEVNULL))
            stack.callback(process.kill)
            return process

        directory = stack.enter_context(tempfile.TemporaryDirectory())
        holder = start("unshare", "--net", "sleep", "infinity").pid
        connect_namespaces(holder)
        relay = threading.Thread(target=link.run)
        relay.start()
        stack.callback(relay.join)
        for address in addresses:
            space = holder if address.startswith(FAR) else os.getpid()
            last = start("nsenter", f"--net=/proc/{space}/ns/net", sys.argv[1],
                         f"--dir={directory}/{address}", f"--listen={address}",
                         f"--servers={','.join(addresses)}", "--enable-debug",
                         "--trusted-network")
        stack.callback(stop.set)
        time.sleep(2)
        yield Victim(last, Client(7103, FAR), link, stop)


def measure(fault: str) -> None:
    results: list[tuple[float, int]] = []  # The time, and whether it failed.

    def write(client: Client, done: threading.Event) -> None:
        while not done.is_set():
            failed = client.ask(f"SET key{random.randrange(100_000)} value")
            results.append((time.monotonic(), failed))

    def count(begin: float, failed: int) -> int:
        return sum(begin <= when < begin + SECONDS and result == failed
                   for when, result in results)

    with cluster() as victim:
        done = threading.Event()
        writers = [
            threading.Thread(target=write,
                             args=(Client(7101 + i % 2, NEAR), done))
            for i in range(8)]
        for writer in writers:
            writer.start()
        time.sleep(2 + SECONDS)
        struck = time.monotonic()
        threading.Thread(target=FAULTS[fault], args=(victim,)).start()
        time.sleep(2 * SECONDS)
        done.set()
        for writer in writers:
            writer.join()
    before, after = count(struck - SECONDS, 0), count(struck + SECONDS, 0)
    print(f"{fault}: {before // SECONDS} writes a second before,",
          f"{after // SECONDS} after ({after / before:.0%});",
          f"{count(struck, 1)} failed in the first {SECONDS} s,",
          f"{count(struck + SECONDS, 1)} later", flush=True)


if __name__ == "__main__":
    if len(sys.argv) < 2 or not set(sys.argv[2:]) <= FAULTS.keys():
        sys.exit(__doc__)
    if "LISSOM_HAS_NAMESPACES" not in os.environ:
        os.environ["LISSOM_HAS_NAMESPACES"] = "1"
        os.execvp("unshare", ["unshare", "--net", sys.executable, *sys.argv])
    for name in sys.argv[2:] or FAULTS:
        measure(name)

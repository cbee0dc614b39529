"""The clients and the signals of pauses.sh: pauses.py HOST PID1 PID2 PID3.

Server 4 is alone and never paused. While it does not write either, the machine
stalls, and that time does not count.
"""
import asyncio
import os
import signal
import sys
import time

HOST = sys.argv[1]
PID_OF = {7101 + i: int(pid) for i, pid in enumerate(sys.argv[2:])}
SLOT = 7629  # Of the key "k".


async def increment(port: int, successes: list[float]) -> None:
    reader, writer = await asyncio.open_connection(HOST, port)
    while True:
        writer.write(b"INCR k\r\n")
        if (await reader.readuntil()).startswith(b":"):
            successes.append(time.monotonic())
        await asyncio.sleep(0.05)


async def find_leader(asked: int) -> int:
    reader, writer = await asyncio.open_connection(HOST, asked)
    writer.write(b"CLUSTER NODES\r\n")
    nodes = await reader.readexactly(int((await reader.readline())[1:]))
    writer.close()
    for fields in map(bytes.split, nodes.splitlines()):
        for slots in fields[8:]:
            first, last = map(int, slots.split(b"-"))
            if first <= SLOT <= last:
                return int(fields[1].split(b":")[1].split(b"@")[0])
    sys.exit(f"no server leads the key: {nodes!r}")


async def pause_two_leaders() -> None:
    leader = await find_leader(7101)
    os.kill(PID_OF[leader], signal.SIGSTOP)
    await asyncio.sleep(3.5)
    successor = await find_leader(min(PID_OF.keys() - {leader}))
    os.kill(PID_OF[leader], signal.SIGCONT)
    os.kill(PID_OF[successor], signal.SIGSTOP)
    await asyncio.sleep(1)
    os.kill(PID_OF[successor], signal.SIGCONT)
    await asyncio.sleep(1)


def find_gaps(times: list[float]) -> list[tuple[float, float]]:
    ends = times[1:] + [time.monotonic()]
    return [(a, b) for a, b in zip(times, ends) if b - a > 0.2]


async def main() -> None:
    in_cluster: list[float] = []
    alone: list[float] = []
    clients = [asyncio.create_task(increment(7101 + i % 3, in_cluster))
               for i in range(42)]
    clients.append(asyncio.create_task(increment(7104, alone)))
    await asyncio.sleep(3)
    for _ in range(6):
        await pause_two_leaders()
    if not in_cluster or any(client.done() for client in clients):
        sys.exit("no write has succeeded, or a connection broke")
    stalls = find_gaps(alone)
    gaps = [end - begin - sum(max(0, min(end, b) - max(begin, a))
                              for a, b in stalls)
            for begin, end in find_gaps(in_cluster)]
    print("seconds without a write:", *(f"{gap:.2f}" for gap in gaps))
    if max(gaps) > 1:
        sys.exit("writes have stopped for more than a second")


asyncio.run(main())

"""Uses servers through redis-py, as an application would. clients.sh runs it:

    clients.py plain|cluster HOST PORT:PID...

If there are several servers, the last check kills one.
"""
import contextlib
import logging
import os
import signal
import sys
import threading
import time
import uuid
from typing import Callable

import redis
from redis import exceptions

Client = redis.Redis | redis.RedisCluster

IS_CLUSTER = sys.argv[1] == "cluster"
HOST = sys.argv[2]
PID_OF_PORT = {int(port): int(pid)
               for port, pid in (each.split(":") for each in sys.argv[3:])}


def expect(actual: object, wanted: object) -> None:
    if actual != wanted:
        raise AssertionError(f"{actual!r:.200} is not {wanted!r:.200}")


def retry[Result](call: Callable[[], Result]) -> Result:
    """Repeats a call after the errors that a slow or killed server causes."""
    end = time.monotonic() + 120
    while True:
        try:
            return call()
        except (exceptions.RedisError,
                exceptions.RedisClusterException) as error:
            is_final = (type(error) is exceptions.ResponseError and
                        "TRYAGAIN" not in str(error) and
                        "UNKNOWN" not in str(error))
            if is_final or time.monotonic() > end:
                raise
            time.sleep(0.05)


def connect(port: int) -> Client:
    kind = redis.RedisCluster if IS_CLUSTER else redis.Redis
    return retry(lambda: kind(HOST, port))


def check_types(client: Client, key: str) -> None:
    client.set(key + "string", "otter", ex=3600)
    expect(client.get(key + "string"), b"otter")
    expect(client.ttl(key + "string") > 0, True)
    expect(client.incr(key + "counter", 5), 5)
    client.hset(key + "hash", mapping={"eats": "urchins"})
    expect(client.hgetall(key + "hash"), {b"eats": b"urchins"})
    client.rpush(key + "list", "a", "b")
    expect(client.lpop(key + "list"), b"a")
    client.zadd(key + "scores", {"otter": 1.5})
    expect(client.zscore(key + "scores", "otter"), 1.5)
    keys = set(client.scan_iter(key + "*", count=1000))
    for each in keys:
        expect(client.delete(each), 1)
    expect(len(keys), 5)


def check_pipeline(client: Client, key: str) -> None:
    """redis-py sends all 10 MB before it reads the first reply."""
    value = b"v" * 10_000
    pipeline = client.pipeline(transaction=False)
    for _ in range(1000):
        pipeline.set(key, value).get(key)
    expect(pipeline.execute(), [True, value] * 1000)


def check_watch(client: Client, key: str) -> None:
    client.set(key, 1)
    server = client
    if IS_CLUSTER:  # This client has transactions only with a single server.
        server = client.get_node_from_key(key).redis_connection
    seen = []

    def double(transaction: redis.client.Pipeline) -> None:
        seen.append(int(transaction.get(key)))
        if len(seen) == 1:
            client.set(key, 21)
        transaction.multi()
        transaction.set(key, 2 * seen[-1])

    server.transaction(double, key)
    expect((seen[:2], client.get(key)), ([1, 21], b"42"))


def check_kill() -> None:
    """A lock and a counter survive the kill of their leader."""
    lock_key, counter_key = "{otter}lock", "{otter}counter"
    server = redis.Redis(HOST, min(PID_OF_PORT))
    slot = server.execute_command("CLUSTER", "KEYSLOT", counter_key)
    leader = next(node[1] for first, last, node
                  in server.execute_command("CLUSTER", "SLOTS")
                  if first <= slot <= last)
    client = connect(min(PID_OF_PORT.keys() - {leader}))

    def take(name: bytes) -> bytes:
        """Tries to take the lock, and returns its owner."""
        lock = client.lock(lock_key, timeout=3600)
        retry(lambda: lock.acquire(blocking=False, token=name))
        return retry(lambda: client.get(lock_key))

    counts: list[int] = []

    def count() -> None:
        counts.append(retry(lambda: client.incr(counter_key)))

    expect(take(b"first"), b"first")
    count()
    killer = threading.Timer(0.02, os.kill,
                             [PID_OF_PORT[leader], signal.SIGKILL])
    killer.start()
    while killer.is_alive():
        count()
    for _ in range(10):
        count()
    # An increment that was repeated may count twice, but none is lost.
    expect(counts, sorted(set(counts)))
    expect(int(retry(lambda: client.get(counter_key))) >= counts[-1], True)

    def release(name: bytes) -> None:
        with contextlib.suppress(exceptions.LockNotOwnedError):
            client.lock(lock_key).do_release(name)

    retry(lambda: release(b"second"))
    expect(take(b"second"), b"first")
    retry(lambda: release(b"first"))
    expect(take(b"second"), b"second")


def main() -> None:
    logging.disable()  # The cluster mode logs each error that it repeats.
    client = connect(min(PID_OF_PORT))
    for check in check_types, check_pipeline, check_watch:
        retry(lambda: check(client, uuid.uuid4().hex))
    if len(PID_OF_PORT) > 1:
        check_kill()


main()

"""Measures three nodes and their callers on slow, distant links."""

import argparse
import json
import os
import random
import signal
import subprocess
import sys
import time
from base64 import b64encode
from collections.abc import Callable
from concurrent.futures import ThreadPoolExecutor
from contextlib import closing
from functools import partial
from http.server import SimpleHTTPRequestHandler, ThreadingHTTPServer
from pathlib import Path
from statistics import mean, median
from tempfile import TemporaryDirectory
from threading import Thread

from .backlog import merge
from .cluster import Cluster, Node, fresh, tool, wait_until
from .links import Links

SMALL = {"weights": 200_000, **{f"part{number}": 2_000 for number in range(10)}}
MODEL_COUNT = 200


class Files(SimpleHTTPRequestHandler):
    protocol_version = "HTTP/1.1"
    disable_nagle_algorithm = True

    def log_message(self, format: str, *args: object) -> None:
        pass


def folder(sizes: dict[str, int]) -> str:
    os.mkdir(path := fresh("model"))
    for name, size in sizes.items():
        Path(path, name).write_bytes(os.urandom(size))
    return path


def seconds(work: Callable[[], object]) -> float:
    start = time.monotonic()
    work()
    return time.monotonic() - start


def row(name: str, unit: str, ours: float, baseline: float) -> None:
    ratio = ours / baseline if unit == "/s" else baseline / ours
    print(f"{name:16}{ours:8.0f} {unit:4}{baseline:8.0f} {unit:4}{ratio:6.2f}", flush=True)


def in_turns(name: str, ours: Callable[[], object], baseline: Callable[[], object]) -> None:
    rounds = [(seconds(ours), seconds(baseline)) for _ in range(5)]
    row(name, "ms", 1000 * median(pair[0] for pair in rounds), 1000 * median(pair[1] for pair in rounds))


def new_entry() -> str:
    return json.dumps({"name": fresh("entry"), "type": "text", "driveKey": os.urandom(32).hex()})


def curl(*words: str) -> None:
    subprocess.run(["curl", "-q", "-fsS", "--noproxy", "*", "--create-dirs", *words], check=True, stderr=subprocess.DEVNULL)


def callers(cluster: Cluster, name: str, web: str) -> None:
    """Each command is a new process, and so has its own handshake."""
    address = cluster.nodes[0].address
    call, reader = partial(tool, "rpc-call", "--server", address), ["--base", cluster.base, "--peer", address]
    in_turns("far-proof", lambda: tool("hdb-view", "get", *reader, name),
             lambda: call("--consistency", "local", "get-entry", json.dumps({"name": name})))
    in_turns("far-list", lambda: tool("hdb-view", "find", *reader, "--type", "text", "-n", "100"),
             lambda: call("--consistency", "local", "list-entries", '{"type":"text","limit":100}'))
    in_turns("far-get",
             lambda: tool("hc-drive", "get", *reader, "--store", fresh("store"), "model:far/small", "-o", fresh("out")),
             lambda: curl("--output-dir", fresh("out"), "--remote-name-all", *[f"{web}/{file}" for file in SMALL]))
    in_turns("far-publish",
             lambda: tool("hc-drive", "publish", *reader, "--store", fresh("store"), folder(SMALL), fresh("far/new")),
             lambda: call("--wait-signed", "put-entry", new_entry()))


def votes(node: Node) -> None:
    def put() -> float:
        time.sleep(random.uniform(0.1, 0.4))
        entry = new_entry()
        return 1000 * seconds(lambda: node.request("PUT", f"/entries/{json.loads(entry)['name']}?wait=signed", entry))

    idle, busy = mean(put() for _ in range(15)), []
    with ThreadPoolExecutor() as pool:
        publishing = pool.submit(tool, "hc-drive", "publish", "--store", node.store, folder({"weights": 64 << 20}), "far/large")
        while not publishing.done():
            busy.append(put())
        publishing.result()
    row("far-put-copy", "ms", mean(busy), idle)


def join(cluster: Cluster) -> float:
    """The seconds until a new node has all versions."""
    count = cluster.nodes[0].kept_count()
    wait_until("the copies", lambda: all(node.kept_count() == count for node in cluster.nodes))
    cluster.links.byte_count, start, node = 0, time.monotonic(), cluster.add()
    wait_until("the new node", lambda: node.kept_count() == count)
    return time.monotonic() - start


def commit(node: Node, name: str) -> None:
    node.request("POST", "/api/repos/create", json.dumps({"organization": "far", "name": name}))
    file = {"path": "config.json", "encoding": "base64", "content": b64encode(os.urandom(1000)).decode()}
    lines = [{"key": "header", "value": {"summary": "first"}}, {"key": "file", "value": file}]
    node.request("POST", f"/api/models/far/{name}/commit/main", "\n".join(map(json.dumps, lines)))


def measure(entries: str, trip: float, rate: float) -> None:
    links, small = Links(), folder(SMALL)
    server = ThreadingHTTPServer(("127.0.0.1", 0), partial(Files, directory=small))
    Thread(target=server.serve_forever, daemon=True).start()
    links.lead(relay := links.open(), server.server_port)
    web = f"http://127.0.0.1:{relay}"
    print(f"{'row':16}{'ours':>8}{'baseline':>13}{'ratio':>11}")
    with closing(Cluster(links)) as cluster:
        first, *others = (cluster.add() for _ in range(3))
        for node in others:
            tool("registry-admin", "add-writer", "--store", first.store, node.key)
        status = partial(tool, "rpc-call", "--server", first.address, "status")
        wait_until("the indexers", lambda: sum(item.get("isIndexer", 0) for item in json.loads(status())["writers"]) == 3)
        tool("rpc-call", "--server", first.address, "--wait-signed", "--batch", "put-entry", text=entries)
        tool("hc-drive", "publish", "--store", first.store, small, "far/small")
        links.trip, links.rate = trip, rate
        callers(cluster, json.loads(entries.splitlines()[2_000])["name"], web)
        votes(first)
        join(cluster)
        stored = subprocess.check_output(["du", "-sB1", "--exclude=store.db-wal", cluster.nodes[-1].store])
        row("far-new-node", "MB", links.byte_count / 1e6, int(stored.split()[0]) / 1e6)
    with closing(Cluster(links)) as cluster, ThreadPoolExecutor(8) as pool:
        list(pool.map(partial(commit, cluster.add()), [fresh("m") for _ in range(MODEL_COUNT)]))
        wait_until("the versions", lambda: cluster.nodes[0].kept_count() == 2 * MODEL_COUNT)
        copying = join(cluster)
        fetching = seconds(lambda: curl(
            "--parallel", "--parallel-immediate", "--parallel-max", "8", "-o", "out/#1", f"{web}/part0?[1-{2 * MODEL_COUNT}]"))
        row("far-versions", "/s", 2 * MODEL_COUNT / copying, 2 * MODEL_COUNT / fetching)
    (wait, memory), (short_wait, least_memory) = merge(100_000), merge(1_000)
    row("return-put", "ms", wait, short_wait)
    row("return-memory", "MB", memory, least_memory)


def main() -> None:
    parser = argparse.ArgumentParser("scripts/bench-far", description=__doc__)
    parser.add_argument("--trip", type=float, default=50, help="milliseconds there and back (50)")
    parser.add_argument("--rate", type=float, default=50, help="megabits a second of each connection (50)")
    parser.add_argument("--directory", type=lambda text: os.path.abspath(text), help="where to write")
    parser.add_argument("--entries", type=Path, required=True, help=argparse.SUPPRESS)
    options = parser.parse_args()
    entries, tools = options.entries.read_text(), os.path.abspath(os.environ["HYPERTOOLS_BIN"])
    signal.signal(signal.SIGTERM, lambda *_: sys.exit(143))
    with TemporaryDirectory(prefix="bench-far.", dir=options.directory) as directory:
        os.chdir(directory)
        # The user's settings may name other nodes.
        for name in [name for name in os.environ if name.startswith(("HYPERTOOLS_", "XDG_"))]:
            del os.environ[name]
        os.environ.update(HOME=directory, HYPERTOOLS_BIN=tools)
        measure(entries, options.trip / 1000, options.rate * 125_000)


main()

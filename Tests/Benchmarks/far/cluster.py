"""Nodes that keep files, and reach each other through links. Their HTTP is reached directly."""

import json
import os
import re
import subprocess
import time
from collections.abc import Callable
from contextlib import closing
from dataclasses import dataclass
from http.client import HTTPConnection
from itertools import count
from pathlib import Path

from .links import Links

TOKEN = "bench-" + os.urandom(12).hex()
_numbers = count()


def fresh(name: str) -> str:
    return f"{name}-{next(_numbers)}"


def tool(name: str, *words: str, text: str = "") -> str:
    done = subprocess.run([f"{os.environ['HYPERTOOLS_BIN']}/{name}", *words], input=text, capture_output=True, text=True)
    if done.returncode:
        raise SystemExit(f"{name} {' '.join(words)}: {done.stderr}")
    return done.stdout


def wait_until(what: str, holds: Callable[[], object]) -> None:
    end = time.monotonic() + 300
    while not holds():
        if time.monotonic() > end:
            raise SystemExit(f"waited five minutes for {what}")
        time.sleep(0.1)


@dataclass
class Node:
    store: str
    key: str
    address: str
    http: int

    def request(self, method: str, path: str, body: str | None = None) -> str:
        with closing(HTTPConnection("127.0.0.1", self.http)) as connection:
            connection.request(method, path, body, {"Authorization": f"Bearer {TOKEN}"})
            reply = connection.getresponse()
            text = reply.read().decode()
        if reply.status >= 300:
            raise SystemExit(f"{method} {path}: {reply.status} {text}")
        return text

    def kept_count(self) -> int:
        found = re.search(r"^hypertools_versions_kept (\d+)", self.request("GET", "/metrics"), re.MULTILINE)
        return int(found[1]) if found else 0


class Cluster:
    def __init__(self, links: Links) -> None:
        self.links = links
        self.base = ""
        self.nodes: list[Node] = []
        self._processes: list[subprocess.Popen[bytes]] = []
        Path("tokens").touch(0o600)
        Path("tokens").write_text(f"write {TOKEN}\n")

    def add(self) -> Node:
        """Starts a node, which is not a member yet."""
        store, log, relay = fresh("store"), Path(fresh("log")), self.links.open()
        joining = ["--bootstrap", self.base] if self.base else ["--public"]
        keys = json.loads(tool("registry-admin", "init", "--json", "--store", store, *joining))
        self.base = keys["baseKey"]
        with log.open("w") as output:
            self._processes.append(subprocess.Popen(
                [f"{os.environ['HYPERTOOLS_BIN']}/rpc-serve", "--store", store, "--dht", "none", "--drives", "--open-write",
                 "--listen", "127.0.0.1:0", "--advertise", f"127.0.0.1:{relay}", "--http", "127.0.0.1:0",
                 "--http-tokens", "tokens", *[f"--peer={node.address}" for node in self.nodes]],
                stdout=output, stderr=output))

        def port(before: str) -> int:
            pattern = re.compile(before + r"127\.0\.0\.1:(\d+)\D")
            wait_until("a node to listen", lambda: pattern.search(log.read_text()))
            return int(pattern.findall(log.read_text())[0])

        self.links.lead(relay, port(r"listening \w+@"))
        self.nodes.append(Node(store, keys["localKey"], f"{keys['rpcKey']}@127.0.0.1:{relay}", port("listening http://")))
        return self.nodes[-1]

    def close(self) -> None:
        for process in self._processes:
            process.kill()
            process.wait()

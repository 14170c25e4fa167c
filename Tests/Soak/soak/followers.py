"""Programs that keep a copy of the records by the feed. Each takes a few events at one node, and goes on at another."""

import json
from collections.abc import Iterator
from contextlib import closing, suppress
from http.client import HTTPException
from itertools import islice
from random import Random
from typing import Any

from .cluster import Cluster
from .node import Node
from .scenario import SPARE

Event = dict[str, Any]  # a change, a truncation or neither, with its position


class Follower:
    def __init__(self, cluster: Cluster, way: str, is_signed: bool, prefix: str = "", collection: str = "") -> None:
        self.cluster, self.way, self.is_signed, self.prefix = cluster, way, is_signed, prefix
        self.collection = collection or cluster.scenario.collection
        self.position = "0"
        self.changes: list[Event] = []

    def records(self) -> dict[str, Any]:
        last = {change["value"]["name"]: change for change in self.changes}
        return {name: change["value"].get("description") for name, change in last.items() if change["op"] == "put"}

    def step(self, node: Node, count: int, timeout: float) -> None:
        read = {"events": self._events, "calls": self._calls, "watch": self._watch}[self.way]
        for event in islice(read(node, timeout), count):
            self.position = event["position"]
            if event.get("op") == "truncate":
                # A follower of signed changes cannot undo some of them, so it forgets all.
                self.changes = [change for change in self.changes if not self.is_signed and change["seq"] < event["length"]]
            elif "value" in event and not event.get("unchanged"):
                self.changes.append(event)

    def _events(self, node: Node, timeout: float) -> Iterator[Event]:
        path = f"/changes?collection={self.collection}&prefix={self.prefix}&consistency={self._consistency()}"
        headers = {"Authorization": f"Bearer {self.cluster.token}", "Last-Event-ID": self.position}
        with suppress(OSError, HTTPException), closing(node.connect(timeout)) as connection:
            connection.request("GET", path, None, headers)
            event: Event = {}
            for line in connection.getresponse():
                if line.startswith(b"id: "):
                    event["position"] = line[4:].decode().strip()
                elif line.startswith(b"data: ") and line.endswith(b"\n"):
                    event.update(json.loads(line[6:]))
                elif line == b"\n" and event:
                    yield event
                    event = {}

    def _calls(self, node: Node, timeout: float) -> Iterator[Event]:
        request = {"since": self.position, "prefix": self.prefix}
        response = self.cluster.http(node, "POST", f"/calls/list-{self.collection}", timeout, request)
        if response.status == 200:
            yield from response.json()["changes"]
            yield {"position": response.json()["next"]["since"]}

    def _watch(self, node: Node, timeout: float) -> Iterator[Event]:
        result = self.cluster.processes.run(
            node.tools, "hdb-view", "watch", "--json", "--store", node.store, "--since", self.position, "--timeout", "1ms",
            "--collection", self.collection, "--prefix", self.prefix, "--consistency", self._consistency(),
            limit=10 * timeout)
        yield from result.lines() if result.status == 0 else []

    def _consistency(self) -> str:
        return "signed" if self.is_signed else "local"


class Followers:
    def __init__(self, cluster: Cluster) -> None:
        self.cluster = cluster
        self.random = Random(f"followers {cluster.scenario.seed}")
        self.all = [Follower(cluster, "events", False), Follower(cluster, "events", True, "p"),
                    Follower(cluster, "calls", True), Follower(cluster, "watch", False)]
        if cluster.scenario.database == "own":
            self.all += [Follower(cluster, way, way == "calls", collection=SPARE) for way in ("events", "calls", "watch")]

    def step(self) -> None:
        self.random.choice(self.all).step(self.random.choice(self.cluster.nodes), self.random.choice([3, 20, 200]), 0.3)

    def compare(self) -> None:
        """Waits until each copy is equal to the view."""
        def is_equal(follower: Follower) -> bool:
            node = self.random.choice(self.cluster.nodes)
            follower.step(node, 100_000, 1)
            if follower.collection == SPARE and SPARE not in self.cluster.admin(node, "schema", "show").output:
                return True
            scan = self.cluster.must(node.tools, "hdb-view", "scan", follower.collection, "--json", "--store", node.store,
                                     node=node)
            return follower.records() == {record["name"]: record.get("description")
                                          for record in scan.lines() if record["name"].startswith(follower.prefix)}

        for follower in self.all:
            self.cluster.wait("followers", None, f"the copy by {follower.way} {follower.prefix}", lambda: is_equal(follower))

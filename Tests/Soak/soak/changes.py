"""The signed changes and conflicts of a run. They are collected on the way, since a compaction takes them from the nodes."""

from collections import defaultdict
from typing import Any

from .cluster import Cluster
from .scenario import SPARE


class Changes:
    def __init__(self, cluster: Cluster) -> None:
        self.cluster = cluster
        self.length = 0  # of the view, up to which all changes are known
        self.values: dict[str, list[str | None]] = defaultdict(list)
        self.patched: dict[str, list[dict[str, Any]]] = defaultdict(list)  # whole records
        self.conflicts: dict[str, set[str]] = {"refused": set(), "replaced": set()}  # the values of the lost writes

    def collect_conflicts(self) -> None:
        cluster = self.cluster
        for node in cluster.nodes:
            result = cluster.processes.run(node.tools, "ab-linearize", "conflicts", "--json", "--store", node.store, limit=120)
            for conflict in result.lines() if result.status == 0 else []:
                request = conflict["lost"]["operation"]["request"]
                for record in [change.get("record", {}) for change in request.get("changes", [{"record": request}])]:
                    if value := record.get("description"):
                        self.conflicts[conflict["kind"]].add(value if isinstance(value, str) else value["set"])

    def collect(self, length: int = 0) -> bool:
        """Takes what the nodes have signed since, and says whether that reaches the length."""
        cluster = self.cluster
        for node in cluster.nodes:
            def view(*arguments: str) -> list[Any] | None:
                # Also at a node that is down or cut off. The last release ignores the setting, and would refuse the option.
                result = cluster.processes.run(node.tools, "hdb-view", *arguments, "--json", "--store", node.store, limit=60,
                                               HYPERTOOLS_CONSISTENCY="local")
                return result.lines() if result.status == 0 and not result.errors else None

            end = (view("info") or [{}])[0].get("signedLength", 0)
            changes = view("history", "--at", str(end), "--range", f"{self.length}..") if end > self.length else None
            for change in changes or []:
                if SPARE in change["collection"]:
                    continue
                if not change["value"]["name"].startswith(("soak/", "far/")):
                    self.values[change["value"]["name"]].append(change["value"]["description"] if change["op"] == "put" else None)
                if change["value"]["name"].startswith("patched-"):
                    self.patched[change["value"]["name"]].append(change["value"])
            self.length = self.length if changes is None else end
        return self.length >= length

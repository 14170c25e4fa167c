"""What an operation has at hand: a node to ask, chance, and what the callers have learnt so far."""

from collections.abc import Callable
from contextlib import AbstractContextManager
from dataclasses import dataclass, field
from random import Random
from typing import Any, NamedTuple

from .cluster import Cluster
from .history import Entry, Outcome
from .node import Node, Response
from .processes import Result, Tools

# How a tool says that it has read a damaged block.
DAMAGE = ("is damaged: it", "is damaged: the B-tree refers to node", "of the B-tree refers to this block, which is not one of",
          "is damaged: the list itself", "The store is inconsistent")


@dataclass(frozen=True)
class Revision:
    model: str
    version: str
    name: str  # the version's id, or a tag


@dataclass
class Knowledge:
    values: dict[str, str | None] = field(default_factory=dict)  # of each record, the last that was seen
    revisions: list[Revision] = field(default_factory=list)
    renamed: list[Revision] = field(default_factory=list)  # under each name that they may have
    erased: set[str] = field(default_factory=set)


@dataclass
class Caller:
    name: str
    cluster: Cluster
    known: Knowledge
    random: Random
    node: Node
    timeout: float
    patched: str = ""  # the record to patch, in place of other changes

    @property
    def collection(self) -> str:
        return self.cluster.scenario.collection

    @property
    def asks_old_node(self) -> bool:
        """Whether the node runs the last release, whose HTTP neither waits nor confirms by default."""
        return self.node.tools is not self.cluster.tools

    def record(self, kind: str, key: str, **data: Any) -> AbstractContextManager[Entry]:
        return self.cluster.history.record(kind, self.node.name, key, **{"sure": True, **data})

    def run(self, entry: Entry, outcomes: dict[int, Outcome], tool: str, *arguments: str,
            tools: Tools | None = None, text: str = "") -> Result:
        """Runs a tool, whose exit status gives the entry its outcome."""
        result = self.cluster.processes.run(tools or self.cluster.tools, tool, *arguments, "--timeout", f"{self.timeout}s",
                                            limit=4 * self.timeout, text=text, user=self.name)
        entry.outcome = "unknown"
        if result.status is not None:
            crashed = result.status == 2 or not 0 <= result.status <= 7
            entry.outcome = outcomes.get(result.status, "broken" if crashed else "unknown")
        if self.node.is_rotten and any(text in result.errors for text in DAMAGE):
            entry.outcome = "unknown"
        entry.data["by"] = " ".join([tool, *(word for word in arguments if "@unix:" not in word and "{" not in word)])
        if result.status != 0:
            entry.data.update(status=result.status, error=result.errors)
        return result

    def http(self, entry: Entry, outcomes: dict[int, Outcome], method: str, path: str, body: Any = None,
             **headers: str) -> Response:
        """Makes a request, whose status gives the entry its outcome."""
        response = self.cluster.http(self.node, method, path, self.timeout, body, **headers)
        entry.outcome = outcomes.get(response.status, "unknown")
        entry.data["by"] = f"{method} {path}"
        if not 200 <= response.status < 300:
            entry.data.update(status=response.status, error=response.body.decode(errors="replace"))
        return response

    def access(self, *nodes: Node) -> list[str]:
        return ["--identity", "caller.key", *(word for node in nodes or [self.node] for word in ("--server", node.server))]


class Operation(NamedTuple):
    name: str
    weight: float
    run: Callable[[Caller], Entry | None]  # None if there was nothing to do
    database: str = ""  # the only one that has it

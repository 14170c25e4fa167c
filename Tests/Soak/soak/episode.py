"""What the events of one episode share."""

from collections.abc import Callable
from dataclasses import dataclass, field
from random import Random

from .caller import Caller
from .changes import Changes
from .cluster import Cluster
from .node import Node


@dataclass
class Episode:
    """Events that hold at the same time."""

    cluster: Cluster
    random: Random
    caller: Callable[[Node], Caller]
    changes: Changes
    harmed: dict[Node, str] = field(default_factory=dict)  # nothing is expected of these
    away: list[Node] = field(default_factory=list)  # these surely do nothing
    is_compacted: bool = False
    changes_schema: bool = False

    def sound(self) -> list[Node]:
        return [node for node in self.cluster.nodes if node not in self.harmed]

    def victims(self, staged: bool = False) -> list[Node]:
        # One stays sound, so that somebody can say what is wrong.
        return [node for node in self.sound() if len(self.sound()) > 1 and (len(node.parts) > 1 or not staged)]

    def harm(self, how: str, node: Node | None = None, away: bool = False) -> Node:
        node = node or self.random.choice(self.victims())
        self.harmed[node] = how
        self.away += [node] * away
        return node

    def harm_stage(self, how: str) -> tuple[Node, str]:
        node = self.random.choice(self.victims(staged=True))
        part = self.random.choice(node.parts)
        return self.harm(f"{how} {part}", node), part

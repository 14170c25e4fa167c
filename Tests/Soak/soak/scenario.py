"""What a seed chooses before a run begins."""

from dataclasses import dataclass
from random import Random

SPARE = "spare"  # a second table of the database `own`, which is dropped and added again


@dataclass(frozen=True)
class Scenario:
    seed: int
    nodes: int
    staged: int  # how many of the nodes run in stages
    database: str  # `registry` has models and the hub, `own` has a program and changes of the schema
    private: bool
    delay: int  # milliseconds on each link, one way
    rest: int  # the mean milliseconds between two operations of a caller; each node has two
    lose_all: bool = False  # whether the run ends with the loss of all nodes
    hold: float | None = None  # the least seconds of each episode, if they are not to vary
    tmpfs: bool = False  # whether the disks are in memory

    @property
    def collection(self) -> str:
        return "entry" if self.database == "registry" else "item"

    @staticmethod
    def choose(seed: int) -> "Scenario":
        random = Random(seed)
        nodes = random.choice([3, 3, 5])
        return Scenario(
            seed, nodes, staged=random.choice([0, 1, 2, nodes]), database=random.choice(["registry", "own"]),
            private=random.random() < 0.5, delay=random.choice([0, 2, 10, 40]), rest=random.choice([20, 50, 100]) * nodes,
            lose_all=random.random() < 0.5)

"""What was asked and answered, and when: all that the checks know of a run."""

import itertools
import json
import time
from collections.abc import Iterator
from contextlib import contextmanager
from dataclasses import dataclass, field
from pathlib import Path
from threading import Lock
from typing import Any, Literal

Outcome = Literal[
    "done",  # a read or a wait has its answer, a write is signed
    "accepted",  # a write is stored but not signed, and gets its place at any later time
    "unconfirmed",  # a read shows the node's own state, which may be old
    "refused",  # a write has no effect, since its condition did not hold
    "missing",  # there is no such record, model or version
    "unknown",  # no answer, or a failure: a write may take effect at any later time, or never
    "broken",  # an answer that no fault excuses
]


@dataclass
class Entry:
    id: int
    kind: str
    node: str  # empty if several were asked
    key: str  # the record, model or process
    start: float  # seconds since the run began
    end: float
    outcome: Outcome = "unknown"
    data: dict[str, Any] = field(default_factory=dict)

    def __str__(self) -> str:
        return (f"#{self.id} {self.kind} {self.key} at {self.node or 'any node'}, "
                f"{self.start:.3f}..{self.end:.3f} s, {self.outcome} {json.dumps(self.data)[:400]}")


class History:
    """Writes each entry as a line of JSON when it ends."""

    def __init__(self, path: Path) -> None:
        self._path = path
        self._began = time.monotonic()
        self._ids = itertools.count(1)
        self._lock = Lock()

    def now(self) -> float:
        return time.monotonic() - self._began

    @contextmanager
    def record(self, kind: str, node: str = "", key: str = "", **data: Any) -> Iterator[Entry]:
        with self._lock:
            entry = Entry(next(self._ids), kind, node, key, self.now(), 0, data=data)
        try:
            yield entry
        finally:
            entry.end = self.now()
            with self._lock, self._path.open("a") as file:
                print(json.dumps(vars(entry)), file=file)

    def note(self, kind: str, node: str = "", key: str = "", outcome: Outcome = "done", **data: Any) -> None:
        with self.record(kind, node, key, **data) as entry:
            entry.outcome = outcome


def load(path: Path) -> list[Entry]:
    with path.open() as file:
        return sorted((Entry(**json.loads(line)) for line in file), key=lambda entry: entry.id)

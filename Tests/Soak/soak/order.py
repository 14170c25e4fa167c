"""Judges the operations on one record by the order that the nodes have signed in the end.

To find an order that explains a history takes exponential time when many writes have no end. But the view keeps all
values of a record, and each names its write. So it is enough to check that this one order explains every answer.

Place 0 is the absent record at the start, and place N the record after its Nth change. Only a final answer has an end:
a write that was merely accepted, or not answered, may take its place at any time after its start.
"""

import math
from bisect import bisect_left, bisect_right
from collections.abc import Iterator

from .history import Entry

WRITES = ("put", "patch", "delete", "increment")


def writer(value: str) -> int:
    return int(value.split(":")[0])


def count(value: str | None) -> int:
    return int(value.split(":")[1]) if value else 0


def is_current(entry: Entry) -> bool:
    """Whether it is a read that a majority has confirmed."""
    return entry.kind == "read" and entry.outcome == "done" and entry.data["consistency"] in ("current", "fresh")


def end(entry: Entry) -> float:
    return entry.end if entry.outcome in ("done", "refused") else math.inf


class Order:
    def __init__(self, values: list[str | None], entries: list[Entry]) -> None:
        self.values = [None, *values]
        self.entries = entries
        self.writes = {entry.id: entry for entry in entries if entry.kind in WRITES}
        self.places = {writer(value): place for place, value in enumerate(self.values) if value}
        self.absences = [place for place, value in enumerate(self.values) if not value]
        self.earliest = self._earliest()

    def _earliest(self) -> list[float]:
        """For each place, a time before which the record cannot have reached it."""
        deletions = [entry for entry in self.writes.values() if entry.kind == "delete" and entry.outcome != "refused"]
        deletions.sort(key=lambda entry: entry.start)
        times, used, first = [-math.inf], 0, 0
        for value in self.values[1:]:
            if value:
                start = self.writes[writer(value)].start if writer(value) in self.writes else -math.inf
            else:
                # Deletions have no names. The Nth needs N to have begun, and one that had not ended too early.
                while first < len(deletions) and end(deletions[first]) < times[-1]:
                    first += 1
                start = deletions[max(used, first)].start if max(used, first) < len(deletions) else math.inf
                used += 1
            times.append(max(times[-1], start))
        return times

    def wrong_changes(self) -> Iterator[str]:
        """Each change must come from a write of its own, and follow from the value before it."""
        for place, (before, value) in enumerate(zip(self.values, self.values[1:]), 1):
            if not value:
                if self.earliest[place] == math.inf > self.earliest[place - 1]:
                    yield f"no deletion explains change {place}, after {before}"
            elif not (write := self.writes.get(writer(value))):
                yield f"nobody wrote {value}"
            elif self.places[write.id] != place:
                yield f"counts twice, as changes {place} and {self.places[write.id]}: {write}"
            elif write.outcome == "refused":
                yield f"was refused, and is change {place}: {write}"
            elif write.data.get("expect", before) != before:
                yield f"held although the record was {before}: {write}"
            elif count(value) != (count(before) + 1 if write.kind == "increment" else 0):
                yield f"made {value} of {before}: {write}"

    def _first_place(self, entry: Entry, floor: int) -> int | None:
        """The first place from `floor` on that fits the entry's answer."""
        if entry.kind in ("put", "patch", "increment") and entry.id in self.places:
            return self.places[entry.id] if self.places[entry.id] > floor else None
        if "expect" in entry.data:
            return next((p for p in range(floor, len(self.values)) if self.values[p] != entry.data["expect"]), None)
        if value := entry.data.get("value"):
            place = self.places.get(writer(value), -1)
            return place if place >= floor and self.values[place] == value else None
        later = bisect_left(self.absences, floor)
        return self.absences[later] if later < len(self.absences) else None

    def _binds(self, entry: Entry) -> bool:
        if entry.kind == "read":
            return is_current(entry)
        if entry.outcome == "refused":
            return bool(entry.data["sure"])
        # A write that is not there at all is for `lost`.
        return entry.id in self.places or entry.kind == "delete" and entry.outcome == "done"

    def not_linearizable(self) -> Iterator[str]:
        """Gives each answer, by its end, the first place that those before its start allow: a later one never helps."""
        ends: list[float] = [-math.inf]
        floors: list[tuple[int, Entry | None]] = [(0, None)]
        for entry in sorted(filter(self._binds, self.entries), key=end):
            floor, cause = floors[bisect_left(ends, entry.start) - 1]
            place = self._first_place(entry, floor)
            if place is None:
                yield f"fits no place from change {floor} ({self.values[floor]}) on: {entry}\n    which began after {cause}"
            elif self.earliest[place] > end(entry):
                yield (f"fits no place before change {place} ({self.values[place]}), which needs a write that began at "
                       f"{self.earliest[place]:.3f} s: {entry}\n    which began after {cause}")
            elif place > floors[-1][0]:
                ends.append(end(entry))
                floors.append((place, entry))

    def wrong_reads(self) -> Iterator[str]:
        """A signed read may be old, but shows what held. A local or unconfirmed one shows what somebody has written."""
        for entry in self.entries:
            if entry.kind == "read" and (value := entry.data.get("value")):
                write, place = self.writes.get(writer(value)), self._first_place(entry, 0)
                if not write or write.start > entry.end:
                    yield f"shows what nobody had written: {entry}"
                elif entry.outcome == "done" and entry.data["consistency"] != "local" and (
                        place is None or self.earliest[place] > entry.end):
                    yield f"shows what was not signed: {entry}"

    def overlooked(self) -> Iterator[str]:
        """A confirmed read without options shows the writes that its node had accepted before."""
        accepted = [write for write in self.writes.values() if write.outcome == "accepted" and write.id in self.places]
        for read in filter(is_current, self.entries):
            earlier = [write for write in accepted if write.node == read.node and write.end < read.start]
            if earlier and read.node and read.data["consistency"] == "current":
                last = max(earlier, key=lambda write: self.places[write.id])
                if self._first_place(read, self.places[last.id]) is None:
                    yield f"overlooks a write of its node: {read}\n    which began after {last}"

    def lost(self, excused: set[int]) -> Iterator[str]:
        """A successful or accepted write has a place, after those that its node had answered before it began."""
        acknowledged = [entry for entry in self.writes.values() if entry.outcome in ("done", "accepted")]
        ends: dict[str, list[float]] = {entry.node: [-math.inf] for entry in acknowledged}
        floors = {node: [0] for node in ends}
        for entry in sorted(acknowledged, key=lambda entry: entry.end):
            # Any of several servers may have accepted a write.
            is_ordered = bool(entry.node) or entry.outcome == "done"
            floor = floors[entry.node][bisect_right(ends[entry.node], entry.start) - 1] if is_ordered else 0
            # Only a deletion, or a condition that has failed, leaves no value.
            traceless = entry.kind == "delete" or "expect" in entry.data and entry.outcome == "accepted"
            if entry.id in self.places:
                if self.places[entry.id] < floor:
                    yield f"comes before {self.values[floor]}, which its node had acknowledged earlier: {entry}"
                if is_ordered:
                    ends[entry.node].append(entry.end)
                    floors[entry.node].append(max(floors[entry.node][-1], self.places[entry.id]))
            elif entry.id not in excused and not (traceless and self._first_place(entry, floor) is not None):
                yield f"is lost: {entry}"

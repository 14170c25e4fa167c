"""The promises. Each check takes a whole history, and yields a text for each place that breaks its promise."""

import json
from collections import defaultdict
from collections.abc import Callable, Iterator
from itertools import groupby

from .history import Entry
from .order import WRITES, Order, is_current, writer

Entries = list[Entry]

# How far the least use may rise from one third of a process's life to the next, twice in a row.
ALLOWED_RISE = {"descriptors": 8, "megabytes": 24}
# A younger process still fills its caches.
LEAST_LIFE = 180
# Seconds in which a process opens its files and connections. Its use in that time does not count.
WARM_UP = 20


def of(entries: Entries, *kinds: str) -> Entries:
    return [entry for entry in entries if entry.kind in kinds]


def by_key(entries: Entries) -> dict[str, Entries]:
    groups = defaultdict(list)
    for entry in entries:
        groups[entry.key].append(entry)
    return groups


def orders(entries: Entries) -> Iterator[Order]:
    """None if the run got stuck, which another check then reports."""
    records = by_key(of(entries, "read", *WRITES))
    has_repeats = any(entry.key.startswith(("schema set", "compact")) for entry in of(entries, "command"))
    for final in of(entries, "order"):
        for key in sorted(records.keys() | final.data["values"].keys()):
            values = final.data["values"].get(key, [])
            # To fill a new index, or to free an old block, the nodes put a record again as it is.
            yield Order([value for value, _ in groupby(values)] if has_repeats else values, records.get(key, []))


def linearizable(entries: Entries) -> Iterator[str]:
    """Writes and confirmed reads are linearizable, record by record, and none counts twice. Accepted ones have no end."""
    for order in orders(entries):
        yield from order.wrong_changes()
        yield from order.not_linearizable()


def reads(entries: Entries) -> Iterator[str]:
    """A signed read shows only what was signed, a current one its node's writes, and no read what nobody wrote."""
    for order in orders(entries):
        yield from order.wrong_reads()
        yield from order.overlooked()


def on_lost_disks(entries: Entries) -> set[int]:
    """The writes that may have gone with a disk, since they were only accepted. A success is never among them."""
    excused: set[int] = set()
    for loss in of(entries, "loss"):
        writes = [entry for entry in of(entries, *WRITES) if entry.node == loss.node]
        signed = max((entry.start for entry in writes if entry.outcome == "done"), default=0)
        excused |= {entry.id for entry in writes if entry.outcome == "accepted" and entry.end >= signed}
        excused |= {entry.id for entry in of(entries, *WRITES)
                    if entry.outcome == "accepted" and not entry.node and entry.start < loss.end}
    return excused


def nothing_lost(entries: Entries) -> Iterator[str]:
    """Successful and accepted writes take effect, in the order of their node. A lost disk takes only accepted ones."""
    excused = on_lost_disks(entries)
    for order in orders(entries):
        yield from order.lost(excused)


def conflicts(entries: Entries) -> Iterator[str]:
    """An acknowledged write took effect or is listed, and so is a signed one that a put from a minority has replaced."""
    excused = on_lost_disks(entries)
    # A compaction during a partition erases the replaced write before the conflict arises.
    episodes = [episode for episode in of(entries, "episode") if "compact" not in episode.key]
    for listed in of(entries, "conflicts"):
        refused, replaced = ({writer(value) for value in listed.data["lost"][kind]} for kind in ("refused", "replaced"))
        for order in orders(entries):
            for write in of(order.entries, "put", "patch"):
                if write.id not in order.places:
                    # Under an id, a node may have stored only the refusal of a condition.
                    is_stored = write.outcome == "accepted" and (write.node or "expect" not in write.data)
                    if (write.outcome == "done" or is_stored) and write.id not in refused and write.id not in excused:
                        yield f"took no effect, and is not listed: {write}"
                    continue
                if write.id in refused and write.node:
                    yield f"took effect, and is listed as refused: {write}"
                before = order.values[order.places[write.id] - 1]
                loser = order.writes.get(writer(before)) if before else None
                if loser and loser.outcome == "done" and loser.id not in replaced and "expect" not in write.data and any(
                        write.node in episode.data["minority"] and episode.start < loser.start and write.end < episode.end
                        and loser.end < episode.end for episode in episodes) and write.outcome == "accepted":
                    yield f"was replaced unseen, and is not listed: {loser}\n    by {write}"


def patches(entries: Entries) -> Iterator[str]:
    """A patch sets its fields, adds once, and leaves the rest. Its place and its condition are judged as those of a put."""
    asked = {entry.id: entry for entry in of(entries, "patch")}
    for final in of(entries, "order"):
        for records in final.data.get("patched", {}).values():
            for before, after in zip(records, records[1:]):
                if patch := asked.get(writer(value := after["description"])):
                    expected = {"count": 0, **before}
                    # Otherwise the nodes have put the record again, which must change nothing.
                    if value != before["description"]:
                        expected |= {"description": value, patch.data["field"]: value}
                        expected["count"] += patch.data["add"]
                    if {"count": 0, **after} != expected:
                        yield f"made {after} of {before}: {patch}"


def minority(entries: Entries) -> Iterator[str]:
    """Without a majority, no write succeeds or is finally refused, and no read is confirmed."""
    final = [entry for entry in entries if is_current(entry)
             or entry.kind in WRITES and (entry.outcome == "done" or entry.outcome == "refused" and entry.data["sure"])]
    for episode in of(entries, "episode"):
        for entry in final:
            if entry.node in episode.data["minority"] and episode.start < entry.start and entry.end < episode.end:
                yield f"needs a majority: {entry}\n    during {episode}"


def availability(entries: Entries) -> Iterator[str]:
    """Without a majority, a node still accepts a plain put and answers a read, unless the caller insists on a majority."""
    for entry in of(entries, "put", "read"):
        insists = any(word in entry.data.get("by", "") for word in ("signed", "fresh"))
        if entry.node and "expect" not in entry.data and not insists and "NO_MAJORITY" in entry.data.get("error", ""):
            yield f"needs no majority: {entry}"


def downloads(entries: Entries) -> Iterator[str]:
    """A download has the bytes that were published under its id."""
    published = {entry.data.get("version"): entry for entry in of(entries, "publish")}
    for entry in of(entries, "download"):
        if entry.outcome == "done" and entry.data["files"] != published[entry.data["version"]].data["files"]:
            yield f"has other bytes: {entry}\n    than {published[entry.data['version']]}"
    for entry in of(entries, "fetch"):
        # A publisher that got no answer does not know its id.
        for version, path, found in entry.data.get("cached", []):
            if version in published and published[version].data["files"][path] != found:
                yield f"has another {path} in its cache: {entry}\n    than {published[version]}"


def versions(entries: Entries) -> Iterator[str]:
    """Nobody is told that a version is missing, until it is deleted; then it is gone. Callers name only published ones."""
    erasures = defaultdict(list)
    for entry in of(entries, "erase"):
        if entry.outcome in ("done", "unknown"):
            erasures[entry.data["version"]].append(entry)
    renamed = {entry.data["version"] for entry in of(entries, "rename")}
    for entry in of(entries, "download", "tag", "branch", "erase", "undelete"):
        if entry.data["version"] in renamed:
            continue
        before = [erasure for erasure in erasures[entry.data["version"]] if erasure.start < entry.end]
        settled = entry.data.get("settled")
        if entry.outcome == "missing" and not before and (settled or entry.data["sure"]):
            yield f"misses a version that was not deleted: {entry}"
        if entry.outcome == "done" and settled and any(erasure.outcome == "done" for erasure in before):
            yield f"gives a version that was deleted: {entry}"


def branches(entries: Entries) -> Iterator[str]:
    """A branch is where a move has put it, and no move that began after that one's answer is lost."""
    moves = by_key(of(entries, "branch"))
    for read in of(entries, "read-branch"):
        if read.outcome == "done":
            begun = [move for move in moves[read.key] if move.start < read.end]
            last = max((move for move in begun if move.outcome == "done" and move.end < read.start),
                       key=lambda move: move.start, default=None)
            # A move without a yes may take effect at any later time.
            possible = [move.data["version"] for move in begun if not last or move.outcome != "done" or move.end >= last.start]
            if read.data["version"] not in possible + [None] * (not last):
                yield f"shows what no move explains: {read}\n    after {last}"


def renames(entries: Entries) -> Iterator[str]:
    """In the end each node has a renamed model under exactly one name, which fits the answers."""
    found = [entry for entry in of(entries, "download") if entry.data.get("settled") and entry.outcome != "unknown"]
    for old, attempts in by_key(of(entries, "rename")).items():
        done, unknown = ([entry.data["to"] for entry in attempts if entry.outcome in outcomes]
                         for outcomes in (["done"], ["unknown", "accepted"]))
        # Only another rename is a reason to refuse one, and two cannot both hold.
        possible = [done] if done else [[name] for name in unknown + [old] * bool(unknown)]
        sought = [entry for entry in found if entry.data["version"] == attempts[0].data["version"]]
        for node in sorted({entry.node for entry in sought}):
            names = [entry.key for entry in sought if entry.node == node and entry.outcome == "done"]
            if len(names) != 1 or names not in possible:
                yield f"{node} has {old} under the names {names}, after" + "".join(f"\n    {entry}" for entry in attempts)


def privacy(entries: Entries) -> Iterator[str]:
    """A stranger gets nothing of a private database, not even that something is missing."""
    if any(entry.data["private"] for entry in of(entries, "scenario")):
        for entry in of(entries, "stranger"):
            if entry.outcome in ("done", "missing") or entry.data.get("got"):
                yield f"a stranger was answered: {entry}"


def readiness(entries: Entries) -> Iterator[str]:
    """A node that lacks a stage is not ready. One that is merely cut off, slow or alone is, unless it knows that it is behind."""
    for entry in of(entries, "ready"):
        if entry.key == "ok" if entry.data["harm"].startswith("killed") else entry.key not in ("ok", "behind"):
            yield f"gives a wrong answer for /ready: {entry}"


def hashes(entries: Entries) -> Iterator[str]:
    """A compaction drops hashes if it is asked to, and only then."""
    for entry in of(entries, "command"):
        if entry.key.startswith("compact") and entry.outcome == "done" and entry.data.get("output"):
            report = json.loads(entry.data["output"])
            is_asked = "--drop-hashes" in entry.key.split()
            if is_asked and report["historyStart"] > 0 and not report.get("dropsHashes"):
                yield f"has kept the hashes: {entry}"
            if not is_asked and (report.get("dropsHashes") or report.get("hashes")):
                yield f"has dropped hashes unasked: {entry}"


def in_time(*kinds: str) -> Callable[[Entries], Iterator[str]]:
    """The waits of these kinds have ended."""
    return lambda entries: (f"waited in vain: {entry}" for entry in of(entries, *kinds) if entry.outcome != "done")


def signing(entries: Entries) -> Iterator[str]:
    """A majority signs. It may wait to dial again, but not until dead connections time out, which takes a minute."""
    yield from in_time("signing")(entries)
    for entry in of(entries, "signing"):
        if entry.outcome == "done" and entry.end - entry.start > entry.data["patience"] / 4:
            yield f"took more than a quarter of the patience: {entry}"


def nothing_broken(entries: Entries) -> Iterator[str]:
    """No node ends by itself, no tool crashes or finds damage, and a repeat gets the outcome of its write."""
    return (str(entry) for entry in entries if entry.outcome == "broken")


def levels_off(entries: Entries) -> Iterator[str]:
    """Memory and descriptors do not keep growing. Load makes peaks, so the least use counts."""
    for life in by_key(of(entries, "sample")).values():
        samples = [sample for sample in life if sample.start - life[0].start >= WARM_UP]
        third = len(samples) // 3
        if third and life[-1].start - life[0].start >= LEAST_LIFE:
            for what, rise in ALLOWED_RISE.items():
                least = [min(sample.data[what] for sample in samples[n * third:(n + 1) * third]) for n in range(3)]
                if least[1] - least[0] > rise and least[2] - least[1] > rise:
                    yield f"the {what} of {samples[0].key} at {samples[0].node} keep growing: {least}"


CHECKS: dict[str, Callable[[Entries], Iterator[str]]] = {
    "linearizable": linearizable,
    "reads": reads,
    "nothing-lost": nothing_lost,
    "conflicts": conflicts,
    "patches": patches,
    "minority": minority,
    "availability": availability,
    "downloads": downloads,
    "versions": versions,
    "branches": branches,
    "renames": renames,
    "privacy": privacy,
    "readiness": readiness,
    "hashes": hashes,
    "signing": signing,
    "alarm": in_time("alarm"),
    "recovery": in_time("setup", "recovery"),
    "followers": in_time("followers"),
    "nothing-broken": nothing_broken,
    "levels-off": levels_off,
}


def failures(entries: Entries) -> dict[str, list[str]]:
    return {name: found for name, check in CHECKS.items() if (found := list(check(entries)))}

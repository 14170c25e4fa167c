"""What happens to a cluster. An event is a generator: it does its harm, yields, and then mends it."""

import dataclasses
import json
import signal
from collections.abc import Callable, Iterator
from contextlib import suppress
from itertools import combinations
from pathlib import Path
from typing import NamedTuple

from . import mistakes, models, records, rot
from .cluster import Cluster
from .episode import Episode
from .history import Entry
from .links import Link
from .node import Node
from .processes import Process
from .scenario import SPARE


def end_gently(cluster: Cluster, node: Node) -> None:
    for process in node.stop(how=signal.SIGTERM):
        cluster.wait("recovery", node, "SIGTERM ends it", lambda: process.poll() is not None)
        # 3 says that calls were still open, as they are without a majority.
        cluster.history.note("exit", node.name, "SIGTERM", "done" if process.returncode in (0, 3) else "broken",
                             status=process.returncode)


def kill(episode: Episode) -> Iterator[None]:
    node = episode.harm("killed", away=True)
    node.stop()
    yield
    node.start()


def kill_stage(episode: Episode) -> Iterator[None]:
    node, part = episode.harm_stage("killed")
    node.stop(part)
    yield
    node.start(part)


def kill_all(episode: Episode) -> Iterator[None]:
    nodes = episode.sound()
    for node in nodes:
        node.stop()
    for node in nodes:
        node.start()
    for node in nodes:
        episode.cluster.wait("recovery", node, "it answers again", lambda: bool(episode.cluster.status(node)))
    yield


def paused(cluster: Cluster, node: Node, processes: list[Process]) -> Iterator[None]:
    def stands(process: Process) -> bool:
        with suppress(OSError):
            return all("\nState:\tT" in path.read_text() for path in Path(f"/proc/{process.pid}/task").glob("*/status"))
        return False

    for process in processes:
        process.send_signal(signal.SIGSTOP)
    cluster.wait("setup", node, "it stands still", lambda: all(map(stands, processes)))
    yield
    for process in processes:
        process.send_signal(signal.SIGCONT)


def pause(episode: Episode) -> Iterator[None]:
    node = episode.harm("paused", away=True)
    return paused(episode.cluster, node, list(node.running.values()))


def pause_stage(episode: Episode) -> Iterator[None]:
    node, part = episode.harm_stage("paused")
    return paused(episode.cluster, node, [node.running[part]])


def partition(episode: Episode) -> Iterator[None]:
    links, random = episode.cluster.links, episode.random
    names = random.sample([node.name for node in episode.cluster.nodes], len(episode.cluster.nodes))
    side = names[:random.randint(1, len(names) // 2)]
    pairs = [Link(pair) for pair in combinations(names, 2)]
    two_sides = [pair for pair in pairs if len(pair.intersection(side)) == 1]
    bridged = [pair for pair in two_sides if names[-1] not in pair]
    links.resets = random.random() < 0.5
    links.cut = set(random.choice([two_sides, two_sides, two_sides, bridged, pairs]))
    yield
    links.cut = set()


def fall_behind(episode: Episode) -> Iterator[None]:
    episode.cluster.links.behind.add(episode.harm("behind").name)
    yield
    episode.cluster.links.behind.clear()


def full_disk(episode: Episode) -> Iterator[None]:
    node = episode.harm("disk full")
    episode.cluster.disks.fill(node, episode.random)
    yield
    episode.cluster.disks.free(node)


def upgrade(episode: Episode) -> Iterator[None]:
    node = episode.harm("upgraded", episode.random.choice(upgradable(episode)), away=True)
    end_gently(episode.cluster, node)
    yield
    node.tools = episode.cluster.tools
    node.start()


def upgradable(episode: Episode) -> list[Node]:
    """An operator upgrades one node at a time."""
    if "upgraded" in episode.harmed.values():
        return []
    return [node for node in episode.victims() if node in episode.cluster.old_nodes()]


def lose_disk(episode: Episode, node: Node) -> None:
    """The node answers a write, is cut off at once, and answers another. Then nobody sees it or its store again."""
    cluster, links, by_http = episode.cluster, episode.cluster.links, episode.random.random() < 0.5
    caller, before = dataclasses.replace(episode.caller(node), timeout=5), (links.cut, links.resets)
    records.put(caller, "last-linked", by_http)
    links.resets = True
    links.cut = links.cut | {Link((node.name, other.name)) for other in cluster.nodes if other is not node}
    records.put(caller, "last-alone", by_http)
    node.stop()
    cluster.history.note("loss", node.name)
    # The files stay for whoever looks into a failure.
    Path(node.store).rename(f"{node.disk}/lost")
    links.cut, links.resets = before


def replace(episode: Episode, from_backup: bool) -> Iterator[None]:
    """A node is lost with its disk, and a new one takes its place."""
    cluster = episode.cluster
    lost = episode.harm("lost", away=True)
    if from_backup:
        Path("node.backup").unlink(missing_ok=True)
        cluster.admin(lost, "backup", "node.backup")
    lose_disk(episode, lost)
    yield
    others = [node for node in cluster.nodes if node is not lost]
    new = cluster.make(cluster.tools, staged=len(lost.parts) > 1)
    making = ["restore", "--as-writer", "node.backup"] if from_backup else ["init", "--bootstrap", lost.keys["baseKey"]]
    new.keys = cluster.admin(new, *making, "--json").lines()[0]
    cluster.install_program(new)
    member = episode.random.choice(others)
    new.options += ["--peer", f"{member.keys['rpcKey']}@{member.options[member.options.index('--advertise') + 1]}"]
    new.start()
    cluster.wait("recovery", member, f"{new.name} replaces {lost.name}",
                 lambda: cluster.attempt(member, "rotate", lost.keys["localKey"], new.keys["localKey"]))
    cluster.nodes = [new if node is lost else node for node in cluster.nodes]
    cluster.wait_for_indexers()


def change_schema(episode: Episode) -> Iterator[None]:
    """Adds an index, perhaps without a majority, and completes that at any node afterwards."""
    cluster, node = episode.cluster, episode.random.choice(episode.sound())
    episode.changes_schema = True
    schema = json.loads(cluster.admin(node, "schema", "show").output)
    indexes = schema.setdefault("indexes", [])
    # Each index slows every write, so a long run goes on with the last.
    if len(indexes) < 8:
        indexes.append({"name": f"item-by-{len(indexes)}", "collection": "@soak/item", "key": ["description"]})
    Path("schema.json").write_text(json.dumps(schema))
    cluster.attempt(node, "schema", "set", "schema.json", "--timeout", "2s")
    yield
    node = episode.random.choice(cluster.nodes)
    cluster.wait("recovery", node, "the new schema holds", lambda: cluster.attempt(node, "schema", "set", "schema.json"))


def drop_table(episode: Episode) -> Iterator[None]:
    """Drops a table while all nodes write to it, perhaps without a majority, and adds it again with another type."""
    cluster, node, mark = episode.cluster, episode.random.choice(episode.sound()), f"{episode.random.getrandbits(32):x}"

    def put(at: Node, name: str, timeout: float) -> bool:
        return cluster.http(at, "PUT", f"/{SPARE}/{name}-{mark}-{at.name}", timeout, {"size": 1}).status in (200, 201, 202)

    def is_new(at: Node) -> bool:
        scan = cluster.processes.run(at.tools, "hdb-view", "scan", SPARE, "--json", "--store", at.store, limit=60)
        return scan.status == 0 and all(record["name"].startswith(f"new-{mark}") for record in scan.lines())

    if SPARE in cluster.admin(node, "schema", "show").output:
        cluster.attempt(node, "schema", "drop", "--force", SPARE, "--timeout", "2s")
        for other in episode.sound():
            put(other, "late", 2)
    yield
    cluster.wait("recovery", node, "it has no such table", lambda: cluster.attempt(node, "schema", "drop", "--force", SPARE)
                 or SPARE not in cluster.admin(node, "schema", "show").output)
    Path(f"{SPARE}.csv").write_text(f"name,size\nfirst,{episode.random.choice(['1', '1.5'])}\n")
    cluster.wait("recovery", node, "the table is added", lambda: cluster.attempt(node, "schema", "add", f"{SPARE}.csv"))
    for other in cluster.nodes:
        cluster.wait("recovery", other, "its new table takes a record", lambda: put(other, "new", 30))
        cluster.wait("recovery", other, "its new table has only new records", lambda: is_new(other))


def delete_late(episode: Episode) -> Iterator[None]:
    """A node that is cut off deletes a model, while the others get a new version of it. That one must stay."""
    cluster, model = episode.cluster, f"soak/late-{episode.random.getrandbits(48):x}"
    away, other = episode.random.sample(cluster.nodes, 2)
    attempts: list[Entry] = []

    def publish(node: Node) -> bool:
        attempts.append(models.publish(episode.caller(node), model))
        return attempts[-1].outcome == "done"

    cluster.wait("recovery", away, f"{model} is published", lambda: publish(away))
    cluster.links.resets = True
    cluster.links.cut = {Link((away.name, node.name)) for node in cluster.nodes if node is not away}
    cluster.wait("recovery", away, f"it takes the deletion of {model}",
                 lambda: cluster.http(away, "DELETE", f"/entries/{model}", 30).status in (202, 204, 404))
    cluster.wait("signing", other, f"{model} is published again", lambda: publish(other))
    models.note_version(episode.caller(other), attempts[-1], attempts[-1].data["version"])
    yield
    cluster.links.cut = set()


def lose_fetch(episode: Episode) -> Iterator[None]:
    """A node and the upstream are lost in the middle of a file. What came before must load elsewhere, and that file must not."""
    cluster, model = episode.cluster, f"far/model-{episode.random.getrandbits(48):x}"
    node, other = episode.random.sample(cluster.nodes, 2)
    files = {path: episode.random.randbytes(size) for path, size in [("config", 500), ("first", 1_200_000), ("rest", 2_200_000)]}
    (cluster.upstream.root / model).mkdir(parents=True)
    for path, content in files.items():
        (cluster.upstream.root / model / path).write_bytes(content)

    def status(at: Node, path: str) -> int:
        response = cluster.http(at, "GET", f"/{model}/resolve/main/{path}", 30)
        if response.status == 404 or response.status == 200 and response.body != files[path]:
            cluster.history.note("command", at.name, f"get {model}/{path}", "broken", status=response.status, error="wrong")
        return response.status

    def is_kept() -> bool:
        response = cluster.http(other, "GET", f"/api/summaries?name={model}", 30)
        return response.status == 200 and response.json().get(model, {}).get("upstream", {}).get("keptFiles") == 2

    cluster.wait("recovery", node, f"it fetches {model}", lambda: status(node, "config") == status(node, "first") == 200)
    cluster.wait("signing", other, f"{model} is kept", is_kept)
    cluster.upstream.spoil(stall=1_000_000)
    cluster.wait("recovery", node, "it sends while it fetches", lambda: cluster.http(
        node, "GET", f"/{model}/resolve/main/rest", 30, Range="bytes=0-499999").body == files["rest"][:500_000])
    episode.harm("killed", node, away=True).stop()
    # A node would retry a 5xx for 25 seconds.
    cluster.upstream.spoil(status=403)
    cluster.wait("recovery", other, f"it gives what was fetched of {model}, and no more",
                 lambda: [status(other, path) for path in files] == [200, 200, 503])
    yield
    cluster.upstream.spoil()
    node.start()
    cluster.wait("recovery", node, f"it fetches the rest of {model}", lambda: status(node, "rest") == 200)


def spoil(episode: Episode) -> Iterator[None]:
    cluster = episode.cluster
    node = episode.harm("rotten")
    node.is_rotten = True
    spoilt = rot.spoil(node, episode.random.choice(episode.sound()), episode.random)
    yield

    def is_mended() -> bool:
        # A round of the scrubber would take minutes.
        cluster.attempt(node, "doctor")
        return all(rot.read(node, block) == value for block, value in spoilt.items())

    cluster.wait("recovery", node, f"it mends {len(spoilt)} blocks", is_mended)


def compact(episode: Episode) -> Iterator[None]:
    """One node gives up all its history, or all give up most of it. Half of the time, the hashes of that history go too."""
    cluster, nodes = episode.cluster, episode.sound()
    episode.is_compacted = True
    drops_hashes = cluster.hash_choices.random() < 0.5
    # Somebody must still have the changes that are not collected yet.
    is_alone = episode.random.random() < 0.5 and "lost" not in episode.harmed.values()
    if is_alone:
        nodes = [episode.random.choice(nodes)]
    elif drops_hashes:
        # Hashes matter to a node whose logs end before the cut. These writes let the cut pass the nodes that are harmed.
        for node in 2 * cluster.in_majority(nodes):
            cluster.wait("signing", node, "a write is signed", lambda: records.probe(episode.caller(node)))
        episode.changes.collect()
    collected = episode.changes.length
    for node in nodes:
        episode.changes.collect_conflicts()
        episode.changes.collect()
        goal = ["--keep-changes", "0" if is_alone else "400"]
        if drops_hashes and not is_alone:
            view = cluster.must(node.tools, "hdb-view", "info", "--json", "--store", node.store, node=node).lines()[0]
            goal = ["--before", str(min(collected, view["signedLength"]))]
        # The run leaves conflicts open, and needs nodes that return from behind a cut. The last release asks for no option.
        goal += ["--force"] * (node.tools is cluster.tools)
        cluster.attempt(node, "compact", *goal, *["--drop-hashes"] * drops_hashes, "--yes", "--json", "--timeout", "5s",
                        strict=True)
    yield
    for node in nodes:
        start = max(log.get("historyStart", 0) for log in cluster.admin(node, "status", "--json").lines()[0]["logs"]
                    if log["role"] == "db-view")
        cluster.wait("recovery", node, "other nodes have its changes", lambda: episode.changes.collect(start))


class Event(NamedTuple):
    name: str
    weight: float
    run: Callable[[Episode], Iterator[None]]
    possible: Callable[[Episode], object] = Episode.victims


def may_lose(episode: Episode) -> bool:
    return bool(episode.victims()) and "lost" not in episode.harmed.values()


def lacks(episode: Episode, *harms: str) -> bool:
    """Such a harm could take the last copy of a block."""
    return not set(harms) & set(episode.harmed.values())


# Events of one episode begin and end in this order, so those whose end needs a majority come last.
EVENTS = [
    Event("drill", 2, mistakes.drill, Episode.sound),
    Event("clone", 2, mistakes.clone, Episode.sound),
    Event("wrong-clock", 2, mistakes.wrong_clock, lambda episode: not episode.harmed),
    Event("lost-fetch", 2, lose_fetch, lambda episode: not episode.harmed and episode.cluster.scenario.database == "registry"),
    Event("late-deletion", 2, delete_late, lambda episode: not episode.cluster.links.cut
          and not episode.harmed and episode.cluster.scenario.database == "registry"),
    Event("partition", 6, partition, lambda episode: not episode.cluster.links.cut),
    Event("behind", 4, fall_behind),
    Event("kill-all", 1, kill_all),
    Event("upgrade", 2, upgrade, upgradable),
    Event("kill", 4, kill),
    Event("pause", 4, pause),
    Event("kill-stage", 3, kill_stage, lambda episode: episode.victims(staged=True)),
    Event("pause-stage", 3, pause_stage, lambda episode: episode.victims(staged=True)),
    Event("full-disk", 3, full_disk),
    Event("rotate", 1, lambda episode: replace(episode, from_backup=False), may_lose),
    Event("restore", 1, lambda episode: replace(episode, from_backup=True), may_lose),
    Event("schema", 2, change_schema, lambda episode: episode.cluster.scenario.database == "own"),
    Event("drop", 2, drop_table, lambda episode: episode.cluster.scenario.database == "own" and not episode.changes_schema),
    Event("rot", 3, spoil, lambda episode: episode.victims() and lacks(episode, "lost", "rotten")),
    Event("compact", 4, compact, lambda episode: lacks(episode, "rotten") and not episode.is_compacted),
]

"""One run: forms a cluster, loads it while episodes of events come and go, and records how it ends."""

import json
import os
import re
import time
from collections.abc import Iterator
from concurrent.futures import Future, ThreadPoolExecutor
from contextlib import suppress
from itertools import chain, cycle
from pathlib import Path
from random import Random
from threading import Event as Flag

from . import models, pipe, records, strangers
from .caller import Caller, Knowledge
from .changes import Changes
from .cluster import Cluster, Stuck
from .episode import Episode
from .events import EVENTS, end_gently
from .followers import Followers
from .history import Entry
from .node import Node
from .processes import Tools

OPERATIONS = records.OPERATIONS + models.OPERATIONS + strangers.OPERATIONS
# The problems by which a node says that nothing is signed; see HEALTH in registry-admin(1).
ALARMS = {"quorum", "stalled", "no-agreement", "store", "disk-full"}


def is_answered(entry: Entry | None) -> bool:
    return entry is None or entry.outcome not in ("unknown", "accepted", "unconfirmed")


class Run:
    def __init__(self, cluster: Cluster, only: list[str] | None) -> None:
        self.cluster = cluster
        self.history = cluster.history
        self.random = Random(f"events {cluster.scenario.seed}")
        self.known = Knowledge()
        self.changes = Changes(cluster)
        self.followers = Followers(cluster)
        self.operations = [
            operation for operation in OPERATIONS
            if operation.database in ("", cluster.scenario.database) and (not only or operation.name in only)]
        self._unloaded = Flag()

    def play(self, first: Tools, duration: float, script: list[list[str]] | None) -> None:
        """Starts all nodes with the tools `first`. Plays the episodes of the script, or those of the seed for the duration."""
        cluster = self.cluster
        with ThreadPoolExecutor(2 * cluster.scenario.nodes + 2) as pool:
            try:
                cluster.form(first)
                self._recover()
                self._make_models()
                self._try_each_operation()
                threads = [pool.submit(self._sample), pool.submit(self._follow)]
                threads += [pool.submit(self._load, number) for number in range(2 * cluster.scenario.nodes)]
                end = self.history.now() + duration
                for names in chain(self._choose_episodes(end) if script is None else script, self._remaining_upgrades()):
                    self._episode(names)
                    if "upgrade" in names and cluster.old_nodes():
                        self._try_each_operation()
                    self._raise_faults_of(threads)
                time.sleep(max(0, end - self.history.now()))
                self._unloaded.set()
                for thread in threads:
                    thread.result()
                self._try_each_operation()
                self._finish()
            except Stuck:
                pass
            finally:
                self._unloaded.set()
                cluster.close()

    @staticmethod
    def _raise_faults_of(threads: list[Future[None]]) -> None:
        for thread in threads:
            if thread.done():
                thread.result()

    def _caller(self, node: Node, timeout: float = 30) -> Caller:
        return Caller("operator", self.cluster, self.known, Random(f"{self.cluster.scenario.seed} {self.history.now()}"),
                      node, min(timeout, self.cluster.patience))

    def _load(self, number: int) -> None:
        scenario = self.cluster.scenario
        random = Random(f"caller {scenario.seed} {number}")
        while not self._unloaded.wait(random.expovariate(1000 / scenario.rest)):
            operation = random.choices(self.operations, [operation.weight for operation in self.operations])[0]
            node = self.cluster.nodes[number % scenario.nodes]
            # With the short time, callers give up while their calls are under way.
            operation.run(Caller(f"caller-{number}", self.cluster, self.known, random, node, random.choice([0.5, 2, 2, 8])))

    def _follow(self) -> None:
        while not self._unloaded.wait(0.2):
            self.followers.step()

    def _sample(self) -> None:
        while not self._unloaded.wait(2):
            for node in self.cluster.nodes:
                for part, process in list(node.running.items()):
                    with suppress(OSError):
                        if memory := re.search(r"RssAnon:\s*(\d+)", Path(f"/proc/{process.pid}/status").read_text()):
                            self.history.note("sample", node.name, f"{part} {process.pid}", megabytes=int(memory[1]) // 1024,
                                              descriptors=len(os.listdir(f"/proc/{process.pid}/fd")))

    def _make_models(self) -> None:
        node = self.cluster.nodes[0]
        for model in models.MODELS if self.cluster.scenario.database == "registry" else []:
            body = dict(zip(("organization", "name"), model.split("/")))
            self.cluster.wait("setup", node, f"{model} is made",
                              lambda: self.cluster.http(node, "POST", "/api/repos/create", 60, body).status in (200, 409))

    def _try_each_operation(self) -> None:
        """Under load any failure passes as unknown, so each operation must get a final answer in a sound cluster."""
        for operation, node in zip(self.operations, cycle(self.cluster.nodes)):
            self.cluster.wait("recovery", node, f"{operation.name} is answered",
                              lambda: is_answered(operation.run(self._caller(node))))

    def _choose_episodes(self, end: float) -> Iterator[list[str]]:
        # Each seed leaves some events out. So the others come more often, and some processes live long enough to show a leak.
        liked = [event for event in EVENTS if self.random.random() < 0.7 or event.name in ("partition", "behind", "upgrade")]
        share = (end - self.history.now()) / (self.cluster.scenario.nodes + 1)
        while (left := end - self.history.now()) > 0:
            # Each mix of the two releases gets its share of the time, and so does the cluster after the last upgrade.
            if left <= share * len(self.cluster.old_nodes()):
                yield ["upgrade"]
                continue
            events = [event for event in liked if event.possible(self._new_episode())]
            chosen = self.random.choices(events, [event.weight for event in events], k=self.random.choice([1, 1, 2, 2, 3]))
            yield [event.name for event in chosen]
            time.sleep(self.random.uniform(0, 3))

    def _remaining_upgrades(self) -> Iterator[list[str]]:
        while self.cluster.old_nodes():
            yield ["upgrade"]

    def _new_episode(self) -> Episode:
        return Episode(self.cluster, self.random, self._caller, self.changes)

    def _episode(self, names: list[str]) -> None:
        cluster, episode, begun = self.cluster, self._new_episode(), []
        for event in EVENTS:
            for _ in range(names.count(event.name)):
                if event.possible(episode):
                    begun.append((event.name, event.run(episode)))
                    next(begun[-1][1])
        able = cluster.in_majority(episode.sound())
        hopeful = cluster.in_majority([node for node in cluster.nodes if node not in episode.away])
        with self.history.record(
            "episode", key="+".join(name for name, _ in begun), harmed={node.name: how for node, how in episode.harmed.items()},
            cut=sorted("-".join(sorted(link)) for link in cluster.links.cut),
            minority=[node.name for node in cluster.nodes if node not in hopeful],
        ) as entry:
            print(f"{entry.start:7.1f} s  {entry.key} {entry.data}", flush=True)
            # The long one outlasts the ten seconds after which a node counts as silent.
            end = entry.start + (cluster.scenario.hold or self.random.choice([0.5, 2, 5, 13]))
            if able:
                self._expect_signing(able)
            else:
                self._expect_alarm(episode.sound())
            time.sleep(max(0, end - self.history.now()))
            self._ask_who_is_ready(episode)
            entry.outcome = "done"
        for _, rest in begun:
            next(rest, None)
        self._recover()

    def _ask_who_is_ready(self, episode: Episode) -> None:
        for node in self.cluster.nodes:
            if (harm := episode.harmed.get(node, "")) in ("", "behind", "killed order", "killed peers"):
                response = self.cluster.http(node, "GET", "/ready", 30)
                if response.status:
                    self.history.note("ready", node.name, response.json()["status"], harm=harm)

    def _expect_signing(self, nodes: list[Node]) -> None:
        for node in nodes:
            try:
                self.cluster.wait("signing", node, "a write is signed", lambda: records.probe(self._caller(node)))
            except Stuck:
                self._expect_alarm(nodes)
                raise

    def _expect_alarm(self, nodes: list[Node]) -> None:
        """Harmed nodes may still sign. The probe also gives the others something to wait for."""
        def signs_or_says_so() -> bool:
            # A majority with a node that is behind signs, but takes many seconds for each write.
            if records.probe(self._caller(nodes[0], 30 if self.cluster.links.behind else 2)):
                return True
            statuses = [self.cluster.status(node, 30 if node in nodes else 1) for node in self.cluster.nodes]
            return any(problem["reason"] in ALARMS for status in statuses for problem in status.get("problems", []))

        self.cluster.wait("alarm", None, "a write is signed, or a node says why not", signs_or_says_so)

    def _recover(self) -> None:
        def is_healthy(node: Node) -> bool:
            # Nobody repairs the conflicts of a run.
            return (cluster.http(node, "GET", "/health", 30).status == 200
                    or [problem["reason"] for problem in cluster.status(node).get("problems", [])] == ["conflict"])

        cluster = self.cluster
        self._expect_signing(cluster.nodes)
        for node in cluster.nodes:
            cluster.wait("recovery", node, "it is healthy", lambda: is_healthy(node))
            cluster.wait("recovery", node, "it is ready", lambda: cluster.http(node, "GET", "/ready", 30).status == 200)
        cluster.wait_for_cards()

    def _finish(self) -> None:
        """Records the order that all nodes have signed, and what each gives of every version."""
        def agree() -> bool:
            views = [cluster.must(node.tools, "hdb-view", "info", "--json", "--store", node.store).lines()[0]
                     for node in cluster.nodes]
            return all(view["treeHash"] == views[0]["treeHash"] and view["signedLength"] == view["length"] for view in views)

        cluster = self.cluster
        self._recover()
        cluster.wait("recovery", None, "all nodes have the same signed view", agree)
        node = self.random.choice(cluster.nodes)
        length = cluster.must(node.tools, "hdb-view", "info", "--json", "--store", node.store).lines()[0]["signedLength"]
        cluster.wait("recovery", None, "all changes are known", lambda: self.changes.collect(length))
        self.history.note("order", node.name, values=self.changes.values, patched=self.changes.patched)
        self.changes.collect_conflicts()
        self.history.note("conflicts", lost={kind: sorted(values) for kind, values in self.changes.conflicts.items()})
        self.followers.compare()
        self._get_each_version()
        if cluster.scenario.lose_all:
            self._lose_all()
        self._end_nodes()

    def _get_each_version(self) -> None:
        for node in self.cluster.nodes:
            for revision in self.known.revisions + self.known.renamed:
                self.cluster.wait("recovery", node, f"it answers for {revision.model}@{revision.name}",
                                  lambda: is_answered(models.download(self._caller(node), revision, settled=True)))
            for model in models.MODELS if self.cluster.scenario.database == "registry" else []:
                self.cluster.wait("recovery", node, f"it answers for the branch of {model}",
                                  lambda: is_answered(models.read_branch(self._caller(node), model)))

    def _end_nodes(self) -> None:
        for node in self.cluster.nodes:
            end_gently(self.cluster, node)
            self.cluster.admin(node, "doctor")
            pipe.compare(self.cluster, node)

    def _lose_all(self) -> None:
        """One backup must bring back all records and versions, in a cluster that signs."""
        def descriptions(node: Node) -> dict[str, str] | None:
            result = cluster.processes.run(node.tools, "hdb-view", "scan", cluster.scenario.collection, "--json",
                                           "--store", node.store, limit=60)
            return {record["name"]: record.get("description") for record in result.lines()} if result.status == 0 else None

        def is_saved() -> bool:
            Path("all.backup").unlink(missing_ok=True)
            errors = cluster.admin(node, "backup", "all.backup", *secrets).errors
            return not any(text in errors for text in ("is missing files", "is missing records"))

        def put(node: Node, name: str) -> None:
            caller = self._caller(node)
            request = ["--wait-signed", f"put-{caller.collection}", json.dumps(records.record(caller, name, node.name))]
            cluster.must(cluster.tools, "rpc-call", *caller.access(), *request, node=node)

        cluster = self.cluster
        node = self.random.choice(cluster.nodes)
        secrets, expected = ["--with-secrets"] * self.random.randrange(2), descriptions(node)
        print(f"{self.history.now():7.1f} s  lose-all {secrets}", flush=True)
        cluster.wait("recovery", node, "its backup lacks nothing", is_saved)
        put(node, "past-the-backup")
        self.followers.compare()
        self._end_nodes()
        cluster.refound("all.backup")
        for node in cluster.nodes:
            cluster.wait("recovery", node, "it has the records of the backup", lambda: descriptions(node) == expected)
        for node in cluster.nodes:
            put(node, "afterwards")
        self.followers.compare()
        self._get_each_version()

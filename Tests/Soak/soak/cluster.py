"""The nodes of a run, and what an operator does with them."""

import json
import shutil
import time
from base64 import b32decode
from collections.abc import Callable
from itertools import permutations
from pathlib import Path
from random import Random
from string import ascii_uppercase
from typing import Any

from .disks import Disks, MemoryDisks
from .history import History
from .links import Link, Links
from .node import Node, Response
from .processes import Processes, Result, Tools
from .scenario import Scenario
from .upstream import Hub

DATABASE = Path(__file__).absolute().parent.parent / "database"
# The stored card of the member with a given key. See RegistryNode+Cards.swift.
CARD = "SELECT value FROM cores JOIN user_data USING (area) WHERE cores.key = ? AND user_data.key = 'hypertools/card'"


def decode_key(text: str) -> bytes:
    """The tools print keys in z-base-32."""
    return b32decode(text.translate(str.maketrans("ybndrfg8ejkmcpqxot1uwisza345h769", ascii_uppercase + "234567")) + "====")


class Stuck(Exception):
    """Something did not happen in time, so the run cannot go on. The history has the failed wait."""


class Cluster:
    def __init__(self, scenario: Scenario, tools: Tools, history: History, patience: float) -> None:
        self.scenario = scenario
        self.tools = tools
        self.history = history
        self.patience = patience
        self.processes = Processes()
        self.disks = MemoryDisks() if scenario.tmpfs else Disks()
        self.nodes: list[Node] = []  # the members
        self.made: list[Node] = []  # also former and future ones
        self.links = Links(scenario.delay / 1000, lambda: {
            process.pid: node.name for node in self.made for process in list(node.running.values())})
        self.token = ""
        # Timing changes what the other events draw. A generator of its own lets the seed decide which compactions drop hashes.
        self.hash_choices = Random(f"drop-hashes {scenario.seed}")
        self.fetched: list[str] = []  # the requests that the upstream has had
        Path("upstream").mkdir()
        self.upstream = Hub(Path("upstream").absolute(), self.fetched.append)

    def form(self, tools: Tools) -> None:
        """The first node founds the database, and each other one joins with a token."""
        self.history.note("scenario", software=tools.software, **vars(self.scenario))
        random = Random(f"nodes {self.scenario.seed}")
        key = self.must(self.tools, "rpc-call", "--make-identity", "caller.key").output.strip()
        Path("rights").touch(0o600)
        Path("rights").write_text(f"admin {key} soak\n")
        self.token = self.must(self.tools, "registry-admin", "make-token", "--right", "write", "rights",
                               "soak").output.strip()
        places = random.sample(range(self.scenario.nodes), self.scenario.nodes)
        for place in range(self.scenario.nodes):
            node = self.make(tools, staged=place in places[:self.scenario.staged])
            if self.nodes:
                self.invite(node, random.choice(self.nodes))
            else:
                self.admin(node, "init", *["--schema", str(DATABASE / "schema.json")] * (self.scenario.database == "own"))
                # With --old, the founder is of another release, and the releases differ in their default.
                self.admin(node, "privacy", "private" if self.scenario.private else "public")
                self.install_program(node)
            self.add(node)

    def refound(self, *restoring: str) -> None:
        """All nodes are lost. A backup becomes the first node of a new cluster, which has as many."""
        lost, self.nodes = self.nodes, []
        for old in lost:
            node = self.make(self.tools, staged=len(old.parts) > 1)
            if self.nodes:
                self.invite(node, self.nodes[-1])
            else:
                self.admin(node, "restore", "--new-cluster", "--force", *restoring)
            self.add(node)

    def invite(self, node: Node, member: Node) -> None:
        self.install_program(node)
        node.options += ["--join", self.admin(member, "invite", "-q").output.strip()]
        if node.parts != ["whole"]:
            node.start("init")
            self.wait("setup", node, "the token is taken", lambda: node.running["init"].poll() == 0)
            del node.running["init"]

    def add(self, node: Node) -> None:
        node.start()
        self.wait("setup", node, "the node answers", lambda: bool(self.status(node)))
        node.keys = self.admin(node, "status", "--json").lines()[0]
        self.nodes = [*self.nodes, node]
        self.wait_for_indexers()

    def make(self, tools: Tools, staged: bool) -> Node:
        node = Node(f"n{len(self.made) + 1}", tools, staged, self.processes, self.history)
        node.options += ["--advertise", self.links.add(node.name, node.socket)]
        if self.scenario.database == "registry":
            node.options += ["--drives", "--upstream", self.upstream.address, "--upstream-allow", "far/*"]
        self.disks.add(node)
        self.made = [*self.made, node]
        return node

    def old_nodes(self) -> list[Node]:
        """The members that still run the last release."""
        return [node for node in self.nodes if node.tools is not self.tools]

    def install_program(self, node: Node) -> None:
        # A backup brings its programs.
        if self.scenario.database == "own" and not Path(node.store, "programs").exists():
            Path(node.store).mkdir(0o700, exist_ok=True)
            shutil.copytree(DATABASE / "programs", f"{node.store}/programs")

    def close(self) -> None:
        for node in self.made:
            node.stop()
        self.processes.end()
        for node in self.made:
            for follower in node.followers:
                follower.join()
            self.disks.remove(node)
        self.links.close()
        self.upstream.shutdown()
        self.upstream.server_close()

    def must(self, tools: Tools, *command: str, node: Node | None = None) -> Result:
        """Runs a command, again and again while its failure is a temporary one."""
        results: list[Result] = []

        def attempt() -> bool:
            results.append(self.processes.run(tools, *command, limit=self.patience))
            return results[-1].status != 3

        self.wait("setup", node, " ".join(command), attempt)
        if results[-1].status != 0:
            self.history.note("command", node.name if node else "", " ".join(command), "broken",
                              status=results[-1].status, error=results[-1].errors + results[-1].output)
            raise Stuck
        return results[-1]

    def admin(self, node: Node, *arguments: str) -> Result:
        return self.must(node.tools, "registry-admin", *arguments, "--store", node.store, node=node)

    def attempt(self, node: Node, *arguments: str, strict: bool = False) -> bool:
        """Runs a command of registry-admin that may well fail for now; if strict, only with the status for that."""
        with self.history.record("command", node.name, " ".join(arguments)) as entry:
            result = self.processes.run(node.tools, "registry-admin", *arguments, "--store", node.store, limit=self.patience)
            entry.outcome = "done" if result.status == 0 else "broken" if strict and result.status != 3 else "unknown"
            entry.data.update(status=result.status, error=result.errors, output=result.output)
        return result.status == 0

    def http(self, node: Node, method: str, path: str, timeout: float, body: Any = None, **headers: str) -> Response:
        content = body if body is None or isinstance(body, bytes) else json.dumps(body).encode()
        named = {name.replace("_", "-"): value for name, value in headers.items()}
        return node.http(method, path, content, {"Authorization": f"Bearer {self.token}", **named}, timeout)

    def status(self, node: Node, timeout: float = 30) -> dict[str, Any]:
        response = self.http(node, "GET", "/status", timeout)
        return dict(response.json()) if response.status == 200 else {}

    def wait(self, kind: str, node: Node | None, what: str, condition: Callable[[], bool]) -> None:
        with self.history.record(kind, node.name if node else "", what, patience=self.patience) as entry:
            while not condition():
                if self.history.now() > entry.start + self.patience:
                    for other in self.nodes:
                        Path(f"{other.name}.status.json").write_text(json.dumps(self.status(other, 5), indent=1))
                    raise Stuck
                time.sleep(0.2)
            entry.outcome = "done"

    def wait_for_indexers(self) -> None:
        def agrees(node: Node) -> bool:
            response = self.http(node, "POST", "/calls/status", 30)
            writers = response.json().get("writers", []) if response.status == 200 else []
            return {writer["key"] for writer in writers if writer["isIndexer"] and not writer["isRemoved"]} == keys

        keys = {node.keys["localKey"] for node in self.nodes}
        for node in self.nodes:
            self.wait("recovery", node, "all nodes are its indexers", lambda: agrees(node))

    def wait_for_cards(self) -> None:
        """Commands such as `compact` judge a member by its stored card, which lags behind an upgrade or a join by seconds."""
        def has_card(node: Node, member: Node) -> bool:
            rows = node.query(CARD, decode_key(member.keys["localKey"]))
            return any(member.tools.software.encode() in card for card, in rows)

        for node, member in permutations(self.nodes, 2):
            self.wait("recovery", node, f"it has stored that {member.name} runs {member.tools.software}",
                      lambda: has_card(node, member))

    def in_majority(self, nodes: list[Node]) -> list[Node]:
        """Those of these nodes that reach a majority among them, if need be through each other."""
        def reached(first: Node) -> list[Node]:
            side = [first]
            for near in side:
                side += [far for far in nodes if far not in side and Link((near.name, far.name)) not in self.links.cut]
            return side

        return [node for node in nodes if 2 * len(reached(node)) > len(self.nodes)]

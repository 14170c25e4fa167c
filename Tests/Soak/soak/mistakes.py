"""Events in which an operator gets something wrong. Each begins in a sound cluster."""

import json
import shutil
import sqlite3
from collections.abc import Iterator
from contextlib import closing
from pathlib import Path
from tempfile import TemporaryDirectory

from . import models, records
from .cluster import Cluster
from .episode import Episode
from .node import Node


def beside(cluster: Cluster, folder: str) -> list[str]:
    """The command for a node with the usual options, whose store is in the folder."""
    peers = [word for node in cluster.nodes for word in ("--peer", node.server)]
    return ["rpc-serve", "--store", f"{folder}/store", "--listen", f"unix:{folder}/sock", "--rights", "rights", *peers]


def reports(cluster: Cluster, node: Node, reason: str) -> bool:
    return any(problem["reason"] == reason for problem in cluster.status(node).get("problems", []))


def drill(episode: Episode) -> Iterator[None]:
    """A backup with secrets becomes a new cluster beside the running one, which must lose nothing."""
    cluster, node = episode.cluster, episode.random.choice(episode.sound())
    with TemporaryDirectory(dir=".") as folder:
        cluster.admin(node, "backup", "--with-secrets", f"{folder}/backup")
        cluster.must(cluster.tools, "registry-admin", "restore", "--new-cluster", "--force", "--store", f"{folder}/store",
                     f"{folder}/backup")
        process = cluster.processes.start(cluster.tools, *beside(cluster, folder))
        # Private nodes turn it away before they learn what it is.
        for other in [] if cluster.scenario.private else cluster.nodes:
            cluster.wait("recovery", other, "it reports the drill", lambda: reports(cluster, other, "other-cluster"))
        yield
        process.kill()
        process.communicate()


def clone(episode: Episode) -> Iterator[None]:
    """A copy of a member's disk takes a write, and then meets the cluster. It must stop, and the member must go on."""
    cluster, node = episode.cluster, episode.random.choice(episode.sound())
    with TemporaryDirectory(dir=".") as folder:
        Path(folder, "store").mkdir(0o700)
        for name in ("secrets", "programs"):
            if Path(node.store, name).exists():
                shutil.copytree(f"{node.store}/{name}", f"{folder}/store/{name}")
        with closing(sqlite3.connect(f"file:{node.store}/store.db?mode=ro", uri=True)) as original:
            with closing(sqlite3.connect(f"{folder}/store/store.db")) as copy, copy:
                original.backup(copy)
                # The clone of a whole disk cannot tell that it is a copy.
                copy.execute("DELETE FROM meta WHERE key = 'place'")
        command, caller = beside(cluster, folder), episode.caller(node)
        # The relays at the members' addresses take no connection of an unknown process.
        alone = cluster.processes.start(cluster.tools, *command[:command.index("--peer")])
        cluster.must(cluster.tools, "rpc-call", "--server", f"{node.keys['rpcKey']}@unix:{folder}/sock", "--identity",
                     "caller.key", "--wait", "stored", f"put-{caller.collection}",
                     json.dumps(records.record(caller, "clone", "clone")))
        alone.kill()
        alone.communicate()
        result = cluster.processes.run(cluster.tools, *command, limit=cluster.patience)
        is_refused = result.status == 5 and "clone" in result.errors
        cluster.history.note("command", node.name, "run a clone", "done" if is_refused else "broken",
                             status=result.status, error=result.errors)
    yield


def wrong_clock(episode: Episode) -> Iterator[None]:
    """A node starts with a date that is eight days off. What is deleted meanwhile must stay in the trash."""
    cluster, model = episode.cluster, f"soak/mistimed-{episode.random.getrandbits(48):x}"
    node, shift = episode.harm("wrong clock"), episode.random.choice(["+8d", "-8d"])
    other = episode.random.choice(episode.sound())
    node.stop()
    node.start(clock=shift)
    cluster.wait("recovery", other, "it reports the clock", lambda: reports(cluster, other, "clock"))
    if cluster.scenario.database == "registry":
        slower = other if shift == "+8d" else node
        cluster.wait("recovery", other, f"{model} is published",
                     lambda: models.publish(episode.caller(other), model).outcome == "done")
        cluster.wait("recovery", slower, f"it deletes {model}",
                     lambda: cluster.http(slower, "DELETE", f"/entries/{model}?wait=signed", 30).status in (204, 404))
        # Under load, a node that goes by its own clock has emptied the trash by then.
        for _ in range(5):
            cluster.wait("signing", node, "a write is signed", lambda: records.probe(episode.caller(node)))
        cluster.must(other.tools, "hc-drive", "undelete", model, "--store", other.store, node=other)
    yield
    node.stop()
    node.start()

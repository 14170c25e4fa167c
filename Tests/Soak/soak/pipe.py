"""Computes the database of a stopped node again, by the pipe of the README."""

import shutil
import subprocess
from pathlib import Path

from .cluster import Cluster
from .node import Node

PIPE = 'hc-log cat --store "$1" --oplog --writers | ab-linearize order --stdin | hdb-view apply --quiet --store "$2"'


def compare(cluster: Cluster, node: Node) -> None:
    """Notes the pipe as broken unless its copy has the records and the tree hash of the node."""
    def state(store: str) -> list[str]:
        info, records = (cluster.must(cluster.tools, "hdb-view", *command, "--json", "--store", store, node=node)
                         for command in (["info"], ["scan", cluster.scenario.collection]))
        return [info.lines()[0]["treeHash"], records.output]

    copy = Path(f"{node.name}.copy")
    copy.mkdir(0o700)
    if (programs := Path(node.store, "programs")).exists():
        shutil.copytree(programs, copy / "programs")
    result = subprocess.run(
        ["bash", "-o", "pipefail", "-c", f'PATH=$3:$PATH; {PIPE}', "pipe", node.store, copy, cluster.tools.folder],
        capture_output=True, text=True, timeout=10 * cluster.patience)
    if result.returncode != 0 or state(str(copy)) != state(node.store):
        cluster.history.note("command", node.name, "the pipe", "broken", status=result.returncode,
                             error=result.stderr or "the copy has other records")
    else:
        shutil.rmtree(copy)

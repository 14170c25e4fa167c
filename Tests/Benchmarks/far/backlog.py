"""A site that returns with the writes that it took while it was cut off. Its links have no delay."""

import json
import os
import time
from pathlib import Path

from .cluster import fresh, tool, wait_until


def start(store: str, *words: str) -> str:
    """Returns the node's address. No node advertises one, so a node without --peer is cut off."""
    answer = tool("registry-admin", "start", "--json", "--store", store, "--listen", "127.0.0.1:0", "--advertise", "none",
                  "--dht", "none", *words)
    return str(json.loads(answer)["servers"][0])


def key(kind: str, store: str) -> str:
    return tool("registry-admin", "key", kind, "--store", store).strip()


def put(store: str, *numbers: int) -> None:
    text = "".join(f'{{"id":{number},"text":"written at {store}"}}\n' for number in numbers)
    tool("rpc-call", "--store", store, "--wait", "stored", "--batch", "put-note", text=text)


def merge(count: int) -> tuple[float, float]:
    """The longest put at a healthy node during the merge in milliseconds, and that node's most memory in MB."""
    first, second, site = (fresh("store") for _ in range(3))
    Path("note.csv").write_text("id,text\n1,first\n")
    try:
        peers = ["--peer", start(first)]
        tool("registry-admin", "schema", "add", "--store", first, "note.csv")
        for store in second, site:
            peers += ["--peer", start(store, "--base", key("base", first), *peers)]
            tool("registry-admin", "add-writer", "--store", first, key("local", store))
            status = ["registry-admin", "status", "--json", "--wait-synced", "--wait-indexed", "--store", store]
            wait_until("the new indexer", lambda: json.loads(tool(*status))["isIndexer"])
        tool("registry-admin", "stop", "--store", site)
        start(site, "--without", "peer")
        put(site, *range(1, count + 1))
        tool("registry-admin", "stop", "--store", site)
        time.sleep(10)
        start(site, *peers[:4])
        waits: list[float] = []

        def is_merged() -> bool:
            before = time.monotonic()
            put(first, 0)
            waits.append(time.monotonic() - before)
            return bool(tool("hdb-view", "scan", "--store", first, "--at", "signed", "note", "--gte", f"id={count}"))

        wait_until("the merge", is_merged)
        figures = Path("/proc", Path(first, "node.lock").read_text().strip(), "status").read_text()
        return 1000 * max(waits), int(figures.split("VmHWM:")[1].split()[0]) / 1000
    finally:
        for store in filter(os.path.exists, (first, second, site)):
            tool("registry-admin", "stop", "--kill", "--store", store)

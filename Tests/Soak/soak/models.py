"""Operations on models: publishing by hc-drive and by the hub's paths, tags, branches, renames, deletions and downloads."""

import json
import os
from base64 import b64encode
from contextlib import AbstractContextManager, ExitStack
from dataclasses import replace
from hashlib import sha256
from pathlib import Path
from random import Random
from tempfile import TemporaryDirectory
from typing import Any

from .caller import Caller, Operation, Revision
from .history import Entry

MODELS = ["soak/first", "soak/second"]
# On both sides of the sizes at which the hub and the store treat a file differently.
SIZES = [1_000, 70_000, 300_000, 1_100_000, 2_200_000]
FILES = ["config.json", "weights"]
# Each of the usual models has this one, so that moves meet.
BRANCH = "stable"


def hashes(files: dict[str, bytes]) -> dict[str, str]:
    return {path: sha256(content).hexdigest() for path, content in files.items()}


def make_files(caller: Caller, entry: Entry, ending: bytes = b"") -> dict[str, bytes]:
    """Each version has a file of its own. Some share their weights, which a deletion must then leave alone."""
    weights = Random(caller.random.choice([0, entry.id])).randbytes(caller.random.choice(SIZES))
    files = dict(zip(FILES, [json.dumps({"soak": entry.id}).encode(), weights + ending]))
    entry.data["files"] = hashes(files)
    return files


def note_version(caller: Caller, entry: Entry, version: str) -> None:
    entry.data["version"] = version
    caller.known.revisions.append(Revision(entry.key, version, version))


def publish(caller: Caller, model: str = "") -> Entry:
    """A version of another model than the usual ones stays unknown to other callers."""
    with caller.record("publish", model or caller.random.choice(MODELS)) as entry, TemporaryDirectory(dir=".") as folder:
        for path, content in make_files(caller, entry).items():
            Path(folder, path).write_bytes(content)
        at_node = caller.random.random() < 0.3
        store = [caller.node.store] if at_node else [f"stores/{caller.name}", *caller.access()]
        result = caller.run(entry, {0: "done", 1: "broken", 4: "broken"}, "hc-drive", "publish", "--json", folder, entry.key,
                            "--store", *store, tools=caller.node.tools if at_node else None)
        # A real caller would have been lost with the node's machine.
        if at_node and entry.outcome == "broken" and Path(caller.node.disk, "lost").exists():
            entry.outcome = "unknown"
        if entry.outcome == "done":
            entry.data["version"] = result.lines()[0]["id"]
            if not model:
                note_version(caller, entry, entry.data["version"])
    return entry


def commit(caller: Caller) -> Entry:
    with caller.record("publish", caller.random.choice(MODELS)) as entry:
        files = make_files(caller, entry)
        large = {"oid": entry.data["files"]["weights"], "size": len(files["weights"])}
        response = caller.http(entry, {}, "POST", f"/{entry.key}.git/info/lfs/objects/batch",
                               {"operation": "upload", "objects": [large]})
        if response.status != 200:
            return entry
        if upload := response.json()["objects"][0].get("actions", {}).get("upload"):
            caller.http(entry, {}, "PUT", upload["href"].removeprefix("http://localhost"), files["weights"])
        lines = {
            "header": {"summary": f"entry {entry.id}"},
            "file": {"path": "config.json", "encoding": "base64", "content": b64encode(files["config.json"]).decode()},
            "lfsFile": {"path": "weights", "algo": "sha256", **large},
        }
        body = "".join(json.dumps({"key": key, "value": value}) + "\n" for key, value in lines.items())
        response = caller.http(entry, {200: "done"}, "POST", f"/api/models/{entry.key}/commit/main", body.encode())
        if entry.outcome == "done":
            note_version(caller, entry, response.json()["commitOid"])
    return entry


def run_client(caller: Caller, entry: Entry, verb: str, *arguments: str) -> list[Any]:
    """Runs Hugging Face's own client. The entry is done if that has printed something."""
    result = caller.cluster.processes.run(
        caller.cluster.tools, os.environ["HYPERTOOLS_CLIENT"], "-I", str(Path(__file__).with_name("hub_client.py")),
        f"{caller.node.name}.http", caller.cluster.token, verb, entry.key, *arguments,
        limit=10 + caller.timeout, user=caller.name)
    lines = [json.loads(line) for line in result.output.splitlines() if line.endswith("]")]
    entry.outcome, entry.data["by"] = "done" if lines else "unknown", f"huggingface_hub {verb}"
    if result.status != 0:
        entry.data["error"] = result.errors[-400:]
    return lines


def upload_by_xet(caller: Caller) -> Entry:
    with caller.record("publish", caller.random.choice(MODELS)) as entry, TemporaryDirectory(dir=".") as folder:
        # The client leaves out a file that `main` has, and sends one of up to 64 KiB within the commit.
        for path, content in make_files(caller, entry, ending=Random(entry.id).randbytes(70_000)).items():
            Path(folder, path).write_bytes(content)
        for version, in run_client(caller, entry, "upload", folder):
            note_version(caller, entry, version)
    return entry


def living(caller: Caller) -> list[Revision]:
    return [revision for revision in caller.known.revisions if revision.version not in caller.known.erased]


def recent(caller: Caller) -> Revision | None:
    """Mostly the newest, which a node that is behind has not heard of."""
    revisions = living(caller)
    return caller.random.choice([revisions[-1], caller.random.choice(revisions)]) if revisions else None


def tag(caller: Caller) -> Entry | None:
    if not (revision := recent(caller)):
        return None
    with caller.record("tag", revision.model, version=revision.version) as entry, TemporaryDirectory(dir=".") as store:
        name = f"tag-{entry.id}"
        if caller.random.random() < 0.5:
            caller.run(entry, {0: "done", 1: "missing"}, "hc-drive", "tag", "--fixed", revision.model, revision.version,
                       name, "--store", store, *caller.access())
        else:
            caller.http(entry, {200: "done", 404: "missing"}, "POST", f"/api/models/{revision.model}/tag/{revision.version}",
                        {"tag": name})
        if entry.outcome == "done":
            caller.known.revisions.append(Revision(revision.model, revision.version, name))
    return entry


def move_branch(caller: Caller) -> Entry | None:
    versions = [revision for revision in living(caller) if revision.model in MODELS]
    if not versions:
        return None
    revision = caller.random.choice(versions)
    with caller.record("branch", revision.model, version=revision.version) as entry, TemporaryDirectory(dir=".") as store:
        if caller.random.random() < 0.5:
            caller.run(entry, {0: "done", 1: "missing"}, "hc-drive", "tag", revision.model, revision.version, BRANCH,
                       "--store", store, *caller.access())
        else:
            caller.http(entry, {200: "done", 404: "missing"}, "POST", f"/api/models/{revision.model}/branch/{BRANCH}",
                        {"startingPoint": revision.version, "overwrite": True})
    return entry


def read_branch(caller: Caller, model: str = "") -> Entry:
    """The hub reads the signed view. After a confirmed read, that has every move that was answered before."""
    with caller.record("read-branch", model or caller.random.choice(MODELS)) as entry:
        if caller.http(entry, {}, "GET", f"/entries/{entry.key}" + "?consistency=fresh" * caller.asks_old_node).status == 200:
            response = caller.http(entry, {200: "done"}, "GET", f"/api/models/{entry.key}/refs")
            if entry.outcome == "done":
                entry.data["version"] = {ref["name"]: ref["targetCommit"] for ref in response.json()["branches"]}.get(BRANCH)
    return entry


def rename(caller: Caller) -> Entry:
    """Two nodes in turn are asked to give a new model another name. At the end of the run, it is sought under all three."""
    published = publish(caller, f"soak/draft-{caller.random.getrandbits(48):x}")
    if published.outcome != "done":
        return published
    old, version = published.key, published.data["version"]
    caller.known.renamed.append(Revision(old, version, version))
    for node in caller.random.sample(caller.cluster.nodes, 2):
        asker, new = replace(caller, node=node), f"{old}-{node.name}"
        caller.known.renamed.append(Revision(new, version, version))
        with asker.record("rename", old, version=version, to=new) as entry:
            if caller.random.random() < 0.5:
                is_sure = not asker.asks_old_node
                result = asker.run(entry, {0: "done", 8: "accepted"}, "rpc-call", *asker.access(),
                                   "rename-entry", json.dumps({"name": old, "newName": new}))
                if result.status == 5 and "NO_SUCH_ENTRY" in result.errors and is_sure:
                    entry.outcome = "refused"
            else:
                asker.http(entry, {200: "done", 404: "refused"}, "POST", "/api/repos/move", {"fromRepo": old, "toRepo": new})
    return entry


def erase(caller: Caller) -> Entry | None:
    # A few stay, so that there is always something to download.
    versions = [revision for revision in living(caller) if revision.name == revision.version][:-3]
    if not versions:
        return None
    revision = caller.random.choice(versions)
    with caller.record("erase", revision.model, version=revision.version) as entry, TemporaryDirectory(dir=".") as store:
        caller.run(entry, {0: "done", 1: "missing", 5: "refused"}, "hc-drive", "delete", "--no-trash", "--yes",
                   f"{revision.model}@{revision.version}", "--store", store, *caller.access())
        if entry.outcome in ("done", "missing"):
            caller.known.erased.add(revision.version)
    return entry


def prune(caller: Caller) -> Entry:
    """Publishes three versions of a new model, and keeps the last. That erases each of the others, unless it has got a name."""
    model, versions = f"soak/checkpoints-{caller.random.getrandbits(48):x}", []
    for _ in range(3):
        published = publish(caller, model)
        if published.outcome != "done":
            return published
        versions.append(published.data["version"])
    with ExitStack() as stack, TemporaryDirectory(dir=".") as store:
        entries = [stack.enter_context(caller.record("erase", model, version=version)) for version in versions[:2]]
        result = caller.run(entries[0], {0: "done", 5: "refused"}, "hc-drive", "prune", model, "--keep-last", "1", "--json",
                            "--no-trash", "--store", store, *caller.access())
        outcome = entries[0].outcome
        for entry in entries:
            # A prune that is refused may have done a part.
            entry.outcome = "unknown" if outcome == "refused" else outcome
            if outcome == "done" and entry.data["version"] not in result.lines()[0]["ids"]:
                entry.outcome = "refused"
            elif outcome == "done":
                caller.known.erased.add(entry.data["version"])
    return entries[0]


def undelete(caller: Caller) -> Entry:
    """Deletes a new model at one node, and brings it back at another."""
    published = publish(caller, f"soak/mistake-{caller.random.getrandbits(48):x}")
    if published.outcome != "done":
        return published
    with caller.record("mistake", published.key) as deletion:
        caller.http(deletion, {204: "done", 202: "accepted"}, "DELETE",
                    f"/entries/{published.key}" + "?wait=signed" * caller.asks_old_node)
    if deletion.outcome != "done":
        return deletion
    # A node without a majority may not have heard of the deletion.
    access = caller.access(caller.random.choice(caller.cluster.nodes))
    sure = access == caller.access()
    with caller.record("undelete", published.key, version=published.data["version"], sure=sure) as entry:
        with TemporaryDirectory(dir=".") as store:
            caller.run(entry, {0: "done", 1: "missing"}, "hc-drive", "undelete", published.key, "--store", store, *access)
        if entry.outcome == "done":
            note_version(caller, entry, entry.data["version"])
    return entry


def begin_download(caller: Caller, revision: Revision, settled: bool = False) -> AbstractContextManager[Entry]:
    # Only an id is promised to be found at once. A tag is read from the signed view, which may be old.
    by_tag = {"sure": False} if revision.name != revision.version else {}
    return caller.record("download", revision.model, version=revision.version, settled=settled, **by_tag)


def get(caller: Caller) -> Entry | None:
    if not (revision := recent(caller)):
        return None
    with begin_download(caller, revision) as entry, TemporaryDirectory(dir=".") as folder:
        caller.run(entry, {0: "done", 1: "missing", 4: "broken"}, "hc-drive", "get", f"model:{revision.model}@{revision.name}",
                   "--output", f"{folder}/files", "--store", f"{folder}/store", *caller.access())
        if entry.outcome == "done":
            entry.data["files"] = hashes({path.name: path.read_bytes() for path in Path(folder, "files").iterdir()})
    return entry


def download(caller: Caller, revision: Revision | None = None, settled: bool = False) -> Entry | None:
    """`settled` says that the node has all that was ever signed."""
    if not (revision := revision or recent(caller)):
        return None
    with begin_download(caller, revision, settled) as entry:
        files = {}
        for path in FILES:
            # A former name can lead on to the present one.
            files[path] = caller.http(entry, {200: "done", 302: "missing", 404: "missing"}, "GET",
                                      f"/{revision.model}/resolve/{revision.name}/{path}").body
            if entry.outcome != "done":
                return entry
        entry.data["files"] = hashes(files)
    return entry


def fetch(caller: Caller) -> Entry | None:
    """The real client asks for a file in two requests, and a commit can come between them."""
    if not (revision := recent(caller)):
        return None
    with caller.record("fetch", revision.model) as entry:
        entry.data["cached"] = run_client(caller, entry, "fetch", "0.5", *FILES)
    return entry


OPERATIONS = [
    Operation("publish", 2, publish, "registry"),
    Operation("commit", 2, commit, "registry"),
    Operation("xet", 0.5, upload_by_xet, "registry"),
    Operation("tag", 2, tag, "registry"),
    Operation("branch", 2, move_branch, "registry"),
    Operation("read-branch", 4, read_branch, "registry"),
    Operation("rename", 0.5, rename, "registry"),
    Operation("get", 3, get, "registry"),
    Operation("download", 8, download, "registry"),
    Operation("fetch", 0.5, fetch, "registry"),
    Operation("erase", 3, erase, "registry"),
    Operation("prune", 0.5, prune, "registry"),
    Operation("undelete", 1, undelete, "registry"),
]

"""Operations on models: publishing by hc-drive and by the hub's paths, tags, deletions and downloads."""

import json
import os
from base64 import b64encode
from contextlib import AbstractContextManager
from hashlib import sha256
from pathlib import Path
from random import Random
from tempfile import TemporaryDirectory

from .caller import Caller, Operation, Revision
from .history import Entry

MODELS = ["soak/first", "soak/second"]
# On both sides of the sizes at which the hub and the store treat a file differently.
SIZES = [1_000, 70_000, 300_000, 1_100_000, 2_200_000]
FILES = ["config.json", "weights"]


def hashes(files: dict[str, bytes]) -> dict[str, str]:
    return {path: sha256(content).hexdigest() for path, content in files.items()}


def make_files(caller: Caller, entry: Entry) -> dict[str, bytes]:
    """Each version has a file of its own. Some share their weights, which a deletion must then leave alone."""
    weights = Random(caller.random.choice([0, entry.id])).randbytes(caller.random.choice(SIZES))
    files = dict(zip(FILES, [json.dumps({"soak": entry.id}).encode(), weights]))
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


def erase(caller: Caller) -> Entry | None:
    # A few stay, so that there is always something to download.
    versions = [revision for revision in living(caller) if revision.name == revision.version][:-3]
    if not versions:
        return None
    revision = caller.random.choice(versions)
    with caller.record("erase", revision.model, version=revision.version) as entry, TemporaryDirectory(dir=".") as store:
        caller.run(entry, {0: "done", 1: "missing", 5: "refused"}, "hc-drive", "delete", "--yes",
                   f"{revision.model}@{revision.version}", "--store", store, *caller.access())
        if entry.outcome in ("done", "missing"):
            caller.known.erased.add(revision.version)
    return entry


def undelete(caller: Caller) -> Entry:
    """Deletes a new model at one node, and brings it back at another."""
    published = publish(caller, f"soak/mistake-{caller.random.getrandbits(48):x}")
    if published.outcome != "done":
        return published
    with caller.record("mistake", published.key) as deletion:
        caller.http(deletion, {204: "done"}, "DELETE", f"/entries/{published.key}?wait=signed")
    if deletion.outcome != "done":
        return deletion
    # A node without a majority may not have heard of the deletion, and a member of the last release has no trash.
    access = caller.access(caller.random.choice(caller.cluster.nodes))
    sure = not caller.cluster.scenario.old and access == caller.access()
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
            files[path] = caller.http(entry, {200: "done", 404: "missing"}, "GET",
                                      f"/{revision.model}/resolve/{revision.name}/{path}").body
            if entry.outcome != "done":
                return entry
        entry.data["files"] = hashes(files)
    return entry


def fetch(caller: Caller) -> Entry | None:
    """The real client asks for a file in two requests, and a commit can come between them."""
    # The last release let it mix two versions.
    if not (revision := recent(caller)) or not caller.node.tools.knows("--consistency"):
        return None
    with caller.record("fetch", revision.model) as entry:
        script = str(Path(__file__).with_name("hub_client.py"))
        result = caller.cluster.processes.run(
            caller.cluster.tools, os.environ["HYPERTOOLS_CLIENT"], "-I", script, f"{caller.node.name}.http", caller.cluster.token,
            revision.model, "0.5", *FILES, limit=10 + caller.timeout, user=caller.name)
        entry.data.update(cached=[json.loads(line) for line in result.output.splitlines() if line.endswith("]")])
        entry.outcome = "done" if entry.data["cached"] else "unknown"
        if result.status != 0:
            entry.data["error"] = result.errors[-400:]
    return entry


OPERATIONS = [
    Operation("publish", 2, publish, "registry"),
    Operation("commit", 2, commit, "registry"),
    Operation("tag", 2, tag, "registry"),
    Operation("get", 3, get, "registry"),
    Operation("download", 8, download, "registry"),
    Operation("fetch", 0.5, fetch, "registry"),
    Operation("erase", 3, erase, "registry"),
    Operation("undelete", 1, undelete, "registry"),
]

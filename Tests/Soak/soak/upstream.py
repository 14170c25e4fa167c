"""A hub on loopback from which nodes fetch. Usage: upstream.py FOLDER [PORT]

It serves FOLDER/OWNER/NAME and FOLDER/datasets/OWNER/NAME; a change of the files is a new commit of `main`. NAME@REF is
another branch, or a tag if REF begins with v. A link in place of such a folder is a former name. Its `.facts` has
further members of the information; with `hashAlgorithm` sha256 the ids have 64 digits, and with `storageVersion` 2
large files have no SHA-256. The first line of the output has the address, and each further one a request. It
ends with its parent. It announces Xet without serving it, so the Python client needs HF_HUB_DISABLE_XET=1.

FOLDER/.fault may hold a JSON object, or a list of them, that spoils the answers whose path matches `on`:
  status, code   answer with this status and X-Error-Code
  fields         add these headers to that answer; {left} in a value is what remains of `seconds`
  seconds        end the fault so long after the first request that it matches
  delay          wait so many seconds before each answer
  connect        wait so many seconds more before the first answer on a connection
  drop           close the connection without an answer
  indirect       redirect each file as the public hub does: to /api/resolve-cache/…, or to /cdn/… if it is large
  span           answer 400 to a request for more bytes than this
  silent         do not answer while the fault lasts
  redirect       send the client to this address, followed by the path
  tree           give this list of files
  endless        let each page of a list lead to another
  flip           change the first byte of a file
  cut            close the connection after so many bytes
  outage         after the first `cut`, drop requests for so many seconds from the next one, and then end the fault
  stall          stand still after so many bytes while the fault lasts
  rate           send so many bytes a second
"""

import hashlib
import json
import math
import os
import re
import sys
import threading
import time
from collections.abc import Callable
from dataclasses import dataclass, replace
from functools import cache
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from pathlib import Path
from typing import Any
from urllib.parse import parse_qs, quote, unquote, urlsplit

LARGE = 1 << 20
PAGE = 3


@dataclass(frozen=True)
class Content:
    file: Path
    size: int
    git_id: str
    sha256: str
    has_lfs: bool = True

    @property
    def etag(self) -> str:
        return f'"{self.sha256 if self.size >= LARGE else self.git_id}"'


@cache
def keep(root: Path, file: Path, stamp: tuple[int, int], algorithm: str) -> Content:
    """Copies a file, so that its commit outlasts a change."""
    git, digest = hashlib.new(algorithm, b"blob %d\0" % stamp[0]), hashlib.sha256()
    copy = root / f".content-{threading.get_ident()}"
    with file.open("rb") as source, copy.open("wb") as target:
        while block := source.read(1 << 20):
            git.update(block)
            digest.update(block)
            target.write(block)
    kept = copy.rename(root / f".content-{digest.hexdigest()}")
    return Content(kept, stamp[0], git.hexdigest(), digest.hexdigest())


def facts(folder: Path) -> dict[str, Any]:
    return dict(json.loads((folder / ".facts").read_text())) if (folder / ".facts").exists() else {}


def entries(files: dict[str, Content]) -> dict[str, dict[str, object]]:
    """The items of a commit's whole tree, by path."""
    folders = {path[:slash.start()] for path in files for slash in re.finditer("/", path)}
    items: dict[str, dict[str, object]] = {}
    for path in sorted(folders):
        items[path] = {"type": "directory", "path": path, "size": 0, "oid": "0" * 40}
    for path, content in files.items():
        items[path] = {"type": "file", "path": path, "size": content.size, "oid": content.git_id}
        if content.size >= LARGE:
            items[path]["xetHash"] = content.sha256[::-1]
            if content.has_lfs:
                items[path]["lfs"] = {"oid": content.sha256, "size": content.size, "pointerSize": 130}
    return items


def refs(folder: Path) -> dict[str, Path]:
    """The folder of each branch and tag."""
    others = sorted(folder.parent.glob(f"{folder.name}@*"))
    return {"main": folder} | {other.name.partition("@")[2]: other for other in others}


def route(path: str) -> list[str]:
    """The repository, verb, revision and file of an address. The target of `indirect` has the verb `content`."""
    for pattern in (r"/(?:cdn|api/resolve-cache)/(.+?)/(content)/([^/]+)/(.+)",
                    r"/api/(?:models/)?(.+?)/(revision|tree|paths-info)/([^/]+)/?(.*)",
                    r"/api/(?:models/)?(.+?)(?:/(refs))?()()",
                    r"/(.+?)/(resolve)/([^/]+)/(.+)"):
        if found := re.fullmatch(pattern, path):
            return [unquote(part or usual) for part, usual in zip(found.groups(), ("", "revision", "main", ""))]
    return [".none", "", "", ""]


class Hub(ThreadingHTTPServer):
    request_queue_size = 512

    def __init__(self, root: Path, log: Callable[[str], object], port: int = 0) -> None:
        super().__init__(("127.0.0.1", port), Handler)
        self.root = root
        self.log = log
        self.commits: dict[tuple[Path, str], dict[str, Content]] = {}
        self.begun: dict[tuple[int, str], float] = {}  # when each timed fault began
        self.broken: set[tuple[int, str]] = set()  # the outages whose cut has happened
        self.address = f"http://127.0.0.1:{self.server_port}"
        threading.Thread(target=self.serve_forever, daemon=True).start()

    def handle_error(self, request: Any, client_address: Any) -> None:
        # A test may remove a model while a request for it, which its client has given up, is still being answered.
        if not isinstance(sys.exc_info()[1], (ConnectionError, FileNotFoundError)):
            super().handle_error(request, client_address)

    def fault(self, path: str) -> dict[str, Any]:
        """The faults that apply to a path now, merged. Writing the file again resets their clocks."""
        try:
            with (self.root / ".fault").open() as file:
                written, faults = os.fstat(file.fileno()).st_mtime_ns, json.load(file)
        except (OSError, ValueError):
            return {}
        merged: dict[str, Any] = {}
        for fault in faults if isinstance(faults, list) else [faults]:
            if not re.search(fault.get("on", ""), path):
                continue
            clock, now = (written, repr(fault)), time.monotonic()
            if "seconds" in fault:
                left = self.begun.setdefault(clock, now) + fault["seconds"] - now
                merged |= {**fault, "left": math.ceil(left)} if left > 0 else {}
            elif "outage" not in fault:
                merged |= fault
            elif clock not in self.broken:
                merged |= {**fault, "clock": clock}
            elif now < self.begun.setdefault(clock, now) + fault["outage"]:
                merged["drop"] = True
        return merged

    def spoil(self, *faults: dict[str, Any], **fault: object) -> None:
        (self.root / ".next").write_text(json.dumps([*faults, fault]))
        (self.root / ".next").rename(self.root / ".fault")

    def head(self, folder: Path, source: Path) -> str:
        """Records the files in `source` as a commit of the repository in `folder`."""
        kind = facts(folder)
        algorithm = "sha256" if kind.get("hashAlgorithm") == "sha256" else "sha1"
        files = {str(file.relative_to(source)):
                 keep(self.root, file, (file.stat().st_size, file.stat().st_mtime_ns), algorithm)
                 for file in sorted(source.rglob("*")) if file.is_file() and file.name != ".facts"}
        if kind.get("storageVersion") == 2:
            files = {path: replace(content, has_lfs=False) for path, content in files.items()}
        listed = repr([(path, content.sha256) for path, content in files.items()])
        commit = hashlib.new(algorithm, listed.encode()).hexdigest()
        self.commits[folder, commit] = files
        return commit

    def commit(self, folder: Path, revision: str) -> str | None:
        if (folder, revision) in self.commits:
            return revision
        sources = refs(folder)
        if revision in sources:
            return self.head(folder, sources[revision])
        return revision if any(self.head(folder, source) == revision for source in sources.values()) else None


class Handler(BaseHTTPRequestHandler):
    server: Hub
    protocol_version = "HTTP/1.1"
    disable_nagle_algorithm = True
    is_new = True

    def log_message(self, format: str, *arguments: Any) -> None:
        pass

    def begin(self, status: int, size: int, fields: dict[str, str]) -> None:
        self.send_response(status)
        for name, value in {**fields, "Content-Length": str(size)}.items():
            self.send_header(name, value)
        self.end_headers()

    def answer(self, status: int, body: object, fields: dict[str, str] = {}) -> None:
        text = json.dumps(body).encode()
        self.begin(status, len(text), fields)
        if self.command != "HEAD":
            self.wfile.write(text)

    def outlast(self, kind: str) -> None:
        while kind in self.server.fault(self.path):
            time.sleep(0.05)

    def do_GET(self) -> None:
        form = parse_qs(self.rfile.read(int(self.headers.get("Content-Length", 0))).decode())
        notes = [self.headers.get("Range"), self.headers.get("Authorization"), self.command.removeprefix("GET")]
        self.server.log(" ".join([self.path, *filter(None, notes)]))
        self.outlast("silent")
        fault = self.server.fault(self.path)
        time.sleep(fault.get("delay", 0) + (fault.get("connect", 0) if self.is_new else 0))
        self.is_new = False
        if "drop" in fault:
            self.close_connection = True
        elif "status" in fault:
            fields = {name: str(value).replace("{left}", str(fault.get("left")))
                      for name, value in fault.get("fields", {}).items()}
            self.answer(fault["status"], {}, fields | ({"X-Error-Code": fault["code"]} if "code" in fault else {}))
        elif "redirect" in fault:
            self.answer(302, {}, {"Location": fault["redirect"] + self.path})
        else:
            self.serve(form, fault)

    do_HEAD = do_POST = do_GET

    def serve(self, form: dict[str, list[str]], fault: dict[str, Any]) -> None:
        name, verb, revision, path = route(urlsplit(self.path).path)
        folder = self.server.root / name
        if folder.is_symlink():
            new = str(folder.resolve().relative_to(self.server.root))
            return self.answer(307, {}, {"Location": self.path.replace(name, new, 1)})
        if not folder.is_dir():
            return self.answer(401, {}, {"X-Error-Code": "RepoNotFound"})
        if verb == "refs":
            return self.list_refs(folder)
        if (commit := self.server.commit(folder, revision)) is None:
            return self.answer(404, {}, {"X-Error-Code": "RevisionNotFound"})
        files = self.server.commits[folder, commit]
        if verb == "revision":
            siblings = [{"rfilename": path} for path in files]
            self.answer(200, {"id": name.removeprefix("datasets/"), "sha": commit, "xetEnabled": True,
                              "siblings": siblings, **facts(folder)})
        elif verb == "tree":
            self.tree(files, path, fault)
        elif verb == "paths-info":
            self.answer(200, [item for path, item in entries(files).items() if path in form.get("paths", [])])
        elif (content := files.get(path)) is None:
            self.answer(404, {}, {"X-Error-Code": "EntryNotFound", "X-Repo-Commit": commit})
        elif verb == "resolve" and "indirect" in fault:
            status, base = (302, f"{self.server.address}/cdn") if content.size >= LARGE else (307, "/api/resolve-cache")
            self.answer(status, {}, {"Location": f"{base}/{name}/content/{commit}/{quote(path)}",
                                     "X-Repo-Commit": commit, "X-Linked-Etag": content.etag,
                                     "X-Linked-Size": str(content.size)})
        else:
            self.download(content, commit, fault)

    def list_refs(self, folder: Path) -> None:
        lists: dict[str, list[object]] = {"branches": [], "tags": [], "converts": [], "pullRequests": []}
        for ref, source in refs(folder).items():
            kind, prefix = ("tags", "refs/tags/") if ref.startswith("v") else ("branches", "refs/heads/")
            lists[kind].append({"name": ref, "ref": prefix + ref, "targetCommit": self.server.head(folder, source)})
        self.answer(200, lists)

    def tree(self, files: dict[str, Content], under: str, fault: dict[str, Any]) -> None:
        if "tree" in fault:
            return self.answer(200, fault["tree"])
        target = urlsplit(self.path)
        query, prefix = parse_qs(target.query), f"{under}/" if under else ""
        start, recursive = int(query.get("cursor", ["0"])[0]), query.get("recursive", ["false"])[0].lower()
        items = [item for path, item in entries(files).items()
                 if path.startswith(prefix) and (recursive in ("true", "1") or "/" not in path.removeprefix(prefix))]
        if under and not items:
            return self.answer(404, {}, {"X-Error-Code": "EntryNotFound"})
        end = start + max(PAGE, len(items) // PAGE)
        following = 0 if "endless" in fault else end
        link = f"<{self.server.address}{target.path}?recursive={recursive}&cursor={following}>; rel=next"
        self.answer(200, items[start:end], {"Link": link} if end < len(items) or "endless" in fault else {})

    def download(self, content: Content, commit: str, fault: dict[str, Any]) -> None:
        fields = {"ETag": content.etag, "X-Repo-Commit": commit, "Accept-Ranges": "bytes"}
        start, end = 0, content.size
        if part := re.fullmatch(r"bytes=(?:(\d+)-(\d*)|-(\d+))", self.headers.get("Range", "")):
            first, last, suffix = part.groups()
            start = int(first) if first else max(0, end - int(suffix))
            end = min(end, int(last) + 1) if last else end
            if start >= end:
                return self.answer(416, {}, {"Content-Range": f"bytes */{content.size}"})
            fields["Content-Range"] = f"bytes {start}-{end - 1}/{content.size}"
        if self.command != "HEAD" and end - start > fault.get("span", content.size):
            return self.answer(400, {})
        self.begin(206 if part else 200, end - start, fields)
        if self.command != "HEAD":
            self.send(content, start, end, fault)

    def send(self, content: Content, start: int, end: int, fault: dict[str, Any]) -> None:
        # A slow answer comes in small blocks, so that it does not look like silence.
        step = min(1 << 18, math.ceil(fault.get("rate", 1 << 30) / 4))
        count, begun = 0, time.monotonic()
        with content.file.open("rb") as file:
            file.seek(start)
            while block := file.read(min(step, end - start - count)):
                if "flip" in fault and start + count == 0:
                    block = bytes([block[0] ^ 1]) + block[1:]
                if count >= fault.get("stall", content.size):
                    self.outlast("stall")
                if count >= fault.get("cut", content.size):
                    if "clock" in fault:
                        self.server.broken.add(fault["clock"])
                    self.close_connection = True
                    return
                self.wfile.write(block)
                count += len(block)
                if "rate" in fault:
                    time.sleep(max(0, begun + count / fault["rate"] - time.monotonic()))


def main() -> None:
    def log(line: str) -> None:
        os.write(1, f"{line}\n".encode())

    parent = os.getppid()
    log(Hub(Path(sys.argv[1]).resolve(), log, int(sys.argv[2]) if sys.argv[2:] else 0).address)
    while os.getppid() == parent:
        time.sleep(0.5)


if __name__ == "__main__":
    main()

"""A hub on loopback from which nodes fetch. Usage: upstream.py FOLDER [PORT]

It serves FOLDER/OWNER/NAME and FOLDER/datasets/OWNER/NAME; a change of the files is a new commit of `main`. A link in
place of such a folder is a former name. Its `.facts` has further members of the information. The first line of the
output has the address, and each further one a request. It ends with its parent.

FOLDER/.fault may hold a JSON object that spoils the answers whose path matches `on`:
  status, code   answer with this status and X-Error-Code
  silent         do not answer while the fault lasts
  redirect       send the client to this address, followed by the path
  tree           give this list of files
  endless        let each page of a list lead to another
  flip           change the first byte of a file
  cut            close the connection after so many bytes
  stall          stand still after so many bytes while the fault lasts
  rate           send so many bytes a second
"""

import hashlib
import json
import os
import re
import sys
import threading
import time
from collections.abc import Callable
from dataclasses import dataclass
from functools import cache
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from pathlib import Path
from typing import Any
from urllib.parse import parse_qs, unquote, urlsplit

LARGE = 1 << 20
PAGE = 3


@dataclass(frozen=True)
class Content:
    file: Path
    size: int
    git_id: str
    sha256: str


@cache
def keep(root: Path, file: Path, stamp: tuple[int, int]) -> Content:
    """Copies a file, so that its commit outlasts a change."""
    git, digest = hashlib.sha1(b"blob %d\0" % stamp[0]), hashlib.sha256()
    copy = root / f".content-{threading.get_ident()}"
    with file.open("rb") as source, copy.open("wb") as target:
        while block := source.read(1 << 20):
            git.update(block)
            digest.update(block)
            target.write(block)
    kept = copy.rename(root / f".content-{digest.hexdigest()}")
    return Content(kept, stamp[0], git.hexdigest(), digest.hexdigest())


class Hub(ThreadingHTTPServer):
    request_queue_size = 128

    def __init__(self, root: Path, log: Callable[[str], object], port: int = 0) -> None:
        super().__init__(("127.0.0.1", port), Handler)
        self.root = root
        self.log = log
        self.commits: dict[tuple[Path, str], dict[str, Content]] = {}
        self.address = f"http://127.0.0.1:{self.server_port}"
        threading.Thread(target=self.serve_forever, daemon=True).start()

    def handle_error(self, request: Any, client_address: Any) -> None:
        # A test may remove a model while a request for it, which its client has given up, is still being answered.
        if not isinstance(sys.exc_info()[1], (ConnectionError, FileNotFoundError)):
            super().handle_error(request, client_address)

    def fault(self, path: str) -> dict[str, Any]:
        try:
            fault: dict[str, Any] = json.loads((self.root / ".fault").read_text())
        except (OSError, ValueError):
            return {}
        return fault if re.search(fault.get("on", ""), path) else {}

    def spoil(self, **fault: object) -> None:
        (self.root / ".next").write_text(json.dumps(fault))
        (self.root / ".next").rename(self.root / ".fault")

    def head(self, folder: Path) -> str:
        files = {str(file.relative_to(folder)): keep(self.root, file, (file.stat().st_size, file.stat().st_mtime_ns))
                 for file in sorted(folder.rglob("*")) if file.is_file() and file.name != ".facts"}
        commit = hashlib.sha1(repr([(path, content.sha256) for path, content in files.items()]).encode()).hexdigest()
        self.commits[folder, commit] = files
        return commit


class Handler(BaseHTTPRequestHandler):
    server: Hub
    protocol_version = "HTTP/1.1"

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
        self.wfile.write(text)

    def outlast(self, kind: str) -> None:
        while kind in self.server.fault(self.path):
            time.sleep(0.05)

    def do_GET(self) -> None:
        fields = [self.headers.get(name) for name in ("Range", "Authorization")]
        self.server.log(" ".join([self.path, *filter(None, fields)]))
        self.outlast("silent")
        fault, target = self.server.fault(self.path), urlsplit(self.path)
        if "status" in fault:
            return self.answer(fault["status"], {}, {"X-Error-Code": fault["code"]} if "code" in fault else {})
        if "redirect" in fault:
            return self.answer(302, {}, {"Location": fault["redirect"] + self.path})
        found = (re.fullmatch(r"/api/(?:models/)?(.+?)/(revision|tree)/([^/]+)()", target.path)
                 or re.fullmatch(r"/(.+?)/(resolve)/([^/]+)/(.+)", target.path))
        name, verb, revision, path = map(unquote, found.groups()) if found else (".none", "", "", "")
        folder = self.server.root / name
        if folder.is_symlink():
            new = str(folder.resolve().relative_to(self.server.root))
            return self.answer(307, {}, {"Location": self.path.replace(name, new, 1)})
        if not folder.is_dir():
            return self.answer(401, {}, {"X-Error-Code": "RepoNotFound"})
        head = self.server.head(folder)
        commit = head if revision == "main" else revision
        if (files := self.server.commits.get((folder, commit))) is None:
            return self.answer(404, {}, {"X-Error-Code": "RevisionNotFound"})
        if verb == "revision":
            facts = json.loads((folder / ".facts").read_text()) if (folder / ".facts").exists() else {}
            siblings = [{"rfilename": path} for path in files]
            self.answer(200, {"id": name.removeprefix("datasets/"), "sha": commit, "xetEnabled": True,
                              "siblings": siblings, **facts})
        elif verb == "tree":
            self.tree(files, target.path, int(parse_qs(target.query).get("cursor", ["0"])[0]), fault)
        elif path in files:
            self.send(files[path], fault)
        else:
            self.answer(404, {}, {"X-Error-Code": "EntryNotFound"})

    def tree(self, files: dict[str, Content], path: str, start: int, fault: dict[str, Any]) -> None:
        if "tree" in fault:
            return self.answer(200, fault["tree"])
        items: list[dict[str, object]] = []
        end = start + max(PAGE, len(files) // PAGE)
        for name, content in list(files.items())[start:end]:
            items.append({"type": "file", "path": name, "size": content.size, "oid": content.git_id})
            if content.size >= LARGE:
                items[-1] |= {"lfs": {"oid": content.sha256, "size": content.size, "pointerSize": 130},
                              "xetHash": content.sha256[::-1]}
        following = 0 if "endless" in fault else end
        link = f"<{self.server.address}{path}?recursive=true&cursor={following}>; rel=next"
        self.answer(200, items, {"Link": link} if end < len(files) or "endless" in fault else {})

    def send(self, content: Content, fault: dict[str, Any]) -> None:
        start = int(self.headers.get("Range", "bytes=0-")[6:-1])
        part = {"Content-Range": f"bytes {start}-{content.size - 1}/{content.size}"} if start else {}
        self.begin(206 if start else 200, content.size - start, part)
        count, begun = 0, time.monotonic()
        with content.file.open("rb") as file:
            file.seek(start)
            while block := file.read(1 << 18):
                if "flip" in fault and start + count == 0:
                    block = bytes([block[0] ^ 1]) + block[1:]
                if count >= fault.get("stall", content.size):
                    self.outlast("stall")
                if count >= fault.get("cut", content.size):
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

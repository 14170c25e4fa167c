"""Hugging Face's own client, as a program for its Python. It prints lines of JSON.

SOCKET TOKEN fetch MODEL SECONDS PATH…
SOCKET TOKEN upload MODEL FOLDER
"""

import json
import os
import sys
import time
from hashlib import sha256
from importlib import import_module
from pathlib import Path
from tempfile import TemporaryDirectory
from typing import Any


def fetch(hub: Any, model: str, seconds: str, *paths: str) -> None:
    """Downloads the files of `main` again and again, and prints what the cache then has."""
    end = time.monotonic() + float(seconds)
    while True:
        for path in paths:
            with TemporaryDirectory(dir=".") as cache:
                file = Path(hub.hf_hub_download(model, path, cache_dir=cache))
                print(json.dumps([file.parent.name, path, sha256(file.read_bytes()).hexdigest()]), flush=True)
        if time.monotonic() > end:
            return


def upload(hub: Any, model: str, folder: str) -> None:
    """Commits the files of a folder, the large ones by Xet, and prints the id."""
    def refuse_lfs(request: Any) -> None:
        if "/lfs/" in request.url.path:
            sys.exit("the client does not upload by Xet")

    hub.get_session().event_hooks["request"].append(refuse_lfs)
    files = [hub.CommitOperationAdd(path.name, path) for path in Path(folder).iterdir()]
    print(json.dumps([hub.create_commit(model, files, commit_message="by Xet").oid]), flush=True)


def main(socket: str, token: str, verb: str, *arguments: str) -> None:
    # The client reads these when it is imported. Its part for Xet has connections of its own.
    os.environ.update(HF_ENDPOINT="http://localhost", HF_TOKEN=token, HF_XET_CLIENT_UNIX_SOCKET_PATH=socket,
                      HF_HUB_DISABLE_TELEMETRY="1", HF_HUB_DISABLE_PROGRESS_BARS="1")
    hub = import_module("huggingface_hub")
    # Its versions use different packages for HTTP.
    http = import_module(type(hub.get_session()).__module__.partition(".")[0])
    hub.set_client_factory(lambda: http.Client(transport=http.HTTPTransport(uds=socket), follow_redirects=True))
    if verb == "fetch":
        fetch(hub, *arguments)
    else:
        upload(hub, *arguments)


if __name__ == "__main__":
    main(*sys.argv[1:])

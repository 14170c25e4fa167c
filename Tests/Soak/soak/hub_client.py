"""Downloads the files of a branch with Hugging Face's own client, again and again, and prints what its cache then has.

A program for the client's Python: SOCKET TOKEN MODEL SECONDS PATH…
"""

import json
import sys
import time
from hashlib import sha256
from importlib import import_module
from pathlib import Path
from tempfile import TemporaryDirectory


def main(socket: str, token: str, model: str, seconds: str, *paths: str) -> None:
    hub = import_module("huggingface_hub")
    # Its versions use different packages for HTTP.
    http = import_module(type(hub.get_session()).__module__.partition(".")[0])
    hub.set_client_factory(lambda: http.Client(transport=http.HTTPTransport(uds=socket), follow_redirects=True))
    end = time.monotonic() + float(seconds)
    while True:
        for path in paths:
            with TemporaryDirectory(dir=".") as cache:
                file = Path(hub.hf_hub_download(model, path, endpoint="http://localhost", token=token, cache_dir=cache))
                print(json.dumps([file.parent.name, path, sha256(file.read_bytes()).hexdigest()]), flush=True)
        if time.monotonic() > end:
            return


if __name__ == "__main__":
    main(*sys.argv[1:])

"""Disks that can become full."""

import os
import resource
import shutil
import subprocess
from contextlib import suppress
from pathlib import Path
from random import Random

from .node import Node


class Disks:
    """Limits the size of a node's files, which needs no privilege. Writes then fail, but not with ENOSPC."""

    def add(self, node: Node) -> None:
        Path(node.disk).mkdir(parents=True)

    def fill(self, node: Node, random: Random) -> None:
        # With the larger limit, a file can still be written at its start.
        self._limit(node, random.choice([4096, 1 << 20]))

    def free(self, node: Node) -> None:
        self._limit(node, resource.getrlimit(resource.RLIMIT_FSIZE)[0])

    def remove(self, node: Node) -> None:
        pass

    def _limit(self, node: Node, size: int) -> None:
        for process in node.running.values():
            with suppress(ProcessLookupError):
                resource.prlimit(process.pid, resource.RLIMIT_FSIZE, (size, resource.getrlimit(resource.RLIMIT_FSIZE)[1]))


class MemoryDisks(Disks):
    """A tmpfs for each node, which truly becomes full. scripts/soak makes the namespace in which a user may mount one."""

    def add(self, node: Node) -> None:
        super().add(node)
        subprocess.run(["mount", "-t", "tmpfs", "-o", "size=50%,mode=700", "tmpfs", node.disk], check=True)

    def fill(self, node: Node, random: Random) -> None:
        room = random.choice([0, 100_000, 2_000_000])
        # The node writes meanwhile, and a size below what is used is refused.
        if not any(self._resize(node, str(shutil.disk_usage(node.disk).used + room + more * 4096)) for more in range(1000)):
            raise OSError(f"{node.disk} cannot be resized")

    def free(self, node: Node) -> None:
        if not self._resize(node, "50%"):
            raise OSError(f"{node.disk} cannot be resized")

    def remove(self, node: Node) -> None:
        """The store stays for whoever looks into a failure."""
        subprocess.run(["cp", "-a", node.disk, f"{node.disk}.copy"], check=True)
        subprocess.run(["umount", "--lazy", node.disk], check=True)
        os.replace(f"{node.disk}.copy", node.disk)

    def _resize(self, node: Node, size: str) -> bool:
        return subprocess.run(["mount", "-o", f"remount,size={size}", node.disk], stderr=subprocess.DEVNULL).returncode == 0

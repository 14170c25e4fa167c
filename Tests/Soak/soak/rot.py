"""Changes bytes in the database of a node, as a failing disk would."""

from dataclasses import dataclass
from random import Random

from .node import Node

# The rows of the logs and views, without drafts and without the drives. See the head of Corestore.swift.
BLOCKS = """FROM cores JOIN user_data ON user_data.area = cores.area AND user_data.key = 'referrer'
    JOIN blocks ON blocks.id BETWEEN cores.area << 40 AND (cores.area + 1 << 40) - 1 WHERE blocks.value IS NOT NULL"""
PLACE = "AND cores.key = ? AND blocks.id = (cores.area << 40) + ?"


@dataclass(frozen=True)
class Block:
    log: bytes
    index: int


def read(node: Node, block: Block) -> bytes | None:
    return next((value for value, in node.query(f"SELECT blocks.value {BLOCKS} {PLACE}", block.log, block.index)), None)


def spoil(node: Node, witness: Node, random: Random) -> dict[Block, bytes]:
    """Changes a few blocks that the witness has too, and returns what they were."""
    rows = node.query(f"SELECT cores.key, blocks.id {BLOCKS} ORDER BY blocks.id")
    # The newest blocks of a log are those that are read soon.
    newest = [row for row, later in zip(rows, rows[8:] + [(b"", 0)] * 8) if row[0] != later[0]]
    spoilt = {}
    for log, row in set(random.sample(rows, min(3, len(rows))) + random.sample(newest, min(3, len(newest)))):
        block = Block(log, row % 2**40)
        if (value := read(node, block)) and value == read(witness, block):
            changed = bytearray(value)
            changed[random.randrange(len(value))] ^= 1 << random.randrange(8)
            node.query("UPDATE blocks SET value = ? WHERE id = ? AND value = ?", bytes(changed), row, value)
            spoilt[block] = value
    return spoilt

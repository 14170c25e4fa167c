package import Autobase
import ByteCoding
import Hypercore
import HypercoreCrypto
import JSON
package import RecordStream
package import ToolKit

extension StreamWriter {
  /// Writes the record `start` of `hc-stream(5)`, and the blocks of that state.
  package func write(_ start: SignedStart) throws {
    func json(_ log: PartialLog) -> JSON {
      ["core": .string(KeyIdentifier.encode(log.key)), "length": .integer(Int64(log.length))]
    }
    let (system, view, first) = (start.applied.system, start.view, start.ordered.system.length)
    try write(
      .other(
        JSONObject([
          ("type", "start"), ("system", json(system)), ("view", json(view)), ("orderedFrom", .integer(Int64(first))),
        ])))
    // These never include block 0, so readers that skip the record `start` fail here.
    var needed: Set<UInt64> = []
    try start.ordered.system.walkTree { needed.insert($0) }
    for index in needed.sorted() + (first..<system.length) {
      try write(block: system.block(at: index), at: index, of: system.key, fork: 0)
    }
    try view.forEachRun { pieces in
      for piece in pieces {
        switch piece {
        case .block(let index, let block): try write(block: block, at: index, of: view.key, fork: 0)
        case .gap(let node):
          try write(.other(JSONObject([("type", "gap"), ("node", .string(Hex.encode(node.encoded())))])))
        }
      }
    }
  }
}

/// Collects the state that follows a record `start`.
package struct StartReader {
  private final class Received: ReadableLog {
    let key: Fixed32
    let length: UInt64
    var fork: UInt64 { 0 }
    var blocks: [UInt64: [UInt8]] = [:]
    var nodes: [UInt64: TreeNode] = [:]
    /// The end of what has arrived.
    var end: UInt64 = 0

    init(_ json: JSON?) throws {
      guard let key = try? KeyIdentifier.decode(json?["core"]?.string ?? ""), let length = json?["length"]?.unsigned
      else {
        throw StartReader.broken
      }
      (self.key, self.length) = (key, length)
    }

    var log: PartialLog { PartialLog(self, key: key, length: length) { self.nodes[$0] } }
    func snapshot() -> any ReadableLog { self }

    func block(at index: UInt64) throws -> [UInt8] {
      guard let block = blocks[index] else { throw LogError.blockNotAvailable(index: index, length: length) }
      return block
    }
  }

  private static let broken = ToolError(
    .integrity, "the stream begins with a signed state, but part of that state is missing",
    hint: "check whether a filter in the pipe dropped records, or whether the "
      + "source store was compacted while it was being read")

  private var open: (system: Received, view: Received, first: UInt64?)?

  package init() {}

  /// Whether a record belongs to a state.
  package func wants(_ record: StreamRecord) -> Bool {
    if case .other(let object) = record, object["type"]?.string == "start" { true } else { open != nil }
  }

  /// Takes such a record, and returns the state after its last one.
  package mutating func take(_ record: StreamRecord) throws -> SignedStart? {
    guard let (system, view, first) = open else {
      open = try (Received(record.json["system"]), Received(record.json["view"]), record.json["orderedFrom"]?.unsigned)
      return nil
    }
    switch record {
    case .block(let block) where block.core == system.key || block.core == view.key && block.seq == view.end:
      let log = block.core == system.key ? system : view
      (log.blocks[block.seq], log.end) = (block.value, block.seq + 1)
    case .other(let object) where object["type"]?.string == "gap":
      guard let node = try? TreeNode(decoding: object["node"]?.string.flatMap { Hex.decode($0) } ?? []),
        node.index <= maximumSafeInteger, FlatTree.leftSpan(node.index) == 2 * view.end
      else { throw Self.broken }
      (view.nodes[node.index], view.end) = (node, view.end + FlatTree.countLeaves(node.index))
    case .other: break
    default: throw Self.broken
    }
    guard system.end == system.length, view.end == view.length else { return nil }
    open = nil
    do { return try SignedStart(system: system.log, orderedFrom: first ?? system.length, view: view.log) } catch {
      throw Self.broken
    }
  }
}

extension ToolError {
  package static let startIsMissing = ToolError(
    .temporary,
    "this store is not complete yet: it skips the early log entries and starts "
      + "from a signed state, but has not fetched all of that state",
    hint: "a running node fetches the signed state from its peers; "
      + "\(here: "registry-admin status --wait-synced") waits for the node to finish")
}

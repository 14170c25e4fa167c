import ByteCoding
import Corestore
import Hypercore
import Hyperdrive

/// Rereads a node's replicas periodically, to find damage while other nodes still have the blocks.
///
/// It reads up to 8 MiB a second, and rests ten times as long as a round took.
struct ReplicaScrubber {
  struct Target {
    let drive: Fixed32
    let log: Fixed32
    var blocks: Range<UInt64>
  }

  private static let bytesPerMillisecond = 8 << 10
  private static let stepMilliseconds: UInt64 = 20

  private let restMilliseconds: UInt64
  /// The ranges left in this round, taken from the end.
  private var targets: [Target] = []
  private var roundStart: UInt64 = 0
  private(set) var time: UInt64?

  init(restMilliseconds: UInt64) { self.restMilliseconds = restMilliseconds }

  /// Plans a round, unless one is planned.
  mutating func wake(at now: UInt64) { time = time ?? now + restMilliseconds }

  /// - Parameter all: returns the block ranges that the node should have. Called at the start of a round.
  /// - Returns: a missing or damaged block, if one was found. A damaged block has been cleared from the store.
  mutating func step(at now: UInt64, in store: Corestore, all: () -> [Target]) throws -> Target? {
    if targets.isEmpty {
      // Vary the starting point, so that a node that restarts often does not always scrub the same blocks.
      let found = all()
      let start = found.isEmpty ? 0 : Int(now % UInt64(found.count))
      (targets, roundStart) = (Array(found[start...] + found[..<start]), now)
    }
    var byteCount = 0
    defer {
      let pause = max(Self.stepMilliseconds, UInt64(byteCount / Self.bytesPerMillisecond))
      time = !targets.isEmpty ? now + pause : byteCount > 0 ? now + restMilliseconds + 10 * (now - roundStart) : nil
    }
    while byteCount < 256 << 10, var target = targets.popLast() {
      guard let index = target.blocks.first else { continue }
      let log = try store.get(key: target.log)
      defer { log.close() }
      let block = try log.soundBlock(index)
      byteCount += 4_096 + (block?.count ?? 0)
      let rest = target.blocks.dropFirst()
      let next = try block != nil ? rest.first : log.storedBlockIndexes(in: rest, limit: 1).first
      let found = Target(drive: target.drive, log: target.log, blocks: index..<index + 1)
      target.blocks = (next ?? rest.upperBound)..<rest.upperBound
      // Drop a finished target now: a last step that reads nothing would schedule no further round.
      if !target.blocks.isEmpty { targets.append(target) }
      guard block == nil else { continue }
      if try log.has(index), try !store.isInMissingFile(found.blocks, of: log) {
        try store.write(durability: .relaxed) { try log.clear(found.blocks) }
        return found
      }
      // The list of a drive from JavaScript can have gaps that no reader needs.
      if target.log != target.drive { return found }
    }
    return nil
  }
}

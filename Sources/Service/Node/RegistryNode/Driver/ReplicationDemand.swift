import Autobase
import ByteCoding

/// What the ``OrderPart`` needs from the ``PeerPart``. It is a state, not a message, so a restarted stage misses
/// nothing.
struct ReplicationDemand: Equatable {
  var cores: [WantedCore] = []
  /// The blocks that a read or a divergence check waits for.
  var blocks: [FetchedBlock] = []
  /// Increases when peers must be asked which writers have new entries.
  var lookupCount: UInt64 = 0
  /// Increases when the members have changed.
  var changeCount: UInt64 = 0
  /// The signatures that this node has made ahead of its log, to be sent to peers.
  var signatures: [UInt8] = []
  /// When calls may append. Encoded by ``StageNote``, not with the other fields.
  var permit: Voter.Permit?
  /// See ``Backlogs/limits``. Encoded by ``StageNote``, too.
  var limits: [Fixed32: Int] = [:]
}

struct FetchedBlock: Hashable {
  let core: Fixed32
  let index: UInt64
}

extension ReplicationDemand: CompactCodable {
  func encode(into writer: inout Writer) {
    writer.uint(UInt64(cores.count))
    for core in cores { Self.encode(core, into: &writer) }
    writer.uint(UInt64(blocks.count))
    for block in blocks {
      writer.fixed32(block.core)
      writer.uint64(block.index)
    }
    writer.uint(lookupCount)
    writer.uint(changeCount)
    writer.buffer(signatures)
  }

  init(from reader: inout Reader) throws(DecodingError) {
    for _ in 0..<(try reader.count()) { cores.append(try Self.core(from: &reader)) }
    for _ in 0..<(try reader.count()) {
      blocks.append(FetchedBlock(core: try reader.fixed32(), index: try reader.uint64()))
    }
    lookupCount = try reader.uint()
    changeCount = try reader.uint()
    signatures = try reader.buffer()
  }

  private static func encode(_ core: WantedCore, into writer: inout Writer) {
    writer.fixed32(core.key)
    writer.bool(core.isActive)
    switch core.role {
    case .writer: writer.uint(0)
    case .fastForward: writer.uint(1)
    case .view(let name):
      writer.uint(2)
      writer.string(name)
    }
    switch core.download {
    case .nothing: writer.uint(0)
    case .everything: writer.uint(1)
    case .head(let ranges):
      writer.uint(2)
      writer.uint(UInt64(ranges.count))
      for range in ranges {
        writer.uint64(range.lowerBound)
        writer.uint64(range.upperBound)
      }
    }
  }

  private static func core(from reader: inout Reader) throws(DecodingError) -> WantedCore {
    var core = WantedCore(key: try reader.fixed32(), role: .writer, download: .nothing, isActive: try reader.bool())
    switch try reader.uint() {
    case 0: break
    case 1: core.role = .fastForward
    default: core.role = .view(try reader.string())
    }
    switch try reader.uint() {
    case 0: break
    case 1: core.download = .everything
    default:
      var ranges: [Range<UInt64>] = []
      for _ in 0..<(try reader.count()) {
        let (start, end) = (try reader.uint64(), try reader.uint64())
        ranges.append(start..<max(start, end))
      }
      core.download = .head(blocks: ranges)
    }
    return core
  }
}

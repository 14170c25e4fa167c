import Autobase
package import ByteCoding
import Corestore
package import Hyperbee
import Hypercore
import Registry

/// Reads of a signed view, which a node answers with all blocks that they touch: the request of `prove-state` that asks
/// for more than the state (docs/reference/formats/chain.md §7).
package struct ProvenReadRequest: Equatable {
  package static let maximumReadCount = 8

  private let view: Fixed32
  private let length: UInt64
  private let reads: [TreeRead]

  package init(_ reads: [TreeRead], of view: Fixed32, at length: UInt64) {
    (self.view, self.length, self.reads) = (view, length, reads)
  }

  /// An excerpt, which ends where a block is missing or the answer is full. No bytes if the node has no such view.
  func answer(at node: RegistryNode) throws -> [UInt8] {
    guard try node.base.view(RegistryView.name).key == view,
      case let log = try node.store.get(key: view, isReadOnly: true), log.length >= length
    else { return [] }
    let touched = TouchedBlocks(log)
    let bee = Hyperbee(touched).at(length)
    for read in reads { try? read.run(in: bee) }
    return try Excerpt(of: log, blocks: touched.indexes).encoded()
  }
}

extension ProvenReadRequest: CompactCodable {
  package func encode(into writer: inout Writer) {
    writer.fixed32(view)
    writer.uint(length)
    writer.array(reads)
  }

  package init(from reader: inout Reader) throws(DecodingError) {
    (view, length, reads) = (try reader.fixed32(), try reader.uint(), try reader.array(minimumSize: 3))
    guard (1...Self.maximumReadCount).contains(reads.count) else {
      throw .invalid("A request for proofs must have 1 to \(Self.maximumReadCount) reads, not \(reads.count)")
    }
  }
}

/// Records which blocks are read, up to a limit: any peer may ask, and the reads run on the node's event loop.
private final class TouchedBlocks: ReadableLog {
  private static let limit = (reads: 4_096, bytes: 1 << 20)

  private(set) var indexes: Set<UInt64> = []
  private var (readCount, byteCount) = (0, 0)
  private let log: Hypercore

  init(_ log: Hypercore) { self.log = log }

  var length: UInt64 { log.length }
  var fork: UInt64 { log.fork }

  func block(at index: UInt64) throws -> [UInt8] {
    let full = LogError.blockNotAvailable(index: index, length: length)
    guard readCount < Self.limit.reads, byteCount < Self.limit.bytes else { throw full }
    let block = try log.block(at: index)
    readCount += 1
    guard !indexes.contains(index) else { return block }
    byteCount += block.count
    guard byteCount <= Self.limit.bytes else { throw full }
    indexes.insert(index)
    return block
  }

  func snapshot() -> any ReadableLog { self }
}

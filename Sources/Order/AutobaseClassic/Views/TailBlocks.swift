import ByteCoding
import Hypercore

/// Encodes the entries that a view has only in memory as blocks of an output, when they are read.
final class TailBlocks {
  private var blocks: [[UInt8]] = []
  private var encoder: OutputEncoder?

  /// The block at `index` of a view, which must be after its trunk.
  ///
  /// Use one object for one view only, and call ``removeAll()`` when blocks of the view are replaced.
  func block(at index: UInt64, of state: ViewState, format: NodeFormat, order: [Fixed32]) throws -> [UInt8] {
    guard index >= state.trunkLength, index < state.length else {
      throw LogError.blockNotAvailable(index: index, length: state.length)
    }
    let offset = Int(index - state.trunkLength)
    if offset < blocks.count { return blocks[offset] }
    var encoder =
      try encoder
      ?? OutputEncoder(after: state.trunk, length: state.trunkLength, newFormat: format, order: order)
    while blocks.count <= offset { blocks.append(encoder.block(state.nodes[blocks.count])) }
    self.encoder = encoder
    return blocks[offset]
  }

  func removeAll() {
    blocks = []
    encoder = nil
  }
}

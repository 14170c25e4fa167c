package import ByteCoding
package import IndexEncoder

/// One read of a range, as a value, so that whoever has the log can say which blocks it needs
/// (docs/reference/formats/chain.md §7).
package struct TreeRead: Equatable {
  /// The most entries that one read takes, and skips before them.
  static let (maximumCount, maximumSkippedCount) = (256, 4_096)

  var range: KeyRange
  var reverse = false
  var skippedCount = 0
  var count: Int
  /// Whether each value is the key of another entry, which is read too, as in an index.
  var followsValues = false

  /// - Parameter range: with the prefix of a sub.
  package init(_ range: KeyRange, count: Int) { (self.range, self.count) = (range, count) }

  /// Reads the blocks that it needs.
  package func run(in bee: Hyperbee) throws {
    var entries = try bee.range(range, reverse: reverse, limit: skippedCount + count)
    _ = try entries.skip(skippedCount)
    while let entry = try entries.next() { if followsValues, let key = entry.value { _ = try bee.get(key) } }
  }

  /// The blocks to fetch next, for a log that lacks some: whole tree nodes, and all of them that the stored ones lead to.
  /// So the round trips grow with the height of the tree, and not with the number of entries. Some may be stored.
  package func frontier(in bee: Hyperbee) -> [UInt64] {
    let tree = bee.tree
    func blocks(of address: NodeAddress) -> [UInt64] {
      guard let node = try? tree.node(at: address) else { return [address.sequence] }
      return (0..<node.keys.count).map { node.keys.sequence($0) }
    }
    guard var cursor = try? TreeCursor(tree, range: range, reverse: reverse) else {
      return blocks(of: tree.rootAddress)
    }
    var (found, rest) = ([UInt64](), skippedCount + count)
    while rest > 0, let front = cursor.front() {
      switch front {
      case .subtree(let address):
        var below = cursor
        if (try? below.enter()) != nil {
          cursor = below
          continue
        }
        found += blocks(of: address)
        // No node but the root has fewer keys.
        rest -= 4
      case .key(let sequence):
        rest -= 1
        guard rest < count else { break }
        found.append(sequence)
        if followsValues, let key = try? tree.entry(at: sequence).value {
          found += TreeRead(.exactly(key), count: 1).frontier(in: bee)
        }
      }
      cursor.skip()
    }
    return found
  }
}

extension TreeRead: CompactCodable {
  package func encode(into writer: inout Writer) {
    let bounds = [range.gt, range.gte, range.lt, range.lte]
    let flags = bounds.map { $0 != nil } + [reverse, followsValues]
    writer.uint(flags.reversed().reduce(0) { $0 << 1 | ($1 ? 1 : 0) })
    for case let bound? in bounds { writer.buffer(bound) }
    writer.uint(UInt64(skippedCount))
    writer.uint(UInt64(count))
  }

  package init(from reader: inout Reader) throws(DecodingError) {
    let flags = try reader.uint()
    var bounds: [[UInt8]?] = []
    for bit in 0..<4 { bounds.append(flags >> bit & 1 == 1 ? try reader.buffer() : nil) }
    let (skipped, count) = (try reader.uint(), try reader.uint())
    guard flags < 64, skipped <= Self.maximumSkippedCount, count <= Self.maximumCount else {
      throw .invalid(
        "Invalid read request: a parameter is out of range (skip \(skipped), count \(count), flags \(flags))")
    }
    self.init(KeyRange(gt: bounds[0], gte: bounds[1], lt: bounds[2], lte: bounds[3]), count: Int(count))
    (reverse, followsValues, skippedCount) = (flags & 16 != 0, flags & 32 != 0, Int(skipped))
  }
}

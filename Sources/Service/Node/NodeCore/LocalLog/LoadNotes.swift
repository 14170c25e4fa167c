import Autobase
import ByteCoding
package import RegistryCalls

/// Which entries of a node's own log the writes of a load have become (docs/internals/adr/0059-a-node-notes-its-loads.md).
///
/// The notes are stored beside that log, and in the same transaction as the entries. They reach no other node.
///
/// The key `hypertools/load/NAME` holds the number of full pages and the open page, and `…/NAME/N` holds a full page. A page
/// is an array with the start and the end of each run of entries. Pages keep a write small when a load has very many runs.
package struct LoadNotes {
  private struct Head {
    var fullPageCount: UInt64 = 0
    var bounds: [UInt64] = []
  }

  private static let boundsPerPage = 256

  private let log: (any LocalLog)?
  private let key: String

  package init(of load: LoadName, at node: RegistryNode) {
    log = node.base.local
    key = "hypertools/load/\(load)"
  }

  /// Notes an atomic batch that has only writes of the load.
  ///
  /// - Parameter entries: their indexes in the log.
  package func add(_ entries: Range<UInt64>) throws {
    var head = try head()
    if head.bounds.last == entries.lowerBound {
      head.bounds[head.bounds.count - 1] = entries.upperBound
    } else {
      if head.bounds.count >= Self.boundsPerPage {
        try log?.setUserData("\(key)/\(head.fullPageCount)", Writer.bytes { Self.write(head.bounds, into: &$0) })
        head = Head(fullPageCount: head.fullPageCount + 1)
      }
      head.bounds += [entries.lowerBound, entries.upperBound]
    }
    let bytes = Writer.bytes {
      $0.uint(head.fullPageCount)
      Self.write(head.bounds, into: &$0)
    }
    try log?.setUserData(key, bytes)
  }

  /// The indexes of the load's entries, in ascending order; empty if the node has stored no write of the load.
  package func entries() throws -> [Range<UInt64>] {
    let head = try head()
    var bounds: [UInt64] = []
    for page in 0..<head.fullPageCount {
      let bytes = try log?.userData("\(key)/\(page)") ?? []
      var reader = Reader(bytes.span.bytes)
      bounds += try Self.bounds(from: &reader)
    }
    bounds += head.bounds
    guard bounds.count.isMultiple(of: 2), zip(bounds, bounds.dropFirst()).allSatisfy({ $0 < $1 }) else {
      throw DecodingError.invalid("The notes of the load are out of order")
    }
    return stride(from: 0, to: bounds.count, by: 2).map { bounds[$0]..<bounds[$0 + 1] }
  }

  private func head() throws -> Head {
    guard let bytes = try log?.userData(key) else { return Head() }
    var reader = Reader(bytes.span.bytes)
    let fullPageCount = try reader.uint()
    return Head(fullPageCount: fullPageCount, bounds: try Self.bounds(from: &reader))
  }

  private static func write(_ bounds: [UInt64], into writer: inout Writer) {
    writer.uint(UInt64(bounds.count))
    for bound in bounds { writer.uint(bound) }
  }

  private static func bounds(from reader: inout Reader) throws -> [UInt64] {
    var bounds: [UInt64] = []
    for _ in 0..<(try reader.count()) { bounds.append(try reader.uint()) }
    return bounds
  }
}

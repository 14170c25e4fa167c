import ByteCoding

/// Names the writes of one batch, so that a node can later tell them from those of other callers.
///
/// A caller sends the name as `load/HEX/` in front of the method and its ``CallOptions``. The name changes nothing about the write.
///
/// Under an idempotency key, HEX has two names: that of this run, and one that all runs of the same input share.
package struct LoadName: Sendable, Hashable, CustomStringConvertible {
  private static let size = 8
  private static let prefix = "load/"

  /// The name in hex.
  package let description: String

  package init?(_ text: some StringProtocol) {
    guard let bytes = Hex.decode(String(text)), [Self.size, 2 * Self.size].contains(bytes.count) else { return nil }
    description = Hex.encode(bytes)
  }

  package init(using generator: inout some RandomNumberGenerator) {
    description = Hex.encode((0..<Self.size).map { _ in .random(in: 0...255, using: &generator) })
  }

  /// The name that the runs of a load share, from the series of their first write's id.
  package init(series: [UInt8]) { description = Hex.encode(Array(series.prefix(Self.size))) }

  package init(_ run: LoadName, and shared: LoadName) { description = run.description + shared.description }

  /// The single names, under each of which a node notes the writes.
  package var parts: Set<LoadName> {
    Set([description.prefix(2 * Self.size), description.suffix(2 * Self.size)].compactMap { LoadName($0) })
  }

  /// Removes the name from a method. A malformed name stays, and so makes the method unknown.
  package init?(takenFrom method: inout String) {
    guard method.utf8.starts(with: Self.prefix.utf8) else { return nil }
    let parts = method.split(separator: "/", maxSplits: 2, omittingEmptySubsequences: false)
    guard parts.count == 3 else { return nil }
    self.init(parts[1])
    method = String(parts[2])
  }

  /// The name that a server has not understood, from its "unknown method" message, which quotes the method.
  package init?(leftIn message: String) {
    var method = message.split(separator: "'").dropFirst().joined()
    self.init(takenFrom: &method)
  }

  package func method(_ method: String) -> String { "\(Self.prefix)\(description)/\(method)" }
}

/// A load as its undo names it: `HEX`, or `HEX.COUNT` if the load has failed over and so has called several nodes.
package struct LoadReference: Sendable, CustomStringConvertible {
  package let name: LoadName
  package let nodeCount: Int

  package init(_ name: LoadName, nodeCount: Int) { (self.name, self.nodeCount) = (name, nodeCount) }

  package init?(_ text: String) {
    let parts = text.split(separator: ".", maxSplits: 1, omittingEmptySubsequences: false)
    guard let name = LoadName(parts[0]), let count = parts.count == 1 ? 1 : Int(parts[1]), count > 0 else { return nil }
    self.init(name, nodeCount: count)
  }

  package var description: String { nodeCount > 1 ? "\(name).\(nodeCount)" : "\(name)" }
}

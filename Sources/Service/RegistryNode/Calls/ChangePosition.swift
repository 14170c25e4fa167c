import Autobase
import HypercoreCrypto
import Registry
package import SchemaJSON

/// A place in the changes of a registry, for clients that come back later, perhaps to another node.
///
/// `LENGTH-REGISTRY`, the length of the view and the first 8 digits of the registry's key, names a final place. While
/// the order before the place can still change, `-HASH-SIGNED` follows: the hash of the view up to there, and the length
/// that was final.
package struct ChangePosition: Equatable, Sendable, CustomStringConvertible {
  let length: UInt64
  /// Nil when a client named only a length.
  private let registry: String?
  private let tip: Tip?

  private struct Tip: Equatable {
    var hash: String
    var signedLength: UInt64
  }

  init(_ length: UInt64, in view: View, of node: RegistryNode) throws {
    self.length = length
    registry = Self.registry(node)
    tip =
      length <= view.signedLength
      ? nil : Tip(hash: try Self.hash(at: length, of: view), signedLength: view.signedLength)
  }

  private static func hash(at length: UInt64, of view: View) throws -> String {
    String("\(try view.treeHash(at: length))".prefix(16))
  }

  private static func registry(_ node: RegistryNode) -> String { String("\(node.base.key)".prefix(8)) }

  /// Reads a position, or a length as people write it.
  package init(_ text: String) throws(FormError) {
    let parts = text.split(separator: "-", omittingEmptySubsequences: false).map(String.init)
    guard [1, 2, 4].contains(parts.count), let length = UInt64(parts[0]), length <= UInt64(Int64.max) else {
      throw FormError("this is neither a length of the view nor the id of an event: \(text)")
    }
    self.length = length
    registry = parts.count > 1 ? parts[1] : nil
    tip = parts.count == 4 ? UInt64(parts[3]).map { Tip(hash: parts[2], signedLength: $0) } : nil
  }

  package var description: String {
    ["\(length)", registry, tip?.hash, tip.map { "\($0.signedLength)" }].compactMap(\.self).joined(separator: "-")
  }

  /// Where to continue in a view, and whether what the client knows after that is no longer valid; nil while this node
  /// has less than the client.
  func start(in view: View, of node: RegistryNode) throws -> (UInt64, isTruncated: Bool)? {
    guard let registry else { return (min(length, view.length), false) }
    // The server has another registry than before.
    guard registry == Self.registry(node) else { return (0, true) }
    if let tip {
      if length <= view.length, try Self.hash(at: length, of: view) == tip.hash { return (length, false) }
      return tip.signedLength <= view.length ? (tip.signedLength, true) : nil
    }
    return length <= view.length ? (length, false) : nil
  }
}

import Autobase
import ByteCoding
import Registry

/// Applies nodes like a registry, and records which of them changed the members.
final class MemberOperations: Application {
  private let registry = RegistryApplication()
  private(set) var applied: Set<Checkout> = []
  var viewNames: [String] { registry.viewNames }

  func apply(_ nodes: [AppliedNode], _ host: ApplyHost) throws {
    for node in nodes where Self.contains(node.value) { applied.insert(Checkout(key: node.from, length: node.length)) }
    try registry.apply(nodes, host)
  }

  /// Whether a value is a database's operation that adds or removes a writer.
  static func contains(_ value: [UInt8]) -> Bool {
    // The first number rules out most values without decoding them.
    guard let id = value.first, DatabaseOperation.Common(rawValue: UInt64(id)) != nil else { return false }
    switch try? Definition.registry.operation(value) {
    case .addWriter(let key), .addPlainWriter(let key), .removeWriter(let key): return Fixed32(key) != nil
    default: return false
    }
  }
}

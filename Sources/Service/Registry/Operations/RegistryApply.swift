public import Autobase
public import CompactEncoding

/// The changes that an operation can make to the base.
public protocol RegistryHost {
  /// Makes a key a writer and an indexer.
  func addIndexer(_ key: Fixed32) throws
  /// Removes a writer that ``isRemovable(_:)`` allows to remove.
  func removeWriter(_ key: Fixed32) throws
  /// Whether the writer can be removed: it is not the only indexer.
  func isRemovable(_ key: Fixed32) -> Bool
  /// Replaces the indexers without their votes, from a state of the base on.
  ///
  /// - Returns: false when this is not a state of the base, or not a final one.
  func replaceIndexers(by keys: [Fixed32], from system: Checkout) throws -> Bool
}

extension RegistryHost {
  /// Does nothing, for hosts that cannot replace indexers.
  public func replaceIndexers(by keys: [Fixed32], from system: Checkout) throws -> Bool { false }
}

/// The rule that turns ordered operations into the registry's view. See the module's head comment.
public struct RegistryApply: Sendable {
  /// The outcome of an operation.
  public enum Outcome: String, Sendable, Hashable, CaseIterable {
    /// The operation was carried out.
    case applied
    /// The registry has no operation with this id.
    case unknownOperation
    /// The bytes are not a valid operation.
    case undecodable
    /// The key is not 32 bytes long.
    case wrongKeyLength
    /// The writer is the last indexer and cannot be removed.
    case notRemovable
  }

  /// The number of operations with each outcome.
  public private(set) var counts: [Outcome: UInt64] = [:]

  /// Makes a rule whose counts are zero.
  public init() {}

  /// Applies one operation.
  ///
  /// The result depends only on the arguments, so that all nodes compute the same view.
  ///
  /// - Throws: only errors of the view and the host, when their storage fails.
  @discardableResult
  public mutating func apply(
    _ message: [UInt8], to view: RegistryView, host: some RegistryHost
  ) throws -> Outcome {
    let outcome = try Self.outcome(message, view, host)
    counts[outcome, default: 0] += 1
    return outcome
  }

  private static func outcome(
    _ message: [UInt8], _ view: RegistryView, _ host: some RegistryHost
  ) throws -> Outcome {
    let operation: RegistryOperation
    do {
      operation = try RegistryOperation(decoding: message)
    } catch {
      guard case .unknown(_, let id) = error else { return .undecodable }
      guard id == IndexerReplacement.id else { return .unknownOperation }
      guard let replacement = try? IndexerReplacement(decoding: message) else { return .undecodable }
      // After the replacement this operation is applied again, on the new indexers' core, where it has no effect.
      _ = try host.replaceIndexers(by: replacement.indexers, from: replacement.system)
      return .applied
    }
    switch operation {
    case .putEntry(let entry): try view.put(entry)
    case .deleteEntry(let name): try view.delete(name.name)
    case .addWriter(let writer):
      guard let key = writer.key else { return .wrongKeyLength }
      try host.addIndexer(key)
    case .removeWriter(let writer):
      guard let key = writer.key else { return .wrongKeyLength }
      guard host.isRemovable(key) else { return .notRemovable }
      try host.removeWriter(key)
    }
    return .applied
  }
}

package import Database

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
  package mutating func apply(
    _ message: [UInt8], from origin: DatabaseRule.Origin? = nil, to view: RegistryView, host: some RegistryHost,
    programs: (any OperationPrograms)? = nil
  ) throws -> Outcome {
    let result = try DatabaseRule(programs: programs).apply(message, from: origin, to: view.records, host: host)
    let outcome = Outcome(rawValue: result.rawValue) ?? .applied
    counts[outcome, default: 0] += 1
    return outcome
  }
}

/// When a write is answered (docs/06-consistency.md).
public struct WriteWait: Hashable, Sendable, CustomStringConvertible {
  /// The default: when a majority of the indexers has signed the write. Without a majority, the write is reported as accepted.
  public static let auto = WriteWait(description: "auto", consistency: .current)
  /// When the write is on the node's disk. In the final order, a condition, a unique index or an operation can still refuse it.
  public static let stored = WriteWait(description: "stored", consistency: .local)
  /// When a majority of the indexers has signed the write, however long that takes.
  public static let signed = WriteWait(description: "signed", consistency: .settled)

  /// The name, as users write it.
  public let description: String
  /// The consistency with which such a write is sent.
  package let consistency: Consistency
}

extension WriteWait {
  package static let all: [WriteWait] = [.auto, .stored, .signed]

  package struct UnknownName: Error, CustomStringConvertible {
    package var description: String { "expected auto, stored or signed" }
  }

  package init(named name: String) throws(UnknownName) {
    guard let known = Self.all.first(where: { $0.description == name }) else { throw UnknownName() }
    self = known
  }
}

/// What a caller gets that passes no option.
package struct CallDefaults: Sendable {
  package var wait = WriteWait.auto
  package var consistency = Consistency.current

  package init() {}
}

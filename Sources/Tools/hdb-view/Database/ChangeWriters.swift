import Autobase
import ByteCoding
import Hypercore
import HypercoreCrypto

/// Tells whose operation has made a block of a view. The view itself does not.
protocol ChangeWriters {
  /// The key of the writer's log; nil when it is not known here.
  func writer(ofBlock index: UInt64) throws -> Fixed32?
  /// The names of the writers' nodes.
  func names() throws -> [Fixed32: String]
}

/// Reads the writers from the system view of a base.
final class SystemWriters: ChangeWriters {
  private var search: BatchSearch
  private let readNames: () -> [Fixed32: String]
  private lazy var knownNames = readNames()

  init(system: Hypercore, names: @escaping () -> [Fixed32: String]) throws {
    (search, readNames) = (BatchSearch(system: try system.tip(), cut: try system.cut()), names)
  }

  func names() -> [Fixed32: String] { knownNames }

  func writer(ofBlock index: UInt64) throws -> Fixed32? { try search.batch(ofBlock: index)?.lastEntry.key }
}

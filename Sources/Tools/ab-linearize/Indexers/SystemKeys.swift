import Autobase
import ByteCoding

/// The keys of the system cores that writers name in their messages. Each set of indexers has its own core, so the keys
/// show how often the indexers changed, and which writers know about it.
struct SystemKeys {
  /// The keys that each writer named, without duplicates, in the order of its log.
  private var lists: [Fixed32: [Fixed32]] = [:]

  /// Reads the next message of a writer. Most messages only point to an earlier one.
  mutating func note(_ message: OplogMessage, of writer: Fixed32) {
    guard let key = message.digest?.key, lists[writer]?.contains(key) != true else { return }
    lists[writer, default: []].append(key)
  }

  func count(namedBy writer: Fixed32) -> Int { lists[writer]?.count ?? 0 }

  var all: Set<Fixed32> { Set(lists.values.joined()) }

  /// The cores that no writer has replaced by another. There are several if the writers that went on have skipped one.
  var newest: Set<Fixed32> {
    Set(lists.values.compactMap(\.last)).subtracting(lists.values.flatMap { $0.dropLast() })
  }
}

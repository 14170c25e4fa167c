import Database

/// The conflicts that a person names, each by the beginning of its id, or selects by their collections. By default, all are chosen.
package struct ConflictChoice: Sendable {
  package struct Failure: Error, CustomStringConvertible {
    package let description: String
    /// False if the choice is well formed, but nothing matches.
    package var isMalformed = true
  }

  private static let minimumLength = 6

  private let prefixes: Set<String>
  private let lengths: Set<Int>
  private let collections: [String]
  private var found: [String: ConflictID] = [:]

  package init(ids: [String] = [], collections: [String] = []) throws(Failure) {
    if let id = ids.first(where: { $0.count < Self.minimumLength }) {
      throw Failure(description: "the id '\(id)' is too short: give at least \(Self.minimumLength) characters")
    }
    (prefixes, lengths) = (Set(ids.map { $0.lowercased() }), Set(ids.map(\.count)))
    self.collections = collections
  }

  package var namesConflicts: Bool { !prefixes.isEmpty }

  /// Whether a conflict is chosen.
  package mutating func takes(_ conflict: Conflict) throws(Failure) -> Bool {
    let (id, own) = (conflict.mark.id, conflict.changes.flatMap { [$0.collection.name, $0.collection.fullName] })
    guard collections.isEmpty || collections.contains(where: own.contains) else { return false }
    let matches = lengths.map { String("\(id)".prefix($0)) }.filter(prefixes.contains)
    for prefix in matches {
      if let other = found.updateValue(id, forKey: prefix), other != id {
        throw Failure(description: "the id prefix \(prefix) is ambiguous: it matches the conflicts \(other) and \(id)")
      }
    }
    return prefixes.isEmpty || !matches.isEmpty
  }

  /// Call this after ``takes(_:)`` has seen all conflicts.
  package func requireAllFound(isOpen: Bool) throws(Failure) {
    guard let prefix = prefixes.sorted().first(where: { found[$0] == nil }) else { return }
    throw Failure(description: "found no \(isOpen ? "open " : "")conflict with the id \(prefix)", isMalformed: false)
  }

  func requireCollections(in definition: Definition) throws(Failure) {
    guard let name = collections.first(where: { definition.collection($0) == nil }) else { return }
    let names = definition.collections.map(\.name).joined(separator: ", ")
    throw Failure(description: "there is no collection \(name); the collections are: \(names)")
  }
}

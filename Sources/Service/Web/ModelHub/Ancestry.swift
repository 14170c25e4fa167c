import Models
import Registry
import RegistryNode

/// Walks the history of a model's versions, also across deleted parents.
///
/// The parent of a deleted version is unknown, so the walk continues at the next older version. Each step goes back in
/// time, so no history has a loop.
struct Ancestry {
  private let name: String
  private var history: [(id: VersionID, time: UInt64, parent: VersionID?)] = []
  private var positions: [VersionID: Int] = [:]

  init(of name: String) { self.name = name }

  /// The predecessor of a version. All versions are read only if its parent is deleted, or is not older.
  mutating func version(before newer: Publication.Named, _ registry: SignedRegistry) throws -> Publication.Named? {
    guard let parent = newer.version.parent else { return nil }
    if let version = try registry.notes.version(name, parent), version.time < newer.version.time {
      return (parent, version)
    }
    try read(registry)
    return try id(before: newer.id).flatMap { id in try registry.notes.version(name, id).map { (id, $0) } }
  }

  /// A version and its ancestors.
  ///
  /// - Parameter isCertain: whether to stop at a deleted parent, since the next older version may be on another branch.
  mutating func all(from id: VersionID, isCertain: Bool = false, _ registry: SignedRegistry) throws -> [VersionID] {
    try read(registry)
    guard !isCertain else {
      return Array(
        sequence(first: id) { [history, positions] id in
          guard let position = positions[id], let parent = history[position].parent else { return nil }
          return positions[parent] ?? 0 > position ? parent : nil
        })
    }
    return Array(sequence(first: id, next: self.id(before:)))
  }

  private mutating func read(_ registry: SignedRegistry) throws {
    guard history.isEmpty else { return }
    history = try registry.history(of: name)
    positions = Dictionary(uniqueKeysWithValues: history.enumerated().map { ($1.id, $0) })
  }

  private func id(before id: VersionID) -> VersionID? {
    guard let position = positions[id], let parent = history[position].parent else { return nil }
    let next = max(positions[parent] ?? 0, position + 1)
    return next < history.count ? history[next].id : nil
  }
}

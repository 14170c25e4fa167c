import ByteCoding
package import Definitions

/// The former names of a model follow it into the trash and back (docs/reference/formats/models.md §3).
extension VersionTable {
  /// What must follow an operation for that, by this state before it.
  package func redirects(after operation: ModelOperation) throws -> [ModelOperation] {
    func leaving(_ place: String, for name: String) throws -> [ModelOperation] {
      try formerKeys(of: place).isEmpty ? [] : [.redirect(name: place, newName: name, formerNames: [])]
    }
    switch operation {
    case .undelete(let name, let time, let newName): return try leaving(TrashItem.place(name, time), for: newName)
    case .emptyTrash(let name, let time):
      return try leaving(TrashItem.place(name, time), for: TrashItem.place(name, time))
    case .asSeen(let seen) where seen.expiry > 0:
      // Only the deletion of an entry takes former names.
      guard (try? ModelOperation(decoding: seen.message)) == nil else { return [] }
      return try seen.sights.filter { !$0.finished.isEmpty }.compactMap { sight in
        let names = try formerNames(of: sight.name)
        return names.isEmpty
          ? nil : .redirect(name: sight.name, newName: TrashItem.place(sight.name, seen.time), formerNames: names)
      }
    default: return []
    }
  }
}

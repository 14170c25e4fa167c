import Definitions
import Registry

extension WriteBatch {
  /// Adds the repair or the dismissal of a conflict, which must not have ended yet.
  mutating func append(_ resolution: Resolution) throws {
    let conflict = resolution.conflict
    let dismissal = DatabaseOperation.resolve(conflict, message: [])
    try claim(.resolution(resolution))
    _ = try gate.admit(dismissal)
    guard !isReadingOnly else { throw Wait.otherWriter }
    if resolved.contains(conflict) { try flush() }
    try check { try $0.records.requireOpen(conflict) }
    if resolution.changes.isEmpty {
      try add([dismissal], hasTicket: true)
    } else {
      context.repaired = conflict
      try append(resolution.changes, asOne: true)
    }
    resolved.insert(conflict)
  }
}

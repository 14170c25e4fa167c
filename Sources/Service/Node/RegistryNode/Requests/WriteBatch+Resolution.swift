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
    try context.state.map(service.requireMajority)
    // A log entry has only one id, and the id of an ignored write matters more than that of the call.
    if resolution.writeID != nil { context.id = nil }
    if resolution.writeID != nil || resolved.contains(conflict) { try flush() }
    try check { try $0.records.requireOpen(conflict) }
    if resolution.changes.isEmpty {
      try add([dismissal], hasTicket: true)
    } else {
      context.repaired = conflict
      try appendRepair(resolution)
    }
    resolved.insert(conflict)
  }

  private mutating func appendRepair(_ resolution: Resolution) throws {
    var table = IdempotencyTable(records)
    switch try resolution.writeID.flatMap({ try table.outcome(of: $0) }) {
    case nil:
      context.repairedWrite = resolution.writeID
      try append(resolution.changes, asOne: true)
    // A retry has brought the write back, so the repair only ends the conflict.
    case .held: try add([.write([])])
    case .refused(let refusal): throw refusal
    }
  }
}

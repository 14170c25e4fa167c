package import Definitions

/// The notes of the operation `resolve` (docs/reference/formats/databases.md §10.14).
extension DatabaseView {
  package enum ConflictEnd: String { case repaired, dismissed }

  /// How a conflict has ended; nil if nobody has repaired or dismissed it.
  package func end(of conflict: ConflictID) throws -> ConflictEnd? {
    try note(Self.name(conflict)).map { ConflictEnd(rawValue: String(decoding: $0, as: UTF8.self)) ?? .repaired }
  }

  /// Refuses a repair or a dismissal of a conflict that has ended.
  package func requireOpen(_ conflict: ConflictID) throws {
    if try end(of: conflict) != nil { throw WriteRefusal.conflictHasEnded }
  }

  /// A value that changes whenever a conflict ends.
  package func lastEndedConflict() throws -> [UInt8]? { try note("resolved") }

  func setEnd(_ end: ConflictEnd, of conflict: ConflictID) throws {
    try setNote(Self.name(conflict), Array(end.rawValue.utf8))
    try setNote("resolved", conflict.bytes)
  }

  private static func name(_ conflict: ConflictID) -> String { "resolved/\(conflict)" }
}

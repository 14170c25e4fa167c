/// Why a backup or a restore has not done what was asked, and what to do next.
package struct BackupFailure: Error {
  /// The names are those of the tools' exit statuses.
  package enum Kind: Sendable { case negative, usage, temporary, integrity, refused, localIO }

  package let kind: Kind
  package let message: String
  package let hints: [String]
  /// Whether no folder had room for a temporary copy of the database.
  var lacksWorkPlace = false

  init(_ kind: Kind, _ message: String, hints: [String] = []) {
    (self.kind, self.message, self.hints) = (kind, message, hints)
  }

  init(_ kind: Kind, _ message: String, hint: String) { self.init(kind, message, hints: [hint]) }
}

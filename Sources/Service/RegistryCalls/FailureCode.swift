/// The codes of failed calls on which callers act.
package enum FailureCode {
  /// The store cannot be used, but nothing is damaged, so a later attempt may succeed.
  package static let storeError = "STORE_ERROR"

  /// A write is stored, but the indexers have not signed it in time.
  package static let notSigned = "NOT_SIGNED"

  /// The node lacks the program of an operation, or cannot read the schema. Another node may be able to answer.
  package static let cannotApply = "CANNOT_APPLY"

  /// The call is one for the registry, and the node serves another database.
  package static let otherSchema = "OTHER_SCHEMA"

  /// The caller lacks a right.
  package static let notAuthorized = "NOT_AUTHORIZED"

  /// The codes of valid calls that this caller or this node may not make, or that the current state does not allow.
  package static let refusals: Set = [
    "NOT_AUTHORIZED", "NOT_WRITABLE", "NOT_A_WRITER", "LAST_INDEXER", "MEMBER_IN_DOUBT", "NO_SUCH_ENTRY", "NAME_TAKEN",
    "TOO_FEW_LEFT", "TOO_MANY_INDEXERS", "CONDITION_FAILED", "NOT_UNIQUE", "STALE_SCHEMA", "REFUSED", "BAD_ANSWER",
    "INDEX_INCOMPLETE", "NO_DRIVES", "BAD_INVITATION", "NOT_DETERMINISTIC", "VIEW_DIFFERS",
  ]
}

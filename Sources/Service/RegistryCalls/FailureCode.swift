/// The codes of failed calls on which callers act.
package enum FailureCode {
  /// The store cannot be used, but nothing is damaged, so a later attempt may succeed.
  package static let storeError = "STORE_ERROR"

  /// A write is stored, but the indexers have not signed it in time.
  package static let notSigned = "NOT_SIGNED"

  /// The codes of valid calls that this caller or this node may not make, or that the current state does not allow.
  package static let refusals: Set = [
    "NOT_AUTHORIZED", "NOT_WRITABLE", "NOT_A_WRITER", "LAST_INDEXER", "MEMBER_IN_DOUBT", "NO_SUCH_ENTRY", "NAME_TAKEN",
    "TOO_FEW_LEFT", "TOO_MANY_INDEXERS",
  ]
}

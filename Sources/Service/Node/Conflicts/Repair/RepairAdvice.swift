package import JSON

/// What can be done about an open conflict.
package enum RepairAdvice {
  /// Why a conflict gets no request, and is left to a person.
  package enum Reason: String, Error {
    case laterWork, secondCreation, unseenWork, unknownOutcome, doesNotFit, alreadyThere
    case superseded, sentAgain, earlierRelease, notAboutRecords, dropped, modelWithVersions

    package var text: String {
      switch self {
      case .laterWork: "the record was changed later, and repeating the lost write would erase that change"
      case .secondCreation: "two nodes have both created a record with this key; one of the records needs another key"
      case .unseenWork: "the write would overwrite changes that the node which accepted it had not seen"
      case .unknownOutcome:
        "this node cannot tell whether the write first succeeded at the node "
          + "that accepted it, before the logs were merged"
      case .doesNotFit:
        "the lost change cannot be applied to the current record: a condition fails, or a sum is out of range"
      case .alreadyThere: "the record already has the lost values"
      case .superseded:
        "a later lost write changed the same fields, and repairing that write restores the result of both"
      case .sentAgain: "the caller has already sent the write again"
      case .earlierRelease:
        "the record was changed later, and may already be repaired: earlier "
          + "releases of hypertools did not record their repairs"
      case .notAboutRecords:
        "a call of a program, or a change to a model or to the schema, cannot be repeated by a repair request"
      case .dropped: "the collection was dropped"
      case .modelWithVersions:
        "repeating the write would delete or create a model that has versions; "
          + "`hc-drive undelete NAME` restores a deleted model"
      }
    }
  }

  /// A request of the method `write`. It leaves out the named fields of the lost write, since later work has changed them.
  /// It is in doubt if a later write may have been a repair by an earlier release.
  case request(JSON, without: [String], isInDoubt: Bool)
  case left(Reason)
}

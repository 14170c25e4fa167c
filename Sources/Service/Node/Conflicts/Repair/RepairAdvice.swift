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
      case .unseenWork: "repeating the write would overwrite changes that its original node had not seen"
      case .unknownOutcome:
        "the write may already have failed at its original node, before the logs were merged; this node cannot tell"
      case .doesNotFit:
        "the lost change cannot be applied to the current record: a condition fails, or a sum is out of range"
      case .alreadyThere: "the record already has the lost values"
      case .superseded:
        "a later lost write changed the same fields; repair that later write instead, which also restores this change"
      case .sentAgain: "the caller has already sent the write again"
      case .earlierRelease:
        "the record was changed later, possibly by a repair that an earlier "
          + "release of hypertools made but did not record"
      case .notAboutRecords:
        "a repair request cannot repeat this kind of write (a call of a "
          + "program, or a change to a model or to the schema)"
      case .dropped: "the collection was dropped"
      case .modelWithVersions:
        "repeating the write would delete or create a model that has versions; "
          + "`hc-drive undelete NAME` restores a deleted model"
      }
    }
  }

  /// A request of the method `write`. It leaves out the named fields of the lost write, since later work has changed them.
  case request(JSON, without: [String])
  case left(Reason)
}

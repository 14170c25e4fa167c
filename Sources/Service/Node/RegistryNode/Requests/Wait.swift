import Registry

/// The result of one attempt at a call.
enum Outcome: Equatable {
  case reply([UInt8])
  case failed(RegistryFailure)
  /// The call cannot be answered yet. Its handler runs again from the start when the wait is over.
  case suspended(Wait)

  /// The outcome of a handler that has thrown.
  init(_ error: any Error) {
    if let wait = error as? Wait {
      self = .suspended(wait)
      return
    }
    // The store and the engine know nothing of calls, so they report a held lock or a missing block as an error.
    self =
      switch RegistryFailure(error) {
      case .busy(let reason): .suspended(.writeLock(reason))
      case .missingBlock(let reason): .suspended(.blocks(reason))
      case let failure: .failed(failure)
      }
  }

  /// Whether a write with this outcome is in the node's log, as far as it has changed anything.
  var isStored: Bool {
    switch self {
    case .reply, .suspended(.signature(isStored: true)), .suspended(.plainSuccess): true
    case .failed, .suspended: false
    }
  }

  /// The answer for a caller that does not wait.
  var result: Result<[UInt8], RegistryFailure> {
    switch self {
    case .reply(let bytes): .success(bytes)
    case .failed(let failure): .failure(failure)
    case .suspended(let wait): .failure(wait.failure)
    }
  }
}

/// What a suspended call waits for. A handler throws it to end its attempt, whose ``Outcome`` is then `suspended`.
///
/// ``WaitQueue`` has the table of wake-ups, deadlines and answers at shutdown.
enum Wait: Error, Equatable {
  /// The right to append, which another process, another indexer's turn, a running program or the ``LogState`` withholds.
  case writeLock(String)
  /// Blocks that peers have not sent yet. The text names them.
  case blocks(String)
  /// A majority's confirmation that the node's signed state is current.
  case quorum
  /// The same caller's earlier write, which waits for a quorum and must not be overtaken.
  case earlierChange
  /// The signatures of a majority: on stored writes, or on the records by which a write is to be judged.
  case signature(isStored: Bool)
  /// The signatures on the stored write of a caller that cannot be told "accepted". The call succeeds when the wait ends, with or
  /// without them.
  case plainSuccess
  /// For a moment, the signatures that keep a reordering from replacing the state that a read is about to show.
  case lastingState
  /// New signed changes, for a long poll.
  case changes
  /// The next time slice, so that other callers are served and large replies are sent first.
  case yield

  static let otherWriter = Wait.writeLock("Another process is writing to the store")

  /// The failure that tells a caller what its call was waiting for.
  var failure: RegistryFailure {
    switch self {
    case .writeLock(let reason): .busy(reason)
    case .blocks(let reason): .missingBlock(reason)
    case .quorum, .earlierChange:
      .refused("A majority of the indexers has not confirmed that the node's state is current", .noMajority)
    case .signature(isStored: true), .plainSuccess, .lastingState:
      .refused("The node has stored its writes, but a majority of the indexers has not signed them yet", .notSigned)
    case .signature(isStored: false):
      .refused(
        "Nothing was stored: the write must be checked against records that "
          + "a majority of the indexers has not signed yet",
        .noMajority)
    case .changes: .refused("There are no further changes yet", .notYet)
    case .yield: .repliesAreLarge
    }
  }
}

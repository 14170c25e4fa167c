/// The methods that every node answers, whatever its database. No operation of a description can have such a name.
package enum NodeMethod: String, CaseIterable, Sendable {
  case describe, write, outcome, status
  case nodeStatus = "node-status"
  case waitSigned = "wait-signed"
  case addWriter = "add-writer"
  case addPlainWriter = "add-plain-writer"
  case removeWriter = "remove-writer"
  case proveState = "prove-state"
  /// Its request is `local key(32) ‖ secret`.
  case useInvitation = "use-invitation"
  case holdVersion = "hold-version"
  case lendBlocks = "lend-blocks"
  /// The dot keeps these apart from the operations that descriptions have had before them.
  case ages = "models.ages"
  case uses = "models.uses"
  case readProgram = "programs.read"
  case relayProgram = "programs.relay"
  case writeTerms = "writes.prepare"

  /// Whether a caller needs no right, also in a private database. An invitation is a right of its own.
  package var isOpenToStrangers: Bool { self == .useInvitation }

  /// Whether the stage for peers answers it, since it is about the files that that stage keeps.
  package var isAnsweredWithPeers: Bool {
    self == .holdVersion || self == .lendBlocks || self == .ages || self == .uses
  }

  /// Whether a stored description may have an operation of this name, since 0.2.0 did not refuse it.
  var wasLeftToDescriptions: Bool { [.proveState, .useInvitation, .holdVersion, .lendBlocks].contains(self) }
}

extension Definition {
  /// Refuses a new operation that no caller could reach.
  package func requireCallable(after previous: Definition?) throws(DescriptionError) {
    for name in programs.map(\.operation) where NodeMethod(rawValue: name) != nil && previous?.method(name) == nil {
      throw DescriptionError(
        .invalid, "an operation cannot be named \(name), because that name is reserved for a built-in method of a node")
    }
  }
}

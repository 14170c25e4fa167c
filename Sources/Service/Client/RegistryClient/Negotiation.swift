package import ProtomuxRPC
package import RegistryCalls

/// Finds the options with which a server comes closest to what a caller wants. It makes no calls itself.
///
/// A server refuses a call whose options it does not know, and has then done nothing. A JavaScript server and a command of
/// `rpc-serve --exec` take no options at all. A node of release 0.6.0 lacks the consistency `current`, so its caller first asks
/// for a strict consistency, goes on with `local` if there is no majority, and waits for signatures by itself.
package struct Negotiation: Sendable {
  /// The options to send, apart from the id of a write.
  package private(set) var options: CallOptions
  /// Whether the caller does the work of the consistency `current` in the node's place.
  package private(set) var standsIn = false
  /// Whether such an older node has shown that it has no majority.
  package var lacksMajority = false
  private let method: String

  package init(_ options: CallOptions, method: String) { (self.options, self.method) = (options, method) }

  private var isWriteTerms: Bool { method == NodeMethod.writeTerms.rawValue }
  private var writes: Bool { RegistryMethod.writes(method) }

  /// The method to send. An older node shows whether it has a majority by a fresh `status`. Without one, it must store an entry
  /// even if its own records already have that entry.
  package var sentMethod: String {
    guard standsIn else { return method }
    return isWriteTerms ? NodeMethod.status.rawValue : lacksMajority && method == "ensure-entry" ? "put-entry" : method
  }

  /// Whether an error may be the refusal of options, so that a call with other options can succeed.
  package func concernsOptions(_ error: RPCError) -> Bool {
    error.code == .unknownMethod || standsIn && [.noMajority, .memberInDoubt].contains(FailureCode(error.cause?.code))
  }

  /// Takes the failure of a call, and returns whether to repeat the call with the new ``options``.
  ///
  /// - Parameter hasID: whether the call must not be made without its id.
  package mutating func fallBack(after error: RPCError, hasID: Bool) -> Bool {
    guard concernsOptions(error), options != .unstated else { return false }
    if error.code != .unknownMethod {
      guard options.consistency != .local else { return false }
      (options.consistency, lacksMajority) = (.local, FailureCode(error.cause?.code) == .noMajority)
    } else if options.isAwaited, CallOptions.lacksOnlyWaiting(error.message) {
      options.isAwaited = false
    } else if options.consistency == .current, CallOptions.lacksOnlyWaiting(error.message) {
      // A write that waits at such a node is overtaken by the next one.
      let isPlain = options.keepsOrder || RegistryMethod.waits(method)
      (options, standsIn) = (CallOptions(isPlain ? .local : writes ? .settled : .fresh), true)
    } else {
      guard !hasID, ![.signed, .fresh].contains(options.consistency) else { return false }
      (options, standsIn) = (.unstated, false)
    }
    return true
  }

  /// The error to report for a call that has failed. An older node refuses a write by its own records even without a majority.
  package func reported(_ error: RPCError) -> RPCError {
    guard standsIn, lacksMajority, let cause = error.cause, FailureCode(cause.code)?.dependsOnRecords == true else {
      return error
    }
    let text = "Nothing was stored: the node has no majority, and its own records refuse the write (\(cause.message))"
    return .requestFailed(RPCError.Cause(text, code: FailureCode.noMajority.rawValue))
  }

  /// A reply with its standing. The replies to calls without the consistency `current` count as final.
  package func marked(_ reply: [UInt8]) throws(RPCError) -> MarkedReply {
    if options.hasMarkedReply {
      guard let marked = MarkedReply(reply) else {
        throw RPCError(.decodeError, "the server's reply cannot be read: its last byte is not a known mark")
      }
      return marked
    }
    guard standsIn, !writes || Decision(reply) == nil else { return MarkedReply(.final, reply) }
    return MarkedReply(lacksMajority ? .unconfirmed : !writes ? .final : reply.isEmpty ? .unsigned : .undecided, reply)
  }
}

import JSON
package import ProtomuxRPC
import RegistryCalls
package import Transport

/// A node, in this process or at the end of a connection, or one of several nodes.
package protocol CallTarget: Sendable {
  /// Makes a call exactly as it is named.
  func answer(_ method: String, _ request: [UInt8]) async throws(RPCError) -> [UInt8]
  /// Makes a call with those of its options that the node understands.
  func marked(_ name: String, _ request: [UInt8]) async throws(RPCError) -> NegotiatedReply
}

extension RPCClient: CallTarget {
  package func answer(_ method: String, _ request: [UInt8]) async throws(RPCError) -> [UInt8] {
    // A node ends the wait for a majority by itself.
    let waits = RegistryMethod.waits(String(method.split(separator: "/").last ?? ""))
    return try await callUnlessCancelled(method, request, timeoutMilliseconds: waits ? 60_000 : 10_000)
  }
}

/// The reply to a call whose options were found by a ``Negotiation``.
package struct NegotiatedReply: Sendable {
  let reply: MarkedReply
  /// See ``Negotiation/standsIn``.
  let standsIn: Bool

  /// - Parameter send: makes the call under a name.
  init(_ name: String, send: (String) async throws(RPCError) -> [UInt8]) async throws(RPCError) {
    var method = name
    let wanted = CallOptions(takenFrom: &method)
    var (negotiation, name) = (Negotiation(wanted, method: method), name)
    while true {
      do {
        (reply, standsIn) = (try negotiation.marked(await send(name)), negotiation.standsIn)
        return
      } catch {
        guard name != method, negotiation.fallBack(after: error, hasID: wanted.countsOnce) else {
          throw negotiation.reported(error)
        }
        var options = negotiation.options
        (options.id, options.key) = (wanted.id, wanted.key)
        name = options.method(negotiation.sentMethod)
      }
    }
  }
}

extension CallTarget {
  package func marked(_ name: String, _ request: [UInt8]) async throws(RPCError) -> NegotiatedReply {
    try await NegotiatedReply(name) { (name) throws(RPCError) in try await answer(name, request) }
  }

  /// Makes a call, and returns its reply once that is as final as the call's options ask.
  ///
  /// - Throws: ``AcceptedWrite``, ``UnconfirmedRead`` with the bytes of the reply, or an `RPCError`.
  package func call(_ name: String, _ request: [UInt8]) async throws -> [UInt8] {
    var method = name
    let isCurrent = CallOptions(takenFrom: &method).consistency == .current
    if method == RegistryMethod.waitSigned { return try await answer(name, request) }
    let writes = RegistryMethod.writes(method)
    let answer: NegotiatedReply
    do { answer = try await marked(name, request) } catch {
      guard isCurrent, writes, FailureCode(error.cause?.code) == .notSigned else { throw error }
      throw AcceptedWrite(nil)
    }
    switch answer.reply.standing {
    case .final: return answer.reply.reply
    case .unconfirmed where !writes: throw UnconfirmedRead(answer.reply.reply)
    case .unconfirmed: throw AcceptedWrite(answer.reply.expectation)
    case .unsigned, .undecided: return try await outcome(of: answer)
    }
  }

  private func outcome(of stored: NegotiatedReply) async throws -> [UInt8] {
    let expectation = stored.reply.expectation
    let (method, request) = RegistryClient.call(awaiting: expectation?.ticket.json ?? .null)
    do {
      let reply =
        stored.standsIn
        ? try await answerInTime(method, request)
        : try await marked(CallOptions(.current).method(method), request).reply.reply
      return Decision(reply)?.bytes ?? []
    } catch let error as RPCError where error != .cancelled && FailureCode(error.cause?.code)?.isOutcome != true {
      throw AcceptedWrite(expectation)
    }
  }

  /// Waits for signatures at a node that does not end the wait by itself when the majority is missing.
  private func answerInTime(_ method: String, _ request: [UInt8]) async throws -> [UInt8] {
    try await withThrowingTaskGroup(of: [UInt8].self) { group in
      group.addTask { try await answer(method, request) }
      group.addTask {
        try await Task.sleep(for: .milliseconds(Patience.signature))
        throw RPCError.timeout(milliseconds: Patience.signature)
      }
      defer { group.cancelAll() }
      return try await group.next() ?? []
    }
  }
}

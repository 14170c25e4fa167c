import HTTP
import HypercoreCrypto
import JSON
import Registry
import RegistryNode

/// Answers a write, which the common order may still refuse after the node has stored it.
struct WriteAnswer {
  let options: HTTPCallOptions
  /// Rewords a refusal to fit the HTTP request.
  var explain: (Refusal) -> Refusal = { $0 }
  /// Whether a client that does not wait gets the success response in place of 202 and a ticket.
  var hidesTicket = false
  /// The path of a record whose key the node has made, which the ticket does not tell.
  var recordPath: String?
  /// Makes the answer to a write that has a reply; nil leaves the reply out.
  var replied: (JSON) throws -> HTTPResponse? = { .json(Decision(reply: $0).bytes) }

  /// - Parameter held: makes the response for a successful write.
  func step(_ call: RegistryService.Call, held: @escaping () throws -> HTTPResponse) -> Step {
    let state = CallState()
    var call = call
    (call.options, call.state) = (options.call, state)
    let waits = options.consistency == .settled
    return .ask(call) { result in
      .continuing {
        func marked(_ response: HTTPResponse) -> Step {
          var response = response
          if state.isReplay { response.fields["Idempotent-Replayed"] = "true" }
          return .answer(response)
        }
        if let ticket = state.undecided {
          let accepted = accepted(ticket, expectsRefusal: state.expectsRefusal)
          guard state.standing == .unsigned || state.standing == .undecided else { return .answer(accepted) }
          return decided(ticket, try held(), otherwise: accepted)
        }
        if case .failure(let failure) = result {
          let isAccepted = options.consistency == .current && FailureCode(failure.code) == .notSigned
          return marked(
            isAccepted ? accepted(nil, expectsRefusal: state.expectsRefusal) : explain(Refusal(failure)).response)
        }
        let (reply, response) = (try result.refusing(), try held())
        if let decision = Decision(reply) { return marked(try decision.reply.flatMap(replied) ?? response) }
        guard !reply.isEmpty else { return waits ? .whenSigned(response) : .answer(response) }
        let ticket = try Ticket(JSON(parsing: reply))
        if waits { return decided(ticket, response) }
        return .answer(hidesTicket ? response : accepted(ticket))
      }
    }
  }

  /// - Parameter ticket: nil for the rare write whose outcome no ticket tells. A repeat under the same key does.
  private func accepted(_ ticket: Ticket?, expectsRefusal: Bool = false) -> HTTPResponse {
    var response = HTTPResponse.json(ticket?.json ?? [:], .accepted)
    if let ticket {
      let path = "/outcome/\(KeyIdentifier.encode(ticket.writer))/\(ticket.length)"
      (response.fields["Location"], response.fields["Link"]) = (path, "<\(path)>; rel=\"status\"")
    }
    // Not in the body, which clients pass on as a ticket, also to nodes that refuse a further member.
    if expectsRefusal { response.fields["Expected-Outcome"] = "refused" }
    response.fields["Content-Location"] = recordPath
    return response
  }

  /// - Parameter otherwise: the answer if no majority signs; nil to insist on the outcome.
  private func decided(_ ticket: Ticket, _ response: HTTPResponse, otherwise: HTTPResponse? = nil) -> Step {
    var call = Self.outcome(of: ticket)
    if otherwise != nil { call.options = CallOptions(.current) }
    return .ask(call) { result in
      guard case .failure(let failure) = result else {
        return .answering { try Decision(result.refusing())?.reply.flatMap(replied) ?? response }
      }
      if let otherwise, FailureCode(failure.code)?.isOutcome != true { return .answer(otherwise) }
      var refusal = explain(Refusal(failure))
      refusal.fields["Link"] = accepted(ticket).fields["Link"]
      return .answer(refusal.response)
    }
  }

  static func outcome(of ticket: Ticket) -> RegistryService.Call {
    RegistryService.Call(right: .read, method: DatabaseMethod.outcome.name, value: ticket.json.utf8())
  }
}

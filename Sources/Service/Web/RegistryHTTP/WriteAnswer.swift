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
  /// Makes the answer to a write that has a reply; nil leaves the reply out.
  var replied: (JSON) throws -> HTTPResponse? = { .json(Decision(reply: $0).bytes) }

  /// - Parameter held: makes the response for a successful write.
  func step(_ call: RegistryService.Call, held: @escaping () throws -> HTTPResponse) -> Step {
    let state = CallState()
    var call = call
    (call.options, call.state) = (options.call, state)
    let waits = options.waits
    return .ask(call) { result in
      .continuing {
        func marked(_ response: HTTPResponse) -> Step {
          var response = response
          if state.isReplay { response.fields["Idempotent-Replayed"] = "true" }
          return .answer(response)
        }
        if let ticket = state.undecided {
          var response = Self.accepted(ticket)
          // Not in the body, which clients pass on as a ticket, also to nodes that refuse a further member.
          if state.expectsRefusal { response.fields["Expected-Outcome"] = "refused" }
          return .answer(response)
        }
        if case .failure(let failure) = result { return marked(explain(Refusal(failure)).response) }
        let (reply, response) = (try result.refusing(), try held())
        if let decision = Decision(reply) { return marked(try decision.reply.flatMap(replied) ?? response) }
        guard !reply.isEmpty else { return waits ? .whenSigned(response) : .answer(response) }
        let ticket = try Ticket(JSON(parsing: reply))
        if waits { return decided(ticket, response) }
        return .answer(hidesTicket ? response : Self.accepted(ticket))
      }
    }
  }

  private static func accepted(_ ticket: Ticket) -> HTTPResponse {
    let path = "/outcome/\(KeyIdentifier.encode(ticket.writer))/\(ticket.length)"
    return .json(ticket.json, .accepted, ["Location": path, "Link": "<\(path)>; rel=\"status\""])
  }

  private func decided(_ ticket: Ticket, _ response: HTTPResponse) -> Step {
    .ask(Self.outcome(of: ticket)) { result in
      guard case .failure(let failure) = result else {
        return .answering { try Decision(result.refusing())?.reply.flatMap(replied) ?? response }
      }
      var refusal = explain(Refusal(failure))
      refusal.fields["Link"] = Self.accepted(ticket).fields["Link"]
      return .answer(refusal.response)
    }
  }

  static func outcome(of ticket: Ticket) -> RegistryService.Call {
    RegistryService.Call(right: .read, method: DatabaseMethod.outcome.name, value: ticket.json.utf8())
  }
}

import HTTP
import HypercoreCrypto
import JSON
import Registry
import RegistryNode

/// Answers a write, which the common order may still refuse after the node has stored it.
struct WriteAnswer {
  let terms: RequestTerms
  /// What to say when a condition fails that the client has given in a field of the header.
  var lostRace: String?

  /// - Parameter held: makes the answer to a write that has held.
  func step(_ call: RegistryService.Call, held: @escaping () throws -> HTTPResponse) -> Step {
    var call = call
    call.terms = terms.call
    let waits = terms.waits
    return .ask(call) { result in
      .continuing {
        let reply = try result.refusing()
        let response = try held()
        guard !reply.isEmpty else { return waits ? .whenSigned(response) : .answer(response) }
        let ticket = try Ticket(JSON(parsing: reply))
        let path = "/outcome/\(KeyIdentifier.encode(ticket.writer))/\(ticket.length)"
        let link = "<\(path)>; rel=\"status\""
        if waits { return decided(ticket, response, link: link) }
        return .answer(.json(ticket.json, .accepted, ["Location": path, "Link": link]))
      }
    }
  }

  private func decided(_ ticket: Ticket, _ response: HTTPResponse, link: String) -> Step {
    .ask(Self.outcome(of: ticket)) { result in
      guard case .failure(let failure) = result else { return .answer(response) }
      var refusal = Refusal(failure)
      if let lostRace, refusal.status == .preconditionFailed {
        refusal = Refusal(.preconditionFailed, "PRECONDITION_FAILED", lostRace)
      }
      refusal.fields["Link"] = link
      return .answer(refusal.response)
    }
  }

  static func outcome(of ticket: Ticket) -> RegistryService.Call {
    RegistryService.Call(right: .read, method: DatabaseMethod.outcome.name, value: ticket.json.utf8())
  }
}

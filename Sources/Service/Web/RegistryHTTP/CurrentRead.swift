import HTTP
import JSON
import Registry
import RegistryNode

/// Answers a request that reads with the consistency `current`. The node first chooses the state, and the request then reads
/// that state like any other.
enum CurrentRead {
  /// The code of a 404 that no majority has confirmed.
  static let notFoundCode = "NOT_FOUND_UNCONFIRMED"

  /// - Parameter read: makes the steps of a request that reads at a consistency which needs no waiting.
  static func step(
    for request: HTTPRequest, at node: RegistryNode, read: @escaping (HTTPRequest, Consistency) throws -> Step
  ) throws -> Step {
    if node.isCurrentByItself { return try read(request, .local) }
    let state = CallState()
    var call = RegistryService.Call(named: "http-confirm") { _ in [] }
    (call.options, call.state) = (CallOptions(.current), state)
    return .ask(call) { result in
      .continuing {
        _ = try result.refusing()
        guard state.standing == .unconfirmed else { return try read(request, state.shown ?? .local) }
        // A 304 would tell the client that its copy is current.
        var request = request
        request.fields["If-None-Match"] = nil
        return try read(request, .local).map(unconfirmed)
      }
    }
  }

  @Sendable static func unconfirmed(_ response: HTTPResponse) -> HTTPResponse {
    var response = response
    // A cache would show a stored 203 again when the node later answers 304.
    if response.status == .ok { (response.status, response.fields["Cache-Control"]) = (.nonAuthoritative, "no-store") }
    guard response.status == .notFound, let text = (try? JSON(parsing: response.body))?["error"]?.string else {
      return response
    }
    return Refusal(
      .notFound, notFoundCode, text + ", judging by this node's own state, which no majority has confirmed"
    )
    .response
  }
}

extension Step {
  /// These steps, with a change to the response in which they end.
  fileprivate func map(_ change: @escaping @Sendable (HTTPResponse) -> HTTPResponse) -> Step {
    switch self {
    case .answer(let response): .answer(change(response))
    case .ask(let call, let next): .ask(call) { next($0).map(change) }
    case .work(let work, let otherwise): .work({ work().map(change) }, otherwise: otherwise.map(change))
    case .follow, .run, .draw, .askPeers: self
    }
  }
}

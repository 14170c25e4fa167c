package import JSON
package import ProtomuxRPC
package import RegistryCalls

/// The options that a client applies to all its calls.
package struct ClientOptions: Sendable {
  package var consistency = Consistency.local
  /// The idempotency key for writes, and the callback for a replayed outcome.
  package var once: (key: String, onReplay: @Sendable () -> Void)?
  /// Called for a stored write that the node expects to be refused.
  package var onExpectedRefusal: (@Sendable () -> Void)?
  /// The write's id under the idempotency key, computed in advance if the caller adds stored values to the request.
  package var resolvedID: WriteID?

  package init() {}

  /// Makes a call with these options. A method name that already has options is sent unchanged.
  ///
  /// - Parameters:
  ///   - asksForExpectation: whether `send` can take an ``Expectation`` for a reply.
  ///   - send: makes the call, given the method name with its options.
  /// - Returns: nil for the repeat of a write.
  package func call<Reply>(
    _ name: String, _ request: @autoclosure () -> [UInt8], waits: Bool = false, asksForExpectation: Bool = false,
    isReplay: (Reply) -> Bool,
    send: (String) async throws(RPCError) -> Reply
  ) async throws(RPCError) -> Reply? {
    guard !name.contains("/") else { return try await send(name) }
    guard RegistryMethod.writes(name) else { return try await send(CallOptions(consistency).method(name)) }
    var options = CallOptions(waits ? .settled : .local)
    guard let (key, onReplay) = once else { return try await send(options.method(name)) }
    (options.id, options.key) = (WriteID(key: Array(key.utf8), method: name, request: request()), WriteKey(key))
    if let resolvedID { options.key = WriteKey(resolved: resolvedID) }
    options.asksForExpectation = asksForExpectation
    do {
      let reply = try await send(options.method(name))
      guard isReplay(reply) else { return reply }
      onReplay()
      return nil
    } catch {
      if error.cause?.context == CallOptions.replayedContext { onReplay() }
      throw error
    }
  }

  package func call(
    _ name: String, json request: JSON, waits: Bool = false, send: (String) async throws(RPCError) -> JSON
  ) async throws(RPCError) -> JSON {
    var decision: Decision?
    func isReplay(_ reply: JSON) -> Bool {
      decision = Decision(reply)
      return decision?.isReplay == true
    }
    // Each process lists a dictionary in another order, and must still come to the same id.
    let reply = try await call(
      name, request.sortedByName.utf8(), waits: waits, asksForExpectation: onExpectedRefusal != nil && !waits,
      isReplay: isReplay, send: send)
    if let onExpectedRefusal, let expectation = reply.flatMap({ Expectation($0) }) {
      if expectation.isRefused { onExpectedRefusal() }
      return expectation.ticket.json
    }
    return reply ?? decision?.shown ?? .null
  }
}

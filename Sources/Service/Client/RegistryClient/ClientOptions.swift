package import JSON
import ProtomuxRPC
package import RegistryCalls

/// The options that a client applies to all its calls.
package struct ClientOptions: Sendable {
  package var consistency = Consistency.current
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
    _ name: String, _ request: @autoclosure () -> [UInt8], wait: WriteWait, asksForExpectation: Bool = false,
    isReplay: (Reply) -> Bool,
    send: (String) async throws -> Reply
  ) async throws -> Reply? {
    guard !name.contains("/") else { return try await send(name) }
    let writes = RegistryMethod.writes(name)
    var options = CallOptions(writes ? wait.consistency : consistency)
    // Only calls about records wait for a majority unasked.
    if options.consistency == .current, !Self.mayBeAboutRecords(name) { options.consistency = .local }
    guard writes else { return try await send(options.method(name)) }
    guard let (key, onReplay) = once else { return try await send(options.method(name)) }
    (options.id, options.key) = (WriteID(key: Array(key.utf8), method: name, request: request()), WriteKey(key))
    if let resolvedID { options.key = WriteKey(resolved: resolvedID) }
    options.asksForExpectation = asksForExpectation
    do {
      let reply = try await send(options.method(name))
      guard isReplay(reply) else { return reply }
      onReplay()
      return nil
    } catch let accepted as AcceptedWrite {
      if accepted.isReplay { onReplay() }
      if accepted.expectsRefusal { onExpectedRefusal?() }
      throw accepted
    } catch let error as RPCError where error.cause?.context == CallOptions.replayedContext {
      onReplay()
      throw error
    }
  }

  private static func mayBeAboutRecords(_ name: String) -> Bool {
    NodeMethod(rawValue: name).map { $0 == .write } ?? (name != ModelOperation.method)
  }

  package func call(
    _ name: String, json request: JSON, wait: WriteWait, send: (String) async throws -> JSON
  ) async throws -> JSON {
    var decision: Decision?
    func isReplay(_ reply: JSON) -> Bool {
      decision = Decision(reply)
      return decision?.isReplay == true
    }
    // Each process lists a dictionary in another order, and must still come to the same id.
    let reply = try await call(
      name, request.sortedByName.utf8(), wait: wait, asksForExpectation: onExpectedRefusal != nil && wait == .stored,
      isReplay: isReplay, send: send)
    if let onExpectedRefusal, let expectation = reply.flatMap({ Expectation($0) }) {
      if expectation.isRefused { onExpectedRefusal() }
      return expectation.ticket.json
    }
    return reply ?? decision?.shown ?? .null
  }
}

import HypercoreCrypto
package import ProtomuxRPC
import RegistryCalls
package import RegistryNode
package import Transport

/// Methods that a server offers in addition to its node's. A server without a node has only these.
package protocol ExtraMethods: AnyObject, Sendable {
  /// Answers a call from ``CallRouter``; nil if the method is not one of the extra methods.
  func answer(_ call: RPCCall) -> RPCOutcome?
  /// The calls that must be finished even if their callers have gone. Can be read from any thread.
  var unfinishedCount: Int { get }
  /// Called after the last call.
  func stop()
}

/// Refuses the RPC calls of unauthorized peers, and routes the others: to the replica manager, the extra methods, the
/// calls stage or the node's scheduler.
final class CallRouter: RPCService, @unchecked Sendable {
  private let host: NodeHost?
  private let extra: (any ExtraMethods)?
  /// Forwards calls from the peers stage to the calls stage, so that a node in stages still has one key and one
  /// address.
  private let relay: RPCRelay?
  /// Whether the callers have come through the socket in the store's folder.
  private let isOfStore: Bool
  private let loop: TransportLoop

  init(_ host: NodeHost?, _ extra: (any ExtraMethods)?, _ relay: RPCRelay?, isOfStore: Bool, on loop: TransportLoop) {
    (self.host, self.extra, self.relay, self.isOfStore, self.loop) = (host, extra, relay, isOfStore, loop)
  }

  func respond(to calls: [RPCCall]) -> [RPCOutcome] {
    loop.assertOnThread()
    let own = calls.map(answer)
    guard own.contains(where: { $0 != nil }) else { return askNode(calls) }
    var others = askNode(zip(calls, own).filter { $1 == nil }.map(\.0))[...]
    return own.map { $0 ?? others.popFirst() ?? .deferred }
  }

  private func answer(_ call: RPCCall) -> RPCOutcome? {
    guard let host else { return extra?.answer(call) ?? .failure(.unknownMethod(call.request.method)) }
    if let monitor = host.monitor, monitor.cluster.isProbe(call) { return monitor.answer(call) }
    let method = NodeMethod(rawValue: call.request.method)
    guard isOfStore || call.isRelayed || host.gate.admits(call.peer.publicKey, calling: method) else {
      if case let asked = RegistryService.Call(call, CallDefaults()), asked.writes {
        AuditLine(
          nil, key: call.peer.publicKey, String(asked.method.prefix(200)),
          result: FailureCode.notAuthorized.rawValue
        )
        .leave(in: host.directory)
      }
      let text = host.rights.last.refusal(of: call.peer.publicKey, usual: "Not authorized: the registry is private")
      return .failure(RPCError(.refused(text, .notAuthorized)))
    }
    if method == .readProgram { return host.readProgram(call) }
    if method == .relayProgram, isOfStore { return host.relayProgram(call) }
    guard let method, method.isAnsweredWithPeers, let copies = host.driver.copies else { return extra?.answer(call) }
    let result = copies.answer(
      method, call.request.value, from: call.connectionID, isOfStore: isOfStore, at: TransportLoop.now
    ) { call.reply($0.mapError { RPCError($0) }) }
    return result.map { RPCOutcome($0) } ?? .deferred
  }

  private func askNode(_ calls: [RPCCall]) -> [RPCOutcome] {
    if let relay { return relay.respond(to: calls) }
    guard let node = host?.calls else { return [] }
    host?.followBeforeCalls()
    let asked = calls.map { RegistryService.Call($0, host?.service.defaults ?? CallDefaults()) }
    return node.answer(asked) { index in
      var call = calls[index]
      call.progress = asked[index].state
      return node.request(asked[index]) { [call, asked = asked[index]] in
        call.reply(asked.result(of: $0))
      } resubmit: { [call] in
        call.postpone()
      }
    }.enumerated().map { index, answer in answer.map { RPCOutcome(asked[index].result(of: $0)) } ?? .deferred }
  }
}

extension RegistryService.Call {
  /// What the caller gets for the answer of the node.
  package func result(of answer: RequestScheduler.Answer) -> Result<[UInt8], RPCError> {
    answer.map { state?.bytes(of: $0, options) ?? $0 }.mapError { RPCError($0, of: state) }
  }

  fileprivate init(_ call: RPCCall, _ defaults: CallDefaults) {
    self.init(caller: call.peer.publicKey, method: call.request.method, value: call.request.value)
    if method == call.request.method, RegistryMethod.isAboutRecords(method) {
      // Such a caller cannot be told that a write is only accepted, so it never waits longer than with `auto`.
      let consistency = !writes ? defaults.consistency : defaults.wait == .stored ? .local : .current
      options = consistency == .current ? .unstated : CallOptions(consistency)
    }
    isAbandoned = { call.isAbandoned }
    state = call.progress as? CallState ?? CallState()
  }
}

extension RPCOutcome {
  fileprivate init(_ answer: RequestScheduler.Answer) { self.init(answer.mapError { RPCError($0) }) }

  fileprivate init(_ result: Result<[UInt8], RPCError>) {
    self =
      switch result {
      case .success(let value): .value(value)
      case .failure(let error): .failure(error)
      }
  }
}

extension RPCError {
  /// The error that the caller gets.
  package init(_ failure: RegistryFailure, of state: CallState? = nil) {
    let context = state?.isReplay == true ? CallOptions.replayedContext : nil
    self =
      switch failure {
      case .unknownMethod(let method): .unknownMethod(method)
      case .undecodable: .undecodable(Cause("\(failure)", code: failure.code))
      default: .requestFailed(Cause("\(failure)", code: failure.code, context: context))
      }
  }
}

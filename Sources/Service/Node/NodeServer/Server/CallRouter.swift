import HypercoreCrypto
package import ProtomuxRPC
import RegistryCalls
package import RegistryNode
package import Transport

/// Methods that a server has beside those of its node, or without one.
package protocol ExtraMethods: AnyObject, Sendable {
  /// Nil for another method. Called on the event loop.
  func answer(_ call: RPCCall) -> RPCOutcome?
  /// The calls that must be finished even if their callers have gone. Can be read from any thread.
  var unfinishedCount: Int { get }
  /// Called after the last call.
  func stop()
}

/// Takes the calls where they arrive, refuses those of strangers, and hands each other one to whoever answers it.
final class CallRouter: RPCService, @unchecked Sendable {
  private let host: NodeHost?
  private let extra: (any ExtraMethods)?
  /// To the stage for calls, so that a node has one key and one address for peers and callers, however it runs.
  private let relay: RPCRelay?
  /// Whether the callers have come through the socket in the store's folder.
  private let isOfStore: Bool

  init(_ host: NodeHost?, _ extra: (any ExtraMethods)?, _ relay: RPCRelay?, isOfStore: Bool) {
    (self.host, self.extra, self.relay, self.isOfStore) = (host, extra, relay, isOfStore)
  }

  func respond(to calls: [RPCCall]) -> [RPCOutcome] {
    let own = calls.map(answer)
    guard own.contains(where: { $0 != nil }) else { return askNode(calls) }
    var others = askNode(zip(calls, own).filter { $1 == nil }.map(\.0))[...]
    return own.map { $0 ?? others.popFirst() ?? .deferred }
  }

  private func answer(_ call: RPCCall) -> RPCOutcome? {
    guard let host else { return extra?.answer(call) ?? .failure(.unknownMethod(call.request.method)) }
    let method = NodeMethod(rawValue: call.request.method)
    guard isOfStore || call.isRelayed || host.gate.admits(call.peer.publicKey, calling: method) else {
      if RegistryService.Call(call).writes {
        AuditLine(
          nil, key: call.peer.publicKey, String(call.request.method.prefix(200)),
          result: FailureCode.notAuthorized.rawValue
        )
        .leave(in: host.directory)
      }
      return RPCOutcome(.failure(.refused("Not authorized: the registry is private", .notAuthorized)))
    }
    guard let method, method.isAnsweredWithPeers, let copies = host.driver.copies else { return extra?.answer(call) }
    let result = copies.answer(
      method, call.request.value, from: call.connectionID, isOfStore: isOfStore, at: TransportLoop.now
    ) { call.reply($0.mapError { RPCError($0) }) }
    return result.map { RPCOutcome($0) } ?? .deferred
  }

  private func askNode(_ calls: [RPCCall]) -> [RPCOutcome] {
    if let relay { return relay.respond(to: calls) }
    guard let node = host?.calls else { return [] }
    let asked = calls.map { RegistryService.Call($0) }
    return node.answer(asked) { index in
      var call = calls[index]
      call.progress = asked[index].progress
      return node.request(asked[index]) { [call, progress = asked[index].progress] in
        call.reply($0.mapError { RPCError($0, of: progress) })
      } resubmit: { [call] in
        call.postpone()
      }
    }.enumerated().map { index, answer in answer.map { RPCOutcome($0, of: asked[index].progress) } ?? .deferred }
  }
}

extension RegistryService.Call {
  fileprivate init(_ call: RPCCall) {
    self.init(
      caller: call.peer.publicKey, isLocal: call.comesFromThisMachine, method: call.request.method,
      value: call.request.value)
    isAbandoned = { call.isAbandoned }
    progress = call.progress as? CallState ?? CallState()
  }
}

extension RPCOutcome {
  fileprivate init(_ answer: RequestScheduler.Answer, of progress: CallState? = nil) {
    self =
      switch answer {
      case .success(let value): .value(value)
      case .failure(let failure): .failure(RPCError(failure, of: progress))
      }
  }
}

extension RPCError {
  /// The error that the caller gets.
  package init(_ failure: RegistryFailure, of progress: CallState? = nil) {
    let context = progress?.isReplay == true ? CallOptions.replayedContext : nil
    self =
      switch failure {
      case .unknownMethod(let method): .unknownMethod(method)
      case .undecodable: .undecodable(Cause("\(failure)", code: failure.code))
      default: .requestFailed(Cause("\(failure)", code: failure.code, context: context))
      }
  }
}

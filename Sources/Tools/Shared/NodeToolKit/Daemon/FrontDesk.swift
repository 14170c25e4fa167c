import ProtomuxRPC
import RegistryCalls
import RegistryNode
import Transport

/// Takes the calls where they arrive: refuses those of strangers, answers those about copies where the peers are, and
/// passes all others on.
final class FrontDesk: RPCService, @unchecked Sendable {
  private let service: any DaemonService
  /// Whether the callers have come through the socket in the store's folder.
  private let isOfStore: Bool

  private static let refusal = RPCError.requestFailed(
    RPCError.Cause("Not authorized: the registry is private", code: FailureCode.notAuthorized.rawValue))

  init(before service: any DaemonService, isOfStore: Bool) { (self.service, self.isOfStore) = (service, isOfStore) }

  func respond(to calls: [RPCCall]) -> [RPCOutcome] {
    guard let host = service.host else { return service.respond(to: calls) }
    let own = calls.map { answer($0, host) }
    guard own.contains(where: { $0 != nil }) else { return service.respond(to: calls) }
    var others = service.respond(to: zip(calls, own).filter { $1 == nil }.map(\.0))[...]
    return own.map { $0 ?? others.popFirst() ?? .deferred }
  }

  private func answer(_ call: RPCCall, _ host: NodeHost) -> RPCOutcome? {
    let method = NodeMethod(rawValue: call.request.method)
    if host.rights.isPrivate, !isOfStore, !call.isRelayed, method?.isOpenToStrangers != true,
      !host.gate.knows(call.peer.publicKey)
    {
      return .failure(Self.refusal)
    }
    guard let method, method.isAnsweredWithPeers, let copies = host.driver.copies else { return nil }
    let result = copies.answer(
      method, call.request.value, from: call.connectionID, isOfStore: isOfStore, at: TransportLoop.now)
    return switch result {
    case .success(let value): .value(value)
    case .failure(let failure): .failure(.requestFailed(RPCError.Cause("\(failure)", code: failure.code)))
    }
  }
}

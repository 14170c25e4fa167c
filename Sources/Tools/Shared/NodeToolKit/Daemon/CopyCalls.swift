import ProtomuxRPC
import RegistryNode
import Transport

/// Answers the calls about copies where the peers are, and passes all others on.
final class CopyCalls: RPCService, @unchecked Sendable {
  private let service: any DaemonService
  /// Whether the callers have come through the socket in the store's folder.
  private let isOfStore: Bool

  init(before service: any DaemonService, isOfStore: Bool) { (self.service, self.isOfStore) = (service, isOfStore) }

  func respond(to calls: [RPCCall]) -> [RPCOutcome] {
    guard let copies = service.host?.driver.copies, calls.contains(where: { CopyKeeper.answers($0.request.method) })
    else { return service.respond(to: calls) }
    var others = service.respond(to: calls.filter { !CopyKeeper.answers($0.request.method) })[...]
    return calls.map { call in
      guard CopyKeeper.answers(call.request.method) else { return others.popFirst() ?? .deferred }
      let result = copies.answer(
        call.request.method, call.request.value, from: call.peer.publicKey, isOfStore: isOfStore, at: TransportLoop.now)
      return switch result {
      case .success(let value): .value(value)
      case .failure(let failure): .failure(.requestFailed(RPCError.Cause("\(failure)", code: failure.code)))
      }
    }
  }
}

import HypercoreCrypto
import ProtomuxRPC
import RegistryNode
import RegistryToolKit
package import Transport

/// The service of a stage that answers no calls itself. It passes them on to the stage that does, so that a node has
/// one key and one address for peers and callers, however it runs.
package final class StageService: DaemonService, @unchecked Sendable {
  private let stage: NodeHost
  private var relay: RPCRelay?
  package var connectionCount = 0

  package init(_ host: NodeHost) { stage = host }

  package var host: NodeHost? { stage }
  package var callCount: Int { 0 }
  package var unfinishedCount: Int { 0 }
  package var delay: (callCount: Int, time: Duration)? { nil }

  package func start(on loop: TransportLoop) {
    let reporter = stage.reporter
    relay = stage.relay.map {
      RPCRelay(
        to: PeerAddress(publicKey: stage.keyPair.publicKey, address: .unix(path: $0.path)), as: $0.keyPair, on: loop,
        onMiss: { reporter.refused("callers are sent away: they need \(NodeStage.calls.absence)") })
    }
    stage.start(on: loop)
  }

  package func respond(to calls: [RPCCall]) -> [RPCOutcome] {
    relay?.respond(to: calls) ?? calls.map { .failure(.unknownMethod($0.request.method)) }
  }

  package func stopWaiting() {}
  package func stop() {}
}
